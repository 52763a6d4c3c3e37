# shellcheck shell=bash
#: site [WORK]         check, build and test the website's pages; WORK: quick (no browser tests), walk (screenshots), stand_in, types or dev
source tools/dev/lib/test_needs.sh

# The website's pages, on a stand-in for the server: see site/README.md.
cmd_site() {
  setup_site
  case "${1:-all}" in
    all | quick) ;;
    types | build | stand_in) run npm --prefix site run --silent "$1" -- "${@:2}"; return ;;
    dev) run npx --prefix site vite site; return ;;
    walk) need_browser; run npm --prefix site run --silent build; run npm --prefix site run --silent walk -- "${@:2}"; return ;;
    *) usage_error ;;
  esac
  [ "${1:-}" = quick ] || need_browser
  run npm --prefix site run --silent types
  run git diff --exit-code site/src/generated/api.d.ts  # Made from docs/openapi.json: must not differ.
  local steps=(check test build sizes)
  [ "${1:-}" = quick ] || steps+=(acts senses)
  for step in "${steps[@]}"; do run npm --prefix site run --silent "$step"; done
}
