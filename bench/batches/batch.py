"""The time that a GPU takes for a batch of texts."""

import collections
import heapq
import itertools
from collections.abc import Iterable
from dataclasses import dataclass

MAX_TEXTS = 256
_READ_TOKENS_PER_STEP = 20 * MAX_TEXTS  # A token of a prompt or draft costs 1/20 of a generated one.


@dataclass(frozen=True)
class Work:
    id: int
    read_tokens: int  # Of the prompt, earlier segments and a draft, as far as they are not cached.
    new_tokens: int  # 0 for a check.


class Batch:
    """One step gives a token to each of up to 256 texts, and does all waiting checks."""

    def __init__(self, step_seconds: float) -> None:
        self.step_seconds = step_seconds
        self.generated_tokens = 0
        self._steps = 0
        self._texts: collections.deque[Work] = collections.deque()
        self._checks: list[Work] = []
        self._running: list[tuple[int, int]] = []  # A heap of the last step and the id.

    def __bool__(self) -> bool:
        return bool(self._texts or self._checks or self._running)

    @property
    def running_texts(self) -> int:
        return len(self._running)

    def add(self, work: Work) -> None:
        (self._texts if work.new_tokens else self._checks).append(work)

    def withdraw(self, ids: Iterable[int]) -> None:
        gone = set(ids)
        self._texts = collections.deque(work for work in self._texts if work.id not in gone)
        self._checks = [work for work in self._checks if work.id not in gone]
        self._running = sorted(entry for entry in self._running if entry[1] not in gone)

    def step(self) -> tuple[float, list[int]]:
        """Returns its duration, and the ids of the work that it finishes."""
        started = [self._texts.popleft() for _ in range(min(len(self._texts), MAX_TEXTS - len(self._running)))]
        for work in started:
            heapq.heappush(self._running, (self._steps + work.new_tokens, work.id))
        read_tokens = sum(work.read_tokens for work in itertools.chain(started, self._checks))
        finished, self._checks = [work.id for work in self._checks], []
        self._steps += 1
        self.generated_tokens += len(self._running)
        while self._running and self._running[0][0] <= self._steps:
            finished.append(heapq.heappop(self._running)[1])
        return self.step_seconds * (1 + read_tokens / _READ_TOKENS_PER_STEP), finished
