"""The text of single tokens, with which a stop rule can skip decoding at most steps."""

import functools
import re
from collections.abc import Iterable
from typing import Any

_UNKNOWN = "\ufffd"  # Decoders also put it in place of an incomplete character.
_JOINT_BYTES = 4  # In context, a token can decode to this much more than alone, for example by a leading space.


class Pieces(dict[int, tuple[str, int]]):
    """Maps a token to its piece, and to a bound on the bytes that it adds to a text.

    A piece is the token's text without spaces, since decoders add and remove those by context. If the rest depends
    on the context too, the piece matches every `pattern`.
    """

    def __init__(self, tokenizer: Any) -> None:
        self._tokenizer = tokenizer

    def __missing__(self, token: int) -> tuple[str, int]:
        text: str = self._tokenizer.decode([token])
        piece = text.replace(" ", "")
        is_regular = text and self._tokenizer.decode([token, token]).replace(" ", "") == 2 * piece
        self[token] = (piece if is_regular else _UNKNOWN, len(text.encode(errors="replace")) + _JOINT_BYTES)
        return self[token]


@functools.lru_cache(maxsize=2)
def pieces_of(tokenizer: Any) -> Pieces:
    """All texts of a model share one table."""
    return Pieces(tokenizer)


def pattern(strings: Iterable[str]) -> re.Pattern[str]:
    """Matches the joined pieces of all tokens whose decoded text contains one of the strings, and of some others."""
    return re.compile("|".join(re.escape(one.replace(" ", "")) for one in (*strings, _UNKNOWN)))
