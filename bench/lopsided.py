"""Pools of one trusted machine and slow volunteers, against that machine alone.

Times are those of `muster run`, from its start. The strong machine alone computes each item once.
"""

import contextlib
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from tests.support.processes import Run
from tests.support.programs import NEOX
from tests.support.sleeping import SleepingPool
from tests.support.stand_in_driver import make_driver

from .batches import cases as batches

_SCORING_SECONDS, _STEP_SECONDS = 0.02, 0.04  # Of a trusted machine: an item, and a token of each text.
_TEXTS_PER_SECOND = 40  # Roughly what such a machine generates. It only sizes the job.
_MAX_SECONDS = 1800


@dataclass(frozen=True)
class Shape:
    trusted: int
    volunteers: Sequence[int] = ()  # How many times slower each one is.


_SHAPES = {"tenth": Shape(1, [10]), "hundredths": Shape(1, [100] * 3), "trusted-4": Shape(4)}
CASES = [f"{shape}-{kind}" for kind in ("scoring", "texts") for shape in _SHAPES]


class _Lab:
    """A running pool of one shape, which either scores or generates."""

    def __init__(self, pool: SleepingPool, shape: Shape, generates: bool, seconds: float) -> None:
        self._pool, self._generates = pool, generates
        self._items = round(seconds * (_TEXTS_PER_SECOND if generates else 1 / _SCORING_SECONDS))
        slowdowns = [1] * shape.trusted + list(shape.volunteers)
        self._texts = batches.Case(self._items, 100, 256, [_STEP_SECONDS * each for each in slowdowns], votes=2)
        make_driver(pool.folder, version=12040)
        pool.serve()
        lab = pool.token("lab", "--trusted")
        for number, slowdown in enumerate(slowdowns):
            token = lab if number < shape.trusted else pool.token(f"volunteer-{number}")
            if generates:
                batches.start_worker(pool, self._texts, number, {"MUSTER_TOKEN": token})
            else:
                pool.add(_SCORING_SECONDS * slowdown, token)
        pool.server.wait_for(f"copies {min(2, len(slowdowns))} of 2")

    def _begin(self, flags: Sequence[str]) -> Run:
        run: Run
        if self._generates:
            questions = Path(self._pool.path("questions.jsonl"))
            batches.write_questions(questions, self._texts)
            run = self._pool.begin_run("--llm_name", NEOX, "--tasks", str(questions), *flags)
        else:
            run = self._pool.begin_job(self._items, *flags)
        return run

    def first_score(self, *flags: str) -> float:
        """Seconds until the command shows a score: a provisional one, or else the table."""
        run = self._begin(flags)
        run.wait_until(lambda: run.count("^provisional score") or run.printed, "no score", seconds=_MAX_SECONDS)
        return float(time.monotonic() - run.began)

    def end(self, *flags: str) -> float:
        run = self._begin(flags)
        code, _, complaints = run.end(_MAX_SECONDS)
        if code != 0:
            raise RuntimeError(f"muster run exited with {code}:\n{complaints[-2000:]}")
        return float(run.seconds)


def _time(shape: Shape, generates: bool, seconds: float, bin_dir: str, redundancy: str | None) -> float:
    """Until the end, or with default flags until the first score."""
    with contextlib.closing(SleepingPool(bin_dir)) as pool:
        lab = _Lab(pool, shape, generates, seconds)
        return lab.end("--redundancy", redundancy) if redundancy else lab.first_score()


def print_cases(names: list[str], seconds: float, bin_dir: str) -> None:
    print(f"{'Lopsided':20} {'Alone':>8} {'First score':>16} {'End with trusted':>18}")
    alone: dict[tuple[bool, float], float] = {}
    for name in names:
        shape, generates = _SHAPES[name.rpartition("-")[0]], name.endswith("-texts")
        job = (generates, seconds * shape.trusted)
        if job not in alone:
            alone[job] = _time(Shape(1), *job, bin_dir, "1")
        first, end = (_time(shape, *job, bin_dir, redundancy) for redundancy in (None, "trusted"))
        ratios = f"{first:7.1f} s {first / alone[job]:5.2f}x {end:9.1f} s {end / alone[job]:5.2f}x"
        print(f"{name:20} {alone[job]:6.1f} s {ratios}", flush=True)
