# shellcheck shell=bash
#: mutants [NAME...]   apply each bug in tests/mutants, and count the seeds that detect it
source tools/dev/lib/programs.sh

cmd_mutants() {
  needs_debian mutants
  setup_build
  run python3 tools/mutants.py "$@"
}
