# shellcheck shell=bash
#: build               build the programs into build/release/bin
#: build arm           cross-compile all programs for aarch64, into build/arm/bin
source tools/dev/lib/programs.sh

cmd_build() {  # [arm]
  case "${1:-}" in
    "") build_programs ;;
    arm) setup_arm; cached_files $DEPS/arm-arrow "$ARROW" arrow_wheel --platform manylinux_2_28_aarch64; setup_pages; build arm ;;
    *) usage_error ;;
  esac
}
