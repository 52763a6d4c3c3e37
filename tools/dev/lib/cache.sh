# shellcheck shell=bash
# The user's cache of Python environments, packages and models, which all checkouts share.
#
# NAME-KEY is a link to a finished entry, and KEY is a hash of all that determines its content. An entry is never
# changed or replaced in place, because another checkout may be using it.

DEPS=build/deps
MAX_UNUSED_DAYS=30

digest() { sha256sum | cut -c 1-24; }

# once STAMP WORDS COMMAND...: runs the command unless its last run in this checkout recorded the same WORDS.
once() {
  local stamp=$DEPS/$1.stamp words=$2
  shift 2
  [ -f "$stamp" ] && [ "$(cat "$stamp")" = "$words" ] && return
  [ -n "$DRY" ] || rm -f "$stamp"
  "$@"
  [ -n "$DRY" ] || { mkdir -p "${stamp%/*}" && printf '%s' "$words" > "$stamp"; }
}

# Prints the cache's folder. A cache that cannot be written or locked is replaced by one in the checkout.
cache_folder() {
  local folder=${XDG_CACHE_HOME:-${HOME:-}/.cache}/muster-dev
  { mkdir -p "$folder" && [ -w "$folder" ] && flock "$folder/lock" true; } 2> /dev/null || folder=build/cache
  mkdir -p "$folder"
  realpath "$folder"
}

# The result differs after a file of the entry is added, removed or written.
entry_state() {  # FOLDER
  find "$1" -name __pycache__ -prune -o ! -type d -printf '%P %s %T@ %m %l\n' | LC_ALL=C sort | digest
}

remove_unused_entries() {  # CACHE
  local state
  while IFS= read -r state; do
    rm -rf "${state%.state}" "$state" || true
  done < <(find "$1" -maxdepth 1 -name '*.state' -mtime +$MAX_UNUSED_DAYS)
}

# cache_entry NAME WORDS FUNCTION [ARGUMENT...]: sets ENTRY to a folder that `FUNCTION FOLDER ARGUMENT...` has filled.
# The key covers the WORDS, the function's text and its arguments.
cache_entry() {
  local cache link lock
  if [ -n "$DRY" ]; then ENTRY=CACHE/$1; "$3" "$ENTRY" "${@:4}"; return; fi
  cache=$(cache_folder)
  link=$cache/$1-$({ uname -m; printf '%s\n' "${@:2}"; declare -f "$3"; } | digest)
  exec {lock}> "$link.lock"
  flock "$lock" || true  # Without the lock, two checkouts each make an entry.
  if ! ENTRY=$(readlink "$link") || [ ! -d "$ENTRY" ] || ! grep -qsxF "$(entry_state "$ENTRY")" "$ENTRY.state"; then
    remove_unused_entries "$cache"
    ENTRY=$(mktemp -d "$link.XXXXXX")
    chmod 755 "$ENTRY"
    touch "$ENTRY.state"  # An interrupted entry expires too.
    "$3" "$ENTRY" "${@:4}"
    # shellcheck disable=SC2181  # With ||, `set -e` would not apply inside the function; a caller's || disables it too.
    [ $? = 0 ] || exit 1
    entry_state "$ENTRY" > "$ENTRY.state"
    rm -rf "$link"
    ln -s "$ENTRY" "$link"
  fi
  touch "$ENTRY.state"
  exec {lock}>&-
}

copy_entry() {  # FOLDER WORDS FUNCTION [ARGUMENT...]
  cache_entry "${1##*/}" "${@:2}"
  run rm -rf "$1"
  run mkdir -p "${1%/*}"
  run cp -R --reflink=auto "$ENTRY" "$1"
}

# cached_files FOLDER WORDS FUNCTION [ARGUMENT...]: FOLDER becomes a copy of an entry. Unlike a link, a copy has new
# dates, which ninja needs, and tests can read it as another user.
cached_files() {
  [ -d "$1" ] || run rm -f "$DEPS/${1##*/}.stamp"
  once "${1##*/}" "$({ printf '%s\n' "${@:2}"; declare -f "$3"; } | digest)" copy_entry "$@"
}

# Prints the Python that makes the environments and runs the tests. Debian's comes first, because it is compiled with
# profile-guided optimization. A version manager's usually is not, and then starts and imports more slowly.
base_python() {
  local folder
  # It needs ensurepip, from the package python3-venv. Importing that would be most of the time of a command with nothing to do.
  for folder in /usr/lib/python3.*; do
    if [[ $TOOLCHAIN = debian && /usr/bin/python3 -ef /usr/bin/${folder##*/} && -f $folder/ensurepip/__init__.py ]]; then
      echo /usr/bin/python3
      return
    fi
  done
  echo python3
}

install_environment() {  # FOLDER PIP_ARGUMENT...
  say "making a Python environment with ${*:2}"
  run "$(base_python)" -m venv "$1"
  from_registry PyPI "$1/bin/python" -m pip install -q --no-compile "${@:2}"
}

# Makes a virtual environment whose packages are links to those of ENTRY, and whose scripts start its own Python.
link_environment() {  # FOLDER
  local program copy
  rm -rf "$1"
  "$(base_python)" -m venv --without-pip "$1"
  ln -s "$ENTRY"/lib/python*/site-packages/* "$1"/lib/python*/site-packages/
  rm -f "$1"/lib/python*/site-packages/__pycache__
  for program in "$ENTRY"/bin/*; do
    copy=$1/bin/${program##*/}
    if [ -e "$copy" ]; then continue; fi
    if [ -f "$program" ] && grep -qIF "$ENTRY/bin/python" "$program"; then
      # shellcheck disable=SC2016  # The script expands these.
      printf '#!/bin/sh\nexec "$(dirname "$(readlink -f "$0")")/python" %q "$@"\n' "$program" > "$copy"
      chmod 755 "$copy"
    else
      ln -s "$program" "$copy"
    fi
  done
}

# cached_environment NAME WORDS PIP_ARGUMENT...: makes build/deps/NAME a Python environment with these packages.
cached_environment() {
  local interpreter=
  [ -n "$DRY" ] || interpreter=$("$(base_python)" -Sc 'import sys; print(sys.base_prefix, sys.version)')
  cache_entry "$1" "$2 $interpreter" install_environment "${@:3}"
  [ -x "$DEPS/$1/bin/python" ] || run rm -f "$DEPS/$1.stamp"
  once "$1" "$ENTRY" run link_environment "$DEPS/$1"
}
