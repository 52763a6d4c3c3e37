# shellcheck shell=bash
#: format [--check]    clang-format
source tools/dev/lib/packages.sh

sources() { git ls-files -co --exclude-standard | grep -E '\.(cc|h)$'; }

cmd_format() {
  needs_debian_12 format
  debian clang-format
  if [ "${1:-}" = --check ]; then run xargs clang-format --dry-run -Werror < <(sources)
  else run xargs clang-format -i < <(sources); fi
}
