"""Computes the slack of a draft's tokens on the device of their logits. `Choice.allows` is the plain version."""

import math
from collections.abc import Sequence

import numpy as np
import torch
from torch.nn import functional

from muster.engine.base.requests import Decoding
from muster.engine.base.transfers import to_device
from muster.engine.generation import sampling
from muster.engine.generation.choice import MAX_EXPONENT, Floats
from muster.engine.generation.sampling import Step

_SLACK_STEPS = 64
_BLOCK_DIVISOR = 4  # Sorting needs several times the memory of choosing.


def relative_slacks(
    steps: Sequence[Step], logits: torch.Tensor, tokens: Sequence[int], tolerance: float, refute: float
) -> list[float]:
    """The slack of tokens that are not the best ones, in tolerances, rounded up to a 64th, `refute` or infinity.

    The steps belong to one text. `logits` has the shape (steps, vocabulary), and may be overwritten.
    """
    decoding, size = steps[0].decoding, max(1, sampling.block_rows(logits) // _BLOCK_DIVISOR)
    shares = [*(step / _SLACK_STEPS for step in range(1, _SLACK_STEPS + 1)), refute]
    margins = np.array(shares) * tolerance * max(decoding.repetition_penalty, 1 / decoding.repetition_penalty)
    ids, verdicts = to_device(tokens, logits.device)[:, None], []
    for begin in range(0, len(steps), size):
        rows = slice(begin, begin + size)
        scores = sampling.penalize(decoding, steps[rows], logits[rows])
        verdicts.append(_allowed(decoding, steps[rows], scores, ids[rows], margins))
    return [shares[row.index(True)] if True in row else math.inf for row in torch.cat(verdicts).tolist()]


def _allowed(
    decoding: Decoding, steps: Sequence[Step], every: torch.Tensor, ids: torch.Tensor, margins: Floats
) -> torch.Tensor:
    """Whether each row's token is allowed with each margin, in the shape (rows, margins)."""
    temperature, slack = decoding.temperature, to_device(margins, every.device)
    own, top = every.gather(1, ids).double(), every.amax(1, keepdim=True).double()
    if not temperature:
        return own >= top - slack
    top_k = decoding.top_k if decoding.top_k < every.shape[1] else 0
    # A margin moves a filter's border, and rivals must be another margin above that.
    depth = math.inf if top_k else sampling.filter_depth(decoding, every.shape[1]) + 2 * margins[-1]
    tokens = sampling.candidates(every, depth, top_k and top_k + 1)
    leaders, order = every.gather(1, tokens).double().sort(descending=True)
    noisy = sampling.gumbel_noise(steps, tokens.gather(1, order)).mul_(temperature).add_(leaders)
    best_of_first = functional.pad(noisy.cummax(1).values, (1, 0), value=-math.inf)

    floor = top + (temperature * math.log(decoding.min_p) if decoding.min_p else -math.inf)
    lowest_inside = highest_outside = floor
    if top_k or decoding.top_p < 1:
        counts = _counts_inside(decoding, every, tokens, leaders[:, : top_k or None], np.append(margins, -margins))
        wide, narrow = counts.expand(-1, 2 * len(margins)).chunk(2, 1)
        lowest_inside = leaders.gather(1, wide - 1).maximum(floor)
        highest_outside = functional.pad(leaders, (0, 1), value=-math.inf).gather(1, narrow).maximum(floor)
    best = best_of_first.gather(1, torch.searchsorted(-leaders, -(highest_outside + slack)))
    own_noisy = own + temperature * sampling.gumbel_noise(steps, ids)
    return own.isfinite() & (own >= lowest_inside - slack) & (own_noisy >= best - slack)


def _counts_inside(
    decoding: Decoding, every: torch.Tensor, tokens: torch.Tensor, leaders: torch.Tensor, shifts: Floats
) -> torch.Tensor:
    """How many of the sorted `leaders` top-p keeps if the other tokens gain each of the `shifts`, in logits."""
    temperature, top_p, top = decoding.temperature, decoding.top_p, leaders[:, :1]
    if top_p == 1:
        return torch.full_like(tokens[:, :1], leaders.shape[1])
    masses = (leaders - top).div_(temperature).exp_().cumsum(1)
    total = masses[:, -1:]
    if not 0 < decoding.top_k < every.shape[1]:
        total = total + (every - top).div_(temperature).exp_().scatter_(1, tokens, 0.0).sum(1, keepdim=True)
    odds = top_p / (1 - top_p) * np.exp(np.minimum(shifts / temperature, MAX_EXPONENT))
    needed = total * to_device(1 - 1 / (1 + odds), every.device)
    return (torch.searchsorted(masses, needed) + 1).clamp_(max=leaders.shape[1])
