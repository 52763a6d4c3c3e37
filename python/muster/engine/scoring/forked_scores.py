"""Scores branches on the passes of a ForkRunner."""

from collections.abc import Iterator
from typing import Any

import numpy as np

from muster.engine.scoring.fork import ForkRunner, Input, PassLimits, Span
from muster.engine.scoring.sequences import Branch, Passes, Tokens, distribute

_MAX_BRANCHES = 256  # Planned at once.
_NOTHING = np.empty(0, dtype=np.int64)


def run_forked(runner: ForkRunner, branches: list[Branch], limits: PassLimits) -> Passes:
    """`branches` are sorted."""
    half = PassLimits(limits.tokens, limits.cache_bytes // 2)  # The other half holds the states between passes.
    for group in _groups(runner, branches, half.cache_bytes):
        yield from _run_group(runner, group, half)


def _groups(runner: ForkRunner, branches: list[Branch], max_bytes: int) -> Iterator[list[Branch]]:
    """Keeps the branches of one context together. States of unknown size get one context per group."""
    group: list[Branch] = []
    total = 0
    for branch in branches:
        size = 0
        if not group or len(branch.context) < runner.min_shared or branch.context != group[-1].context:
            size = runner.footprint(len(branch.tokens)) if runner.footprint else max_bytes
        if group and size and (total + size > max_bytes or len(group) >= _MAX_BRANCHES):
            yield group
            group, total = [], 0
        group.append(branch)
        total += size
    yield group


def _run_group(runner: ForkRunner, group: list[Branch], limits: PassLimits) -> Passes:
    branches = {Input(branch.tokens, branch.context): branch for branch in group}
    scores = {one: np.empty((len(branch.targets()), 3)) for one, branch in branches.items()}

    def compute(ids: list[Tokens], arguments: dict[str, Any], spans: list[Span]) -> Any:
        rows, targets, places = [_NOTHING], [_NOTHING], []
        for span in spans:
            positions = branches[span.input].positions()
            places.append(np.flatnonzero((positions >= span.begin) & (positions < span.end)))
            rows.append(positions[places[-1]] + span.offset)
            targets.append(branches[span.input].targets()[places[-1]])
        found, cache = runner.network.score(ids, np.concatenate(rows), np.concatenate(targets), **arguments)
        for span, place in zip(spans, places, strict=True):
            scores[span.input][place], found = found[: len(place)], found[len(place) :]
        return cache

    for finished in runner.run(list(branches), limits, compute):
        yield [pair for one in finished for pair in distribute([branches[one]], scores[one])]
