# shellcheck shell=bash
# Installs system and Python packages when they are first needed.
source tools/dev/lib/conda.sh

DEPS=build/deps
# The environments are installed without bytecode, so Python must cache the modules that it imports.
unset PYTHONDONTWRITEBYTECODE

# Prints where the compiler and the libraries come from: debian or conda. Other distributions' libraries have other
# Unicode tables, which would change tokens, so only Debian 12's are used.
default_toolchain() {
  grep -qs '^VERSION_CODENAME=bookworm' /etc/os-release || { echo conda; return; }
  if [ -z "$CONDA" ] || [ "$(id -u)" = 0 ] || type -P sudo > /dev/null; then echo debian; else echo conda; fi
}
# A checkout keeps its first toolchain, because its builds and environments depend on it.
TOOLCHAIN=$(cat $DEPS/toolchain 2> /dev/null || echo "${MUSTER_TOOLCHAIN:-$(default_toolchain)}")
[[ $TOOLCHAIN =~ ^(debian|conda)$ ]] || { say "MUSTER_TOOLCHAIN must be debian or conda"; exit 2; }
[ "$TOOLCHAIN" = "${MUSTER_TOOLCHAIN:-$TOOLCHAIN}" ] || { say "this checkout uses the toolchain $TOOLCHAIN; delete build/ to change it"; exit 2; }

needs_debian() {  # COMMAND
  [ "$TOOLCHAIN" = debian ] || [ -n "$DRY" ] || { say "./dev $1 needs the packages of Debian 12"; exit 2; }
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
  [ -n "$DRY" ] || { mkdir -p $DEPS && echo "$TOOLCHAIN" > $DEPS/toolchain; }
}

install_debian_packages() {
  local package states missing=()
  states=$(dpkg-query -W -f ' ${Package}=${db:Status-Status} ' "$@" 2> /dev/null || true)
  for package in "$@"; do
    [[ $states = *" $package=installed "* ]] || missing+=("$package")
  done
  [ ${#missing[@]} = 0 ] && return
  say "installing Debian packages: ${missing[*]}"
  [ "$(id -u)" = 0 ] || say "this needs sudo; without it, put micromamba, mamba or conda on PATH and set MUSTER_TOOLCHAIN=conda"
  as_root apt-get update -qq
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}"
}

# once STAMP WORDS COMMAND...: runs the command unless its last run recorded the same WORDS.
once() {
  local stamp=$DEPS/$1.stamp words=$2
  shift 2
  [ -f "$stamp" ] && [ "$(cat "$stamp")" = "$words" ] && return
  "$@"
  [ -n "$DRY" ] || printf '%s' "$words" > "$stamp"
}

# pin PACKAGE: prints its requirement from tools/pins.txt.
pin() {
  grep -o "^$1==[^ ]*" tools/pins.txt || { say "tools/pins.txt has no version of $1"; return 1; }
}

# tools PACKAGE...: installs the missing ones into the environment that tests, checkers and benchmarks share.
tools() {
  local package requirement missing=()
  for package in "$@"; do
    requirement=$(pin "$package")
    grep -qsxF "$requirement" "$DEPS/tools/$package.stamp" || missing+=("$requirement")
  done
  [ ${#missing[@]} = 0 ] && return
  say "installing ${missing[*]} into $DEPS/tools"
  [ -x $DEPS/tools/bin/pip ] || run python3 -m venv $DEPS/tools
  run $DEPS/tools/bin/python -m pip install -q --no-compile -c tools/pins.txt "${missing[@]}"
  [ -z "$DRY" ] || return 0
  for package in "$@"; do pin "$package" > "$DEPS/tools/$package.stamp"; done
}
