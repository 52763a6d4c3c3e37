"""Answers a set of items, one batch at a time."""

import hashlib
import itertools
import math
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

import numpy as np

from muster.engine.backend import Backend, Output, Task
from muster.engine.base.errors import NOT_FINITE, Code, EngineError, as_engine_error
from muster.engine.base.requests import Generate, Generation, ListedScore, PoolGeneration, Request, Result
from muster.engine.scoring.sequences import ListedScores, Sequence, summarize


@dataclass(frozen=True)
class Answer:
    """One result per request of an item, or an error. `request` is the index of the request at fault, if known."""

    item: int
    outcome: list[Result] | EngineError
    request: int | None = None
    is_cut: bool = False  # A prompt lost its start to fit the model.
    input_hash: int = 0


@dataclass(frozen=True)
class _Arrival:
    """Items of one message that have the same images, and are not encoded yet."""

    items: list[int]
    checks_images: bool  # Checks go before new texts, also while both wait for room.


def _input_hash(task: Task) -> int:
    """As docs/internals/engine-protocol.md defines it."""
    if isinstance(task, Sequence):
        ids = task.tokens + task.targets[-1:]
    else:
        ids = task.tokens[: len(task.tokens) - len(task.prefix)]
    return int.from_bytes(hashlib.sha256(np.array(ids, "<u4").tobytes()).digest()[:4], "little")


class Lease:
    """The unanswered items of consecutive `score` messages. A failing item does not affect the others."""

    def __init__(self, items: Mapping[int, list[Request]]) -> None:
        self._items: dict[int, list[Request]] = {}
        self._arrivals: list[_Arrival] = []
        self._tasks: dict[int, list[list[Task]]] = {}  # By item and request.
        self._owners: dict[Task, int] = {}  # Of the tasks that the engine has.
        self._outputs: dict[Task, Output] = {}
        self._engine: Backend | None = None
        self.extend(items)

    @property
    def is_finished(self) -> bool:
        return not self._items

    @property
    def first_item(self) -> int:
        return next(iter(self._items))

    def extend(self, items: Mapping[int, list[Request]]) -> None:
        self.withdraw(items)
        self._items.update(items)
        groups: dict[tuple[str, ...], list[int]] = {}
        for item, requests in items.items():
            digests = (file.digest for request in requests if isinstance(request, Generate) for file in request.images)
            groups.setdefault(tuple(dict.fromkeys(digests)), []).append(item)
        for images, group in sorted(groups.items()):
            has_drafts = any(isinstance(one, Generate) and one.drafts for item in group for one in items[item])
            self._arrivals.append(_Arrival(group, checks_images=bool(images) and has_drafts))
        self._arrivals.sort(key=lambda arrival: not arrival.checks_images)

    def withdraw(self, items: Iterable[int]) -> None:
        unfinished = []
        for item in items:
            self._items.pop(item, None)
            for task in itertools.chain.from_iterable(self._tasks.pop(item, [])):
                self._outputs.pop(task, None)
                if self._owners.pop(task, None) is not None:
                    unfinished.append(task)
        if self._engine and unfinished:
            self._engine.drop(unfinished)

    def fail_all(self, error: EngineError) -> list[Answer]:
        items = list(self._items)
        self.withdraw(items)
        return [Answer(item, error) for item in items]

    def step(self, engine: Backend) -> list[Answer]:
        """Gives the engine new items if it has room, or else computes one batch. Returns the new answers."""
        self._engine = engine
        answers: list[Answer] = []
        try:
            can_submit = self._arrivals and (not self._owners or engine.has_room())
            for answer in self._submit(engine) if can_submit else self._compute(engine):
                answers.append(answer)
                self.withdraw([answer.item])
        except Exception as error:
            answers += self.fail_all(as_engine_error(error))
        return answers

    def _submit(self, engine: Backend) -> Iterator[Answer]:
        owners: dict[Task, int] = {}
        for item in self._arrivals.pop(0).items:
            if item not in self._items or item in self._tasks:
                continue
            if answer := self._encode(engine, item):
                yield answer
            else:
                owners |= dict.fromkeys(self._unfinished(item), item)
        self._owners |= owners
        engine.add(list(owners))

    def _compute(self, engine: Backend) -> Iterator[Answer]:
        outcomes = [(self._owners.pop(task), task, outcome) for task, outcome in engine.step().items()]
        for item, task, outcome in outcomes:
            if item not in self._items:
                continue
            if isinstance(outcome, EngineError):
                yield Answer(item, outcome)
                continue
            self._outputs[task] = outcome
            if not self._unfinished(item):
                yield self._answer(item)

    def _encode(self, engine: Backend, item: int) -> Answer | None:
        self._tasks[item] = []
        for index, request in enumerate(self._items[item]):
            try:
                tasks = engine.tasks(request)
            except Exception as error:
                failure = as_engine_error(error, Code.UNSUPPORTED).with_traceback(None)
                failure.__cause__ = failure.__context__ = None  # Their tracebacks would keep decoded images.
                return Answer(item, failure, index)
            self._tasks[item].append(tasks)
        return None if self._unfinished(item) else self._answer(item)

    def _unfinished(self, item: int) -> list[Task]:
        return [task for tasks in self._tasks[item] for task in tasks if task not in self._outputs]

    def _answer(self, item: int) -> Answer:
        results: list[Result] = []
        for index, tasks in enumerate(self._tasks[item]):
            outputs = [self._outputs[task] for task in tasks]
            if outputs and isinstance(outputs[0], Generation | PoolGeneration):
                results.append(outputs[0])
                continue
            parts = [output.scores if isinstance(output, ListedScores) else output for output in outputs]
            score = summarize([part for part in parts if isinstance(part, np.ndarray)])
            if not math.isfinite(score.loglikelihood) or not math.isfinite(score.margin):
                return Answer(item, EngineError(Code.FAILED, NOT_FINITE), index)
            lists = [output.token_lists for output in outputs if isinstance(output, ListedScores)]
            results.append(ListedScore(score, lists[0]) if lists else score)
        own = [task for tasks in self._tasks[item] for task in tasks]
        is_cut = any(task.is_cut for task in own)
        return Answer(item, results, is_cut=is_cut, input_hash=_input_hash(own[0]) if own else 0)
