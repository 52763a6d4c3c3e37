"""Keeps the model's state after recent prefixes, within a memory bound."""

from collections import OrderedDict
from typing import Generic, TypeVar

from muster.engine.scoring.sequences import Tokens, common_length

_State = TypeVar("_State")
_MAX_ENTRIES = 256  # A look-up compares with every entry.


class PrefixCache(Generic[_State]):
    """Maps token prefixes to states, and evicts the least recently used.

    With `can_cut`, a state also serves any shorter prefix of its tokens.
    """

    def __init__(self, max_bytes: int, can_cut: bool) -> None:
        self._max_bytes = max_bytes
        self._can_cut = can_cut
        self._entries: OrderedDict[Tokens, tuple[_State, int]] = OrderedDict()
        self.size_bytes = 0

    def find(self, tokens: Tokens) -> tuple[int, _State | None]:
        """Returns how many of `tokens` the best entry covers, and its state; (0, None) if there is none."""
        best = max(self._entries, key=lambda key: self._usable(key, tokens), default=())
        length = self._usable(best, tokens)
        if length == 0:
            return 0, None
        self._entries.move_to_end(best)
        return length, self._entries[best][0]

    def overlap(self, tokens: Tokens) -> int:
        """The longest prefix that `tokens` has in common with any entry."""
        before = max((key for key in self._entries if key < tokens), default=())
        after = min((key for key in self._entries if key >= tokens), default=())
        return max(common_length(before, tokens), common_length(after, tokens))

    def add(self, tokens: Tokens, state: _State, size_bytes: int) -> None:
        if size_bytes > self._max_bytes or tokens in self._entries:
            return
        if self._can_cut:
            # Items with the same few-shot examples need only one entry.
            for key in [key for key in self._entries if 2 * common_length(key, tokens) > len(key)]:
                self.discard(key)
        self._entries[tokens] = (state, size_bytes)
        self.size_bytes += size_bytes
        self.resize(self._max_bytes)

    def resize(self, max_bytes: int) -> None:
        self._max_bytes = max_bytes
        while self.size_bytes > self._max_bytes or len(self._entries) > _MAX_ENTRIES:
            self.discard(next(iter(self._entries)))

    def discard(self, tokens: Tokens) -> None:
        if entry := self._entries.pop(tokens, None):
            self.size_bytes -= entry[1]

    def clear(self) -> None:
        self._entries.clear()
        self.size_bytes = 0

    def _usable(self, key: Tokens, tokens: Tokens) -> int:
        if self._can_cut:
            return common_length(key, tokens)
        return len(key) if tokens[: len(key)] == key else 0
