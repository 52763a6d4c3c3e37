"""Computes a shared prefix once, and continues from copies of the model's cache, in batches of bounded size.

This serves generation, recurrent layers and inputs beyond an attention window, for which a tree mask is not enough.
A recurrent layer cannot skip padding, so rows whose state is needed later all advance by the same number of tokens.
Only the last pass of an input is padded, on the right.
"""

import copy
import math
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from typing import Any, NamedTuple

import torch

from muster.engine.scoring.network import Network
from muster.engine.scoring.prefix_cache import PrefixCache
from muster.engine.scoring.rows import EMPTY, Footprint, Rows, State
from muster.engine.scoring.sequences import Tokens, common_length

_MIN_SHARED = 16  # A shorter prefix is not worth a fork.
_TOKENS_PER_SLACK = 128
_LONG_CONTEXT = 8192  # Beyond it, passes get shorter, because attention may need memory for tokens times keys.


@dataclass(eq=False)
class Input:
    """The caller needs the logits of the positions after `context`, which is a prefix of `tokens`.

    With `keeps_state`, `state` receives the latest state that padding has not spoiled. If no logits are needed, that
    is at most a few tokens short of the end. Setting `is_abandoned` skips the input's remaining passes.
    `start` is the state of a prefix of `context`. The tokens that it covers never reach the model.
    """

    tokens: Tokens
    context: Tokens
    keeps_state: bool = False
    state: State = EMPTY
    is_abandoned: bool = False
    start: State = EMPTY

    @property
    def needs_logits(self) -> bool:
        return len(self.context) < len(self.tokens)


class Span(NamedTuple):
    """Positions of an input whose logits a pass computes. Position p has the index p + `offset` in the batch."""

    input: Input
    begin: int
    end: int
    offset: int


# Runs the model on rows of equal length with the given arguments, reads the spans, and returns the model's cache.
Compute = Callable[[list[Tokens], dict[str, Any], list[Span]], Any]


@dataclass(frozen=True)
class PassLimits:
    """Bounds the new tokens of a pass, and the memory for the cache of a pass with several rows."""

    tokens: int
    cache_bytes: int = sys.maxsize


@dataclass(frozen=True, eq=False)
class _Edge:
    """The tokens after `state` and before `end`, which all `inputs` have in common."""

    inputs: list[Input]
    state: State
    end: int

    @property
    def remaining(self) -> int:
        return self.end - self.state.length

    @property
    def needs_logits(self) -> bool:
        return self.end > len(self.inputs[0].context)


