# shellcheck shell=bash
#: fuzz [TARGET...]    random files and messages for each parser (docs/internals/fuzzing.md): --minutes N or --until N, --jobs N
#: fuzz parquet        damaged files for the Parquet reader: --minutes N, --seed N
source tools/dev/lib/tests.sh

cmd_fuzz() {
  needs_debian fuzz
  setup_build
  if [ "${1:-}" = parquet ]; then
    build_programs
    run exec env PYTHONPATH=$DEPS/arrow $DEPS/python/bin/python tools/fuzz_parquet.py $BIN/muster-parquet "${@:2}"
    return
  fi
  debian "${SANITIZE_PACKAGES[@]}"
  build fuzz
  run exec python3 tools/fuzz.py "$@"
}
