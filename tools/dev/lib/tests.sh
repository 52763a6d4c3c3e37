# shellcheck shell=bash
# The models, data sets and packages that tests and benchmarks need.
source tools/dev/lib/programs.sh

# The sanitizers' build is clang's: it takes half as long as gcc's.
# shellcheck disable=SC2034  # The commands use it.
SANITIZE_PACKAGES=(clang libclang-rt-dev)
OLMO_EVAL=$(pin ai2-olmo-eval)
MODELS=build/models
# Real weights of two families, and a head whose rows are nearly all one vector.
PRETRAINED=(HuggingFaceTB/SmolLM2-135M-Instruct EleutherAI/pythia-14m EleutherAI/pythia-70m)
PRETRAINED_FILES=(config.json tokenizer.json tokenizer_config.json special_tokens_map.json model.safetensors)
NEOX=$MODELS/random-neox
TEST_TOOLS=(grpcio protobuf PyNaCl pyte hatchling)

test_datasets() {  # FOLDER WHEEL...
  say "making the data sets for the tests from ${*:2} (downloads 86 MB once)"
  from_wheels tools/make_test_datasets.py "$@"
}

random_neox() {  # FOLDER
  say "making $NEOX"
  run $DEPS/python/bin/python tools/models/make_random_neox.py $MODELS/pythia-14m/tokenizer.json "$1"
}

setup_models() {
  local model
  for model in "${PRETRAINED[@]}"; do hub_model $MODELS "$model" "${PRETRAINED_FILES[@]}"; done
  cached_files $NEOX "$(digest < tools/models/make_random_neox.py)" random_neox
}

setup_datasets() {
  cached_files $DEPS/datasets "$ARROW $(cat data/*.csv tools/{*_wheel*,invented_rows,make_test_datasets}.py | digest)" \
    test_datasets "$OLMO" "$OLMO_EVAL" "$LM_EVAL"
  run rm -rf $DEPS/wheels  # The bundle and the data sets have all that is needed of them.
}

setup_tests() {
  setup_models
  setup_datasets
  tools "${TEST_TOOLS[@]}"
}

# with_slurm MODULE [FLAG...]: runs a Python module that starts a Slurm cluster of its own.
with_slurm() {
  debian slurmctld slurmd slurm-client munge iproute2
  setup_build
  setup_models
  build release --target programs
  as_root env MUSTER_BIN="$BIN" MUSTER_MODELS="$MODELS" python3 -m "$@"
}

setup_smolvlm() {
  hub_model $DEPS/bench-models HuggingFaceTB/SmolVLM-256M-Instruct "${PRETRAINED_FILES[@]}" \
    {chat_template,generation_config,preprocessor_config,processor_config}.json
}

need_sshd() { debian openssh-server openssh-client iproute2 util-linux; }

silent_ray() {  # FOLDER REQUIREMENT
  say "installing $2 for the tests (downloads about 80 MB)"
  from_registry PyPI $DEPS/python/bin/pip install -q --target "$@"
  run python3 tools/silence_ray.py "$1"
}

# Only tests/clusters/ray_cluster.py may start it, which does so in network namespaces without a link to the outside.
setup_ray() { cached_files $DEPS/test-ray "$("$(base_python)" -V) $(digest < tools/silence_ray.py)" silent_ray "$(pin ray)"; }

# with_nodes MODULE [FLAG...]: runs a Python module that starts nodes of its own, with sshd or Ray.
with_nodes() {
  need_sshd
  setup_build
  setup_tests
  setup_transformers
  setup_smolvlm
  [[ $1 = *ssh* ]] || setup_ray
  build release --target programs
  as_root env MUSTER_BIN="$BIN" MUSTER_MODELS="$MODELS" $DEPS/tools/bin/python -m "$@"
}
