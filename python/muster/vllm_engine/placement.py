"""vLLM's engine arguments for this machine's cards and memory."""

from typing import Any

from muster.engine.base.errors import Code, EngineError
from muster.engine.model import cards
from muster.vllm_engine.hooks.budget import SAMPLING_BYTES, Budget

_CPU_CACHE_BYTES = 1 << 30
_GPU_BATCH = {"max_num_batched_tokens": 4096, "max_num_seqs": 256}
_CPU_BATCH = {"max_num_batched_tokens": 512, "max_num_seqs": 32}


def for_cpu() -> tuple[dict[str, Any], Budget]:
    return _CPU_BATCH | {"kv_cache_memory_bytes": _CPU_CACHE_BYTES}, Budget(0, _CPU_CACHE_BYTES)


def for_cards(config: Any, size_bytes: int, found: cards.Cards) -> tuple[dict[str, Any], Budget]:
    """Uses all cards. vLLM divides the weights evenly, so the fullest card sets the limit."""
    problems = [f"{card['name']}: {card['problem']}" for card in found["cards"] if card["problem"]]
    if problem := found["problem"] or "; ".join(problems):
        raise EngineError(Code.FAILED, f"vLLM has no GPU to compute on: {problem}")
    count = len(found["cards"])
    free_bytes = min(card["free_bytes"] for card in found["cards"])
    room = count * cards.room(free_bytes)
    if size_bytes > room:
        raise EngineError(
            Code.FAILED,
            f"vLLM needs {size_bytes / 1e9:.1f} GB for the weights; the GPUs have room for {room / 1e9:.1f} GB",
        )
    # vLLM starts with the weights' share. Each worker claims the rest once NCCL's buffers exist.
    share = size_bytes / count / max(card["total_bytes"] for card in found["cards"])
    budget = Budget(free_bytes, free_bytes - SAMPLING_BYTES - size_bytes // count)
    return _GPU_BATCH | _parallelism(config, count) | {"gpu_memory_utilization": share}, budget


def _parallelism(config: Any, count: int) -> dict[str, Any]:
    """Splits each layer over as many cards as its heads allow, and forms a pipeline of such groups."""
    heads = getattr(config, "num_attention_heads", None) or 1
    kv_heads = getattr(config, "num_key_value_heads", None) or heads
    widths = (1, 2, 4, 8, 16)  # Others seldom divide the remaining sizes.
    width = max(n for n in widths if count % n == heads % n == 0 and 0 in (kv_heads % n, n % kv_heads))
    return {
        "tensor_parallel_size": width,
        "pipeline_parallel_size": count // width,
        "distributed_executor_backend": "mp" if count > 1 else "uni",
    }
