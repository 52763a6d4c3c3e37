"""PyTorch versions of the CPU kernels that vLLM's wheel lacks. Attention is causal, with an optional window and cap."""

import itertools
import math
from typing import Any

import torch
from torch.nn import functional
from vllm import _cpu_ops
from vllm.model_executor.kernels import linear
from vllm.model_executor.kernels.linear.fp8.cpu import CPUFp8BlockLinearKernel
from vllm.model_executor.layers.quantization.utils.nvfp4_emulation_utils import dequantize_to_dtype
from vllm.model_executor.layers.rotary_embedding.base import RotaryEmbedding
from vllm.v1.worker.gpu.sample import sampler


def _map_slots(
    starts: torch.Tensor, positions: torch.Tensor, blocks: torch.Tensor, slots: torch.Tensor, block_size: int
) -> None:
    requests = torch.repeat_interleave(starts.diff().long())
    used = positions[: len(requests)]
    slots[: len(requests)] = blocks[requests, used // block_size] * block_size + used % block_size


def _write_cache(*arguments: Any, **_: Any) -> None:
    """A cache has the shape (blocks, heads, block size, head size). A negative slot is padding."""
    keys, values, key_cache, value_cache, slots = arguments[:5]
    rows = (slots >= 0).nonzero()[:, 0]
    size = key_cache.shape[2]
    for cache, new in ((key_cache, keys), (value_cache, values)):
        cache.transpose(1, 2).index_put_((slots[rows] // size, slots[rows] % size), new[rows])


def _attention(query: torch.Tensor, output: torch.Tensor, **batch: Any) -> None:
    _, heads, size, _ = batch["key_cache"].shape
    window = batch["sliding_window"] if batch["sliding_window"] > 0 else math.inf
    for request, (begin, end) in enumerate(itertools.pairwise(batch["query_start_loc"].tolist())):
        positions = torch.arange(int(batch["seq_lens"][request]))
        places = batch["block_table"][request, positions // size], slice(None), positions % size
        groups = query[begin:end].float().unflatten(1, (heads, -1))
        scores = torch.einsum("qhgd,khd->hgqk", groups, batch["key_cache"][places].float()) * batch["scale"]
        if cap := batch["softcap"]:
            scores = cap * torch.tanh(scores / cap)
        ages = positions[begin - end :, None] - positions
        weights = scores.masked_fill((ages < 0) | (ages >= window), -math.inf).softmax(-1)
        output[begin:end] = torch.einsum("hgqk,khd->qhgd", weights, batch["value_cache"][places].float()).flatten(1, 2)


def _int4_product(**arguments: Any) -> torch.Tensor:
    """For AWQ and GPTQ. The weights come in panels of 16 outputs."""

    def unpack(words: torch.Tensor) -> torch.Tensor:
        return ((words[..., None] >> torch.arange(0, 32, 4)) & 15).flatten(1)

    inputs, scales, zeros = (arguments[name] for name in ("input", "scales", "zeros"))
    levels = unpack(arguments["q_weight"]).unflatten(1, (-1, 16)).transpose(0, 1).flatten(1)
    groups = levels.unflatten(0, (len(scales), -1)) - (8 if zeros is None else unpack(zeros)[:, None])
    return functional.linear(inputs, (groups * scales[:, None]).flatten(0, 1).T, arguments["bias"])


def _fp8_product(*arguments: Any) -> torch.Tensor:
    inputs, weight, scales, block, bias, dtype = arguments[:6]
    return functional.linear(inputs, (weight.float() * torch.kron(scales, torch.ones(block))).to(dtype), bias)


class _Nvfp4Kernel(linear.EmulationNvFp4LinearKernel):  # type: ignore[misc]
    """Like Marlin, it does not round the activations."""

    def apply_weights(self, layer: Any, x: torch.Tensor, bias: torch.Tensor | None = None) -> torch.Tensor:
        scales = layer.weight_scale.data, layer.weight_global_scale
        return functional.linear(x, dequantize_to_dtype(layer.weight.data, *scales, x.dtype, swizzle=False), bias)


def _nothing(*arguments: object, **keywords: object) -> None:
    pass


def install() -> None:
    vars(torch.ops._C).update(
        init_cpu_memory_env=_nothing,
        compute_slot_mapping_kernel_impl=_map_slots,
        greedy_argmax=lambda logits: torch.argmax(logits, dim=1),
        convert_weight_packed=lambda weight: weight.data,
        fp8_scaled_mm_cpu=_fp8_product,
    )
    vars(_cpu_ops).update(
        cpu_attn_get_scheduler_metadata=_nothing,
        cpu_attn_reshape_and_cache=_write_cache,
        cpu_attention_with_kv_cache=_attention,
        cpu_gemm_wna16=_int4_product,
    )
    # muster always asks for the arg-max, and Triton's interpreter is slow on a real vocabulary.
    sampler.gumbel_sample = lambda logits, *_, **__: logits.argmax(1)
    RotaryEmbedding.forward_cpu = RotaryEmbedding.forward_native
    linear.MarlinNvFp4LinearKernel = _Nvfp4Kernel
    CPUFp8BlockLinearKernel.is_supported = lambda *_: (True, None)
