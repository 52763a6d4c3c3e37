# shellcheck shell=bash
# Runs ctest, and counts the cases.

PASSED=0 FAILED=0 SKIPPED=0
UNAVAILABLE=  # Matches the tests that cannot run on this machine.
LOGS=()

# Passes on the failures in ctest's output. A terminal also gets one line of progress.
only_failures() {
  local line erase=
  [[ ! -t 1 || ${TERM:-dumb} = dumb ]] || erase=$'\r\e[K'
  while IFS= read -r line; do
    if [[ $line =~ ^\ *([0-9]+/[0-9]+)\ Test\ +#[0-9]+:\ ([^ ]+)\ \.*\ +Passed ]]; then
      [ -z "$erase" ] || printf '%s[%s] %.60s' "$erase" "${BASH_REMATCH[@]:1}"
    elif [[ ! $line =~ ^(\ +Start\ +[0-9]+:\ |Internal\ ctest|Test\ project|Total\ Test\ time|[0-9]+%\ tests\ passed|$) ]]; then
      printf '%s%s\n' "$erase" "$line"
    fi
  done
  printf '%s' "$erase"
}

# Runs one preset's tests and adds to PASSED, FAILED and SKIPPED.
ctest_preset() {  # PRESET PATTERN [CTEST FLAG...]
  local log=build/$1/ctest.log filter=(-R "${@:2}") total failed counts unavailable=0 jobs=${TEST_JOBS:-$CORES} status=0
  local -x MUSTER_TEST_PATTERN=$2  # For cmake/unit_suites.cmake.
  if [ -n "$UNAVAILABLE" ]; then
    unavailable=$(ctest --test-dir "build/$1" -N "${filter[@]}" | grep -cE "^ *Test +#.*($UNAVAILABLE)" || true)
  fi
  # ctest has a placeholder for each test program that was not needed.
  filter+=(--no-label-summary -E "_NOT_BUILT\$${UNAVAILABLE:+|$UNAVAILABLE}")
  LOGS+=("$log")
  if [ -n "$DRY" ]; then run ctest --test-dir "build/$1" -j "$jobs" --timeout 300 --output-on-failure "${filter[@]}"; return; fi
  say "running the tests; $log lists them"
  ctest --test-dir "build/$1" -j "$jobs" --timeout 300 --output-on-failure "${filter[@]}" 2>&1 | tee "$log" | only_failures || status=$?
  total=$(sed -n 's/.* tests failed out of \([0-9]*\)$/\1/p' "$log")
  failed=$(sed -n 's/.*tests passed, \([0-9]*\) tests failed out of .*/\1/p' "$log")
  counts=$(python3 tools/count_cases.py "build/$1/Testing/Temporary/LastTest.log" "${total:-0}" "${failed:-0}")
  read -ra counts <<< "$counts"
  PASSED=$((PASSED + counts[0])) FAILED=$((FAILED + counts[1])) SKIPPED=$((SKIPPED + counts[2] + unavailable))
  if [ $status != 0 ] && [ "${failed:-0}" = 0 ]; then
    say "ctest exited with code $status before it finished the $1 tests"
    FAILED=$((FAILED + 1))
  fi
}

# Fails if a test failed or none was found.
print_totals() {
  local skipped=
  [ $SKIPPED = 0 ] || skipped=", $SKIPPED skipped"
  echo "$PASSED passed, $FAILED failed$skipped"
  [ $FAILED = 0 ] && [ $((PASSED + SKIPPED)) -gt 0 ]
}

print_costliest_tests() {
  sed -nE 's/^ *[0-9]+\/[0-9]+ Test +#[0-9]+: ([^ ]+) .* ([0-9.]+) sec$/\2 \1/p' "${LOGS[@]}" | LC_ALL=C sort -rn |
    awk 'NR <= 20 && $1 >= 1 { if (NR == 1) print "The costliest tests:"; printf "%6d s  %s\n", $1, $2 }'
}
