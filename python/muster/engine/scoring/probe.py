"""Measures a model's rounding noise, and checks each shortcut against plain forward passes."""

import contextlib
import functools
import itertools
import math
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace

import numpy as np
import torch

from muster.engine.base.errors import NOT_FINITE, Code, EngineError, is_out_of_memory
from muster.engine.scoring.fork import ForkRunner, PassLimits
from muster.engine.scoring.forked_scores import run_forked
from muster.engine.scoring.limits import LengthLimits
from muster.engine.scoring.network import Network
from muster.engine.scoring.plain import run_plain
from muster.engine.scoring.prefix_cache import PrefixCache
from muster.engine.scoring.rows import EMPTY, Footprint, Rows, State
from muster.engine.scoring.sequences import LOG_PROBABILITY, Passes, Sequence, Tokens, TokenScores, to_branches
from muster.engine.scoring.tree import TreeRunner

PROBE_TEXT = """\
The ferry left the harbour at dawn, carrying timber, two goats and a surveyor who had never seen the island. She \
planned to map its springs before the autumn rain made the paths impassable.

Question: A tank holds 240 litres and loses 15 litres an hour. After how many hours is it half empty?
A. 4
B. 8
C. 12
D. 16
Answer: B

Repairing a bicycle tyre: Turn the bicycle over and remove the wheel. Lever the tyre off the rim, pull out the tube \
and hold it under water until bubbles show the hole. Dry the spot, roughen it, and press the patch on firmly.

Question: Which part of a plant cell turns light into chemical energy?
A. The nucleus
B. The vacuole
C. The chloroplast
D. The cell wall
Answer: C

def median(values):
    ordered = sorted(values)
    return ordered[len(ordered) // 2]

The court held that the tenant could not be charged for damage that predated the lease, because the landlord had kept \
no inventory. Prices rose by 3.7% in the following quarter, although wages, exports and the number of new houses all \
fell.

Question: Why does a metal spoon feel colder than a wooden one in the same room?
A. It conducts heat away from the hand faster.
B. Its temperature is lower.
C. It reflects more light.
D. It is heavier.
Answer: A
"""

_HALF_LENGTH = 20  # Tokens of the shared context, and of each continuation.
# A shortcut may differ from the plain pass by this multiple of the noise, within these bounds (RMS, nats per token).
_NOISE_FACTOR, _MIN_THRESHOLD, _MAX_THRESHOLD = 4.0, 1e-5, 0.25
# Some recurrent layers lose their state when they continue with several tokens, and 16-bit noise can hide that.
# The tests show in float32 that these architectures continue correctly.
FORKS_IN_16_BITS = frozenset(
    "bamba bloom falcon falcon_h1 granitemoehybrid lfm2 mamba2 mistral mpt nemotron_h qwen3_5_moe_text "
    "qwen3_5_text qwen3_next rwkv".split()
)
_BATCHES_IN_16_BITS = FORKS_IN_16_BITS | {"falcon_mamba", "jamba", "mamba"}  # These continue only token by token.
_STEPS = 3  # Of the check of batches, between two changes of the rows.
_BEYOND_WINDOW = 16  # Tokens by which a check exceeds the window.
_MIN_TOLERANCE = 1e-4
# Calibrated on honest variants; see docs/internals/transformers-engine.md.
_TOLERANCE_FACTOR_32_BITS, _TOLERANCE_FACTOR_16_BITS = 11.0, 7.0
_LARGE_MODEL_PARAMETERS = 1_000_000_000
_TOLERANCE_TOKENS = 320

Scores = Mapping[Sequence, TokenScores]


def collect(passes: Passes) -> dict[Sequence, TokenScores]:
    return dict(itertools.chain.from_iterable(passes))


def difference(first: Scores, second: Scores) -> float:
    """The root mean square of the differences in log-probability, over the sequences of `first`."""
    differences = np.concatenate([(first[key] - second[key])[:, LOG_PROBABILITY] for key in first])
    return math.sqrt(np.mean(differences**2))


def probe_tokens(text: Tokens, vocabulary: int, count: int) -> Tokens:
    """Repeats or cuts `text` to `count` tokens that the model knows."""
    return tuple(itertools.islice(itertools.cycle(token % vocabulary for token in text or range(count)), count))


def tolerance_for(noise: float, dtype: torch.dtype) -> float:
    """`noise` is the `difference` that perturbed embeddings make."""
    factor = _TOLERANCE_FACTOR_32_BITS if dtype == torch.float32 else _TOLERANCE_FACTOR_16_BITS
    return max(_MIN_TOLERANCE, factor * noise)


