#!/usr/bin/env bash
# cached_compiler.sh CHECKOUT COMPILER ARGUMENT...: compiles through ccache, so that all checkouts share their objects.
set -euo pipefail
checkout=$1
shift

# A precompiled header holds the paths of its checkout, so it is never shared. ccache identifies it by FILE.sum
# instead, which is a hash of its flags and its preprocessed text.
precompile() {
  local output preprocess=()
  "$@"
  while [ $# -gt 0 ]; do
    case "$1 ${2:-}" in
      "-o "*) output=$2; shift ;;
      "-MT "* | "-MF "* | "-Xclang -emit-pch") shift ;;
      "-MD "* | "-c "*) ;;
      *) preprocess+=("$1") ;;
    esac
    shift
  done
  { echo "${preprocess[*]}"; "${preprocess[@]}" -E -dD -w; } |
    CHECKOUT=$checkout/ awk '{ while (at = index($0, ENVIRON["CHECKOUT"])) $0 = substr($0, 1, at - 1) substr($0, at + length(ENVIRON["CHECKOUT"])) } 1' |
    sha256sum > "$output.sum"
}

case " $* " in
  *" -x c++-header "*) precompile "$@"; exit ;;
  *" -DMUSTER_SITE="* | *" -DMUSTER_PYTHON_PACKAGE="*) exec "$@" ;;  # ccache does not see the file that .incbin embeds.
esac

# The depend mode takes the included files from the compiler, so a miss costs no second run of the preprocessor.
export CCACHE_BASEDIR=$checkout CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 CCACHE_PCH_EXTSUM=1
export CCACHE_SLOPPINESS=pch_defines,time_macros
status=0
# ccache makes most paths relative by itself, but not those after -Xclang.
messages=$(ccache "${@#"$PWD"/}" 2>&1) || status=$?
[[ $status = 0 || $messages != *"ccache: error"* ]] || exec "$@"  # The cache is unusable.
[ -z "$messages" ] || printf '%s\n' "$messages" >&2
exit $status
