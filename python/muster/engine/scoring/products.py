"""Speeds up matrix products on x86 CPUs: float32 ones through oneDNN, and 16-bit ones that lack instructions.

It also chooses the attention kernels for images.
"""

import contextlib
import functools
import itertools
import platform
import sys
from collections.abc import Callable
from typing import Any

import torch
from torch.nn import functional
from torch.overrides import TorchFunctionMode

_NARROW = (torch.bfloat16, torch.float16)
_MAX_BLOCK_ELEMENTS = 1 << 21  # Of a weight matrix, widened at once.
_MIN_ROWS = 4  # With fewer, widening the weights costs more than it saves.
_PRODUCTS = (functional.scaled_dot_product_attention, torch.matmul, torch.Tensor.matmul, torch.addmm, torch.bmm)
_FEW_ROWS, _ALL_ROWS = range(2, 65), range(2, sys.maxsize)
_MAX_SCORES = 1 << 20  # Of attention, computed at once, so that they stay in the CPU's cache.
_MAX_QUADRATIC = 2048  # Tokens of a pass on a GPU. Their scores take 16 MiB per head.
_MIN_SWAPPED_ROWS, _MIN_SWAPPED_FEATURES = 16, 512
_MIN_WEIGHTS = 1 << 17  # For smaller matrices, calling oneDNN costs more than it saves.


def speed_up_products(model: torch.nn.Module, of_any_size: bool) -> None:
    """Lets oneDNN compute the float32 products of a generation step, for which PyTorch's default library is slow.

    On AMD's CPUs, that library also takes twice as long for large products, since it does not use AVX-512 there.
    """
    if not _has_onednn():
        return
    for module in model.modules():
        if type(module) is not torch.nn.Linear or "forward" in vars(module):  # A quantizer may have replaced it.
            continue
        weight = getattr(module, "weight", None)
        is_plain = type(weight) is torch.nn.Parameter and weight.is_cpu and weight.dtype == torch.float32
        if is_plain and module.weight.numel() >= _MIN_WEIGHTS:
            vars(module)["forward"] = functools.partial(_onednn_linear, module, _ALL_ROWS if of_any_size else _FEW_ROWS)


def _has_onednn() -> bool:
    return platform.machine() == "x86_64" and hasattr(torch.ops.mkldnn, "_linear_pointwise")


def _onednn_linear(module: torch.nn.Linear, counts: range, inputs: torch.Tensor) -> torch.Tensor:
    count = inputs.numel() // module.in_features
    if count not in counts:
        return functional.linear(inputs, module.weight, module.bias)
    rows, product = inputs.reshape(count, -1).contiguous(), torch.ops.mkldnn._linear_pointwise
    output: torch.Tensor
    if count < _MIN_SWAPPED_ROWS or count not in _FEW_ROWS or module.in_features < _MIN_SWAPPED_FEATURES:
        output = product(rows, module.weight, None, "none", [], "")
    else:  # Passing the larger matrix first saves more than transposing the result costs.
        output = product(module.weight, rows, None, "none", [], "").T.contiguous()
    if module.bias is not None:
        output.add_(module.bias)
    return torch.reshape(output, (*inputs.shape[:-1], -1))


def fast_image_attention() -> contextlib.AbstractContextManager[object]:
    """A context for a vision tower, in which oneDNN also computes float32 attention without a mask."""
    return _UnmaskedAttention() if _has_onednn() else contextlib.nullcontext()


class _UnmaskedAttention(TorchFunctionMode):
    def __torch_function__(
        self, func: Callable[..., Any], types: Any, args: tuple[Any, ...] = (), kwargs: dict[str, Any] | None = None
    ) -> Any:
        kwargs = kwargs or {}
        if func is functional.scaled_dot_product_attention and len(args) == 3:
            query, key, value = args
            settings = [one for name, one in kwargs.items() if name != "scale"]
            is_plain = not any(isinstance(one, torch.Tensor) or one for one in settings)
            is_plain &= query.is_cpu and query.dtype == torch.float32 and query.shape == key.shape == value.shape
            if is_plain and query.ndim == 4 and query.shape[2] ** 2 >= _MIN_WEIGHTS:
                return _attention(query * (kwargs.get("scale") or query.shape[3] ** -0.5), key, value)
        return func(*args, **kwargs)


