# shellcheck shell=bash
# Installs what tests declare. The function need_NAME serves the label needs.NAME, and `./dev test` runs the tests that
# have no such label.
source tools/dev/lib/vllm.sh

# PyTorch, transformers and lm-eval.
need_torch() { setup_transformers_tests; }

# The clients of `muster serve` have an environment of their own, as a user's would.
need_harnesses() { cached_environment harnesses "" "$(pin inspect_ai)" "$(pin openai)"; }

need_llama() {
  setup_models
  setup_transformers
  setup_llama_tests
}

# Each has its own environment, because Ollama would load the other's ggml and crash.
need_chat_servers() {
  [ -n "$CONDA" ] || { say "without micromamba, Ollama and llama-server are left out"; return; }
  need_llama
  conda_environment $DEPS/ollama 'ollama=0.24.0=cpu*'
  conda_environment $DEPS/llama-server 'llama.cpp=9222=cpu*'
}

# Ubuntu has Chromium only as a snap.
need_browser() { [ "$SYSTEM" = noble ] || debian chromium fonts-noto-core fonts-dejavu-core; }

# The npm packages that check the website's pages.
need_site() { setup_site; }

need_postgres() {
  debian postgresql
  [ "$TOOLCHAIN" = conda ] || return 0
  conda_environment build/conda-postgres postgresql=15
  export PATH=$PATH:$PWD/build/conda-postgres/bin
}

need_pgbouncer() { debian pgbouncer; }

# Exim would replace the machine's own mail server.
need_exim() { [ -e /usr/sbin/sendmail ] || debian exim4-daemon-light; }

need_promtool() { if [ "$SYSTEM" = bookworm ]; then debian prometheus; else debian promtool; fi; }

need_schemathesis() { tools schemathesis; }

# plan_tests PRESET PATTERN [CTEST FLAG...]: sets TARGETS and SETUP_STEPS to what these tests need.
plan_tests() {
  local word plan=programs
  TARGETS=() SETUP_STEPS=()
  case $1 in quick) debian clang ;; sanitize) debian "${SANITIZE_PACKAGES[@]}" ;; esac
  configure "$1"
  run ninja -C "build/$1" build.ninja > /dev/null
  [ -n "$DRY" ] || plan=$(python3 tools/test_plan.py "build/$1" "${@:2}")
  for word in $plan; do
    case $word in
      environment) SETUP_STEPS+=(setup_tests); continue ;;
      needs.*) SETUP_STEPS+=("need_${word#needs.}"); continue ;;
      engine_*) SETUP_STEPS+=(setup_models) ;;
      programs | muster | web_test) SETUP_STEPS+=(setup_pages) ;;
    esac
    TARGETS+=("$word")
  done
}

install_planned() {
  local step
  for step in "${SETUP_STEPS[@]}"; do "$step"; done
}
