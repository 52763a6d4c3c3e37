"""Replaces the metric `code_eval` of `evaluate`, a script from the Hub that runs programs without isolation."""

import collections
import functools
import math
import secrets
import statistics
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from muster.tasks import sandbox

_MEMORY_BYTES = 2 << 30
_WALL_SECONDS_PER_CPU_SECOND = 10  # A busy machine must not fail a right program.
_problems: collections.Counter[str] = collections.Counter()


class CodeEval:
    def compute(
        self,
        predictions: list[list[str]],
        references: list[str],
        k: Sequence[int] = (1, 10, 100),
        timeout: float = 3.0,
        **_: object,
    ) -> tuple[dict[str, float], dict[int, list[Any]]]:
        """`predictions` has the candidates for each test in `references`. Returns pass@k and the details."""
        passed = [
            [_passes(f"{candidate}\n{test}", math.ceil(timeout)) for candidate in candidates]
            for candidates, test in zip(predictions, references, strict=True)
        ]
        estimates = {
            f"pass@{n}": statistics.fmean(1 - math.comb(own.count(False), n) / math.comb(len(own), n) for own in passed)
            for n in k
            if n <= min(map(len, passed))
        }
        return estimates, {test: list(enumerate({"passed": one} for one in own)) for test, own in enumerate(passed)}


METRIC = CodeEval()


def install() -> None:
    import evaluate

    load = evaluate.load
    evaluate.load = lambda path, *more, **options: METRIC if path == "code_eval" else load(path, *more, **options)


def take_notes() -> list[str]:
    """On the programs that exceeded a limit since the last call."""
    notes = [
        f"{count} of the generated programs {problem} and counted as wrong" for problem, count in _problems.items()
    ]
    _problems.clear()
    return notes


def _passes(program: str, seconds: int) -> bool:
    passed, problem = _run(program, seconds)
    if problem:
        _problems[problem] += 1
    return passed


@functools.lru_cache(maxsize=4096)
def _run(program: str, seconds: int) -> tuple[bool, str]:
    proof = secrets.token_hex()  # The exit code would also pass a program that exits before its tests.
    outcome = sandbox.run_python(
        ["-P", "-S", str(Path(__file__).with_name("run_program.py"))],
        f"{proof}\n{program}".encode(errors="replace"),
        sandbox.Limits(seconds, seconds * _WALL_SECONDS_PER_CPU_SECOND, _MEMORY_BYTES),
    )
    return outcome.output == proof.encode(), outcome.problem or (
        "tried to start a process" * (outcome.output == b"fork")
    )