def _attention(query: torch.Tensor, key: torch.Tensor, value: torch.Tensor) -> torch.Tensor:
    """All have the shape (images, heads, patches, features)."""
    product, output = torch.ops.mkldnn._linear_pointwise, torch.empty_like(query)
    step = max(_FEW_ROWS.stop, _MAX_SCORES // key.shape[2])
    for head in itertools.product(*map(range, query.shape[:2])):
        keys, values = key[head].contiguous(), value[head].T.contiguous()
        for begin in range(0, query.shape[2], step):
            weights = product(query[head][begin : begin + step].contiguous(), keys, None, "none", [], "").softmax(-1)
            output[head][begin : begin + step] = product(weights, values, None, "none", [], "")
    return output


def linear_memory_attention(device: torch.device, tokens: int) -> contextlib.AbstractContextManager[object]:
    """A context for one long pass on a GPU, in which attention does not hold the scores of all pairs of tokens."""
    return _UngroupedAttention() if device.type == "cuda" and tokens > _MAX_QUADRATIC else contextlib.nullcontext()


class _UngroupedAttention(TorchFunctionMode):
    """Of PyTorch's fused kernels, only FlashAttention takes grouped heads, and it lacks float32 and older cards."""

    def __torch_function__(
        self, func: Callable[..., Any], types: Any, args: tuple[Any, ...] = (), kwargs: dict[str, Any] | None = None
    ) -> Any:
        kwargs = kwargs or {}
        if func is functional.scaled_dot_product_attention and len(args) == 3 and kwargs.get("enable_gqa"):
            query, key, value = args
            if query.shape[-2] > _MAX_QUADRATIC:
                key, value = (one.repeat_interleave(query.shape[-3] // one.shape[-3], -3) for one in (key, value))
                return func(query, key, value, **kwargs | {"enable_gqa": False})
        return func(*args, **kwargs)


def fast_products(device: torch.device, dtype: torch.dtype) -> contextlib.AbstractContextManager[object]:
    """A context for forward passes. It changes nothing on a GPU, in float32 or with bfloat16 instructions."""
    if device.type != "cpu" or dtype not in _NARROW or platform.machine() != "x86_64":
        return contextlib.nullcontext()
    if dtype == torch.bfloat16 and _has_bfloat16_instructions():
        return contextlib.nullcontext()
    return WidenedProducts()


def _has_bfloat16_instructions() -> bool:
    if hasattr(torch.cpu, "get_capabilities"):
        return bool(torch.cpu.get_capabilities().get("avx512_bf16"))
    return torch.cpu._is_avx512_bf16_supported()  # Older versions of PyTorch have only this.


class WidenedProducts(TorchFunctionMode):
    """Multiplies in float32 and rounds the result, as 16-bit hardware does. Weights stay 16-bit in memory."""

    def __torch_function__(
        self, func: Callable[..., Any], types: Any, args: tuple[Any, ...] = (), kwargs: dict[str, Any] | None = None
    ) -> Any:
        kwargs = kwargs or {}
        if func is functional.linear and not kwargs and _is_narrow(args[0]) and _is_narrow(args[1]):
            return _linear(*args)
        if func in _PRODUCTS and args and _is_narrow(args[0]) and "out" not in kwargs:
            wide = func(*map(_widen, args), **{name: _widen(value) for name, value in kwargs.items()})
            return wide.to(args[0].dtype)
        return func(*args, **kwargs)


def _is_narrow(value: Any) -> bool:
    return type(value) in (torch.Tensor, torch.nn.Parameter) and value.dtype in _NARROW


def _widen(value: Any) -> Any:
    return value.float() if _is_narrow(value) else value


def _linear(inputs: torch.Tensor, weight: torch.Tensor, bias: torch.Tensor | None = None) -> torch.Tensor:
    if weight.ndim != 2 or inputs.numel() < _MIN_ROWS * inputs.shape[-1]:
        return functional.linear(inputs, weight, bias)
    wide = inputs.float()
    output = inputs.new_empty((*inputs.shape[:-1], len(weight)))
    step = max(1, _MAX_BLOCK_ELEMENTS // weight.shape[1])
    for begin in range(0, len(weight), step):
        block = slice(begin, begin + step)
        output[..., block] = functional.linear(
            wide, weight[block].float(), None if bias is None else bias[block].float()
        )
    return output
