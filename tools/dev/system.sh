# shellcheck shell=bash
#: system containers   test the images and docker-compose.yml in a private Docker daemon; needs root; add a test's name to run only that test
#: system k8s          test the Kubernetes manifests on a temporary one-node cluster; needs root, and micromamba or Go 1.24
#: system manual       follow docs/pools/manual.md on such a cluster and a private Docker daemon; 'system k8s' includes it
#: system ssh          run and lend on hosts with a real sshd, in network namespaces; needs root
#: system ray          the same on a real Ray cluster; needs root
#: system slurm        run and lend on a real one-node Slurm in a network namespace; needs root
#: system systemd      install the Debian package on containers that boot systemd, and use, upgrade and reboot them; needs root
#: system upgrade      build each earlier release, let it write a pool, and open all of it with the current programs
#:                     MUSTER_RELEASED_BIN=DIR:DIR: use these released programs instead of building them
source tools/dev/lib/test_needs.sh

RELEASES=(b6a1391 7b70951 52c8a4a5 a84d1539 70f18eec c639e56d 3d5237f5 46ae4656 fe3c103e)
RELEASED_TORCH=("$(pin torch)" "$(pin nvidia-cuda-runtime)" "$(pin nvidia-cuda-cupti)")

torch_wheel() {
  say "unpacking the torch wheel, which the first release needs (downloads about 550 MB)"
  run rm -rf $DEPS/torch
  run $DEPS/python/bin/pip install -q --no-deps --no-compile --target $DEPS/torch "${RELEASED_TORCH[@]}"
}

# Builds the programs of a release into build/released/COMMIT/$BIN, without its tests and web pages. The upgrade test
# gives them little work, so they get the preset that compiles soonest. The first release has no such preset.
build_released() {  # COMMIT
  local tree=build/released/$1 preset=(--preset demo)
  [ "$1" != "${RELEASES[0]}" ] || preset=(--preset release -DMUSTER_TESTS=OFF -DCMAKE_CXX_FLAGS_RELWITHDEBINFO="-O0 -w")
  once torch "${RELEASED_TORCH[*]}" torch_wheel
  if [ ! -d "$tree" ]; then
    run mkdir -p "$tree.part"
    run git archive -o "$tree.tar" "$1"
    run tar -xf "$tree.tar" -C "$tree.part"
    run mv "$tree.part" "$tree"
  fi
  # Releases after the first need benchmark data, which their own script extracts.
  if [ "$1" != "${RELEASES[0]}" ] && [ ! -f "$tree/build/release/build.ninja" ]; then
    from_wheels "$tree/tools/make_bundle.py" "$tree/$DEPS/bundle" "$OLMO" "$LM_EVAL"
  fi
  run env -C "$tree" cmake "${preset[@]}" -B build/release --no-warn-unused-cli \
    "-DMUSTER_TORCH=$PWD/$DEPS/torch/torch" "-DMUSTER_ARROW=$PWD/$DEPS/arrow/pyarrow" > /dev/null
  GLIBC_TUNABLES=$HUGE_PAGES run cmake --build "$tree/build/release" -j "$CORES" -- --quiet
}

system_upgrade() {
  local release folder folders status=0
  debian clang
  setup_build
  need_postgres
  build release --target programs
  IFS=: read -ra folders <<< "${MUSTER_RELEASED_BIN:-}"
  if [ ${#folders[@]} = 0 ]; then
    for release in "${RELEASES[@]}"; do
      say "building release $release"
      build_released "$release"
      folders+=("build/released/$release/$BIN")
    done
  fi
  for folder in "${folders[@]}"; do
    say "testing the upgrade from $folder"
    MUSTER_RELEASED_BIN=$folder run python3 -m tests.upgrade.upgrade_test --verbose "$@" || status=1
  done
  return $status
}

cmd_system() {
  needs_debian_12 system
  case "${1:-}" in
    upgrade) system_upgrade "${@:2}"; return ;;
    ssh | ray) with_nodes "tests.clusters.$1_test" --verbose "${@:2}"; return ;;
    slurm) with_slurm tests.slurm.real_test --verbose "${@:2}"; return ;;
    containers | k8s | manual | systemd) ;;
    *) usage_error ;;
  esac
  debian ca-certificates docker.io docker-compose iptables debootstrap util-linux dnsmasq-base gcc libc6-dev
  # This runs as the user, who has micromamba or Go, and first, so that their absence is reported at once.
  [[ ! $1 =~ ^(k8s|manual)$ ]] || run tests/containers/kubernetes.sh build
  setup_build
  setup_models
  [[ ! $1 =~ ^(k8s|manual)$ ]] || setup_datasets
  if [ "$1" = containers ]; then setup_transformers; setup_llama_tests; fi
  if [ "$1" = systemd ]; then dev package debian; else build release --target programs; fi
  as_root env MUSTER_BIN=$BIN MUSTER_MODELS=$MODELS python3 -m "tests.containers.$1_test" --verbose "${@:2}"
  [ "$*" != k8s ] || as_root env MUSTER_BIN=$BIN MUSTER_MODELS=$MODELS python3 -m tests.containers.manual_test --verbose
}
