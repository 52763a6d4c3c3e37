# shellcheck shell=bash
#: demo [flags]        run a real job on a temporary pool on this machine; builds only the programs that it runs
#:                     --limit N, --tasks A,B, --model DIR, --workers N
#:                     --keep: keep the pool and its website running
#:                     --insecure: run without TLS and tokens, to measure their cost
#:                     --faults: repeat the job while a worker, the coordinator and a storage node are killed
source tools/dev/lib/programs.sh

cmd_demo() {
  local bin=$BIN
  if [ -x $BIN/muster ]; then
    build_programs
  else
    bin=build/demo/bin
    setup_programs clang mold
    [[ " $* " != *" --keep "* ]] || setup_pages
    say "compiling the demo's programs, which takes several minutes the first time"
    build demo
  fi
  run exec python3 -m tools.demo --bin $bin --model EleutherAI/pythia-14m "$@"
}
