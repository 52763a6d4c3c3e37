"""Runs generation steps on a CPU as a GPU would run them, and measures what the host does outside the model."""

import contextlib
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from types import SimpleNamespace
from typing import Any
from unittest import mock

import torch
from torch.overrides import TorchFunctionMode

from muster.engine.base.requests import Generate
from muster.engine.base.throttle import Throttle
from muster.engine.engine import Engine
from muster.engine.generation import sampling
from muster.engine.generation.continuation import Continuation
from muster.engine.lease import Lease
from muster.engine.scoring import network
from muster.vllm_engine.hooks.open_passes import OpenPasses
from muster.vllm_engine.hooks.readers import TextReader

_READS = {"tolist", "item", "numpy", "cpu", "nonzero", "__bool__", "__int__", "__float__", "__index__"}

Logits = Callable[[], torch.Tensor]  # Those of the next step, in the shape (texts, vocabulary).


@dataclass
class Cost:
    """`seconds` omits the time within the tensor operations, which a GPU would compute."""

    seconds: float = 0.0
    operations: int = 0
    waits: int = 0


def _waits(name: str, arguments: Sequence[Any], keywords: dict[str, Any]) -> bool:
    """Whether the call would make the host wait for a GPU: it reads a result, or copies from pageable memory."""
    if name in ("__getitem__", "__setitem__"):
        indices = arguments[1] if isinstance(arguments[1], tuple) else [arguments[1]]
        return any(isinstance(one, list) or getattr(one, "dtype", None) is torch.bool for one in indices)
    if name == "to":
        return any(isinstance(one, str | torch.device) for one in arguments) and not keywords.get("non_blocking")
    if name == "repeat_interleave":
        return "output_size" not in keywords
    return name in _READS or (name in ("tensor", "as_tensor") and "device" in keywords)


def _without_data(result: Any) -> Any:
    if isinstance(result, torch.Tensor):
        return result.new_empty(()).expand(result.shape)
    return type(result)([_without_data(part) for part in result]) if isinstance(result, tuple) else result


class Meter(TorchFunctionMode):
    """Sets `cost` for the code in its `with` block, and records what the tensor operations and the model return.

    On a CPU these evict the interpreter's data from the caches, which a GPU's kernels do not. After `replay`, they
    are skipped and return what was recorded, so the same steps must follow.
    """

    def __init__(self) -> None:
        super().__init__()
        self.cost = Cost()
        self._recorded: list[Any] = []
        self._replayed: Iterator[Any] | None = None

    def replay(self) -> None:
        self._replayed = iter(self._recorded)

    def __enter__(self) -> "Meter":
        super().__enter__()
        self.cost = Cost(-time.perf_counter())
        return self

    def __exit__(self, *details: object) -> None:
        self.cost.seconds += time.perf_counter()
        super().__exit__(*details)

    def __torch_function__(self, function: Any, types: object, args: Sequence[Any] = (), kwargs: Any = None) -> Any:
        name = function.__name__
        if name in ("__get__", "__len__"):
            return function(*args)
        begin = time.perf_counter()
        self.cost.operations += 1
        self.cost.waits += _waits(name, args, kwargs or {})
        return self.on_device(lambda: function(*args, **kwargs or {}), begin)

    def on_device(self, compute: Callable[[], Any], begin: float) -> Any:
        """Does not count the time from `begin` until `compute` has returned."""
        if self._replayed is not None:
            result = next(self._replayed)
        else:
            with torch._C.DisableTorchFunction():
                self._recorded.append(_without_data(result := compute()))
        self.cost.seconds -= time.perf_counter() - begin
        return result


def as_on_gpu() -> contextlib.AbstractContextManager[object]:
    """Makes the choice of tokens use a GPU's blocks and rounds."""
    return mock.patch.object(sampling, "is_gpu", lambda _: True)


def transformers_steps(
    engine: Engine, requests: list[Generate], logits: Logits, count: int, meter: Meter
) -> list[Cost]:
    """Measures `count` steps of an idle engine, once all texts are in its batch. None of them may end."""
    model, costs = engine._network.model, []
    forward, (_, tokens_at_start) = model.forward, engine.load()

    def scripted(**arguments: Any) -> Any:
        def compute() -> torch.Tensor:
            own = forward(**arguments).logits
            return logits()[None] if own.shape[1] == len(requests) else own

        is_measured = engine.load()[1] > tokens_at_start
        return SimpleNamespace(logits=meter.on_device(compute, time.perf_counter()) if is_measured else compute())

    engine.capacity()  # Probes the model before its logits are replaced.
    engine._texts._capacity = replace(engine._texts._capacity, rows=Throttle(1, len(requests)))
    engine._network._max_logits = network._MAX_GPU_LOGITS
    lease = Lease({item: [request] for item, request in enumerate(requests)})
    with as_on_gpu(), mock.patch.object(model, "forward", scripted):
        while engine.load()[1] == tokens_at_start:
            assert lease.step(engine) == []
        for _ in range(count):
            _, before = engine.load()
            with meter:
                lease.step(engine)
            assert engine.load() == (len(requests), before + len(requests))
            costs.append(meter.cost)
    lease.withdraw(range(len(requests)))
    return costs


def vllm_steps(engine: Engine, requests: list[Generate], logits: Logits, count: int, meter: Meter) -> list[Cost]:
    """The same for muster's hooks in vLLM, without vLLM. `engine` only encodes the requests."""
    passes, costs = OpenPasses(), []
    prompts = [engine.tasks(request)[0] for request in requests]
    for key, prompt in enumerate(prompts):
        passes.add(key, TextReader(Continuation(engine.description.tokenizer, prompt, engine.vocabulary)))
    passes.take_events()
    with as_on_gpu():
        for step in range(count + 1):
            spans = [(f"{key}-0", len(prompt.tokens) - 1 + step, 1) for key, prompt in enumerate(prompts)]
            values = meter.on_device(logits, time.perf_counter())
            with meter:
                passes.observe(spans, values, lambda hidden: hidden)
                passes.force_tokens(values)
                assert passes.take_events() == {}
            costs.append(replace(meter.cost))
    assert passes.generated_tokens == count * len(requests)
    return costs[1:]
