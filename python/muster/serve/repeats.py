"""Tells a new sample from a retry, although their requests are identical.

The items of a client that disconnects continue, so its retry gets those. A new sample instead would favour texts that
are short enough to beat the client's timeout. Any other sampled request gets a new `repeat` from the ledger.
"""

import contextlib
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Generic, TypeVar

from muster.serve.sample_ledger import SampleLedger

_Item = TypeVar("_Item")


@dataclass(eq=False)
class Sample(Generic[_Item]):
    key: bytes  # It identifies the request without its `repeat`.
    repeat: int
    items: dict[bytes, _Item] = field(default_factory=dict)  # By their requests. A forced reply has several.


class Repeats(Generic[_Item]):
    def __init__(self, ledger: SampleLedger, max_requests: int) -> None:
        """It keeps the undelivered samples of `max_requests` different requests."""
        self._ledger = ledger
        self._max_requests = max_requests
        self._abandoned: dict[bytes, list[Sample[_Item]]] = {}
        self._greedy: dict[bytes, Sample[_Item]] = {}  # All its clients share it.

    @contextlib.contextmanager
    def claim(self, key: bytes, count: int, is_sampled: bool) -> Iterator[list[Sample[_Item]]]:
        """Yields `count` samples. They are delivered if the block ends without an exception, and are otherwise free."""
        samples = self._take(key, count) if is_sampled else [self._greedy.setdefault(key, Sample(key, 0))] * count
        try:
            yield samples
        except BaseException:
            if is_sampled:
                self._abandoned.setdefault(key, []).extend(samples)
            for kept in (self._abandoned, self._greedy):
                while len(kept) > self._max_requests:
                    del kept[next(iter(kept))]
            raise
        self._greedy.pop(key, None)

    def skip(self, sample: Sample[_Item]) -> None:
        """Replaces a sample that may have been delivered elsewhere."""
        (sample.repeat,) = self._ledger.take(sample.key, 1)
        sample.items.clear()

    def close(self) -> None:
        self._ledger.give_back((key, one.repeat) for key, samples in self._abandoned.items() for one in samples)

    def _take(self, key: bytes, count: int) -> list[Sample[_Item]]:
        samples = self._abandoned.pop(key, [])
        if len(samples) > count:
            self._abandoned[key] = samples[count:]
        elif len(samples) < count:
            samples += [Sample(key, repeat) for repeat in self._ledger.take(key, count - len(samples))]
        return samples[:count]
