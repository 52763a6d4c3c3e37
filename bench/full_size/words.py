"""Invented text that is as large as a model's: 4.2 bytes per token, which compress about 2.6 times."""

import numpy as np

_VOCABULARY = 150_000
_LENGTHS = (3, 3, 4, 3, 3)
_LETTERS = np.random.default_rng(0).integers(ord("a"), ord("z") + 1, 4 * _VOCABULARY, dtype="u1").tobytes().decode()
_WORDS = [" " + _LETTERS[4 * i : 4 * i + _LENGTHS[i % len(_LENGTHS)]] for i in range(_VOCABULARY)]
_ZIPF = np.cumsum((np.arange(_VOCABULARY) + 3.0) ** -1.33)
_FIRST_ID = 256  # In a real vocabulary, the smallest ids are single bytes.


def draw_tokens(count: int, *seed: int) -> list[int]:
    ranks = np.searchsorted(_ZIPF, np.random.default_rng(seed).random(count) * _ZIPF[-1])
    return list((ranks + _FIRST_ID).tolist())


def decode(tokens: list[int]) -> str:
    return "".join([_WORDS[token - _FIRST_ID] for token in tokens])


def invent(size: int, *seed: int) -> str:
    """About `size` bytes."""
    return decode(draw_tokens(max(1, round(size / 4.2)), *seed))[1:]
