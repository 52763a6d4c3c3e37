# shellcheck shell=bash
# The transformers engine's environment and test models.
source tools/dev/lib/tests.sh

# For the transformers engine only. They are not in $MODELS, where every model needs reference values.
TRANSFORMERS_PRETRAINED=(openai-community/gpt2 EleutherAI/pythia-160m)

# The cached environment has the code of the checkout that made it. This replaces it with links to this checkout's.
link_own_code() {
  local name
  ln -sfr python/{muster,lm_eval_muster,lm_eval_muster_hook.py,lm_eval_muster.pth} -t $DEPS/transformers/lib/python*/site-packages
  for name in muster-engine-transformers muster-lm-eval muster-serve; do
    install -m 755 python/launcher.sh $DEPS/transformers/bin/$name
  done
}

setup_transformers() {
  debian python3 python3-venv ca-certificates
  [ -n "$DRY" ] || compgen -G "$(cache_folder)/transformers-*.state" > /dev/null || require_space 9 "$(cache_folder)"
  cached_environment transformers "$(grep -hv '^#' python/pyproject.toml python/constraints.txt)" \
    -c python/constraints.txt "./python[serve,images,test]"
  once transformers/own_code "$(digest < python/launcher.sh)" run link_own_code
}

setup_transformers_tests() {
  local model
  setup_transformers
  setup_llama_source
  for model in "${TRANSFORMERS_PRETRAINED[@]}"; do
    hub_model $DEPS/transformers-models "$model" config.json tokenizer.json tokenizer_config.json model.safetensors
  done
}

convert_to_gguf() {  # FOLDER MODEL TYPE [QUANTIZATION...]
  local name
  say "converting $2 to GGUF"
  run $DEPS/transformers/bin/python $DEPS/llama-source/convert_hf_to_gguf.py "$2" --outtype "${3,,}" --outfile "$1/$3.gguf" 2>&1 | tail -n 3 >&2
  for name in "${@:4}"; do run $DEPS/llama-tools/llama-quantize "$1/$3.gguf" "$1/$name.gguf" "$name" 2>&1 | tail -n 3 >&2; done
}

# Needs the test models and the transformers engine.
setup_llama_tests() {
  setup_llama cpu
  TQDM_DISABLE=1 cached_files $DEPS/smol-gguf "$LLAMA_CPP" convert_to_gguf build/models/SmolLM2-135M-Instruct F32
}
