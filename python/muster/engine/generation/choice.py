"""Chooses the next token, and decides whether another machine could have chosen a given one.

Sampling takes the arg-max of the logits plus temperature times Gumbel noise, which draws from the softmax
(Gumbel, 1954). The noise is a hash, so a sample can be checked like a greedy choice.
"""

import collections
import functools
import math
from collections.abc import Iterable

import numpy as np
import numpy.typing as npt

from muster.engine.base.requests import Decoding

Floats = npt.NDArray[np.float64]
Words = npt.NDArray[np.uint64]

GOLDEN_GAMMA = 0x9E3779B97F4A7C15
MIXING_ROUNDS = ((30, 0xBF58476D1CE4E5B9), (27, 0x94D049BB133111EB), (31, 1))  # A shift and a factor each.
MAX_EXPONENT = 700.0  # math.exp overflows above 709.


def _split_mix(state: Words, indices: Words) -> Words:
    """Output number `indices` + 1 of the SplitMix64 generator that starts at `state` (Steele et al., 2014)."""
    value: Words = state + (indices + np.uint64(1)) * np.uint64(GOLDEN_GAMMA)
    for bits, factor in MIXING_ROUNDS:
        value = (value ^ (value >> np.uint64(bits))) * np.uint64(factor)
    return value


def noise_states(seeds: npt.ArrayLike, positions: npt.ArrayLike) -> Words:
    """For each seed and position, the state of the generator that gives the noise of all tokens."""
    return _split_mix(np.array(seeds, np.uint64), np.array(positions, np.uint64))


def gumbel_noise(seed: int, position: int, tokens: npt.ArrayLike) -> Floats:
    """One standard Gumbel value per token. All machines of a pool must compute the same values."""
    bits = _split_mix(noise_states([seed], [position]), np.asarray(tokens).astype(np.uint64)) >> np.uint64(12)
    noise: Floats = -np.log(-np.log((bits.astype(np.float64) + 0.5) / 2.0**52))
    return noise


class Choice:
    """The choice of generated token number `position`, from 0.

    `seen` are the prompt's and the earlier generated tokens. `generated` are only the latter, with their repeats.
    """

    def __init__(
        self, decoding: Decoding, logits: Floats, position: int, seen: Iterable[int], generated: Iterable[int] = ()
    ) -> None:
        self._decoding = decoding
        self._position = position
        self._scores = logits.copy()
        if (penalty := decoding.repetition_penalty) != 1:
            repeated = [token for token in seen if token < len(logits)]
            self._scores[repeated] *= np.where(logits[repeated] > 0, 1 / penalty, penalty)
        for token, count in collections.Counter(generated).items():
            self._scores[token] -= decoding.presence_penalty + decoding.frequency_penalty * count
        self._scores[[token for token in decoding.suppressed_tokens if 0 <= token < len(logits)]] = -math.inf
        self._leaders = self._sorted_leaders()
        self._min_p_border = -math.inf
        if decoding.min_p:
            self._min_p_border = float(self._scores.max()) + decoding.temperature * math.log(decoding.min_p)

    def best(self) -> int:
        """Of equally good tokens, the one with the lowest id."""
        if not self._decoding.temperature:
            return int(self._scores.argmax())
        lowest_inside, _ = self._border(0.0)
        candidates = np.flatnonzero(self._scores >= lowest_inside)
        return int(candidates[self._noisy_scores[candidates].argmax()])

    def allows(self, token: int, tolerance: float) -> bool:
        """Whether `token` can be the best one if differences between logits are off by up to `tolerance`.

        The token must be inside the widest set that the filters can leave. Its rivals are those in the narrowest.
        """
        if token >= len(self._scores):
            return False
        penalty = self._decoding.repetition_penalty
        slack = tolerance * max(penalty, 1 / penalty)
        if not self._decoding.temperature:
            return bool(self._scores[token] >= self._scores.max() - slack)
        lowest_inside, _ = self._border(slack)
        if not np.isfinite(self._scores[token]) or self._scores[token] < lowest_inside - slack:
            return False
        _, highest_outside = self._border(-slack)
        rivals = np.flatnonzero(self._scores > highest_outside + slack)
        best = self._noisy_scores[rivals].max(initial=-math.inf)
        return bool(self._noisy_scores[token] >= best - slack)

    @functools.cached_property
    def _noisy_scores(self) -> Floats:
        noise = gumbel_noise(self._decoding.noise_seed, self._position, np.arange(len(self._scores)))
        return self._scores + self._decoding.temperature * noise

    @functools.cached_property
    def _masses(self) -> Floats:
        """Running sums of the top-k's relative probabilities."""
        return np.cumsum(np.exp((self._leaders[:-1] - self._leaders[0]) / self._decoding.temperature))

    def _sorted_leaders(self) -> Floats:
        """The top-k scores in descending order, followed by the next score. Empty without top-k and top-p."""
        size = len(self._scores)
        count = min(self._decoding.top_k or size, size)
        if not self._decoding.temperature or (count == size and self._decoding.top_p == 1):
            return np.empty(0)
        padded = np.append(self._scores, -math.inf)
        return np.sort(np.partition(padded, size - count)[size - count :])[::-1]

    def _border(self, shift: float) -> tuple[float, float]:
        """The lowest score inside the filters and the highest outside, if the tokens outside gained `shift` logits."""
        floor = self._min_p_border
        if not len(self._leaders):
            return floor, floor
        count = len(self._leaders) - 1
        top_p, temperature = self._decoding.top_p, self._decoding.temperature
        if top_p < 1:
            odds = top_p / (1 - top_p) * math.exp(min(shift / temperature, MAX_EXPONENT))
            count = min(count, int(np.searchsorted(self._masses, self._masses[-1] * (1 - 1 / (1 + odds)))) + 1)
        return max(floor, float(self._leaders[count - 1])), max(floor, float(self._leaders[count]))
