"""Watches an lm-eval task while it scores, in muster-lm-eval and in the plugin.

A task's `process_results` returns only numbers. The answer that it extracted and the program that it ran show in the
arguments of the functions that it calls.
"""

import contextlib
import functools
import hashlib
import random
import sys
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import numpy as np

from muster.patching import replaced

Namespace = dict[str, Any]
# The functions that compare an answer with the target: that of the MATH checkers, and math-verify's.
COMPARERS = ("is_equiv", "verify")


class Call(NamedTuple):
    name: str  # One of COMPARERS, or what runs programs: `compute` of code_eval, `check_correctness` or `exec`.
    arguments: tuple[Any, ...]
    options: dict[str, Any]
    module: Namespace  # That has the function.


class _Sample(NamedTuple):
    doc: Any
    results: list[Any]
    calls: list[Call]


class ScoringLog:
    """`code_eval` is the object that `evaluate.load("code_eval")` returns, if it is always the same."""

    def __init__(self, task: Any, with_comparisons: bool = False, code_eval: object = None) -> None:
        self.verdicts = 0
        self.drawn_verdicts = 0  # Those for which the task drew a random number.
        self._task = task
        self._process_results = task.process_results
        self._samples: dict[tuple[int, int], _Sample] = {}
        modules = _modules_of(task)
        self._watched = [*_executors(task, modules, code_eval), *(_comparers(modules) if with_comparisons else ())]

    def recording(self) -> contextlib.AbstractContextManager[None]:
        """Inside it, the random numbers that a verdict draws depend only on the sample's responses."""
        if langdetect := sys.modules.get("langdetect"):  # It has a generator of its own.
            langdetect.DetectorFactory.seed = 0
        return replaced(vars(self._task), process_results=self._score)

    def calls_of(self, record: dict[str, Any]) -> list[Call]:
        """`record` is one of the samples in lm-eval's results."""
        sample = self._samples.get((id(record["doc"]), _seed_of(record["filtered_resps"])))
        return sample.calls if sample else []

    def metrics_decided_by(self, comparer: str) -> set[str]:
        """Scores one sample twice more, and returns the metrics that follow the comparer's result."""
        sample = next((one for one in self._samples.values() if any(c.name == comparer for c in one.calls)), None)
        if sample is None:
            return set()

        def score_with(result: bool) -> Any:
            with contextlib.ExitStack() as stack, _seeded(0):
                for module, name in self._watched:
                    if name == comparer:
                        stack.enter_context(replaced(module, **{name: lambda *_, **__: result}))
                return self._process_results(sample.doc, sample.results)

        try:
            equal, different = score_with(True), score_with(False)
            return {metric for metric in equal if equal[metric] != different[metric]}
        except Exception:  # The function returns more than a truth value.
            return set()

    def _score(self, doc: Any, results: list[Any]) -> Any:
        seed, sample = _seed_of(results), _Sample(doc, results, [])
        with contextlib.ExitStack() as stack, _seeded(seed) as has_drawn:
            for module, name in self._watched:
                stack.enter_context(replaced(module, **{name: _recorder(module, name, sample.calls)}))
            values = self._process_results(doc, results)
            self.verdicts += 1
            self.drawn_verdicts += has_drawn()
        if sample.calls:
            self._samples[id(doc), seed] = sample
        return values


def _seed_of(results: list[Any]) -> int:
    return int.from_bytes(hashlib.sha256(repr(results).encode(errors="replace")).digest())


@contextlib.contextmanager
def _seeded(seed: int) -> Iterator[Callable[[], bool]]:
    """Seeds Python's and NumPy's generators, and restores them. Yields a test for whether either was used."""

    def position() -> object:
        _, key, index, *_ = np.random.get_state()
        return random.getstate(), np.asarray(key).tobytes(), index

    python_state, numpy_state = random.getstate(), np.random.get_state()
    random.seed(seed)
    np.random.seed(seed % (1 << 32))
    start = position()
    try:
        yield lambda: position() != start
    finally:
        random.setstate(python_state)
        np.random.set_state(numpy_state)


def _modules_of(task: Any) -> list[Namespace]:
    """Those with the task's own scoring code."""
    functions = [type(task).process_results, task.config.process_results]
    functions += [metric.get("metric") for metric in task.config.metric_list or ()]
    modules = {id(module): module for one in functions if (module := getattr(one, "__globals__", None))}
    return [module for module in modules.values() if not module.get("__name__", "").startswith("lm_eval.api.")]


def _comparers(modules: list[Namespace]) -> Iterator[tuple[Namespace, str]]:
    yield from ((module, "is_equiv") for module in modules if callable(module.get("is_equiv")))
    if library := sys.modules.get("math_verify"):
        yield from ((one, "verify") for one in (vars(library), *modules) if one.get("verify") is library.verify)


def _executors(task: Any, modules: list[Namespace], code_eval: object) -> Iterator[tuple[Namespace, str]]:
    values: list[Any] = [code_eval, *(value for module in modules for value in module.values())]
    for metric in {id(value): value for value in values if type(value).__name__.endswith("CodeEval")}.values():
        metric.compute = metric.compute  # As the object's own attribute, it is replaced like a module's function.
        yield vars(metric), "compute"
    for module in modules:
        if callable(module.get("check_correctness")):
            yield module, "check_correctness"
        elif getattr(task, "UNSAFE_CODE", False):
            yield module, "exec"


def _recorder(module: Namespace, name: str, calls: list[Call]) -> Callable[..., Any]:
    function = module.get(name, exec)

    @functools.wraps(function)
    def record(*arguments: Any, **options: Any) -> Any:
        calls.append(Call(name, arguments[:1] if function is exec else arguments, options, module))
        if function is exec and len(arguments) == 1:  # It uses the variables of its caller.
            caller = sys._getframe(1)
            arguments += (caller.f_globals, caller.f_locals)
        return function(*arguments, **options)

    return record
