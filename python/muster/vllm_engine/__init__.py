"""muster-engine-vllm, which serves a worker with vLLM. See docs/vllm.md."""
