"""Chooses tokens for a batch on the device of its logits. `choice.py` is the plain version of the same rule.

The vocabulary is never sorted, and noise is computed only for tokens that can still win.

A GPU is idle while Python works, so a step reads its results in one copy, and decodes a text only where it may have a
stop string. Sampling with top-k does not wait for the card, because it takes a fixed number of candidates. If tokens
that tie at the border exceed them, that choice is repeated, and the text's later steps wait to count their candidates.
`./dev bench steps` measures a step's Python time and waits on a CPU.
"""

import array
import collections
import functools
import math
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace

import numpy as np
import torch

from muster.engine.base.requests import Decoding
from muster.engine.base.transfers import to_device
from muster.engine.generation.choice import GOLDEN_GAMMA, MIXING_ROUNDS, Choice, noise_states

_NOISE_RANGE = 41.0  # The noise lies between -3.7 and 36.8.
_GROUP = 64  # Adjacent tokens that are dropped together, by their highest score.
# Logits that are processed at once. On a CPU they should stay in the cache.
_CPU_BLOCK, _GPU_BLOCK = 1 << 18, 1 << 24
_GPU_BLOCKS_PER_WAIT = 4  # Finding the candidates needs less memory than their noise.
_GPU_ROUNDS_PER_WAIT = 4  # Of top-p without top-k.
# Top-k keeps all tokens that tie with the k-th, and 16-bit logits often tie. Counting them would make the host wait,
# so a GPU takes 2 k and this many more candidates.
_SPARE_CANDIDATES = 256
UNDECIDED = -1


@dataclass(eq=False, slots=True)
class Step:
    """All that one choice depends on besides the logits.

    Steps with the same `settings` differ only in their seed. `seen` are the distinct earlier tokens if a penalty
    applies, and `counts` says how often each was generated. With top-k, `choose` waits for a GPU only if `may_wait`.
    """

    decoding: Decoding
    settings: object
    position: int
    seen: "array.array[int]"
    counts: "array.array[int]"
    may_wait: bool = True

    def reference(self, logits: torch.Tensor) -> Choice:
        """Copies `logits`, of shape (vocabulary,), to the CPU."""
        generated = np.repeat(np.array(self.seen), np.array(self.counts)).tolist()
        return Choice(self.decoding, logits.cpu().double().numpy(), self.position, self.seen, generated)


class History(Step):
    """The next step of one text. It counts the tokens for the penalties."""

    __slots__ = ("_slots",)

    def __init__(self, decoding: Decoding, prompt: Iterable[int], generated: Sequence[int] = ()) -> None:
        counts = dict.fromkeys(prompt if decoding.repetition_penalty != 1 else (), 0)
        counts.update(collections.Counter(generated if decoding.has_penalty else ()))
        settings = _identity(replace(decoding, noise_seed=0))
        super().__init__(
            decoding, settings, len(generated), array.array("i", counts), array.array("i", counts.values()), False
        )
        self._slots = {token: slot for slot, token in enumerate(counts)} if decoding.has_penalty else None

    def append(self, token: int) -> None:
        self.position += 1
        if self._slots is None:
            return
        if (slot := self._slots.get(token)) is not None:
            self.counts[slot] += 1
            return
        self._slots[token] = len(self.seen)
        self.seen.append(token)
        self.counts.append(1)

    def step(self) -> Step:
        """A copy that may wait, and that later calls of `append` do not change."""
        return Step(self.decoding, self.settings, self.position, self.seen[:], self.counts[:])


@functools.lru_cache(maxsize=1024)
def _identity(settings: Decoding) -> object:
    """Stands for the settings, and is much faster to hash."""
    return object()


def is_gpu(tensor: torch.Tensor) -> bool:
    """On a GPU, reading a result makes the host wait, so it pays to compute more between two reads."""
    return not tensor.is_cpu


