# shellcheck shell=bash
#: sim [FLAGS]         simulated pools under faults: --seed N (default: random) --count N --trace --stats --probes
source tools/dev/lib/programs.sh

cmd_sim() {
  setup_programs "${RELEASE_PACKAGES[@]}"
  compile release --target muster-sim
  # Seeds that have passed before find nothing new.
  if [[ " $*" != *" --seed"[\ =]* ]]; then
    local seed=$(((RANDOM << 15 | RANDOM) + 1))
    echo "First seed: $seed" >&2
    set -- --seed "$seed" "$@"
  fi
  MUSTER_COMMIT=$(git rev-parse --short HEAD)$(git diff --quiet HEAD || echo +) run $BIN/muster-sim sim "$@"
}
