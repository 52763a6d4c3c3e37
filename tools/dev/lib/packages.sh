# shellcheck shell=bash
# Installs system and Python packages when they are first needed.
source tools/dev/lib/cache.sh
source tools/dev/lib/conda.sh

# The environments are installed without bytecode, so Python must cache the modules that it imports.
unset PYTHONDONTWRITEBYTECODE

SYSTEM=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release 2> /dev/null || true)

# Prints where the compiler and the libraries come from: conda, or debian for the packages of Debian 12 or 13 or Ubuntu 24.04.
default_toolchain() {
  [[ $SYSTEM =~ ^(bookworm|trixie|noble)$ ]] || { echo conda; return; }
  if [ -z "$CONDA" ] || [ "$(id -u)" = 0 ] || type -P sudo > /dev/null; then echo debian; else echo conda; fi
}
# A checkout keeps its first toolchain, because its builds and environments depend on it.
TOOLCHAIN=$(cat $DEPS/toolchain 2> /dev/null || echo "${MUSTER_TOOLCHAIN:-$(default_toolchain)}")
[[ $TOOLCHAIN =~ ^(debian|conda)$ ]] || { say "MUSTER_TOOLCHAIN must be debian or conda"; exit 2; }
[ "$TOOLCHAIN" = "${MUSTER_TOOLCHAIN:-$TOOLCHAIN}" ] || { say "this checkout uses the toolchain $TOOLCHAIN; delete build/ to change it"; exit 2; }

needs_debian() {  # COMMAND
  [ "$TOOLCHAIN" = debian ] || [ -n "$DRY" ] || { say "./dev $1 needs Debian's or Ubuntu's packages"; exit 2; }
}

# For commands whose outcome depends on the version of a tool, such as clang-format.
needs_debian_12() {  # COMMAND
  [ "$TOOLCHAIN $SYSTEM" = "debian bookworm" ] || [ -n "$DRY" ] || { say "./dev $1 needs the packages of Debian 12"; exit 2; }
}

as_root() {
  if [ "$(id -u)" = 0 ]; then run "$@"; else run sudo "$@"; fi
}

# Installs those of the named Debian packages that are missing. With conda, it installs that toolchain instead, which
# has all that a build needs. Tests that need another program are then skipped if the system lacks it.
debian() {
  if [ "$TOOLCHAIN" = conda ]; then
    conda_toolchain
    [[ $PATH = "$PWD/build/conda/bin:"* ]] || export PATH=$PWD/build/conda/bin:$PATH
  else
    install_debian_packages "$@"
  fi
  # It is written once, because a command that runs beside this one could read the truncated file.
  [[ -n $DRY || -s $DEPS/toolchain ]] || { mkdir -p $DEPS && echo "$TOOLCHAIN" > $DEPS/toolchain; }
}

missing_packages() {
  local package states
  states=$(dpkg-query -W -f ' ${Package}=${db:Status-Status} ' "$@" 2> /dev/null || true)
  for package in "$@"; do
    [[ $states = *" $package=installed "* ]] || echo "$package"
  done
}

# It enables and starts no service, and removes no package.
install_debian_packages() {
  local missing path=$PWD/tools/dev/lib/no_services:/usr/sbin:/usr/bin:/sbin:/bin root=(env DEBIAN_FRONTEND=noninteractive)
  [[ ${PRESENT_PACKAGES:-} != *" $* "* ]] || return 0
  mapfile -t missing < <(missing_packages "$@")
  [ ${#missing[@]} = 0 ] && { PRESENT_PACKAGES+=" $* "; return; }
  say "installing system packages: ${missing[*]}"
  as_root true 2> /dev/null ||
    die "this needs sudo; without it, put micromamba, mamba or conda on PATH, delete build/ and set MUSTER_TOOLCHAIN=conda"
  [ "$(id -u)" = 0 ] || root=(sudo "${root[@]}")
  # apt refuses to work after an interrupted installation.
  [ -z "$(ls /var/lib/dpkg/updates)" ] || run "${root[@]}" "PATH=$path" dpkg --configure --pending >&2 || true
  from_registry "the system's package archive" "${root[@]}" apt-get update -qq
  from_registry "the system's package archive" "${root[@]}" apt-get install -y -qq --no-install-recommends --no-remove \
    -o "DPkg::Path=$path" -o DPkg::Lock::Timeout=300 -o APT::Keep-Downloaded-Packages=false "${missing[@]}"
}

# pin PACKAGE: prints its requirement from tools/pins.txt.
pin() {
  local requirement
  while read -r requirement _ || [ -n "$requirement" ]; do
    [[ $requirement != "$1=="* ]] || { echo "$requirement"; return; }
  done < tools/pins.txt
  say "tools/pins.txt has no version of $1"
  return 1
}

# tools PACKAGE...: adds them to the environment that tests, checkers and benchmarks share.
tools() {
  local package wanted
  for package in "$@"; do pin "$package" > /dev/null; done
  mapfile -t wanted < <({ printf '%s\n' "$@"; cat $DEPS/tools/requested 2> /dev/null || true; } | LC_ALL=C sort -u)
  cached_environment tools "$(grep -o '^[^# ]*' tools/pins.txt)" -c tools/pins.txt "${wanted[@]}"
  # Lint and tests call this at the same time, so the list is only appended to.
  for package in "${wanted[@]}"; do
    [ -n "$DRY" ] || grep -qsxF "$package" $DEPS/tools/requested || echo "$package" >> $DEPS/tools/requested
  done
}

download_model() {  # FOLDER NAME FILE...
  say "fetching $2 from the Hugging Face Hub"
  from_registry "the Hugging Face Hub" env HF_HUB_DISABLE_PROGRESS_BARS=1 $DEPS/python/bin/hf download --quiet "${@:2}" --local-dir "$1"
}

# hub_model PARENT ORG/NAME FILE...: puts these files of a model into PARENT/NAME.
hub_model() { cached_files "$1/${2#*/}" "" download_model "${@:2}"; }