def block_rows(logits: torch.Tensor) -> int:
    """How many rows of `logits` to process at once, so that temporary tensors stay small."""
    return max(1, (_GPU_BLOCK if is_gpu(logits) else _CPU_BLOCK) // int(logits.shape[1]))


def choose(steps: Sequence[Step], logits: torch.Tensor) -> torch.Tensor:
    """One token per row of `logits`, of shape (steps, vocabulary). A row with NaN gets an arbitrary token.

    A step that may not wait gets UNDECIDED if hundreds of tokens tie at the border of its filters.
    """
    groups = collections.defaultdict(list)
    for row, step in enumerate(steps):
        groups[step.settings, step.may_wait].append(row)
    settings = (steps[rows[0]].decoding for rows in groups.values())
    if not any(one.temperature or one.has_penalty or one.suppressed_tokens for one in settings):
        return logits.max(1).indices
    tokens = torch.empty(len(steps), dtype=torch.int64, device=logits.device)
    size = block_rows(logits) * (_GPU_BLOCKS_PER_WAIT if is_gpu(logits) else 1)
    for members in groups.values():
        for begin in range(0, len(members), size):
            rows = members[begin : begin + size]
            block, index = [steps[row] for row in rows], to_device(rows, logits.device)
            scores = penalize(block[0].decoding, block, logits.index_select(0, index))
            tokens.index_copy_(0, index, _best(block[0].decoding, block, scores))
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
        texts = [
            History(replace(decoding, noise_seed=(1 << 63) - 1 - row), [second], [first] * (row % 3))
            for row, (first, second) in enumerate(leaders)
        ]
        expected = [text.reference(logits[row]).best() for row, text in enumerate(texts)]
        if choose([text.step() for text in texts], logits).tolist() != expected:
            return False
        if any(token not in (expected[row], UNDECIDED) for row, token in enumerate(choose(texts, logits).tolist())):
            return False
    return True


def penalize(decoding: Decoding, steps: Sequence[Step], logits: torch.Tensor) -> torch.Tensor:
    """Returns the scores, and may overwrite `logits`."""
    scores = logits.to(torch.promote_types(logits.dtype, torch.float64 if decoding.has_penalty else torch.float32))
    vocabulary, device = scores.shape[1], scores.device
    if decoding.has_penalty:
        rows, seen, counts = _seen_tokens(steps, vocabulary, device)
        values, penalty = scores[rows, seen], decoding.repetition_penalty
        values = torch.where(values > 0, values * (1 / penalty), values * penalty)
        deduction = decoding.presence_penalty + decoding.frequency_penalty * counts.double()
        scores[rows, seen] = torch.where(counts > 0, values - deduction, values)
    if suppressed := [token for token in decoding.suppressed_tokens if 0 <= token < vocabulary]:
        scores.index_fill_(1, to_device(suppressed, device), -math.inf)
    return scores


def _seen_tokens(steps: Sequence[Step], vocabulary: int, device: torch.device) -> list[torch.Tensor]:
    """The row, the id and the count of each token that a penalty applies to."""
    parts = [step.seen for step in steps]
    seen = np.frombuffer(bytearray().join(parts), np.intc)
    counts = np.frombuffer(bytearray().join([step.counts for step in steps]), np.intc)
    rows = torch.repeat_interleave(to_device(list(map(len, parts)), device), output_size=len(seen))
    columns = [rows, to_device(seen, device), to_device(counts, device)]
    if seen.max(initial=0) < vocabulary:
        return columns
    known = to_device(np.flatnonzero(seen < vocabulary), device)
    return [column[known] for column in columns]


def filter_depth(decoding: Decoding, vocabulary: int) -> float:
    """How far below the highest score a token can still be chosen, if there is no top-k."""
    # Tokens below (1 - top_p) / vocabulary have less than 1 - top_p together, so top-p excludes them all.
    least = max(decoding.min_p, (1 - decoding.top_p) / vocabulary, math.exp(-_NOISE_RANGE))
    return -decoding.temperature * math.log(least)


def candidates(scores: torch.Tensor, depth: float, top_k: int) -> torch.Tensor:
    """For each row, ascending token ids that include its top-k, as far as they are within `depth` of its highest score.

    It reads all scores only for maxima, which on a CPU are many times as fast as `topk`, `argmax` and `nonzero`.
    It waits for the device once.
    """
    (rows, vocabulary), device = scores.shape, scores.device
    count = groups = (vocabulary - 1) // _GROUP
    if groups:
        maxima = scores[:, : groups * _GROUP].reshape(rows, groups, _GROUP).amax(2).double()
        floor = maxima.amax(1, keepdim=True) - depth
        if 0 < top_k < groups:
            floor = floor.maximum(maxima.topk(top_k).values[:, -1:])
        count = int((maxima >= floor).sum(1).max())
    if count == groups:
        return torch.arange(vocabulary, device=device).expand(rows, -1)
    firsts = maxima.topk(count, sorted=False).indices.sort().values[:, :, None] * _GROUP
    rest = torch.arange(groups * _GROUP, vocabulary, device=device).expand(rows, -1)
    return torch.cat([(firsts + torch.arange(_GROUP, device=device)).flatten(1), rest], 1)


def _best(decoding: Decoding, steps: list[Step], every: torch.Tensor) -> torch.Tensor:
    if not decoding.temperature:
        return every.max(1).indices
    top_k = decoding.top_k if decoding.top_k < every.shape[1] else 0
    if _has_fixed_candidates(top_k, steps, every):
        tokens = every.topk(min(2 * top_k + _SPARE_CANDIDATES, every.shape[1]), sorted=False).indices.sort().values
    else:
        tokens = candidates(every, math.inf if top_k else filter_depth(decoding, every.shape[1]), top_k)
    size = block_rows(tokens)
    blocks = (slice(begin, begin + size) for begin in range(0, len(steps), size))
    return torch.cat([_sample(decoding, top_k, steps[rows], every[rows], tokens[rows]) for rows in blocks])


def _has_fixed_candidates(top_k: int, steps: list[Step], every: torch.Tensor) -> bool:
    return top_k > 0 and not steps[0].may_wait and is_gpu(every)


def _sample(
    decoding: Decoding, top_k: int, steps: list[Step], every: torch.Tensor, tokens: torch.Tensor
) -> torch.Tensor:
    temperature, top_p, depth = decoding.temperature, decoding.top_p, filter_depth(decoding, every.shape[1])
    scores = (every if tokens.shape == every.shape else every.gather(1, tokens)).double()
    top = scores.amax(1, keepdim=True)
    floor = top - depth
    if top_k:
        floor = floor.maximum(_lowest_inside(decoding, scores.topk(min(top_k, tokens.shape[1])).values))
    is_outside = scores < floor
    noisy = gumbel_noise(steps, tokens).mul_(temperature).add_(scores).masked_fill_(is_outside, -math.inf)
    if top_k or top_p == 1:
        chosen = tokens.gather(1, noisy.max(1, keepdim=True).indices)[:, 0]
        if tokens.shape != every.shape and _has_fixed_candidates(top_k, steps, every):
            # The other tokens are no better than any candidate, so they are outside if one candidate is.
            return torch.where(is_outside.any(1), chosen, UNDECIDED)
        return chosen

    @functools.cache
    def needed() -> torch.Tensor:
        return (every - top).div_(temperature).exp_().sum(1, keepdim=True) * _needed_share(top_p)

    return tokens.gather(1, _best_in_nucleus(noisy, scores, (scores - top).div_(temperature).exp_(), needed))[:, 0]


def _needed_share(top_p: float) -> float:
    """`top_p`, rounded as in `Choice`."""
    return 1 - 1 / (1 + top_p / (1 - top_p))


def _lowest_inside(decoding: Decoding, leaders: torch.Tensor) -> torch.Tensor:
    """The lowest score that top-p keeps of each row's top-k, which are in descending order."""
    if decoding.top_p == 1:
        return leaders[:, -1:]
    masses = (leaders - leaders[:, :1]).div_(decoding.temperature).exp_().cumsum(1)
    return leaders.gather(1, (masses < masses[:, -1:] * _needed_share(decoding.top_p)).sum(1, keepdim=True))


def _best_in_nucleus(
    noisy: torch.Tensor, scores: torch.Tensor, masses: torch.Tensor, needed: Callable[[], torch.Tensor]
) -> torch.Tensor:
    """Discards each winner whose betters already have the needed mass, together with all tokens that are no better.

    A round succeeds with a probability of at least top_p, and otherwise halves the excess mass on average.
    """
    on_gpu = is_gpu(noisy)
    while True:
        for _ in range(_GPU_ROUNDS_PER_WAIT if on_gpu else 1):
            best, winners = noisy.max(1, keepdim=True)
            is_better = scores > scores.gather(1, winners)
            above = (masses * is_better).sum(1, keepdim=True)
            is_outside = (above > 0) & (best > -math.inf)
            if on_gpu or is_outside.any():
                is_outside &= above >= needed()
                noisy.masked_fill_(is_outside & ~is_better, -math.inf)
        if not is_outside.any():
            return winners


def gumbel_noise(steps: Sequence[Step], tokens: torch.Tensor) -> torch.Tensor:
    """One row per step, like `tokens`. PyTorch computes only with signed words, whose products have the same bits."""

    def signed(word: int) -> int:
        return word - (word >> 63 << 64)

    def shifted(words: torch.Tensor, bits: int) -> torch.Tensor:
        return (words >> bits).bitwise_and_((1 << 64 - bits) - 1)

    states = noise_states([step.decoding.noise_seed for step in steps], [step.position for step in steps])
    words = (tokens + 1).mul_(signed(GOLDEN_GAMMA)).add_(to_device(states.view(np.int64), tokens.device)[:, None])
    for bits, factor in MIXING_ROUNDS:
        words.bitwise_xor_(shifted(words, bits)).mul_(signed(factor))
    return shifted(words, 12).double().add_(0.5).mul_(2.0**-52).log_().neg_().log_().neg_()
