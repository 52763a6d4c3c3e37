# shellcheck shell=sh
# Runs on a borrowed node. It fetches muster through its input unless the cache has this version, and
# starts the guard. The sender waits for a message before it sends more, so sh reads none of that ahead.

say() { printf '\nmuster-node %s\n' "$*"; }
refuse() { say refused "$@"; exit 1; }

# receive BYTES: copies them to stdout. It gives up on a silent link, which sshd may not notice for hours.
receive() {
  left=$1
  while [ "$left" -gt 0 ]; do
    piece=$((left < 262144 ? left : 262144))
    timeout "$silence_s" dd bs="$piece" count=1 iflag=fullblock 2> /dev/null || return
    left=$((left - piece))
    say alive >&2
  done
}

fetch_program() {
  part=$(mkdir -p "$cache" 2>&1 && mktemp -d "$cache/part.XXXXXX" 2>&1) ||
    refuse "cannot write to $cache (${part##*: }); set XDG_CACHE_HOME on it to a folder with room"
  trap 'rm -rf "$part"' EXIT
  trap 'exit 1' HUP INT PIPE TERM
  say send
  size=$(receive 16) && [ -n "$size" ] || exit 1
  problem=$(exec 3>&1; receive "${size##* }" 2>&4 | tar -xzf - --no-same-owner -C "$part" 2>&3) || {
    problem=$(echo "$problem" | head -n 1)
    refuse "cannot unpack muster in $cache (${problem##*: }); free some space there, or set XDG_CACHE_HOME on it"
  }
  # Another process may have been faster.
  mv -T "$part" "$cache/$version" 2> /dev/null || rm -rf "$part"
  trap - EXIT HUP INT PIPE TERM
  find "$cache" -mindepth 1 -maxdepth 1 -mtime +30 -exec rm -rf {} + 2> /dev/null
}

# start_node SYSTEM VERSION SILENCE_SECONDS [PROGRAM]
start_node() {
  exec 2>&1 4>&1
  version=$2 silence_s=$3 program=${4:-}
  say alive
  [ "$(uname -sm)" = "$1" ] ||
    refuse "it is $(uname -sm), and this muster is for $1; run the command on a machine of its kind"
  if [ -z "$program" ]; then
    cache=${XDG_CACHE_HOME:-$HOME/.cache}/muster/programs
    program=$cache/$version/bin/muster
    if [ ! -e "$program" ]; then
      mkdir -p "$cache" 2> /dev/null
      # Of a node's workers, one fetches it and the others wait.
      if [ -r "$cache" ]; then exec 5< "$cache"; flock -w $((silence_s / 2)) 5 2> /dev/null; fi
      [ -e "$program" ] || fetch_program
      exec 5<&-
    fi
    touch -c "$cache/$version"
    [ -x "$program" ] || refuse "no program may run from $cache; set XDG_CACHE_HOME on it to another disk"
  fi
  "$program" node-guard 4>&-
  status=$?
  # A guard without orders deletes what a killed one has left.
  [ $status -le 128 ] || "$program" node-guard < /dev/null > /dev/null
  if [ $status -ne 0 ] && ! problem=$("$program" --version 2>&1); then
    case $problem in
      *GLIBC_*) refuse "its glibc is too old for this build of muster; install the wheel that './dev package' makes" ;;
      *) refuse "muster does not start there (${problem##*: }); it needs Linux with glibc" ;;
    esac
  fi
  exit $status
}
