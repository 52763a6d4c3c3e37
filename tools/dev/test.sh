# shellcheck shell=bash
#: test                the tests that CI runs
#: test all            those and the long ones; without micromamba, it skips those on Ollama and llama-server
#: test WORD           the tests whose name has WORD in it, including long ones; builds only what they need, without optimization
#: test --release WORD   the same in the optimized build; --sanitize: with sanitizers
#: test roles          the roles' interaction scripts and unit tests
#: test parts          only the roles' unit tests
#: test website        the website's unit tests, API, accounts and pages, also in a browser
#: test mailer         the mailer's role, queue and emails, with a working and a failing mail server
#: test insider        attacks by a malicious machine on a pool of real processes
#: test faults         faults known from similar tools: unusual files, busy machines, addresses
#: test models         the transformers engine: many architectures, lm-eval's values, bad files, its protocol
#: test serve          muster serve, with the package openai, inspect_ai and lm-eval as its clients
#: test served         served models and judges: on mocks, muster serve, Ollama and llama-server; needs micromamba
#: test clients        muster serve with six further harnesses (three of them install PyTorch)
#: test lm_eval        everything that is compared with lm-eval, including its plugin through a real pool
#: test engine         the native engine: units, the program, bad files, and its values against transformers; --sanitize has its fuzz corpora
#: test gpu            workers with stand-in GPUs, and muster doctor --benchmark
#: test llama          GGUF files on the llama engine: values, bad files, confinement, pools
#: test vulkan         the llama engine on Mesa's software GPU (compiles llama.cpp's Vulkan backend)
#: test vllm           the vLLM engine on a CPU, against the native engine and in a pool (installs 1.6 GB)
#: test install        install the wheel, the .deb, the tarball and the source outside the checkout, and run a job with each, also on glibc 2.28
#: test versions       the Python code with the oldest and the newest supported packages; needs micromamba
#: test arm            the native engine gives the same bits on aarch64 (under qemu), with clang, and on each instruction set
#: test --rewrite      accept new output of the interaction scripts, and regenerate the tables of options and engines; then read the diff
#: test reference      compute the reference values of the tests again, with transformers
#: test reference statistics  only those of src/eval/statistics, with scipy and statsmodels
source tools/dev/lib/all_tests.sh
source tools/dev/lib/versions.sh
source tools/dev/lib/vllm.sh

