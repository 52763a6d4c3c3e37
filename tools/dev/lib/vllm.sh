# shellcheck shell=bash
# The vLLM engine's environment.
source tools/dev/lib/transformers.sh

VLLM=$DEPS/vllm

vllm_environment() {
  say "installing the vLLM engine (downloads several GB)"
  run "$(base_python)" -m venv --clear $VLLM
  run $VLLM/bin/python -m pip install -q --no-compile "./python[vllm]" "$(pin vllm)"
  run $VLLM/bin/vllm download-kernels || say "some kernels are missing; run '$VLLM/bin/vllm download-kernels' later"
  run install -m 755 python/launcher.sh $VLLM/bin/muster-engine-vllm
}

setup_vllm() {
  run mkdir -p $DEPS
  debian python3 python3-venv python3-dev gcc ca-certificates  # Triton compiles a module at the first start.
  once vllm/engine "$(pin vllm) $(cksum < python/launcher.sh)" vllm_environment
}

# Borrows the transformers engine's PyTorch, and omits the GPU packages, which vLLM lists from torch on.
# It has no muster-engine-vllm, so workers do not find it.
vllm_test_environment() {
  say "installing vLLM without its GPU packages (1.6 GB)"
  run "$(base_python)" -m venv --without-pip $VLLM
  [ -z "$DRY" ] || return 0
  local packages='import site; print(site.getsitepackages()[0])'
  $DEPS/transformers/bin/python -c "$packages" > "$($VLLM/bin/python -c "$packages")/shared.pth"
  $VLLM/bin/python -m pip install -q --no-compile --no-deps "$(pin vllm)"
  sed -n '/^Requires-Dist: torch==/q; s/^Requires-Dist: //p' $VLLM/lib/*/site-packages/vllm-*/METADATA > $VLLM/requirements.txt
  $VLLM/bin/python -m pip install -q --no-compile --no-warn-conflicts -r $VLLM/requirements.txt \
    "$(grep ^torch== python/constraints.txt)" torchvision
}

setup_vllm_tests() {
  setup_transformers
  if [ -x $VLLM/bin/muster-engine-vllm ]; then setup_vllm; return; fi
  debian python3-dev gcc  # The engine does not start without them.
  once vllm/tests "$(pin vllm) $(cksum < python/constraints.txt)" vllm_test_environment
}
