# shellcheck shell=bash
#: setup               install missing system packages, benchmark data, test models
#: setup ci            install everything that lint and test need, and make the release build meanwhile
#: setup transformers  install the transformers engine, for any model, images and GPUs (about 3 GB); 'setup cuda' does the same
#: setup vllm          install the vLLM engine, for fast generation on GPUs
#: setup llama [BACKEND]  compile llama.cpp for the llama engine, which runs GGUF files; BACKEND: cpu, vulkan, cuda or hip
source tools/dev/lib/test_needs.sh

install_for_ci() {
  debian "${SANITIZE_PACKAGES[@]}" clang-format shellcheck
  tools "${TEST_TOOLS[@]}" clang-tidy ruff mypy
  install_planned
}

compile_release() { compile release; }

setup_ci() {
  setup_release "${TEST_PACKAGES[@]}"
  plan_tests release . -LE '^long$'
  [ "$TOOLCHAIN" = conda ] || as_root true  # The build's output would hide sudo's prompt.
  in_parallel install_for_ci compile_release
}

cmd_setup() {
  [[ "${1:-}" =~ ^(transformers|cuda|vllm|llama|ci)?$ && "${2:-}" =~ ^(cpu|vulkan|cuda|hip)?$ ]] || usage_error
  if [ "${1:-}" = llama ]; then setup_programs; setup_llama "${2:-cpu}"; return; fi
  if [ "${1:-}" = ci ]; then setup_ci; return; fi
  if [ "${1:-}" = vllm ]; then setup_vllm; return; fi
  if [ -n "${1:-}" ]; then setup_transformers; return; fi
  setup_build
  setup_tests
  setup_pages
  say "nothing is missing"
}
