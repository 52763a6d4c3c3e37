# shellcheck shell=bash
#: test                muster's own tests, which need no PyTorch, llama.cpp, browser or server
#: test rest           the other tests that CI runs, and the sanitizers (downloads about 4 GB)
#: test all            both, and the long ones; without micromamba, it skips those on Ollama and llama-server
#: test WORD           the tests whose name has WORD in it, including long ones; builds only what they need, without optimization
#: test --release WORD   the same in the optimized build; --sanitize: with sanitizers
#: test build.demo     check that the demo's compiler accepts what the sanitizer build omits
#: test roles          the roles' interaction scripts and unit tests
#: test parts          only the roles' unit tests
#: test website        the website's unit tests, API, accounts and pages, also in a browser
#: test gate           the gate: its rules, and drawn experiments in memory and with real commands
#: test mailer         the mailer's role, queue and emails, with a working and a failing mail server
#: test insider        attacks by a malicious machine on a pool of real processes
#: test images         questions with images: files, the engine, a pool and muster serve
#: test faults         faults known from similar tools: unusual files, busy machines, addresses
#: test models         the transformers engine: many architectures, lm-eval's values, bad files, its protocol
#: test serve          muster serve, with the package openai, inspect_ai and lm-eval as its clients; tool calls in each model's format
#: test served         served models and judges: on mocks, muster serve, Ollama and llama-server; needs micromamba
#: test clients        muster serve with further harnesses, four of which install PyTorch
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
#:
#: The kinds of tests and their folders. CI omits the long tests in brackets, so run those after changing their subject.
#:   *_test.cc           unit tests, beside the code
#:   src/cli/runs        the gate and the verdict on drawn experiments, also in tests/system;
#:                       MUSTER_GATE_SEED and MUSTER_GATE_CASES choose other experiments
#:   tests/interaction   the interaction scripts
#:   tests/fuzz          corpus replay and fixed mutations
#:   tests/sim           100 simulated pools under faults, liars, large batches, 10,000 nodes [sim.liars]
#:   tests/system        real processes, a short chaos run, a job of 2,000 large items [system.chaos]
#:                       job options, failed jobs, generation in segments, the limits of items and messages
#:                         [system.option_pairs, system.failed_routes, system.long_text, system.large_messages]
#:                       hashing and sending a model's files [system.hashing, system.share_weights]
#:                       the website's accounts and API [system.accounts, system.contract]
#:                       workers with stand-in cards [system.gpu_cards, system.gpu_benchmark]
#:                       ids, result files and API replies of every route, against their record (tests/data/README.md)
#:                       built-in tasks against lm-eval, partly on stand-in rows (tests/data/README.md)
#:                       the README's command for a pool
#:   tests/docs          the guides' commands and output [docs.slow_examples]
#:   tests/faults        unusual model files, Hub replies and machines
#:   tests/insider       a malicious member against real processes [most]
#:   tests/tokenizer     the native tokenizer against transformers [faults.tokens.05: every code point]
#:   tests/llama         the llama engine [llama.architectures: llama.cpp's 150 test models]
#:   tests/serve         muster serve with real clients and chat templates, and random requests
#:                         [serve.harness, serve.slurm, serve.pool, serve.cache]
#:   tests/calls         tool calls in a checkpoint's own format [calls.all_templates]
#:   tests/served        served models and judges [served.real_servers]
#:   tests/install       the wheel, the .deb and the tarball, each installed outside the checkout
#:   python/tests        the native engine against transformers, as in bench/parity.py: a small random model of each
#:                         family must have its scores within 1e-4 x (1 + tokens), and the same digest
#:                       the transformers engine [models.architectures, models.files, models.process]
#:                       lm-eval's tasks, chat templates and the plugin: alone, and against --model hf through a pool
#:                         [models.lm_eval_pool, models.lm_eval_pool_tasks, system.gated_data]
#:   site                the web pages [website.pages, in a browser; CI has system.journey]
source tools/dev/lib/ctest.sh
source tools/dev/lib/test_needs.sh
source tools/dev/lib/versions.sh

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
  cached_environment client-lmms-eval "" lmms-eval==0.7.3 'filelock<4'  # With version 4 it crashes, and exits with 0.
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

