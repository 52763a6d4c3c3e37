"""Measures a model's rounding noise, and checks each shortcut against plain forward passes."""

import contextlib
import functools
import itertools
import math
from collections.abc import Callable, Iterator, Mapping

import numpy as np
import torch

from muster.engine.base.errors import NOT_FINITE, Code, EngineError, is_out_of_memory
from muster.engine.scoring.fork import ForkRunner
from muster.engine.scoring.limits import LengthLimits
from muster.engine.scoring.network import Network
from muster.engine.scoring.plain import run_plain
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


def _whole(text: Tokens) -> Sequence:
    return Sequence(text[:-1], text[1:])


class Probe:
    """Runs about 200 tokens through the model when it is constructed, and up to 120 more for each check.

    `text` is the encoded PROBE_TEXT. Raises an EngineError if the model's output is not finite.
    """

    def __init__(self, network: Network, text: Tokens, limits: LengthLimits) -> None:
        self._network = network
        self._limits = limits
        tokens = itertools.cycle(token % network.vocabulary for token in text or range(_TOLERANCE_TOKENS))
        self._text = tuple(itertools.islice(tokens, _TOLERANCE_TOKENS + 1))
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
            noise = self._noise(self._alone([_whole(self._text[: self._limits.input + 1])]))
        factor = _TOLERANCE_FACTOR_32_BITS if self._network.dtype == torch.float32 else _TOLERANCE_FACTOR_16_BITS
        return max(_MIN_TOLERANCE, factor * noise)

    @functools.cached_property
    def allows_padding(self) -> bool:
        branches = to_branches([self._first, self._short], merge_prefixes=False)
        passes = run_plain(self._network, branches, 4 * self._half)
        return self.is_causal and self._agrees(lambda: collect(passes), self._expected, self._threshold)

    @functools.cached_property
    def allows_tree(self) -> bool:
        if "position_ids" not in self._network.arguments or self._limits.packed < 3 * self._half:
            return False
        if getattr(self._network.model, "_is_stateful", False):
            return False
        # Three passes, so that one of them holds parts of two branches and continues from a cache.
        runner = TreeRunner(self._network, self._limits.packed, cache_bytes=0)
        passes = runner.run(to_branches(list(self._expected)), math.ceil(1.5 * self._half))
        return self.confirms(lambda: collect(passes), self._expected)

    @functools.cached_property
    def allows_fork(self) -> bool:
        if self._network.cache_name is None:
            return False
        if self._network.dtype != torch.float32 and not self.allows_tree and self._network.kind not in FORKS_IN_16_BITS:
            return False
        half = self._half
        expected = {
            Sequence(whole.tokens[:end], whole.targets[half:end]): self._expected[whole][half:end]
            for whole, end in ((self._first, 2 * half), (self._second, 2 * half), (self._second, half + 1))
        }
        # The continuation of one token matters, because many models have separate code for it.
        runner = ForkRunner(self._network, cache_bytes=0, min_shared=half)
        passes = runner.run(to_branches(list(expected), merge_prefixes=False))
        return self.confirms(lambda: collect(passes), expected)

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
        scores = collect(run_plain(self._network, to_branches(sequences, merge_prefixes=False), 0))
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
            return (output.double() * (1 + torch.finfo(self._network.dtype).eps * steps)).to(output.dtype)

        with self._network.embeddings.register_forward_hook(perturb):
            yield
