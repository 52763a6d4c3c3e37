"""Chooses tokens for a batch on the device of its logits. `choice.py` is the plain version of the same rule.

Nothing is sorted, and noise is computed only for tokens that can still win.
"""

import collections
import functools
import math
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace

import numpy as np
import numpy.typing as npt
import torch

from muster.engine.base.requests import Decoding
from muster.engine.generation.choice import GOLDEN_GAMMA, MIXING_ROUNDS, Choice, noise_states

_NOISE_RANGE = 41.0  # The noise lies between -3.7 and 36.8.
_GROUP = 64  # Adjacent tokens that are dropped together, by their highest score.
# Logits that are processed at once. On a CPU they should stay in the cache.
_CPU_BLOCK, _GPU_BLOCK = 1 << 18, 1 << 24


@dataclass(frozen=True, eq=False)
class Step:
    """All that one choice depends on besides the logits.

    `seen` are the distinct earlier tokens if a penalty applies, and `counts` says how often each was generated.
    """

    decoding: Decoding
    position: int
    seen: npt.NDArray[np.int64]
    counts: npt.NDArray[np.int64]

    def reference(self, logits: torch.Tensor) -> Choice:
        """Copies `logits`, of shape (vocabulary,), to the CPU."""
        generated = self.seen.repeat(self.counts).tolist()
        return Choice(self.decoding, logits.cpu().double().numpy(), self.position, self.seen.tolist(), generated)


class History:
    """Counts the tokens of one text for the penalties."""

    def __init__(self, decoding: Decoding, prompt: Iterable[int], generated: Sequence[int] = ()) -> None:
        self._decoding = decoding
        self._position = len(generated)
        counts = dict.fromkeys(prompt if decoding.repetition_penalty != 1 else (), 0)
        counts.update(collections.Counter(generated if decoding.has_penalty else ()))
        self._slots = {token: slot for slot, token in enumerate(counts)}
        self._seen = np.array(list(counts), np.int64)
        self._counts = np.array(list(counts.values()), np.int64)

    def append(self, token: int) -> None:
        self._position += 1
        if not self._decoding.has_penalty:
            return
        slot = self._slots.setdefault(token, len(self._slots))
        if slot == len(self._seen):
            self._seen, self._counts = np.append(self._seen, token), np.append(self._counts, 0)
        self._counts[slot] += 1

    def step(self) -> Step:
        """The next choice. Later calls of `append` do not change it."""
        return Step(self._decoding, self._position, self._seen, self._counts.copy())


