"""Finds the GPUs, and decides which of them hold a model."""

import gc
from collections.abc import Collection
from typing import Any

import torch
import transformers

from muster.engine.base.cgroups import free_memory
from muster.engine.base.errors import Code, EngineError
from muster.engine.model import cards

_MAX_CPU_CACHE_BYTES = 1 << 30
_GPU_CACHE_SHARE = 0.7  # Of the free memory. The rest is for activations and logits.


def has_gpu() -> bool:
    return torch.cuda.is_available()


def gpu_count() -> int:
    return torch.cuda.device_count()


def free_gpu_bytes() -> list[int]:
    """The free memory of each GPU, or 0 if it cannot compute. Raises an EngineError if none can."""
    found = cards.list_cards()
    if all(card["problem"] for card in found["cards"]):
        reason = "; ".join(f"{card['name']}: {card['problem']}" for card in found["cards"])
        advice = f"{found['problem']}; see nvidia-smi, and give a container --gpus=all"
        raise EngineError(Code.FAILED, reason or advice)
    return [card["free_bytes"] for card in found["cards"]]


def gpu_placement(weight_bytes: int, free_bytes: list[int], block_bytes: int = 0, count: int = 1) -> dict[str, Any]:
    """Arguments for from_pretrained: the `count` emptiest GPUs if the weights fit there, else all that have room."""
    usable = [cards.room(free) for free in free_bytes]
    emptiest = sorted(range(len(usable)), key=lambda index: -usable[index])[:count]
    if weight_bytes <= sum(usable[index] for index in emptiest):
        if len(emptiest) == 1:
            return {"device_map": {"": emptiest[0]}}
        usable = [room if index in emptiest else 0 for index, room in enumerate(usable)]
    if weight_bytes <= sum(usable):
        limits: dict[int, int] = {}
        for index, room in enumerate(usable):
            if room:
                # Blocks cannot be divided, and transformers leaves room for one more on the first card.
                share = weight_bytes * room // sum(usable) + (1 if limits else 2) * block_bytes
                ceiling = (room + free_bytes[index]) // 2
                limits[index] = min(share, ceiling) if any(usable[index + 1 :]) else ceiling
        return {"device_map": "sequential", "max_memory": limits}  # "auto" gives unequal cards equal shares.
    raise EngineError(
        Code.FAILED, f"the weights need {weight_bytes / 1e9:.1f} GB, the GPUs have room for {sum(usable) / 1e9:.1f} GB"
    )


def use_full_precision() -> None:
    """Turns off TF32 and 16-bit accumulation, which would make GPUs disagree with CPUs."""
    # cuDNN's attention makes a plan for each shape, and the shape changes with every generated token.
    torch.backends.cuda.enable_cudnn_sdp(False)
    torch.backends.cuda.matmul.allow_tf32 = False
    torch.backends.cudnn.allow_tf32 = False
    torch.backends.cuda.matmul.allow_bf16_reduced_precision_reduction = False
    torch.backends.cuda.matmul.allow_fp16_reduced_precision_reduction = False


def dtype_notes(dtype: str, device: str) -> list[str]:
    is_slow = (dtype, device) == ("float32", "cuda")
    return ["float32 excludes FlashAttention on GPUs; dtype=bfloat16 is faster, but less precise"] if is_slow else []


def cache_bytes(used: Collection[torch.device], held: int = 0) -> int:
    """The memory for the model's cache on the `used` devices, if that cache already has `held` bytes."""
    if all(device.type == "cpu" for device in used):
        free = free_memory()
        return _MAX_CPU_CACHE_BYTES if free is None else min(_MAX_CPU_CACHE_BYTES, (free + held) // 2)
    # Each layer's cache is on that layer's card, so the fullest card sets the limit.
    cuda = torch.cuda
    least = min(cards.free_bytes_of(one) + cuda.memory_reserved(one) - cuda.memory_allocated(one) for one in used)
    return int(_GPU_CACHE_SHARE * (least * len(used) + held))


def release_memory() -> None:
    gc.collect()
    torch.cuda.empty_cache()


def numeric_class(dtype: str, device: str) -> str:
    hardware = "cuda" if device == "cuda" else torch.backends.cpu.get_cpu_capability().lower().replace(" ", "")
    torch_version = torch.__version__.partition("+")[0]
    return f"approximate-{dtype}-{hardware}-transformers{transformers.__version__}-torch{torch_version}"
