"""Scores leases in order of arrival, one pass per step."""

import collections
from collections.abc import Callable, Collection

from muster.engine.base.errors import EngineError, log
from muster.engine.base.throttle import Throttle
from muster.engine.scoring.fork import PassLimits
from muster.engine.scoring.scorer import Scorer
from muster.engine.scoring.sequences import Passes, Sequence, TokenScores


class ScoreQueue:
    """`tokens` is the size of a pass. `cache_bytes` returns the memory that the model's cache may take."""

    def __init__(self, scorer: Scorer, tokens: Throttle, cache_bytes: Callable[[], int]) -> None:
        self._scorer = scorer
        self._tokens = tokens
        self._cache_bytes = cache_bytes
        self._leases: collections.deque[dict[Sequence, None]] = collections.deque()
        self._passes: Passes | None = None

    @property
    def is_idle(self) -> bool:
        return not self._leases

    def add(self, sequences: list[Sequence]) -> None:
        if sequences:
            self._leases.append(dict.fromkeys(sequences))

    def drop(self, tasks: Collection[object]) -> None:
        if self._leases and any(one in tasks for one in self._leases[0]):
            self._passes = None
        leases, self._leases = self._leases, collections.deque()
        for lease in leases:
            self.add([one for one in lease if one not in tasks])

    def step(self) -> list[tuple[Sequence, TokenScores]]:
        lease = self._leases[0]
        if self._passes is None:
            cache_bytes = self._cache_bytes() * self._tokens.value // self._tokens.maximum
            self._passes = self._scorer.run(list(lease), PassLimits(self._tokens.value, cache_bytes))
        finished = next(self._passes)
        for sequence, _ in finished:
            del lease[sequence]
        if finished:
            self._tokens.record_success()
        if not lease:
            next(self._passes, None)  # The scorer acts after its last pass too.
            self._leases.popleft()
            self._passes = None
        return finished

    def recover(self, error: EngineError, is_shortage: bool) -> list[Sequence]:
        """Plans another attempt after a failed step. Returns the sequence at fault once it has failed alone."""
        self._passes = None
        if is_shortage and self._tokens.shrink():
            log(f"out of memory; continuing with batches of {self._tokens.value} tokens")
            return []
        self._tokens.reset()
        lease = list(self._leases.popleft())
        if len(lease) == 1:
            return lease
        self._leases.extendleft({one: None} for one in reversed(lease))
        return []