@dataclass(frozen=True)
class ForkRunner:
    """Plans and runs the passes.

    footprint: None if `Rows` does not work for the model. Each pass then has one row, with the model's own cache.
    max_width: the most cached and new columns in a pass with several rows.
    continues: whether the model can continue from a state with several tokens. If not, each input takes one pass.
    """

    network: Network
    prefixes: PrefixCache[State]
    footprint: Footprint | None
    max_width: int
    continues: bool = True
    min_shared: int = _MIN_SHARED

    def run(self, inputs: list[Input], limits: PassLimits, compute: Compute) -> Iterator[list[Input]]:
        """Yields the finished inputs after each pass. The states of all inputs may be in memory at once."""
        # An edge may end this many tokens early, so that edges of similar length share a pass.
        slack = min(self.min_shared - 1, limits.tokens // _TOKENS_PER_SLACK)
        edges = self._roots(inputs, slack)
        while inputs:
            if edges := [edge for edge in edges if not all(one.is_abandoned for one in edge.inputs)]:
                batch, count = self._next_batch(edges, limits, slack)
                edges = [edge for edge in edges if edge not in batch]
                for edge in self._run_pass(batch, count, compute):
                    edges += self._successors(edge, slack)
            unfinished = {one for edge in edges for one in edge.inputs}
            yield [one for one in inputs if one not in unfinished]
            inputs = [one for one in inputs if one in unfinished]

    def remember(self, tokens: Tokens, state: State) -> None:
        """`state` is that of a prefix of `tokens`."""
        if state.length >= self.min_shared:
            self.prefixes.add(tokens[: state.length], state, state.size_bytes())

    def _roots(self, inputs: list[Input], slack: int) -> list[_Edge]:
        by_state: dict[State, list[Input]] = {}
        for one in sorted(inputs, key=lambda one: one.context):
            known, state = self.prefixes.find(one.context)
            is_usable = known > one.start.length and (self.continues or known == len(one.tokens))
            by_state.setdefault(state if state and is_usable else one.start, []).append(one)
        edges = []
        for state, group in by_state.items():
            for edge in self._branch(group, state, slack):
                # A state cannot be cut, so a prefix that an earlier input had too gets a state of its own.
                overlap = self.prefixes.overlap(edge.inputs[0].context) if self.continues else 0
                is_common = state.length + self.min_shared <= overlap < edge.end
                edges.append(replace(edge, end=overlap) if is_common else edge)
        return edges

    def _branch(self, inputs: list[Input], state: State, slack: int) -> list[_Edge]:
        """The edges that leave `state`. `inputs` are sorted by context."""
        edges: list[_Edge] = []
        for one in inputs:
            one.state = state if one.keeps_state else EMPTY
            if len(one.tokens) - state.length <= (slack if state.length and not one.needs_logits else 0):
                continue
            last = edges[-1].inputs[-1] if edges else Input((), ())
            shared = common_length(last.context, one.context)
            is_repeat = shared == len(one.tokens) == len(last.tokens)
            if is_repeat or (self.continues and shared >= state.length + self.min_shared):
                edges[-1] = _Edge([*edges[-1].inputs, one], state, min(shared, edges[-1].end))
            else:
                edges.append(_Edge([one], state, len(one.tokens)))
        return edges

    def _successors(self, edge: _Edge, slack: int) -> list[_Edge]:
        if not edge.needs_logits:
            if edge.remaining > slack:
                return [edge]
            self.remember(edge.inputs[0].tokens, edge.state)
        return self._branch(edge.inputs, edge.state, slack)

    def _next_batch(self, edges: list[_Edge], limits: PassLimits, slack: int) -> tuple[list[_Edge], int]:
        """The rows of the next pass, and their width. Padded passes come last, when most rows can share them."""

        def max_tokens(edge: _Edge) -> int:
            return max(1, limits.tokens * _LONG_CONTEXT // max(_LONG_CONTEXT, edge.state.length))

        def passes(edge: _Edge) -> int:
            return math.ceil(edge.remaining / max_tokens(edge)) if self.continues else 1

        if unpadded := [edge for edge in edges if not edge.needs_logits or passes(edge) > 1]:
            first, *others = sorted(unpadded, key=lambda edge: edge.remaining)
            count = math.ceil(first.remaining / passes(first))
            others = [edge for edge in others if edge.remaining <= count + slack]
        else:
            first, *others = sorted(edges, key=lambda edge: -edge.remaining)
            count = first.remaining
        batch, deepest = [first], first
        for edge in others:
            widest = max(deepest, edge, key=lambda one: one.state.length)
            rows, width = len(batch) + 1, widest.state.length + count
            if (
                self.footprint is not None
                and (edge.state is EMPTY) == (first.state is EMPTY)
                and rows * count <= max_tokens(widest)
                and width <= self.max_width
                and rows * self.footprint(width) <= limits.cache_bytes
            ):
                batch, deepest = [*batch, edge], widest
        return batch, count

    def _run_pass(self, batch: list[_Edge], count: int, compute: Compute) -> list[_Edge]:
        """Returns the edges whose new state is needed, with that state."""
        ids, spans, kept = [], [], []
        for row, edge in enumerate(batch):
            one, begin = edge.inputs[0], edge.state.length
            end = min(edge.end, begin + count)
            ids.append(one.tokens[begin:end] + (0,) * (begin + count - end))
            if end > len(one.context):
                spans.append(Span(one, max(begin, len(one.context)), end, row * count - begin))
            if end == begin + count and (end < len(one.tokens) or one.keeps_state):
                kept.append(row)
        if self.footprint is not None:
            rows = Rows(self.network, [edge.state for edge in batch], spare=count)
            compute(ids, rows.arguments(count), spans)
            return [replace(batch[row], state=rows.state(row)) for row in kept]
        arguments = {str(self.network.cache_name): copy.deepcopy(batch[0].state.content), "use_cache": True}
        if "position_ids" in self.network.arguments:  # Some models would count from 0 again.
            arguments["position_ids"] = torch.arange(begin, end, device=self.network.device)[None]
        if (cache := compute(ids, arguments, spans)) is None:
            raise TypeError("the model returns no cache")
        return [replace(batch[row], state=State(end, cache)) for row in kept]
