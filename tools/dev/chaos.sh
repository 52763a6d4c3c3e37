# shellcheck shell=bash
#: chaos [FLAGS]       a real pool with killed and paused processes, damaged files and lost connections: --seed N --minutes M
source tools/dev/lib/tests.sh

cmd_chaos() {
  setup_build
  setup_models
  build release --target programs
  run exec python3 -m tools.chaos --bin $BIN --model $NEOX "$@"
}
