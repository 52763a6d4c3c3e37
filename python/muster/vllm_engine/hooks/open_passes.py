"""Matches the rows of vLLM's batches with the readers that wait for them."""

from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass

import torch

from muster.engine.base.transfers import to_device
from muster.engine.generation.continuation import Continuation, NextTokens
from muster.engine.generation.sampling import UNDECIDED
from muster.vllm_engine.hooks.readers import Reader, TextReader

_HEAD_ROWS = 128  # Positions whose logits exist at once.

# One request of a batch: its id, its first position, and its length. The id starts with "KEY-NUMBER", where NUMBER
# counts the earlier passes of the task KEY.
Span = tuple[str, int, int]


@dataclass
class _Open:
    reader: Reader
    number: int
    position: int  # Whose logits are needed next.
    generating: Continuation | None = None


class OpenPasses:
    """Uses each position once, although vLLM splits inputs and computes preempted requests again.

    An event is a task's next Pass or its result. A task ignores the requests of its earlier passes, which run on
    until the driver has received the event.

    A step's tokens stay on the device, and are read once the next forward pass has been queued. The stop rules
    therefore run while the device computes, and a text that has ended takes part in one more pass. So does a
    text whose token was undecided, which then starts a new request.
    """

    def __init__(self) -> None:
        self._open: dict[int, _Open] = {}
        self._between_passes: dict[int, tuple[Reader, int]] = {}  # With the number of the next pass.
        self.generated_tokens = 0
        self._due: dict[int, Continuation] = {}  # By key, the texts whose next token this batch predicts.
        self._due_rows: list[int] = []
        self._repeated: dict[int, int] = {}  # By row of the batch, tokens that were chosen before.
        self._unread: tuple[dict[int, Continuation], NextTokens] | None = None

    def add(self, key: int, reader: Reader) -> None:
        self._between_passes[key] = reader, 0

    def drop(self, key: int) -> None:
        self._open.pop(key, None)
        self._between_passes.pop(key, None)

    def take_events(self, finished: Collection[int] = ()) -> dict[int, object]:
        """`finished` are the tasks whose requests vLLM has ended. No further pass may come to read their tokens."""
        if self._unread and not self._unread[0].keys().isdisjoint(finished):
            self._read_tokens()
        readers, self._between_passes = self._between_passes, {}
        return {key: self._start_pass(key, reader, number) for key, (reader, number) in readers.items()}

    def observe(
        self, spans: Iterable[Span], hidden: torch.Tensor, head: Callable[[torch.Tensor], torch.Tensor]
    ) -> None:
        """Call this after each forward pass. `hidden` has one row per position of `spans`."""
        self._read_tokens()
        offset = 0
        for row, (request, position, length) in enumerate(spans):
            offset += length
            key, number = map(int, request.split("-")[:2])
            if (task := self._open.get(key)) is None or task.number != number:
                continue
            missing, text = position + length - task.position, task.generating
            if missing > (1 if text else length):
                raise RuntimeError("a position whose logits are needed was skipped")
            if text and missing == 1:
                self._due[key] = text
                self._due_rows.append(row)
                task.position += 1
            elif text and position + length >= len(text.prompt.tokens):  # A preemption may have lost that token.
                self._repeated[row] = text.tokens[position + length - len(text.prompt.tokens)]
            elif not text and missing > 0:
                for block in torch.split(hidden[offset - missing : offset], _HEAD_ROWS):
                    if not task.reader.read(task.position, head(block)):
                        self._end_pass(key)
                        break
                    task.position += len(block)

    def force_tokens(self, logits: torch.Tensor) -> torch.Tensor:
        """Makes muster's choice the arg-max of each generating row. vLLM's tokens for the other rows are not used."""
        due, rows, repeated = self._due, self._due_rows, self._repeated
        if not due and not repeated:
            return logits
        self._due, self._due_rows, self._repeated = {}, [], {}
        tokens = torch.zeros(len(logits), dtype=torch.int64, device=logits.device)
        if due:
            index = to_device(rows, logits.device)
            chosen = NextTokens(list(due.values()), logits if len(rows) == len(logits) else logits[index])
            self._unread = due, chosen
            tokens[index] = chosen.on_device
        if repeated:
            tokens[to_device(list(repeated), logits.device)] = to_device(list(repeated.values()), logits.device)
        return logits.zero_().scatter_(1, tokens[:, None], 1.0)

    def _read_tokens(self) -> None:
        if self._unread is None:
            return
        (texts, chosen), self._unread = self._unread, None
        tokens = chosen.append()
        self.generated_tokens += len(tokens) - tokens.count(UNDECIDED)
        for (key, text), token in zip(texts.items(), tokens, strict=True):
            if (text.has_ended or token == UNDECIDED) and key in self._open:
                self._end_pass(key)

    def _start_pass(self, key: int, reader: Reader, number: int) -> object:
        request = reader.next_pass()
        if request is None:
            return reader.result()
        if request.first_read is not None:
            self._open[key] = _Open(reader, number, request.first_read)
        else:
            assert isinstance(reader, TextReader)
            self._open[key] = _Open(reader, number, len(request.tokens) - 1, reader.row)
        return request

    def _end_pass(self, key: int) -> None:
        task = self._open.pop(key)
        self._between_passes[key] = task.reader, task.number + 1
