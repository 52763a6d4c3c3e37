"""The texts that are being checked or generated together."""

from collections.abc import Iterator, Mapping
from typing import Any

import numpy as np
import torch

from muster.engine.generation.continuation import Continuation, advance
from muster.engine.scoring.fork import ForkRunner, Input, PassLimits, Span
from muster.engine.scoring.rows import EMPTY, Rows, State
from muster.engine.scoring.sequences import Tokens


def known_length(row: Continuation) -> int:
    """The length of the model's input for the row's next token, or for the last token of its draft."""
    return len(row.prompt.tokens) + (len(row.tokens) if row.draft is None else len(row.draft) - 1)


def context_keys(row: Continuation) -> Tokens:
    """The row starts from the state of a prefix of these."""
    return (*row.prompt.keys, *row.tokens)[:-1]


class Batch:
    """Rows are first `starting`, while their prompts and drafts are computed, and then `running`.

    After an exception the cache is inconsistent, and the batch must be discarded.
    """

    def __init__(self, runner: ForkRunner) -> None:
        self._runner = runner
        self._network = runner.network
        self._cache = Rows(runner.network, [])
        self._passes: Iterator[list[Input]] = iter(())
        self._ready: list[Input] = []  # They join together, since joining may copy the cache.
        self.starting: dict[Input, Continuation] = {}
        self.running: list[Continuation] = []

    def start(self, rows: list[Continuation], limits: PassLimits, starts: Mapping[Continuation, State]) -> None:
        """Requires that no row is starting, and that a row without a draft has at least two tokens.

        For each row with images, `starts` has a state that covers them.
        """
        self.starting = {_to_input(row, starts.get(row, EMPTY)): row for row in rows}
        self._passes = self._runner.run(list(self.starting), limits, self._compute)

    def prefill(self) -> list[Continuation]:
        """Runs one pass for the starting rows. Those whose draft it decided leave the batch and are returned."""
        checked = []
        for one in next(self._passes):
            if not one.needs_logits and not one.is_abandoned:
                self._ready.append(one)
                continue
            checked.append(row := self.starting.pop(one))
            if row.has_ended and (*row.prompt.keys, *row.tokens[:-1]) == one.tokens:
                self._keep_for_next_segment(row, one.state)
        if len(self._ready) == len(self.starting):
            self._cache.join([one.state for one in self._ready])
            self.running += [self.starting.pop(one) for one in self._ready]
            self._ready, self._passes = [], iter(())
        return checked

    def decode(self) -> int:
        """Passes one token of each running row through the model, and returns how many rows gained one.

        A row may still have a few prompt tokens left.
        """
        ids, choosing = [], []
        for index, (row, position) in enumerate(zip(self.running, self._cache.lengths, strict=True)):
            prompt = row.prompt.tokens
            generated = position - len(prompt)
            ids.append(prompt[position] if generated < 0 else row.tokens[generated])
            if generated + 1 == len(row.tokens):
                choosing.append(index)
        rows = [self.running[index] for index in choosing]
        for logits in self._network.logits(np.array(ids)[:, None], choosing, **self._cache.arguments(1)):
            advance(rows[: len(logits)], logits)
            del rows[: len(logits)]
        return len(choosing)

    def remove(self, rows: set[Continuation]) -> None:
        """Keeps the state of a row that has filled its segment, because the next segment usually follows."""
        for one, row in self.starting.items():
            one.is_abandoned |= row in rows
        indices = [index for index, row in enumerate(self.running) if row in rows]
        for index in indices:
            row = self.running[index]
            if _fills_segment(row, len(row.tokens)):
                self._keep_for_next_segment(row, self._cache.state(index))
        if indices:
            self.running = [self.running[index] for index in self._cache.remove(indices)]

    def _keep_for_next_segment(self, row: Continuation, state: State) -> None:
        if row.prompt.prefix:  # Keeping the state after every segment would take quadratic memory.
            self._runner.prefixes.discard(row.prompt.keys[:-1])
        self._runner.remember((*row.prompt.keys, *row.tokens), state)

    def _compute(self, ids: list[Tokens], arguments: dict[str, Any], spans: list[Span]) -> None:
        rows = [position + span.offset for span in spans for position in range(span.begin, span.end)]
        blocks, block = self._network.logits(ids, rows, **arguments), torch.empty(0)
        for span in spans:
            missing = span.end - span.begin
            while missing:
                block = block if len(block) else next(blocks)
                logits, block = block[:missing], block[missing:]
                missing -= len(logits)
                span.input.is_abandoned = span.input.is_abandoned or not self.starting[span.input].check(logits)


def _fills_segment(row: Continuation, count: int) -> bool:
    return row.prompt.last_ending == "segment" and count == row.prompt.max_new_tokens


def _to_input(row: Continuation, start: State) -> Input:
    """The last known token is left to `decode`, so that samples of one prompt share a state and need no logits."""
    context = context_keys(row)
    if row.draft is None:
        return Input(context, context, keeps_state=True, start=start)
    keeps_state = _fills_segment(row, len(row.draft))
    return Input(row.prompt.keys + row.draft[:-1], context, keeps_state=keeps_state, start=start)
