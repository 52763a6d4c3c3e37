"""Scores right-padded batches without a cache. This works for every causal model."""

import numpy as np

from muster.engine.scoring.network import Network
from muster.engine.scoring.sequences import Branch, Passes, distribute


def run_plain(network: Network, branches: list[Branch], max_tokens: int) -> Passes:
    """A batch of several branches has at most `max_tokens` tokens with its padding; 0 runs each branch alone."""
    ordered = sorted(branches, key=lambda branch: -len(branch.tokens))
    begin = 0
    while begin < len(ordered):
        width = len(ordered[begin].tokens)
        batch = ordered[begin : begin + max(1, max_tokens // width)]
        inputs = [branch.tokens + (0,) * (width - len(branch.tokens)) for branch in batch]
        rows = np.concatenate([branch.positions() + index * width for index, branch in enumerate(batch)])
        scores, _ = network.score(inputs, rows, np.concatenate([branch.targets() for branch in batch]))
        yield distribute(batch, scores)
        begin += len(batch)
