"""Samples a model's distributions for the KL divergence. src/base/token_lists.h defines the lists and their noise."""

import collections
import functools
import struct
from collections.abc import Collection

import numpy as np
import numpy.typing as npt
import torch

from muster.engine.base.errors import EngineError
from muster.engine.scoring.network import Network, token_scores
from muster.engine.scoring.sequences import ListedScores, Sequence, Tokens

_LIST_LENGTH, _MAX_POSITIONS, _MAX_CONTEXT = 32, 192, 1024
_NOISE_SIZE = 1 << 18
_LOWEST_KEY = -1e4
_ROWS_AT_ONCE = 16  # Their keys stay in the CPU's cache.


def _split_mix(states: npt.NDArray[np.uint64]) -> npt.NDArray[np.uint64]:
    mixed = states + np.uint64(0x9E3779B97F4A7C15)
    mixed = (mixed ^ (mixed >> np.uint64(30))) * np.uint64(0xBF58476D1CE4E5B9)
    mixed = (mixed ^ (mixed >> np.uint64(27))) * np.uint64(0x94D049BB133111EB)
    return np.asarray(mixed ^ (mixed >> np.uint64(31)), np.uint64)


@functools.cache
def _noise_table(vocabulary: int, device: torch.device) -> torch.Tensor:
    """It repeats, so that the noise of a position is one slice."""
    bits = _split_mix(np.arange(_NOISE_SIZE, dtype=np.uint64)) >> np.uint64(12)
    noise = -np.log(-np.log((bits.astype(np.float64) + 0.5) / 2**52))
    return torch.from_numpy(np.resize(noise.astype(np.float32), _NOISE_SIZE + vocabulary)).to(device)


def _noise_offsets(tokens: Tokens, positions: int) -> list[int]:
    state = np.zeros(1, np.uint64)
    offsets = []
    for token in tokens:
        offsets.append(int(state[0]) % _NOISE_SIZE)
        state = _split_mix(state ^ np.uint64(token))
    return offsets[-positions:]


def _packed_id(token: int) -> bytes:
    return token.to_bytes(3, "little")


def _encode_lists(logits: torch.Tensor, offsets: list[int]) -> bytes:
    """`logits` has one float32 row per offset."""
    vocabulary = logits.shape[1]
    logprobs = logits.log_softmax(-1)
    table = _noise_table(vocabulary, logits.device)
    noise = torch.stack([table[offset : offset + vocabulary] for offset in offsets])
    keys, ids = noise.add_(logprobs).topk(min(_LIST_LENGTH + 1, vocabulary))
    best = logits.topk(2).values
    margins = (best[:, 0] - best[:, 1]).clamp(max=-_LOWEST_KEY)
    columns = (logits.argmax(-1), margins, keys, ids, logprobs.gather(1, ids))
    parts = []
    for top, margin, row_keys, row_ids, values in zip(*(column.tolist() for column in columns), strict=True):
        possible = sum(key > _LOWEST_KEY for key in row_keys)
        length = min(possible, _LIST_LENGTH)
        threshold = row_keys[length] if possible > length else _LOWEST_KEY
        parts.append(_packed_id(top) + struct.pack("<ffB", margin, threshold, length))
        listed = sorted(zip(row_ids[:length], values[:length], strict=True))
        parts += [_packed_id(token) + struct.pack("<f", value) for token, value in listed]
    return b"".join(parts)


def score_with_lists(network: Network, sequence: Sequence) -> ListedScores:
    """Takes one forward pass."""
    context = sequence.tokens[: sequence.first_scored + 1][-_MAX_CONTEXT:]
    listed = sequence.targets[:_MAX_POSITIONS]
    offsets = _noise_offsets(context + listed, len(listed))
    parts = [struct.pack("<HH", len(context), len(listed)), *map(_packed_id, context + listed)]
    targets = np.array(sequence.targets, np.int64)
    scores = []
    begin = 0
    for block in network.last_logits(sequence.tokens, len(targets)):
        for rows in torch.split(block, _ROWS_AT_ONCE):
            logits, end = rows.float(), begin + len(rows)
            scores.append(token_scores(logits, np.arange(len(rows)), targets[begin:end]))
            if own := offsets[begin:end]:
                parts.append(_encode_lists(logits[: len(own)], own))
            begin = end
    return ListedScores(np.concatenate(scores), b"".join(parts))


class ListQueue:
    """Scores the sequences with `lists_tokens` in order of arrival, one per step."""

    def __init__(self, network: Network) -> None:
        self._network = network
        self._waiting: collections.deque[Sequence] = collections.deque()

    @property
    def is_idle(self) -> bool:
        return not self._waiting

    def add(self, sequences: list[Sequence]) -> None:
        self._waiting.extend(sequences)

    def drop(self, tasks: Collection[object]) -> None:
        self._waiting = collections.deque(one for one in self._waiting if one not in tasks)

    def step(self) -> list[tuple[Sequence, ListedScores]]:
        scores = score_with_lists(self._network, self._waiting[0])
        return [(self._waiting.popleft(), scores)]

    def recover(self, _error: EngineError, _is_shortage: bool) -> list[Sequence]:
        """Returns the sequence whose step has failed."""
        return [self._waiting.popleft()]
