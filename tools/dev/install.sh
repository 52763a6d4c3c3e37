# shellcheck shell=bash
#: install             put muster on the PATH, with the extras lm-eval and serve and a GPU's engines; repeat it to upgrade
#: install --extras A,B  choose the extras, or add them to an installation: lm-eval, serve, xlsx, transformers, images, vllm, gguf or none
#:                     MUSTER_PREFIX=DIR: install below DIR instead of ~/.local, or for root /usr/local
source tools/dev/lib/programs.sh

# site/public/join.sh uses the same folders.
PREFIX=${HOME:-}/.local
[ "$(id -u)" != 0 ] || PREFIX=/usr/local
PREFIX=$(cd "${CALLED_FROM:-.}" && realpath -ms "${MUSTER_PREFIX:-$PREFIX}")
OWN_ENV=$PREFIX/share/muster/env
LINK=$PREFIX/bin/muster

check_destination() {
  if [[ -e $LINK || -L $LINK ]] && [ "$(readlink "$LINK")" != "$OWN_ENV/bin/muster" ]; then
    die "$LINK exists, and ./dev install did not make it; remove it, or set MUSTER_PREFIX to another folder"
  fi
  [ -z "$DRY" ] || return 0
  { mkdir -p "${OWN_ENV%/*}" "${LINK%/*}" && [[ -w ${OWN_ENV%/*} && -w ${LINK%/*} ]]; } 2> /dev/null ||
    die "cannot write below $PREFIX; set MUSTER_PREFIX to another folder"
}

# Prints the newest CUDA of PyPI's wheels that the driver and the best card can run: 13, 12 or 0. Without an NVIDIA
# card, it prints nothing. On aarch64, PyPI's builds of PyTorch before CUDA 13 have no GPU support.
usable_cuda() {
  local query=(timeout 30 nvidia-smi '--format=csv,noheader')
  # An old driver does not know the second field.
  { "${query[@]}" --query-gpu=driver_version,compute_cap || "${query[@]}" --query-gpu=driver_version || true; } 2> /dev/null |
    LC_ALL=C awk -F ', ' -v machine="$(uname -m)" '
    /^[0-9]/ { cuda = $1 + 0 >= 580 && $2 + 0 >= 7.5 ? 13 : $1 + 0 >= 525 && $2 + 0 >= 7 && machine == "x86_64" ? 12 : 0; if (cuda >= best + 0) best = cuda }
    END { print best }'
}

default_extras() {  # CUDA
  case $1 in
    13) echo lm-eval,serve,transformers,vllm ;;
    12) echo lm-eval,serve,transformers; say "leaving out vLLM, which needs NVIDIA driver 580 and compute capability 7.5" ;;
    *)
      echo lm-eval,serve
      [[ -z $1 && ! -e /dev/kfd && ! -e /dev/nvidiactl ]] || say "PyPI has no engine for this GPU and driver; docs/pools/gpus.md shows how to add one" ;;
  esac
}

# The environment is made again if its Python is gone, as after an upgrade of the system.
own_environment() {
  "$OWN_ENV/bin/python" -m pip --version > /dev/null 2>&1 && return
  run rm -rf "$OWN_ENV"
  # The toolchain's own Python is in the checkout, which may be deleted.
  if [ "$TOOLCHAIN" = conda ]; then conda_environment "$OWN_ENV" python=3.11 pip; else run "$(base_python)" -m venv "$OWN_ENV"; fi
}

has_pytorch() {
  "$OWN_ENV/bin/python" -I -m pip show -q torch > /dev/null 2>&1
}

pytorch_version() {
  "$OWN_ENV/bin/python" -I -m pip show torch | sed -n 's/^Version: //p'
}

install_wheel() {  # WHEEL EXTRAS [REQUIREMENT...]
  local pip=("$OWN_ENV/bin/python" -I -m pip install --no-compile --no-warn-script-location)
  own_environment
  say "installing muster${2:+ with ${2//,/, }} into $OWN_ENV"
  # The version stays the same between releases, so pip would keep the old files.
  run "${pip[@]}" -q --force-reinstall --no-deps "$1"
  [ -z "$2" ] || from_registry PyPI "${pip[@]}" "$1[$2]" "${@:3}"
  if [[ $2 = *vllm* ]]; then
    run "$OWN_ENV/bin/vllm" download-kernels || say "some kernels are missing; run '$OWN_ENV/bin/vllm download-kernels' later"
  fi
  check_destination
  run ln -sfn "$OWN_ENV/bin/muster" "$LINK"
  [ -z "$DRY" ] || return 0
  echo "${2:-none}" > "$OWN_ENV.extras"
  report_installation
}

report_installation() {
  local version found advice
  version=$("$LINK" --version)
  found=$(type -P muster || true)
  printf -v advice 'export PATH=%q:%s' "${LINK%/*}" "\$PATH"
  echo "Installed muster ${version##* } as $LINK."
  if [ -z "$found" ]; then echo "Its folder is not on your PATH. Add it with: $advice"
  elif [ ! "$found" -ef "$LINK" ]; then echo "$found comes first on your PATH. Change that with: $advice"; fi
}

cmd_install() {  # [--extras A,B]
  local name='(lm-eval|serve|xlsx|transformers|images|vllm|gguf|none)' earlier extras cuda requirements=() gigabytes=1
  [[ $* =~ ^(--extras[=\ ]($name(,$name)*))?$ ]] || usage_error
  extras=${BASH_REMATCH[2]}
  check_destination
  cuda=$(usable_cuda)
  earlier=$(cat "$OWN_ENV.extras" 2> /dev/null || true)
  [ -n "$extras$earlier" ] || extras=$(default_extras "$cuda")
  extras=$(tr , '\n' <<< "$earlier,$extras" | sed '/^\(none\)\?$/d' | LC_ALL=C sort -u | paste -sd ,)
  if [[ $extras = *vllm* && $earlier != *vllm* ]]; then
    # Its PyTorch would replace one that can use the card. A machine without a card may install for others.
    [[ -z $cuda || $cuda = 13 ]] || die "vLLM needs NVIDIA driver 580 and compute capability 7.5, so its PyTorch could not use this GPU; \
upgrade the driver first, or leave out vllm"
    say "vLLM and PyTorch will download about 4 GB, and then vLLM's kernels; --extras chooses what to install"
    gigabytes=15
  elif [[ $extras =~ transformers|images && ! $earlier =~ transformers|images|vllm ]]; then
    say "the transformers engine will download 3 to 4 GB; --extras chooses what to install"
    gigabytes=10
    [ "$cuda" != 0 ] || say "PyPI has no PyTorch for this GPU and driver, so that engine will use the CPU; docs/pools/gpus.md shows how to add one"
  fi
  # Later wheels are built for CUDA 13. A PyTorch that is already installed may be the user's choice.
  if [[ $cuda = 12 && $extras =~ transformers|images && $extras != *vllm* ]] && ! has_pytorch; then requirements=('torch<2.11'); fi
  # For the latest torchvision, pip would replace the installed PyTorch.
  if [[ $extras = *images* && $extras != *vllm* ]] && has_pytorch; then requirements=("torch==$(pytorch_version)"); fi
  require_space $gigabytes "${OWN_ENV%/*}"
  [[ $extras != *vllm* ]] || debian python3-dev gcc  # Triton compiles a module at the first start.
  build_programs
  tools hatchling
  run $DEPS/tools/bin/python packaging/make_packages.py build/release build/wheel --wheel_only
  install_wheel build/wheel/muster-*.whl "$extras" "${requirements[@]}"
}
