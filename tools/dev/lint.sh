# shellcheck shell=bash
#: lint [--anew]       formatting, layers, purity of the roles, the docs, and clang-tidy on changed files; --anew: on all files
#: lint --record       the same, and record the files that passed clang-tidy, so that CI checks only later changes
#: lint new [CHECKER...]  only the quick checks of new files, which lint includes: ruff, mypy, eslint, shellcheck
source tools/dev/lib/transformers.sh

lint_new() {  # [CHECKER...]
  [ $# -gt 0 ] || set -- ruff mypy eslint shellcheck
  setup_site
  debian shellcheck
  tools ruff mypy
  # mypy reads the types of torch and transformers from the engine's environment.
  if [[ -d python && " $* " = *" mypy "* ]]; then
    setup_transformers
    set -- "$@" --python $DEPS/transformers/bin/python
  fi
  run python3 tools/check_new_code.py "$@"
}

lint_build() {  # PRESET FOLDER
  # Precompiled headers and unity builds would hide missing includes.
  [ -f "$2/build.ninja" ] || run cmake --preset "$1" -B "$2" -DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON -DMUSTER_BATCH_SIZE=0 > /dev/null
  run cmake --build "$2" --target muster_generated -- --quiet
}

cmd_lint() {
  needs_debian_12 lint
  if [ "${1:-}" = new ]; then lint_new "${@:2}"; return; fi
  setup_build
  debian "${SANITIZE_PACKAGES[@]}"
  tools clang-tidy
  dev format --check
  run python3 tools/lint.py
  run python3 tools/check_structure.py
  run python3 tools/check_structure_test.py
  run python3 tools/check_docs.py
  run python3 tools/check_pins.py
  run python3 tools/mutants.py --check
  lint_new
  run python3 tools/check_new_code_test.py
  run python3 tools/chores_test.py
  run python3 tools/cache_test.py
  run python3 tools/check_demo_test.py
  run python3 tools/test_plan_test.py
  run python3 tools/count_cases_test.py
  lint_build release build/lint
  lint_build sanitize build/lint-sanitize
  GLIBC_TUNABLES=$HUGE_PAGES run python3 tools/check_new_code.py clang-tidy "$@"
  say "lint is clean"
}
