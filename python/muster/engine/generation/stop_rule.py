"""Decides where and why a text ends (docs/internals/engine-protocol.md#generation)."""

import copy
import os
import sys
from typing import Any

from muster.engine.base.requests import Decoding, Ending
from muster.engine.generation.pieces import pattern, pieces_of
from muster.engine.generation.stop_strings import StopStrings
from muster.engine.generation.thinking import Thinking
from muster.engine.scoring.encoding import Prompt

# The text of a segment must fit into a record.
_MAX_TEXT_BYTES = 48 << 10
_MAX_BYTES_PER_TOKEN = 64


class StopRule:
    """Receives the new tokens of one segment until `ending` is set.

    It decodes only near a place where the tokens' pieces spell a stop string or the end of the thinking.
    """

    def __init__(self, tokenizer: Any, prompt: Prompt) -> None:
        self.ending: Ending | None = None
        decoding, end = prompt.decoding or Decoding(), tokenizer.eos_token_id
        self._tokenizer = tokenizer
        self._prompt = prompt
        self._tokens = list(prompt.prefix)
        self._prefix_text = self._decode(self._tokens)
        self._end_tokens = {end, *decoding.end_tokens}
        # A model can spell the end token with ordinary tokens. lm-eval cuts there, and only the engine knows it.
        self._end_text = "" if end is None else tokenizer.decode(end)
        self._lookbacks = StopStrings(tokenizer, prompt.stops).lookbacks
        marker = decoding.think_end
        self._thinking = None if marker is None else Thinking(tokenizer, marker, self._tokens, decoding.think_start)
        self._plain_tokens = decoding.plain_tokens
        limit = min(_MAX_TEXT_BYTES, _MAX_BYTES_PER_TOKEN * (prompt.max_gen_toks or prompt.max_new_tokens))
        self._max_bytes = limit if prompt.has_byte_limit else sys.maxsize
        self._bytes_bound = 0  # Spares decoding the whole text at every token.
        self._last = len(prompt.prefix) + prompt.max_new_tokens
        self._marked_tokens = self._end_tokens | {marker}
        markers = [marker] if isinstance(marker, str) else []
        self._answer_search = pattern([*self._lookbacks, *markers]).search
        self._search = pattern([*self._lookbacks.keys() & {self._end_text}, *markers]).search
        self._reach = max([1, *self._lookbacks.values(), *(len(one.encode()) for one in markers)])  # In tokens.
        self._tail_start = -max(map(len, [" ", *self._lookbacks, *markers]))
        self._pieces = pieces_of(tokenizer)
        self._tail = "".join(self._pieces[token][0] for token in self._tokens[-self._reach :])
        self._decodes_until = 0  # A number of tokens.
        self._follow_thinking()

    @property
    def lacks_thinking(self) -> bool:
        """Whether the text has not begun with the request's `think_start`."""
        return self._thinking is not None and not self._thinking.has_begun

    def append(self, token: int) -> None:
        self._tokens.append(token)
        count = len(self._tokens)
        piece, size = self._pieces[token]
        self._bytes_bound += size
        recent = self._tail + piece
        self._tail = recent[self._tail_start :]
        if self._search(recent) or token in self._marked_tokens:
            self._decodes_until = count + self._reach
        is_due = count <= self._decodes_until or count in (self._last, self._plain_tokens)
        if is_due or self._bytes_bound >= self._max_bytes:
            self._decide(token)

    def ended_by(self, tokens: tuple[int, ...]) -> "StopRule | None":
        """A copy that has received these further tokens, if the last of them is the first to end the segment."""
        trial = copy.copy(self)
        trial._tokens, trial._thinking = self._tokens.copy(), copy.copy(self._thinking)
        for count, token in enumerate(tokens, 1):
            trial.append(token)
            if trial.ending:
                return trial if count == len(tokens) else None
        return None

    def _follow_thinking(self) -> None:
        """Stop strings count only in the answer, whose blank start must be decoded."""
        if not self._thinking or self._thinking.answer_start or self._thinking.is_plain:
            self._search = self._answer_search
        if self._thinking and self._thinking.is_undecided:
            self._decodes_until = max(self._decodes_until, len(self._tokens) + 1)
        if self._thinking and self._thinking.answer_start:
            self._decodes_until = max(self._decodes_until, self._thinking.answer_start + self._reach)

    def _decide(self, token: int) -> None:
        if self._thinking:
            self._thinking.see(self._tokens, len(self._tokens))
            self._follow_thinking()
        is_at_plain_limit = self.lacks_thinking and len(self._tokens) == self._plain_tokens
        is_last = is_at_plain_limit or len(self._tokens) == self._last
        if is_last or self._bytes_bound >= self._max_bytes:
            whole = self._decode(self._tokens)
            self._bytes_bound = len(whole) - _shared_bytes(whole, self._prefix_text)
        if token in self._end_tokens:
            self.ending = "end_token"
        elif any(self._completes(stop, lookback) for stop, lookback in self._lookbacks.items()):
            self.ending = "stop_string"
        elif is_at_plain_limit or self._bytes_bound >= self._max_bytes:
            self.ending = "limit"
        elif is_last:
            self.ending = self._prompt.last_ending

    def text(self) -> tuple[int, str, int | None]:
        """The protocol's `text_offset`, `text` and `answer_offset`."""
        whole = self._decode(self._tokens)
        offset = _shared_bytes(whole, self._prefix_text)
        whole = _whole_characters(whole[: offset + self._max_bytes])
        if self._end_text:
            whole = whole.partition(self._end_text.encode())[0]
        thought = self._thinking.text(self._tokens) if self._thinking else None
        answer_offset = None if thought is None else _shared_bytes(whole, thought.encode(errors="replace"))
        # A stored text lacks special tokens, so it would not show whether the limit has cut thinking.
        is_cut = self.ending in ("limit", "context")
        if answer_offset is None and self.lacks_thinking and (is_cut or not self._prompt.has_byte_limit):
            answer_offset = 0
        return min(offset, len(whole)), whole[offset:].decode(), answer_offset

    def _completes(self, stop: str, lookback: int) -> bool:
        if self._thinking and not self._thinking.is_plain and stop != self._end_text:
            return stop in self._thinking.recent_answer(self._tokens, lookback)
        return stop in self._tokenizer.decode(self._tokens[-lookback:])

    def _decode(self, tokens: list[int]) -> bytes:
        text: str = self._tokenizer.decode(tokens, skip_special_tokens=True)
        return text.encode(errors="replace")


def _whole_characters(text: bytes) -> bytes:
    return text.decode(errors="ignore").encode()


def _shared_bytes(text: bytes, start: bytes) -> int:
    return len(start if text.startswith(start) else _whole_characters(os.path.commonprefix([text, start]) or b""))
