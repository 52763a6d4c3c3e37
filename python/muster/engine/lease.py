"""Answers a set of items, one batch at a time."""

import math
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

from muster.engine.base.errors import NOT_FINITE, Code, EngineError, as_engine_error
from muster.engine.base.requests import Generation, PoolGeneration, Request, Result
from muster.engine.engine import Engine, Output, Task
from muster.engine.scoring.sequences import summarize


@dataclass(frozen=True)
class Answer:
    """One result per request of an item, or an error. `request` is the index of the request at fault, if known."""

    item: int
    outcome: list[Result] | EngineError
    request: int | None = None
    is_cut: bool = False  # A prompt lost its start to fit the model.


class Lease:
    """The unanswered items of one `score` message. A failing item does not affect the others."""

    def __init__(self, items: Mapping[int, list[Request]]) -> None:
        self._items = dict(items)
        self._tasks: dict[int, list[list[Task]]] = {}  # By item and request.
        self._owners: dict[Task, int] = {}
        self._outputs: dict[Task, Output] = {}
        self._batches: Iterator[dict[Task, Output]] | None = None
        self._one_at_a_time = False  # Set after a failure, to find the item that caused it.

    @property
    def is_finished(self) -> bool:
        return not self._items

    @property
    def first_item(self) -> int:
        return next(iter(self._items))

    def withdraw(self, items: Iterable[int]) -> None:
        """Drops these items. The rest is planned again; finished sequences are kept."""
        for item in items:
            if self._items.pop(item, None) is not None:
                self._batches = None

    def fail_all(self, error: EngineError) -> list[Answer]:
        return [self._close(Answer(item, error)) for item in list(self._items)]

    def step(self, engine: Engine) -> list[Answer]:
        """Encodes the items on the first call, and computes one batch on each later call. Returns the new answers."""
        if not self._tasks:
            answers = [self._encode(engine, item) for item in list(self._items)]
            return [answer for answer in answers if answer is not None]
        if self._batches is None:
            items = [self.first_item] if self._one_at_a_time else self._items
            self._batches = engine.compute([task for item in items for task in self._unfinished(item)])
        try:
            outputs = next(self._batches)
        except StopIteration:
            self._batches = None
            return []
        except Exception as error:
            return self._after_failure(as_engine_error(error))
        self._outputs.update(outputs)
        touched = dict.fromkeys(self._owners[task] for task in outputs)
        return [self._close(self._answer(item)) for item in touched if not self._unfinished(item)]

    def _encode(self, engine: Engine, item: int) -> Answer | None:
        self._tasks[item] = []
        for index, request in enumerate(self._items[item]):
            try:
                tasks = engine.tasks(request)
            except Exception as error:
                return self._close(Answer(item, as_engine_error(error, Code.UNSUPPORTED), index))
            self._tasks[item].append(tasks)
            self._owners.update(dict.fromkeys(tasks, item))
        return None if self._unfinished(item) else self._close(self._answer(item))

    def _after_failure(self, error: EngineError) -> list[Answer]:
        self._batches = None
        if self._one_at_a_time or len(self._items) == 1:
            return [self._close(Answer(self.first_item, error))]
        self._one_at_a_time = True
        return []

    def _unfinished(self, item: int) -> list[Task]:
        return [task for tasks in self._tasks[item] for task in tasks if task not in self._outputs]

    def _answer(self, item: int) -> Answer:
        results: list[Result] = []
        for index, tasks in enumerate(self._tasks[item]):
            outputs = [self._outputs[task] for task in tasks]
            if outputs and isinstance(outputs[0], Generation | PoolGeneration):
                results.append(outputs[0])
                continue
            score = summarize([output for output in outputs if not isinstance(output, Generation | PoolGeneration)])
            if not math.isfinite(score.loglikelihood) or not math.isfinite(score.margin):
                return Answer(item, EngineError(Code.FAILED, NOT_FINITE), index)
            results.append(score)
        return Answer(item, results, is_cut=any(task.is_cut for tasks in self._tasks[item] for task in tasks))

    def _close(self, answer: Answer) -> Answer:
        del self._items[answer.item]
        return answer
