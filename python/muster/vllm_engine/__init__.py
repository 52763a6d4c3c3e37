"""muster-engine-vllm, which serves a worker with vLLM. See docs/reference/vllm.md."""
