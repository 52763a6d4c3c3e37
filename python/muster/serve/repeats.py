"""Tells a new sample from a retry, although their requests are identical.

A sampled request gets the lowest `repeat` that no delivered or connected identical request holds. The item of a client
that disconnects continues, so its retry gets that item. A new sample instead would favour texts that are short enough
to beat the client's timeout.
"""

import contextlib
import itertools
from collections import defaultdict
from collections.abc import Iterator
from typing import Generic, TypeVar

_Item = TypeVar("_Item")


class Repeats(Generic[_Item]):
    """A key identifies a request without its `repeat`."""

    def __init__(self, max_items: int) -> None:
        self._max_items = max_items
        self._held: defaultdict[bytes, set[int]] = defaultdict(set)
        self.items: dict[tuple[bytes, int], _Item] = {}  # Sent, and not yet delivered. The oldest is first.

    @contextlib.contextmanager
    def claim(self, key: bytes, count: int, is_sampled: bool) -> Iterator[list[int]]:
        """Yields `count` repeats. They are delivered if the block ends without an exception, and are otherwise free."""
        held = self._held[key] if is_sampled else set()
        free = (repeat for repeat in itertools.count() if repeat not in held)
        repeats = list(itertools.islice(free, count)) if is_sampled else [0] * count
        held.update(repeats)
        try:
            yield repeats
        except BaseException:
            held.difference_update(repeats)
            while len(self.items) > self._max_items:
                del self.items[next(iter(self.items))]
            raise
        for repeat in repeats:
            self.items.pop((key, repeat), None)
