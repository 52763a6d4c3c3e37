# shellcheck shell=bash
#: package             the wheel, the .deb and the tarball, into dist; the tarball and the worker's image, if built, into downloads
#: package debian      the same from the release build, without conda-forge; these packages need this system's glibc
source tools/dev/lib/programs.sh

# A worker needs no benchmark data.
without_rows() { gzip -dc "$1" | tar --delete --file - muster/share/muster; }

# offer NAME COMMAND...: compresses the command's output into a download, atomically.
offer() {
  say "making downloads/$1"
  if [ -n "$DRY" ]; then run "${@:2}"; return; fi
  "${@:2}" | gzip > downloads/.part
  mv downloads/.part "downloads/$1"
}

make_packages() {  # BUILD
  run $DEPS/tools/bin/python packaging/make_packages.py "$1" dist
}

# Works on any distribution and without root. The subshell keeps conda's programs away from other builds.
portable_packages() (
  conda_toolchain
  # The Python environments are shared with other commands, so they use the same Python as those.
  [ "$TOOLCHAIN" = debian ] && "$(base_python)" -c 'import ensurepip, tomllib' 2> /dev/null || PATH=$PWD/build/conda/bin:$PATH
  # shellcheck disable=SC2317  # The setup steps call it.
  debian() { :; }
  setup_programs
  setup_pages
  tools hatchling
  PATH=$PWD/build/conda/bin:$PATH
  build portable
  make_packages build/portable
)

# The website offers the files in downloads to lenders: muster website --downloads downloads.
cmd_package() {  # [debian]
  [[ ${1:-} =~ ^(debian)?$ ]] || usage_error
  if [ $# = 0 ] && [ -z "$CONDA" ] && [ "$TOOLCHAIN" = debian ]; then
    say "these packages will need this system's glibc; for glibc 2.28, put micromamba, mamba or conda on PATH"
    set -- debian
  fi
  if [ $# = 0 ]; then portable_packages; else needs_debian "package debian"; build_programs; tools hatchling; make_packages build/release; fi
  local image tarball
  tarball=muster-linux-$(uname -m).tar.gz
  image=muster-worker:$(sed -n 's/^project(muster VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt)
  offer "$tarball" without_rows "dist/$tarball"
  if docker image inspect "$image" > /dev/null 2>&1; then offer muster-worker-image.tar.gz docker save "$image"
  else say "the image $image is not built, so it is not offered for download; docker-compose build makes it"; fi
  image=muster-worker-llama:${image#*:}
  if docker image inspect "$image" > /dev/null 2>&1; then offer muster-worker-llama-image.tar.gz docker save "$image"; fi
  run ls -lh dist downloads
}
