"""Finds stop strings in generated tokens, as lm-eval does."""

import functools
from collections.abc import Iterable
from typing import Any

_LOOKBACK_SLACK = 2  # A stop string may span more generated tokens than its own encoding has.


@functools.lru_cache(maxsize=64)
def _lookback(tokenizer: Any, stop: str) -> int:
    return len(tokenizer.encode(stop, add_special_tokens=False)) + _LOOKBACK_SLACK


class StopStrings:
    def __init__(self, tokenizer: Any, stops: Iterable[str]) -> None:
        self._tokenizer = tokenizer
        self.lookbacks = {stop: _lookback(tokenizer, stop) for stop in stops}

    def end(self, tokens: list[int]) -> bool:
        """Whether the last few tokens, decoded with special tokens, contain a stop string."""
        return any(stop in self._tokenizer.decode(tokens[-count:]) for stop, count in self.lookbacks.items())
