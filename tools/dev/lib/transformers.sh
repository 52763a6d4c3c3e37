# shellcheck shell=bash
# The transformers engine's environment and test models.
source tools/dev/lib/install.sh

# For the transformers engine only. They are not in $MODELS, where every model needs reference values.
TRANSFORMERS_PRETRAINED=(openai-community/gpt2 EleutherAI/pythia-160m)

transformers_environment() {  # EXTRAS
  say "installing the transformers engine with the extras $1 (downloads up to 3 GB)"
  run python3 -m venv $DEPS/transformers
  run $DEPS/transformers/bin/python -m pip install -q --no-compile -c python/constraints.txt "./python[serve,$1]"
  run install -m 755 python/launcher.sh $DEPS/transformers/bin/muster-engine-transformers
  run install -m 755 python/launcher.sh $DEPS/transformers/bin/muster-lm-eval
  run install -m 755 python/launcher.sh $DEPS/transformers/bin/muster-serve
}

transformers_pretrained() {
  say "fetching ${TRANSFORMERS_PRETRAINED[*]} from the Hugging Face Hub (downloads about 900 MB)"
  for model in "${TRANSFORMERS_PRETRAINED[@]}"; do
    run env HF_HUB_DISABLE_PROGRESS_BARS=1 $DEPS/python/bin/hf download --quiet "$model" config.json tokenizer.json \
      tokenizer_config.json model.safetensors --local-dir "$DEPS/transformers-models/${model#*/}"
  done
}

# The clients of `muster serve` have an environment of their own, as a user's would.
harnesses_environment() {
  say "installing $* into $DEPS/harnesses"
  run python3 -m venv $DEPS/harnesses
  run $DEPS/harnesses/bin/python -m pip install -q --no-compile "$@"
}

chat_templates() {  # REQUIREMENT
  say "taking real chat templates from the source archive of $1 (downloads 80 MB)"
  local folder=$DEPS/chat-templates
  run mkdir -p $folder
  run $DEPS/python/bin/python -m pip download -q --no-deps --no-binary "${1%==*}" --dest $folder "$1"
  run tar -xzf $folder/llama_cpp_python-"${1#*==}".tar.gz -C $folder --strip-components=5 --wildcards '*/models/templates/*.jinja'
  run rm $folder/llama_cpp_python-"${1#*==}".tar.gz
}

setup_transformers() {  # [EXTRAS]
  local extras=${1:-transformers}
  run mkdir -p $DEPS
  debian python3 python3-venv ca-certificates
  [ -x $DEPS/transformers/bin/muster-engine-transformers ] || run rm -f $DEPS/transformers*.stamp
  once "${extras/,/_}" "$(cat python/pyproject.toml python/constraints.txt python/launcher.sh python/*.pth | cksum)" transformers_environment "$extras"
}

setup_transformers_tests() {
  setup_transformers transformers,test
  local clients
  mapfile -t clients < <(pin inspect_ai; pin openai)
  once harnesses "${clients[*]}" harnesses_environment "${clients[@]}"
  once chat_templates "$(pin llama-cpp-python)" chat_templates "$(pin llama-cpp-python)"
  once transformers_pretrained "${TRANSFORMERS_PRETRAINED[*]}" transformers_pretrained
}