# Installs first, so that a missing network or sudo shows before the long build.
prepare_planned() {  # PRESET
  install_planned
  [ ${#TARGETS[@]} = 0 ] || { say "compiling in build/$1"; compile "$1" --target "${TARGETS[@]}"; }
  [[ $TOOLCHAIN = debian || ${SETUP_STEPS[*]} != *need_postgres* ]] || tests/support/postgres.sh check || UNAVAILABLE='[Pp]ostgres'
}

prepare_release() {  # CTEST FLAG...
  setup_release "${TEST_PACKAGES[@]}"
  setup_build
  plan_tests release . "$@"
  prepare_planned release
  # From now on, the demo runs these programs.
  [ ! -d build/demo ] || run find build/demo -regex '.*\.\(o\|a\|pch\|gch\)' -delete
}

test_own() {
  local filter=(-LE '^(long$|needs\.)')
  prepare_release "${filter[@]}"
  # Pools of processes wait more than they compute. The variable makes a test fail if it uses an undeclared need.
  MUSTER_TEST_NO_NEEDS=1 TEST_JOBS=$((CORES + 3)) ctest_preset release . "${filter[@]}"
}

test_with_sanitizers() {  # [CTEST FLAG...]: the flags select among the release tests
  local sanitize_build
  debian "${SANITIZE_PACKAGES[@]}"
  prepare_release "$@"
  # conda's toolchain has no sanitizers. With Debian's, their build uses the time in which the release tests wait.
  (renice -n 19 -p $BASHPID > /dev/null; [ "$TOOLCHAIN" = conda ] || compile sanitize 2>&1 | cat >&2) &
  sanitize_build=$!
  TEST_JOBS=$((CORES + 1)) ctest_preset release . "$@"
  wait $sanitize_build
  [ "$TOOLCHAIN" = conda ] || ctest_preset sanitize .
}

# Runs the matching tests of the first preset that has any. Only the release build has the simulations, and only the
# sanitizer build has the fuzz targets.
test_selected() {  # PATTERN PRESET...
  local preset
  setup_build
  for preset in "${@:2}"; do
    plan_tests "$preset" "$1"
    [ -n "${TARGETS[*]}${SETUP_STEPS[*]}" ] || continue
    prepare_planned "$preset"
    ctest_preset "$preset" "$1"
    return
  done
  say "no test's name matches '$1' in the builds: ${*:2}"
  exit 2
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
    website) names='website|^web\.|^system\.(accounts|contract|items|private|tutorial|journey)' ;;
    mailer) names='[Mm]ail|Smtp|^io_database.OnPostgres' ;;
    gate) names='[Gg]ate([^d]|$)' ;;
    summary) names='[Ss]ummary|Lookup' ;;
    serve) names='^(serve|calls)\.' ;;
    served) names='^served[._]' ;;
    models) names='^models\.' ;;
    engine) names=$ENGINE_TESTS ;;
  esac
  if [[ ! $names =~ ^(\.|rest)?$ || ${#presets[@]} = 1 ]]; then test_selected "$names" "${presets[@]}"
  elif [ "$names" = . ]; then test_with_sanitizers
  elif [ "$names" = rest ]; then test_with_sanitizers -L '^needs\.' -LE '^long$'
  else test_own; fi
  [ -n "$DRY" ] && return
  [ -z "$UNAVAILABLE" ] || say "skipped every test with Postgres in its name, because PostgreSQL cannot run here"
  [ -z "$names" ] || print_costliest_tests
  print_totals
  [ -n "$names" ] || echo "The tests with PyTorch, llama.cpp, a browser, servers or sanitizers: ./dev test rest"
}
