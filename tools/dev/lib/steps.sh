# shellcheck shell=bash
# Runs the steps of a command, and reports what stops one.

# The Hub's client fails with an OverflowError if this exceeds 24 days. A day is as good as no limit.
if [[ ${HF_HUB_ETAG_TIMEOUT:-} =~ ^[0-9]{6,}$ ]]; then export HF_HUB_ETAG_TIMEOUT=86400; fi

run() {
  if [ -n "$DRY" ]; then printf '+ %s\n' "$*"; else "$@"; fi
}

say() { printf 'dev: %s\n' "$*" >&2; }

die() { say "$@"; exit 1; }

# from_registry NAME COMMAND...: runs a command that downloads, and shows its output only if it fails.
from_registry() {
  local output
  if [ -n "$DRY" ]; then run "${@:2}"; return; fi
  output=$("${@:2}" 2>&1) && return
  printf '%s\n' "$output" | tail -n 15 >&2
  [[ ${output,,} != *"no space left"* ]] || die "the disk is full; free some space, and repeat the command"
  die "cannot install from $1; check the error above and the network, and repeat the command"
}

require_space() {  # GIGABYTES FOLDER
  local free
  [ -z "$DRY" ] || return 0
  free=$(df --output=avail -B 1MB "$2" | tail -n 1)
  ((free >= $1 * 1000)) || die "this needs $1 GB of disk space in $(realpath "$2"), but only $((free)) MB are free"
}

# in_parallel FUNCTION FUNCTION: waits for both. Unlike a background job, a pipeline receives Ctrl-C.
in_parallel() {
  local statuses
  set +e  # With ||, `set -e` would not apply inside the functions.
  { (set -e; "$1") >&3 | (set -e; "$2"); statuses=("${PIPESTATUS[@]}"); } 3>&1
  set -e
  [ "${statuses[0]}" = 0 ] || say "the step $1 failed; its error is further up"
  [ "${statuses[1]}" = 0 ] || say "the step $2 failed; its error is further up"
  [ "${statuses[*]}" = "0 0" ]
}
