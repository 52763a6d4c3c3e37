# shellcheck shell=bash
# Environments with packages of conda-forge, for the portable packages and for systems whose own packages muster does not use.

CONDA=$(type -P micromamba "${MAMBA_EXE:-mamba}" "${CONDA_EXE:-conda}" | head -n 1 || true)

# conda_environment FOLDER PACKAGE...: creates it, unless it was created with the same list.
conda_environment() {
  local folder=$1 specs=("${@:2}")
  [ "$(uname -m)" = x86_64 ] || specs=("${specs[@]/linux-64/linux-$(uname -m)}")
  grep -qsxF "${specs[*]}" "$folder/stamp" && return
  [ -n "$CONDA" ] || {
    say "this command takes its compiler and libraries from conda-forge, and needs micromamba, mamba or conda on PATH"
    say "micromamba is one file, and installs without root: https://mamba.readthedocs.io/en/latest/installation/micromamba-installation.html"
    exit 1
  }
  say "installing packages of conda-forge into $folder"
  run rm -rf "$folder"
  # The override excludes builds that need a newer glibc.
  from_registry conda-forge env CONDA_OVERRIDE_GLIBC=2.28 "$CONDA" create -y -q -p "$(realpath -m "$folder")" --override-channels -c conda-forge "${specs[@]}"
  [ -n "$DRY" ] || echo "${specs[*]}" > "$folder/stamp"
}

# The compiler, the libraries and the Python of packaging/conda_packages.txt.
conda_toolchain() {
  local toolchain
  mapfile -t toolchain < <(grep '^[a-z]' packaging/conda_packages.txt)
  conda_environment build/conda "${toolchain[@]}"
}

# Programs that tests start. They have an environment of their own, so that they do not constrain the libraries.
conda_test_programs() {
  conda_environment build/conda-tests curl libfaketime openssl patch procps-ng
  export PATH=$PATH:$PWD/build/conda-tests/bin
}
