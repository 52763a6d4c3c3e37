# shellcheck shell=bash
# Tests the Python code at both ends of the ranges in python/muster/versions.py.
ENDS=$PWD/build/versions
VERSIONS_TESTS=(tests/{api,architectures,bad_input,batching,cards,convert,digest,formats,generation,native_families}_test.py
  tests/{bad_images,images,notes,plugin,serve,sharing,trainer,versions}_test.py)

versions_environment() {  # NAME PACKAGE...
  [ -x "$ENDS/$1/bin/uv" ] ||
    run micromamba create -y -q --no-pyc -p "$ENDS/$1" --override-channels -c conda-forge uv "${@:2}"
}

uv_install() {  # NAME ARGUMENT...
  run "$ENDS/$1/bin/uv" pip install -q --python "$ENDS/$1/bin/python" "${@:2}"
}

setup_versions() {
  command -v micromamba > /dev/null || { say "this test needs micromamba, which installs its versions of Python"; return 1; }
  say "installing the oldest and the newest supported packages into $ENDS (about 9 GB)"
  local project=(--all-extras -r python/pyproject.toml ./python --reinstall-package lm-eval-muster)
  versions_environment oldest python=3.11 pytorch-cpu=2.6 torchvision=0.21 numpy=1.26
  uv_install oldest "${project[@]}" --resolution lowest-direct 'torchvision>=0.21' 'pyarrow>=21'  # The latest pyarrow needs NumPy 2.
  versions_environment newest python=3.15
  uv_install newest "${project[@]}" --upgrade
  # The plugin and the callback accept an older transformers than the engine does.
  uv_install oldest --target "$ENDS/client" --no-deps 'transformers==4.50.*' 'tokenizers==0.21.*' 'huggingface_hub<1' 'peft<0.14'
}

run_versions_tests() {
  local end status=0
  MUSTER_BIN=$(realpath -m "$BIN")
  export MUSTER_BIN MUSTER_MODELS=$PWD/$MODELS MUSTER_TOKENIZER_PROBE=$MUSTER_BIN/engine_tokenizer_probe OMP_NUM_THREADS=1
  for end in oldest newest; do
    run env -C python "$ENDS/$end/bin/python" -m pytest -q "${VERSIONS_TESTS[@]}" || status=1
    run "$ENDS/$end/bin/python" -m tests.tokenizer.transformers_test || status=1
  done
  run env -C python PYTHONPATH="$ENDS/client" "$ENDS/oldest/bin/python" -m pytest -q tests/{plugin,trainer}_test.py || status=1
  run env MUSTER_ENDS="$ENDS" python3 -m tests.install.mixed_versions_test || status=1
  return $status
}
