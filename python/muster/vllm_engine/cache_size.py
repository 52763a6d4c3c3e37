"""Fits vLLM's KV cache to the free memory, and its batch to that cache.

With recurrent layers, each text of a full batch needs a cache block. vLLM allocates these blocks while it measures its
CUDA graphs, and refuses to start if the final cache has fewer.
"""

from typing import Any

from vllm import ModelRegistry
from vllm.v1.executor import Executor
from vllm.v1.kv_cache_interface import MambaSpec

from muster.vllm_engine.hooks.budget import Budget


class TooFewBlocks(Exception):
    """vLLM has been shut down, and can start again with a batch of `texts`."""

    def __init__(self, blocks: int) -> None:
        super().__init__(f"the memory for the cache of the recurrent layers holds only {blocks} blocks")
        self.texts = max(1, blocks * 3 // 4)  # The next start may measure less memory.


def fitting_texts(config: Any, budget: Budget) -> int:
    """Estimates the largest batch before any weights are read. A text takes at least one page in every layer."""
    texts: int = config.scheduler_config.max_num_seqs
    text_bytes: int = _state_bytes(config) * config.model_config.get_num_layers(config.parallel_config)
    return max(1, min(texts, budget.cache_bytes // text_bytes)) if text_bytes else texts


def _state_bytes(config: Any) -> int:
    """Of one recurrent layer on one card, or 0. vLLM gives the pages of attention layers the same size."""
    model = config.model_config
    if not model.is_hybrid and not model.is_attention_free:
        return 0
    kind, _ = ModelRegistry.resolve_model_cls(model.architecture, model_config=model)
    if hasattr(kind, "get_mamba_specs_from_config"):
        return max(int(spec.page_size_bytes) for spec in kind.get_mamba_specs_from_config(config))
    if not hasattr(kind, "get_mamba_state_shape_from_config"):
        return 0
    shapes, dtypes = kind.get_mamba_state_shape_from_config(config), kind.get_mamba_state_dtype_from_config(config)
    return int(MambaSpec(shapes=shapes, dtypes=dtypes, block_size=-1).page_size_bytes)


def executor_class(config: Any, budget: Budget) -> type:
    class BoundedExecutor(Executor.get_class(config)):  # type: ignore[misc]
        def determine_available_memory(self) -> list[int]:
            """Limits the KV cache to a full batch of the longest texts. One more covers vLLM's reserved block."""
            if not config.cache_config.kv_cache_memory_bytes:
                self.collective_rpc("muster_claim_memory", args=(budget,))
            workers = self.get_kv_cache_layer_configs()
            text_bytes = max(sum(one.max_memory_usage_bytes(config) for one in layers.values()) for layers in workers)
            limit = (config.scheduler_config.max_num_seqs + 1) * text_bytes
            return [min(available, limit) for available in super().determine_available_memory()]

        def initialize_from_config(self, caches: list[Any]) -> None:
            for cache in caches:
                if cache.has_mamba_layers and cache.num_blocks < config.scheduler_config.max_num_seqs:
                    self.collective_rpc("muster_release")
                    self.shutdown()
                    raise TooFewBlocks(cache.num_blocks)
            super().initialize_from_config(caches)

    return BoundedExecutor
