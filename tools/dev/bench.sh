# shellcheck shell=bash
#: bench parity        muster-engine against transformers on the reference items of two tiny tasks; --device cuda
#: bench engine        the engines, a pool, lm-eval, llama.cpp and the CPU's limits: --cases A,B --contenders A,B --items N
#: bench command       the whole 'muster run --local' beside the whole 'lm_eval' command: --cases A,B --model NAME --plot PNG --device cuda
#: bench agreement     honest engines that compute differently, and cheats: [choices | texts | gguf] --model NAME --dtype D --items N --texts N
#: bench divergence    the task kl_divergence against all logits, its CPU time and storage, and its votes: [accuracy | time | votes] --texts N
#: bench answers       muster's scorers and lm-eval's filters against labelled responses, and their speed: FILE --judge MODEL
#: bench pairing       the CPU time and memory of muster compare on shuffled answers: --sizes A,B
#: bench steps         the Python time and the waits for the device in a step of 256 texts, for both Python engines: --steps N --engine E
#: bench pool          jobs per second that a server finishes, on SQLite and PostgreSQL, also with crashes: JOBS WINDOW
#:                     then the time to recover under another server, and to disconnect a revoked machine
#: bench machines      a server's CPU and memory with many idle machines, and their time to reconnect: COUNT
#: bench website       the website's reads per second, event streams, latency and memory with many results: MODELS STREAMS
#: bench search        the time to filter 100,000 generated answers on the website: --samples N --prompt_bytes N --answer_bytes N
#: bench share         a 1 GB model shared with three workers: time, dropped connections, the server's memory; --gigabytes N
#: bench uploads       many small images over a slow link, and the server's CPU time for each: --far N --pile N
#: bench pause         the time from 'muster machine pause' until a generating engine has gone: --busy N --repeats N --model NAME
#: bench scale         pools of 4 to 1,000 machines beside Dask, and generation beside fixed shards: --cases A,B
#:                     the cases ssh and ray time those flags on real nodes, and need root
#: bench cards         a worker with eight stand-in GPUs against a worker with one: --items N
#: bench serve         latency, engine CPU and throughput of muster serve beside closed jobs: --cases A,B --items N --batch N --step S
#: bench served        asking a server: rate, rate limits, kill -9, and parity with lm-eval on llama-server; --cases A,B --items N
#: bench large         jobs of the real size with stand-in engines: memory, database size, CPU time; --cases A,B --scale X --bin DIR
source tools/dev/lib/test_needs.sh
source tools/dev/install.sh  # For usable_cuda.

large_gguf() {  # FOLDER NAME
  download_model "$1/original" "$2" "${PRETRAINED_FILES[@]}"
  convert_to_gguf "$1" "$1/original" BF16 Q4_K_M
  run rm -r "$1/original" "$1/BF16.gguf"
}

setup_llama_cpp() {
  debian time
  setup_llama_tests
  setup_llama_tools
  TQDM_DISABLE=1 cached_files $DEPS/smol-1.7b-gguf "$LLAMA_CPP" large_gguf HuggingFaceTB/SmolLM2-1.7B-Instruct
}

# measure PYTHON NAME [FLAG...]: builds the programs and runs bench/NAME.py.
measure() {
  local -A helpers=([machines]=bench_machines [search]=bench_samples [website]=bench_board [full_size.cases]=muster-large)
  build release --target programs ${helpers[$2]:+"${helpers[$2]}"}
  MUSTER_BIN=$BIN run "$1" -m "bench.$2" "${@:3}"
}

wants_cuda() { [[ " $* " =~ \ --device[\ =]cuda\  ]]; }  # FLAG...

setup_command_bench() {  # FLAG...
  setup_tests
  setup_transformers
  tools matplotlib
  if wants_cuda "$@"; then setup_vllm; else hub_model $DEPS/bench-models HuggingFaceTB/SmolLM2-135M "${PRETRAINED_FILES[@]}"; fi
  if [[ $* =~ --cases[\ =][a-z_,]*(images|one_question|all) ]]; then setup_smolvlm; fi
}

cmd_bench() {
  local name=${1:-} transformers=$DEPS/transformers/bin/python tools=$DEPS/tools/bin/python model
  grep -q "^#: bench $name " tools/dev/bench.sh || usage_error
  shift
  if [ "$name" = command ] && wants_cuda "$@" && [ -z "$DRY" ] && [ "$(usable_cuda)" != 13 ]; then
    die "--device cuda needs an NVIDIA card with compute capability 7.5 and driver 580, and nvidia-smi shows none"
  fi
  setup_build
  case "$name" in
    agreement) setup_tests; setup_transformers; setup_llama_tests; PYTHONPATH=$PWD/python measure $transformers "$name" "$@" ;;
    answers) setup_transformers; measure $transformers answers "$@" ;;
    command) setup_command_bench "$@"; measure $tools command $BIN "$@" ;;
    divergence) setup_tests; setup_transformers; setup_llama_tests; measure $transformers divergence "$@" ;;
    engine) setup_tests; setup_transformers; setup_llama_cpp; measure $transformers engine $BIN $MODELS "$@" ;;
    large) setup_tests; setup_transformers; measure $transformers full_size.cases "$@" ;;
    machines) measure python3 machines "$@" ;;
    parity)
      setup_models
      build release --target programs
      for model in "$MODELS"/*; do
        run python3 -m bench.parity $BIN "$model" "tests/data/parity_$(basename "$model").jsonl.gz" "$@"
      done ;;
    pool) setup_models; need_postgres; build release --target programs bench_submits; run bench/pool.sh $BIN "$@"; MUSTER_BIN=$BIN run python3 -m bench.recovery ;;
    scale)
      setup_tests
      tools distributed numpy cbor2
      if [[ $* =~ [\ =,](ssh|ray)(,|\ |$) ]]; then need_sshd; setup_transformers; setup_ray; fi
      measure $tools scale "$@" ;;
    cards | pause | share) setup_models; measure python3 "$name" "$@" ;;
    serve) setup_models; setup_transformers; measure python3 serve "$@" ;;
    served) setup_tests; need_chat_servers; measure python3 served "$@" ;;
    steps) setup_models; setup_transformers; PYTHONPATH=python run $transformers -m bench.steps "$@" ;;
    uploads) setup_transformers; measure $transformers uploads "$@" ;;
    pairing | search) measure python3 "$name" "$@" ;;
    website) debian wrk; need_postgres; measure python3 website "$@" ;;
    *) usage_error ;;
  esac
}
