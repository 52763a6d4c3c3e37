# shellcheck shell=bash
#: sim [FLAGS]         simulated pools under faults: --seed N --count N --trace --stats --probes
source tools/dev/lib/programs.sh

cmd_sim() {
  setup_programs "${RELEASE_PACKAGES[@]}"
  compile release --target muster-sim
  MUSTER_COMMIT=$(git rev-parse --short HEAD)$(git diff --quiet HEAD || echo +) run $BIN/muster-sim sim "$@"
}