def _whole(text: Tokens) -> Sequence:
    return Sequence(text[:-1], text[1:])


class Probe:
    """Runs about 200 tokens through the model when it is constructed, and up to 120 more for each check.

    `text` is the encoded PROBE_TEXT. Raises an EngineError if the model's output is not finite.
    """

    def __init__(self, network: Network, text: Tokens, limits: LengthLimits) -> None:
        self.network = network
        self.limits = limits
        self._text = probe_tokens(text, network.vocabulary, _TOLERANCE_TOKENS + 1)
        half = self._half = max(1, min(_HALF_LENGTH, limits.input // 2, (limits.stable or limits.input) // 2))
        # Two inputs with a common first half, and a shorter, unrelated one.
        self._first = _whole(self._text[: 2 * half + 1])
        self._second = _whole(self._text[:half] + self._text[3 * half : 4 * half + 1])
        self._short = _whole(self._text[5 * half : 6 * half + 1])
        self._expected = self._alone([self._first, self._second, self._short])
        self._short_noise = self._noise({key: self._expected[key] for key in (self._first, self._second)})
        self._threshold = max(_MIN_THRESHOLD, _NOISE_FACTOR * self._short_noise)
        common = (self._expected[self._first] - self._expected[self._second])[: half - 1, LOG_PROBABILITY]
        self.is_causal = bool(np.all(np.abs(common) <= _NOISE_FACTOR * self._threshold))
        network.selects_rows = True
        network.selects_rows = self._agrees(lambda: self._alone([self._short]), self._expected, self._threshold)

    def tolerance(self, parameters: int) -> float:
        """How far two honest machines are expected to differ, in nats per (1 + tokens)."""
        noise = self._short_noise
        if parameters <= _LARGE_MODEL_PARAMETERS:  # A longer text is more precise, but slows the load of a large model.
            noise = self._noise(self._alone([_whole(self._text[: self.limits.input + 1])]))
        return tolerance_for(noise, self.network.dtype)

    @functools.cached_property
    def allows_padding(self) -> bool:
        branches = to_branches([self._first, self._short], merge_prefixes=False)
        passes = run_plain(self.network, branches, 4 * self._half)
        return self.is_causal and self._agrees(lambda: collect(passes), self._expected, self._threshold)

    @functools.cached_property
    def allows_tree(self) -> bool:
        if "position_ids" not in self.network.arguments or self.limits.packed < 3 * self._half:
            return False
        if getattr(self.network.model, "_is_stateful", False):
            return False
        # Three passes, so that one of them holds parts of two branches and continues from a cache.
        runner = TreeRunner(self.network, self.limits.packed, cache_bytes=0)
        passes = runner.run(to_branches(list(self._expected)), math.ceil(1.5 * self._half))
        return self.confirms(lambda: collect(passes), self._expected)

    @functools.cached_property
    def footprint(self) -> Footprint | None:
        """None unless rows can join and leave a generating batch."""
        if not self._can_check_cache(_BATCHES_IN_16_BITS) or self._half < 2 * _STEPS + 1:
            return None
        half = self._half
        spans = {
            self._first: (half, half + 2 * _STEPS),
            self._second: (half, half + 3 * _STEPS),
            self._short: (half - 2 * _STEPS, half),
        }
        expected = {whole: self._expected[whole][begin:end] for whole, (begin, end) in spans.items()}
        # Nemotron-H's code for one token differs slightly from its code for several, with or without a batch.
        threshold = min(max(self._threshold, _MIN_TOLERANCE / 2), _MAX_THRESHOLD)
        if not self.is_causal or not self._agrees(self._decode_in_changing_batch, expected, threshold):
            return None
        return Footprint(self._states([self._short], 2)[0])

    @functools.cached_property
    def allows_fork(self) -> bool:
        if not self._can_check_cache(FORKS_IN_16_BITS):
            return False
        half = self._half
        # The continuation of one token matters, because many models have separate code for it.
        spans = [(self._first, half, 2 * half), (self._second, half, 2 * half), (self._second, half, half + 1)]
        spans += [(self._short, half // 2, half), (self._short, half // 2, half // 2 + 1)]
        return self._forks_agree(self._expected, spans, max(1, half // 2), 5 * half)

    def allows_cache_of(self, length: int) -> bool:
        """The other checks may be shorter than the window, so the first longer input starts one more."""
        return length <= self.limits.window or not self.allows_fork or self._forks_beyond_window

    def fork_runner(self, prefixes: PrefixCache[State]) -> ForkRunner:
        return replace(self._unchecked_runner(), prefixes=prefixes, continues=self.allows_fork)

    @functools.cached_property
    def _forks_beyond_window(self) -> bool:
        end = min(self.limits.window + 2 * _BEYOND_WINDOW, self.limits.input, self.limits.stable)
        count = min(_BEYOND_WINDOW, end // 2)
        whole = _whole(probe_tokens(self._text, self.network.vocabulary, end + 1))
        spans = [(whole, end - count, end), (whole, end - count, end - count + 1)]
        return self._forks_agree(self._alone([whole]), spans, 1, end)

    def _can_check_cache(self, tested_kinds: frozenset[str]) -> bool:
        if self.network.cache_name is None or not self.limits.stable:
            return False
        return self.network.dtype == torch.float32 or self.allows_tree or self.network.kind in tested_kinds

    def _unchecked_runner(self) -> ForkRunner:
        max_width = min(self.limits.input, self.limits.padded - 1)
        return ForkRunner(self.network, PrefixCache(0, can_cut=False), self.footprint, max_width)

    def _forks_agree(self, plain: Scores, spans: list[tuple[Sequence, int, int]], shared: int, tokens: int) -> bool:
        expected = {
            Sequence(whole.tokens[:end], whole.targets[begin:end]): plain[whole][begin:end]
            for whole, begin, end in spans
        }
        runner = replace(self._unchecked_runner(), min_shared=shared)
        passes = run_forked(runner, to_branches(list(expected), merge_prefixes=False), PassLimits(tokens))
        return self.confirms(lambda: collect(passes), expected)

    def _states(self, sequences: list[Sequence], length: int) -> list[State]:
        rows = Rows(self.network, [EMPTY] * len(sequences))
        self.network.logits([one.tokens[:length] for one in sequences], [], **rows.arguments(length))
        return [rows.state(row) for row in range(len(sequences))]

    def _decode_in_changing_batch(self) -> Scores:
        """Two rows start together, a shorter one joins, and then the first leaves."""
        members = [self._first, self._second]
        rows = Rows(self.network, self._states(members, self._half))
        found: dict[Sequence, list[TokenScores]] = {one: [] for one in self._expected}
        for step in range(3 * _STEPS):
            if step == _STEPS:
                rows.join(self._states([self._short], self._half - 2 * _STEPS))
                members.append(self._short)
            if step == 2 * _STEPS:
                members = [members[row] for row in rows.remove([0])]
            places = list(zip(members, rows.lengths, strict=True))
            ids, targets = [[one.tokens[at]] for one, at in places], np.array([one.targets[at] for one, at in places])
            scores, _ = self.network.score(ids, np.arange(len(ids)), targets, **rows.arguments(1))
            for one, score in zip(members, scores, strict=True):
                found[one].append(score)
        return {one: np.stack(scores) for one, scores in found.items()}

    def confirms(self, compute: Callable[[], Scores], expected: Scores) -> bool:
        """Whether a way of sharing gives the `expected` scores. False if the noise could hide a fault."""
        return self.is_causal and self._agrees(compute, expected, min(self._threshold, _MAX_THRESHOLD))

    def _agrees(self, compute: Callable[[], Scores], expected: Scores, threshold: float) -> bool:
        try:
            return difference(compute(), expected) <= threshold
        except Exception as error:  # A model rejects inputs that it does not support in many different ways.
            if is_out_of_memory(error):
                raise
            return False

    def _alone(self, sequences: list[Sequence]) -> dict[Sequence, TokenScores]:
        scores = collect(run_plain(self.network, to_branches(sequences, merge_prefixes=False), 0))
        if not all(np.isfinite(one[:, LOG_PROBABILITY]).all() for one in scores.values()):
            raise EngineError(Code.FAILED, NOT_FINITE)
        return scores

    def _noise(self, expected: Scores) -> float:
        with self._perturbed_embeddings():
            return difference(self._alone(list(expected)), expected)

    @contextlib.contextmanager
    def _perturbed_embeddings(self) -> Iterator[None]:
        """Moves the embeddings by up to about one unit in the last place, so that all later roundings differ."""
        random = np.random.default_rng(0)

        def perturb(module: torch.nn.Module, inputs: object, output: torch.Tensor) -> torch.Tensor:
            steps = torch.from_numpy(random.uniform(-1, 1, output.shape)).to(output.device)
            return (output.double() * (1 + torch.finfo(self.network.dtype).eps * steps)).to(output.dtype)

        with self.network.embeddings.register_forward_hook(perturb):
            yield