def block_rows(logits: torch.Tensor) -> int:
    """How many rows of `logits` to process at once, so that temporary tensors stay small."""
    return max(1, (_CPU_BLOCK if logits.device.type == "cpu" else _GPU_BLOCK) // int(logits.shape[1]))


def choose(steps: Sequence[Step], logits: torch.Tensor) -> torch.Tensor:
    """One token per row of `logits`, of shape (steps, vocabulary). A row with NaN gets an arbitrary token."""
    settings = (step.decoding for step in steps)
    if not any(one.temperature or one.has_penalty or one.suppressed_tokens for one in settings):
        return logits.max(1).indices
    groups = collections.defaultdict(list)
    for row, step in enumerate(steps):
        groups[replace(step.decoding, noise_seed=0)].append(row)
    tokens = torch.empty(len(steps), dtype=torch.int64, device=logits.device)
    size = block_rows(logits)
    for decoding, members in groups.items():
        for begin in range(0, len(members), size):
            rows = members[begin : begin + size]
            block = [steps[row] for row in rows]
            index = torch.tensor(rows, device=logits.device)
            scores = _penalize(decoding, block, logits.index_select(0, index))
            tokens[index] = _best(decoding, block, scores)
    return tokens


def matches_reference(logits: torch.Tensor) -> bool:
    """Whether `choose` equals the plain rule on a few rows of finite logits, with each kind of setting."""
    settings = [
        Decoding(),
        Decoding(repetition_penalty=1.3, frequency_penalty=0.4),
        Decoding(temperature=1.5),
        Decoding(temperature=1.2, top_p=0.7, suppressed_tokens=(int(logits[0].argmax()),)),
        Decoding(temperature=2.0, top_k=20, top_p=0.9, min_p=0.2, presence_penalty=1.5),
    ]
    leaders = logits.topk(2).indices.tolist()
    for decoding in settings:
        steps = [
            History(replace(decoding, noise_seed=(1 << 63) - 1 - row), [second], [first] * (row % 3)).step()
            for row, (first, second) in enumerate(leaders)
        ]
        if choose(steps, logits).tolist() != [step.reference(logits[row]).best() for row, step in enumerate(steps)]:
            return False
    return True


def _penalize(decoding: Decoding, steps: list[Step], logits: torch.Tensor) -> torch.Tensor:
    """Returns the scores, and may overwrite `logits`."""
    scores = logits.to(torch.promote_types(logits.dtype, torch.float64 if decoding.has_penalty else torch.float32))
    vocabulary = scores.shape[1]
    if decoding.has_penalty:
        table = np.hstack([(np.full_like(step.seen, row), step.seen, step.counts) for row, step in enumerate(steps)])
        rows, seen, counts = torch.from_numpy(table[:, table[1] < vocabulary]).to(scores.device)
        values, penalty = scores[rows, seen], decoding.repetition_penalty
        values = torch.where(values > 0, values * (1 / penalty), values * penalty)
        deduction = decoding.presence_penalty + decoding.frequency_penalty * counts.double()
        scores[rows, seen] = torch.where(counts > 0, values - deduction, values)
    if suppressed := [token for token in decoding.suppressed_tokens if 0 <= token < vocabulary]:
        scores[:, suppressed] = -math.inf
    return scores


def _candidates(scores: torch.Tensor, depth: float, top_k: int) -> torch.Tensor:
    """Ascending token ids that include each row's top-k, as far as they are within `depth` of its highest score.

    It reads all scores only for maxima, which on a CPU are many times as fast as `topk`, `argmax` and `nonzero`.
    """
    groups = (scores.shape[1] - 1) // _GROUP
    rest = torch.arange(groups * _GROUP, scores.shape[1], device=scores.device)
    if not groups:
        return rest
    maxima = scores[:, : groups * _GROUP].reshape(-1, groups, _GROUP).amax(2).double()
    floor = maxima.amax(1, keepdim=True) - depth
    if 0 < top_k < groups:
        floor = floor.maximum(maxima.topk(top_k).values[:, -1:])
    firsts = (maxima >= floor).any(0).nonzero() * _GROUP
    return torch.cat([(firsts + torch.arange(_GROUP, device=scores.device)).flatten(), rest])


def _best(decoding: Decoding, steps: list[Step], every: torch.Tensor) -> torch.Tensor:
    temperature, top_p, vocabulary = decoding.temperature, decoding.top_p, every.shape[1]
    top_k = decoding.top_k if temperature and decoding.top_k < vocabulary else 0
    # Tokens below (1 - top_p) / vocabulary have less than 1 - top_p together, so top-p excludes them all.
    depth = -temperature * math.log(max(decoding.min_p, (1 - top_p) / vocabulary, math.exp(-_NOISE_RANGE)))
    tokens = _candidates(every, math.inf if top_k else depth, top_k)
    scores = (every if len(tokens) == vocabulary else every.gather(1, tokens.expand(len(steps), -1))).double()
    if not temperature:
        return tokens[scores.argmax(1)]
    top = scores.amax(1, keepdim=True)
    leaders = scores.topk(min(top_k, len(tokens))).values if top_k else every
    floor = leaders[:, -1:].maximum(top - depth) if top_k else top - depth
    noisy = _gumbel_noise(steps, tokens).mul_(temperature).add_(scores).masked_fill_(scores < floor, -math.inf)
    if top_p == 1:
        return tokens[noisy.max(1).indices]

    @functools.cache
    def needed() -> torch.Tensor:
        odds = top_p / (1 - top_p)  # Rounds as `Choice` does.
        return (leaders - top).div_(temperature).exp_().sum(1, keepdim=True) * (1 - 1 / (1 + odds))

    return tokens[_best_in_nucleus(noisy, scores, (scores - top).div_(temperature).exp_(), needed)]


def _best_in_nucleus(
    noisy: torch.Tensor, scores: torch.Tensor, masses: torch.Tensor, needed: Callable[[], torch.Tensor]
) -> torch.Tensor:
    """Discards each winner whose betters already have the needed mass, together with all tokens that are no better.

    A round succeeds with a probability of at least top_p, and otherwise halves the excess mass on average.
    """
    while True:
        best, winners = noisy.max(1, keepdim=True)
        is_better = scores > scores.gather(1, winners)
        above = (masses * is_better).sum(1, keepdim=True)
        is_outside = (above > 0) & (best > -math.inf)
        if is_outside.any():
            is_outside &= above >= needed()
        if not is_outside.any():
            return winners[:, 0]
        noisy.masked_fill_(is_outside & ~is_better, -math.inf)


def _gumbel_noise(steps: list[Step], tokens: torch.Tensor) -> torch.Tensor:
    """Of shape (steps, tokens). PyTorch computes only with signed words, whose products have the same bits."""

    def signed(word: int) -> int:
        return word - (word >> 63 << 64)

    def shifted(words: torch.Tensor, bits: int) -> torch.Tensor:
        return (words >> bits).bitwise_and_((1 << 64 - bits) - 1)

    states = noise_states([step.decoding.noise_seed for step in steps], [step.position for step in steps])
    words = torch.from_numpy(states.view(np.int64)).to(tokens.device)[:, None] + (tokens + 1) * signed(GOLDEN_GAMMA)
    for bits, factor in MIXING_ROUNDS:
        words.bitwise_xor_(shifted(words, bits)).mul_(signed(factor))
    return shifted(words, 12).double().add_(0.5).mul_(2.0**-52).log_().neg_().log_().neg_()
