"""Matches the rows of vLLM's batches with the readers that wait for them."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import NamedTuple

import torch

from muster.engine.generation.continuation import Continuation, advance
from muster.vllm_engine.hooks.readers import Reader, TextReader

_HEAD_ROWS = 128  # Positions whose logits exist at once.


class Span(NamedTuple):
    """One request of a batch: `length` positions from `position` on."""

    key: int
    position: int
    length: int


@dataclass
class _Open:
    reader: Reader
    position: int  # Whose logits are needed next.
    generating: Continuation | None = None


class OpenPasses:
    """Uses each position once, although vLLM splits inputs and computes preempted requests again.

    An event is a task's next Pass or its result. A task ignores all batches until its event has been taken.
    """

    def __init__(self) -> None:
        self._open: dict[int, _Open] = {}
        self._between_passes: dict[int, Reader] = {}
        self._due: list[tuple[int, int, Continuation]] = []  # Row of the batch, key and text.

    def add(self, key: int, reader: Reader) -> None:
        self._between_passes[key] = reader

    def drop(self, key: int) -> None:
        self._open.pop(key, None)
        self._between_passes.pop(key, None)

    def take_events(self) -> dict[int, object]:
        readers, self._between_passes = self._between_passes, {}
        return {key: self._start_pass(key, reader) for key, reader in readers.items()}

    def observe(
        self, spans: Iterable[Span], hidden: torch.Tensor, head: Callable[[torch.Tensor], torch.Tensor]
    ) -> None:
        """Call this after each forward pass. `hidden` has one row per position of `spans`."""
        offset = 0
        for row, span in enumerate(spans):
            offset += span.length
            task = self._open.get(span.key)
            missing = span.position + span.length - task.position if task else 0
            if task is None or missing <= 0:
                continue
            if missing > (1 if task.generating else span.length):
                raise RuntimeError("a position whose logits are needed was skipped")
            if task.generating:
                self._due.append((row, span.key, task.generating))
                task.position += 1
                continue
            for block in torch.split(hidden[offset - missing : offset], _HEAD_ROWS):
                if not task.reader.read(task.position, head(block)):
                    self._end_pass(span.key)
                    break
                task.position += len(block)

    def force_tokens(self, logits: torch.Tensor) -> torch.Tensor:
        """Makes muster's choice the arg-max of each generating row. vLLM's tokens for the other rows are not used."""
        if not self._due:
            return logits
        (rows, keys, texts), self._due = zip(*self._due, strict=True), []
        tokens = advance(texts, logits if len(rows) == len(logits) else logits[list(rows)])
        logits.zero_()[list(rows), tokens] = 1
        for key, text in zip(keys, texts, strict=True):
            if text.has_ended:
                self._end_pass(key)
        return logits

    def _start_pass(self, key: int, reader: Reader) -> object:
        request = reader.next_pass()
        if request is None:
            return reader.result()
        if request.first_read is not None:
            self._open[key] = _Open(reader, request.first_read)
        else:
            assert isinstance(reader, TextReader)
            self._open[key] = _Open(reader, len(request.tokens) - 1, reader.row)
        return request

    def _end_pass(self, key: int) -> None:
        self._between_passes[key] = self._open.pop(key).reader
