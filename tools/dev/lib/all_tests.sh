# shellcheck shell=bash
# Prepares a machine for all tests. Downloads leave the processors idle, so they run beside the longest build.
source tools/dev/lib/tests.sh
source tools/dev/lib/transformers.sh

# in_parallel FUNCTION FUNCTION: waits for both. Unlike a background job, a pipeline receives Ctrl-C.
in_parallel() {
  local statuses
  set +e  # With ||, `set -e` would not apply inside the functions.
  { (set -e; "$1") >&3 | (set -e; "$2"); statuses=("${PIPESTATUS[@]}"); } 3>&1
  set -e
  [ "${statuses[0]}" = 0 ] || say "the step $1 failed; its error is further up"
  [ "${statuses[1]}" = 0 ] || say "the step $2 failed; its error is further up"
  [ "${statuses[*]}" = "0 0" ]
}

install_for_tests() {
  debian "${TEST_PACKAGES[@]}" "${BROWSER[@]}" "${SANITIZE_PACKAGES[@]}"
  setup_tests
  setup_transformers_tests
  setup_llama_tests
}

# Both the build and install_for_tests need llama.cpp's source, and must not unpack it at the same time.
setup_build_inputs() {
  setup_bundle
  setup_llama_source
}

compile_release() { compile release; }

build_and_install_for_tests() {  # INSTALL_FUNCTION
  run mkdir -p $DEPS
  debian "${PROGRAM_PACKAGES[@]}" "${RELEASE_PACKAGES[@]}"
  in_parallel setup_pages setup_build_inputs
  setup_site  # Puts Node.js on this shell's PATH.
  # The build's output would hide sudo's prompt.
  if [[ $TOOLCHAIN = debian && $(id -u) != 0 ]]; then
    [ -z "$(missing_packages "${TEST_PACKAGES[@]}" "${BROWSER[@]}" "${SANITIZE_PACKAGES[@]}")" ] || as_root true
  fi
  in_parallel "$1" compile_release
}