# Runs one preset's tests and adds to PASSED, FAILED and SKIPPED.
PASSED=0 FAILED=0 SKIPPED=0
UNAVAILABLE=  # Matches the tests that cannot run on this machine.
LOGS=()
ctest_preset() {  # PRESET [WORD]
  local log=build/$1/ctest.log filter=() total failed counts unavailable=0 jobs=$CORES status=0
  local -x MUSTER_TEST_PATTERN=${2:-}  # For cmake/unit_suites.cmake.
  [ "$1" != release ] || jobs=$((CORES + 1))  # Pools of processes wait more than they compute.
  if [ -n "${2:-}" ]; then filter=(-R "$2"); else filter=(-LE '^long$'); fi
  if [ -n "$UNAVAILABLE" ]; then
    unavailable=$(ctest --test-dir "build/$1" -N "${filter[@]}" | grep -cE "^ *Test +#.*($UNAVAILABLE)" || true)
  fi
  # ctest has a placeholder for each test program that was not needed.
  filter+=(--no-label-summary -E "_NOT_BUILT\$${UNAVAILABLE:+|$UNAVAILABLE}")
  LOGS+=("$log")
  if [ -n "$DRY" ]; then run ctest --test-dir "build/$1" -j "$jobs" --timeout 300 --output-on-failure "${filter[@]}"; return; fi
  ctest --test-dir "build/$1" -j "$jobs" --timeout 300 --output-on-failure "${filter[@]}" 2>&1 | tee "$log" || status=$?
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

# The last two alternatives are the engine's fault and fuzz tests, whose names lack the word.
ENGINE_TESTS='engine|^parity\.|^faults\.(files|machine|models|tokens)\.'
ENGINE_TESTS+='|^fuzz\.(safetensors|checkpoint_index|config_json|tokenizer_|pattern|frame_cbor)'

test_arm() {
  setup_arm
  setup_models
  setup_transformers
  debian clang
  build release --target programs
  build engine-arm
  build engine-clang
  PYTHONPATH=python:python/tests run $DEPS/transformers/bin/python -m tests.arm.same_bits_test --verbose "$@"
}

test_install() {
  for glibc in 2.28 2.34; do conda_environment "build/glibc-$glibc" "sysroot_linux-64=$glibc"; done
  debian bubblewrap openssl
  build_programs
  dev package
  setup_tests
  setup_transformers
  setup_llama_tests
  MUSTER_DIST=dist run python3 -m tests.install.packages_test --verbose
  MUSTER_DIST=dist run python3 -m tests.install.old_systems_test --verbose
  MUSTER_DIST=dist run python3 -m tests.install.pip_test --verbose
}

test_versions() {
  setup_versions
  setup_build
  setup_tests
  setup_transformers_tests
  build release --target programs engine_tokenizer_probe
  run_versions_tests
}

# docs/guides/serve.md names these versions.
test_clients() {  # [TEST...]
  setup_transformers
  cached_environment client-evalplus "" evalplus==0.3.1
  cached_environment client-bfcl-eval "" bfcl-eval==2026.3.23 soundfile
  cached_environment client-crfm-helm "" 'crfm-helm[openai]==0.5.16'
  cached_environment client-evalscope "" evalscope==1.16.0
  cached_environment client-lighteval "" 'lighteval[litellm]==0.13.0' 'litellm<1.81' 'transformers<5' 'xxhash<4'
  cached_environment client-openbench "" openbench==0.5.3 'mcp<2'
  build_programs
  MUSTER_BIN=$BIN run python3 -m tests.serve.clients_test --verbose "$@"
}

test_vllm() {  # [PYTEST ARGUMENT...]
  setup_build
  setup_tests
  setup_vllm_tests
  build release --target programs
  PYTHONPATH=python:python/tests run $DEPS/transformers/bin/python -m pytest -p no:cacheprovider tests/vllm_engine "$@"
}

test_vulkan() {
  needs_debian "test vulkan"
  build_programs
  setup_transformers
  setup_llama_vulkan
  run $DEPS/transformers/bin/python -m tests.llama.vulkan --verbose
}

test_reference() {  # [statistics]
  tools numpy pandas scipy statsmodels
  run $DEPS/tools/bin/python tools/models/make_statistics.py tests/data/statistics.json
  [ "${1:-}" = statistics ] && return
  setup_transformers_tests
  run $DEPS/transformers/bin/python tools/models/make_scoring_reference.py tests/data/scoring.json
  run $DEPS/transformers/bin/python tools/models/make_python_reference.py tests/data/python.json
  setup_build
  setup_models
  build release --target programs
  for model in "$MODELS"/*; do
    run $DEPS/transformers/bin/python -m tools.models.make_reference $BIN/muster "$model" "tests/data/parity_$(basename "$model").jsonl.gz"
  done
  run $DEPS/transformers/bin/python -m tools.models.make_fault_values tests/data/faults.json
  run $DEPS/transformers/bin/python -m tools.models.make_fault_tokens tests/data/faults_tokens.json $MODELS
}

test_with_sanitizers() {  # WORD
  # The release tests mostly wait for processes, so the sanitizer build uses the idle time.
  (renice -n 19 -p $BASHPID > /dev/null; build sanitize -- --quiet) &
  local sanitize_build=$!
  ctest_preset release "$1"
  wait $sanitize_build
  ctest_preset sanitize "$1"
}

test_everything() {  # PATTERN
  # conda's toolchain has no sanitizers, so its release build has the unit tests too.
  if [ "$TOOLCHAIN" = conda ]; then ctest_preset release "$1"; else test_with_sanitizers "$1"; fi
}

# Runs the matching tests of the first preset that has any. Only the release build has the simulations, and only the
# sanitizer build has the fuzz targets.
test_selected() {  # PATTERN PRESET...
  local preset need needs=programs targets=()
  debian "${SANITIZE_PACKAGES[@]}"
  for preset in "${@:2}"; do
    configure "$preset"
    run ninja -C "build/$preset" build.ninja > /dev/null
    [ -n "$DRY" ] || needs=$(python3 tools/test_plan.py "build/$preset" "$1")
    [ -z "$needs" ] || break
  done
  [ -n "$needs" ] || { say "no test's name matches '$1' in the builds: ${*:2}"; exit 2; }
  for need in $needs; do
    case $need in
      environment) setup_tests; setup_transformers_tests; continue ;;
      chat_servers) setup_chat_servers; continue ;;
      llama) setup_llama_tests; continue ;;
      engine_*) setup_models ;;
      programs | muster | web_test) setup_pages ;;
    esac
    targets+=("$need")
  done
  [ ${#targets[@]} = 0 ] || compile "$preset" --target "${targets[@]}"
  ctest_preset "$preset" "$1"
}

cmd_test() {
  local presets=(quick release sanitize)
  [ "$TOOLCHAIN" = debian ] || presets=(quick release)
  if [[ ${1:-} =~ ^--(release|sanitize)$ ]]; then
    [ $# = 2 ] || usage_error
    [ "$1" = --release ] || needs_debian "test $1"
    presets=("${1#--}")
    shift
  fi
  local names=${1:-}
  case "$names" in
    --rewrite) export MUSTER_REWRITE=1; names='interaction|HasTheSameTable' ;;
    reference) test_reference "${2:-}"; return ;;
    install) test_install; return ;;
    versions) test_versions; return ;;
    arm) test_arm "${@:2}"; return ;;
    clients) test_clients "${@:2}"; return ;;
    vulkan) test_vulkan; return ;;
    vllm) test_vllm "${@:2}"; return ;;
    all) names=. ;;
    # These parts also have tests with other names.
    website) names='website|^web\.|^system\.(accounts|contract|items|tutorial|journey)' ;;
    mailer) names='[Mm]ail|Smtp|^io_database.OnPostgres' ;;
    serve) names='^serve\.' ;;
    served) names='^served[._]' ;;
    models) names='^models\.' ;;
    engine) names=$ENGINE_TESTS ;;
  esac
  local is_everything=
  [[ ! $names =~ ^\.?$ || ${#presets[@]} = 1 ]] || is_everything=1
  [ -z "$is_everything" ] || build_and_install_for_tests install_for_tests
  setup_build
  [[ $names != . || -z $CONDA ]] || setup_chat_servers
  [[ $TOOLCHAIN = debian || -n $DRY ]] || tests/support/postgres.sh check || UNAVAILABLE='[Pp]ostgres'
  if [ -n "$is_everything" ]; then test_everything "$names"; else test_selected "$names" "${presets[@]}"; fi
  [ -n "$DRY" ] && return
  [ -z "$UNAVAILABLE" ] || say "skipped every test with Postgres in its name, because PostgreSQL cannot run here"
  print_costliest_tests
  print_totals
}
