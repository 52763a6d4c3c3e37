"""Finds the start and the end of a model's thinking in its generated tokens."""

import string
from typing import Any

_SCAN_BLOCK = 256  # Tokens.
_MAX_BLANK_TOKENS = 16  # Before the opening.


class Thinking:
    """Follows one text. `marker` is the string or the token that ends the thinking.

    With an `opening`, the text first decides between `has_begun` and `is_plain`.
    """

    def __init__(self, tokenizer: Any, marker: str | int, prefix: list[int], opening: str = "") -> None:
        self.has_begun, self.is_plain = not opening, False
        self._opening = opening
        self._tokenizer = tokenizer
        self._marker = marker
        self._lookback = len(marker.encode()) if isinstance(marker, str) else 1
        self._end = 0  # The number of tokens that complete the latest marker, or 0.
        self._rest = ""  # What follows the marker in its last token.
        self._start = 0  # The answer is blank before this token, apart from `_rest`.
        for count in range(1, len(prefix) + 1):
            if not self.is_undecided:
                break
            self._look_for_opening(prefix[:count])
        for begin in range(0, len(prefix), _SCAN_BLOCK):
            end = min(begin + _SCAN_BLOCK, len(prefix))
            if self._start == begin or self._has_marker(prefix[max(0, begin - self._lookback) : end]):
                for count in range(begin + 1, end + 1):
                    self.see(prefix, count)

    @property
    def is_undecided(self) -> bool:
        return not (self.has_begun or self.is_plain)

    @property
    def answer_start(self) -> int:
        """The number of tokens before the answer's first that is not blank, so far. 0 while the model thinks."""
        return self._start

    def see(self, tokens: list[int], count: int) -> None:
        """Takes token number `count`, from 1. Once decided, only those of a marker or after `answer_start` matter."""
        if self.is_undecided:
            self._look_for_opening(tokens[:count])
        if isinstance(self._marker, str):
            _, found, rest = self._recent(tokens, count, self._lookback).rpartition(self._marker)
            if found:
                self._end, self._start, self._rest = count, count, rest
        elif tokens[count - 1] == self._marker:
            self._end = self._start = count
        if self._end and self._start == count - 1 and not self._recent(tokens, count, 2).lstrip(string.whitespace):
            self._start = count

    def recent_answer(self, tokens: list[int], lookback: int) -> str:
        """The part of the answer that is in the last tokens. As in lm-eval, an answer has no leading white space."""
        if not self._end:
            return ""
        text = self._recent(tokens, len(tokens), lookback)
        return text.lstrip(string.whitespace) if len(tokens) - lookback <= self._start else text

    def text(self, tokens: list[int]) -> str | None:
        """The text up to the end of the latest marker, without special tokens."""
        if not self._end:
            return None
        return str(self._tokenizer.decode(tokens[: self._end], skip_special_tokens=True)).removesuffix(self._rest)

    def _look_for_opening(self, tokens: list[int]) -> None:
        text = self._tokenizer.decode(tokens).lstrip(string.whitespace)
        self.has_begun = text.startswith(self._opening)
        may_follow = self._opening.startswith(text.rstrip("\ufffd"))
        is_late = len(tokens) > _MAX_BLANK_TOKENS + len(self._opening.encode())
        self.is_plain = not self.has_begun and (not may_follow or is_late)

    def _recent(self, tokens: list[int], count: int, lookback: int) -> str:
        first = count - lookback
        text: str = self._tokenizer.decode(tokens[max(first, self._start) : count])
        return self._rest + text if first < self._start else text

    def _has_marker(self, tokens: list[int]) -> bool:
        return self._marker in (self._tokenizer.decode(tokens) if isinstance(self._marker, str) else tokens)
