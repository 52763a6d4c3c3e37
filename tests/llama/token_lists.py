"""A slow twin of the token lists' format and arithmetic, and libllama's whole logits to check them against."""

import ctypes
import math
import struct
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
import numpy.typing as npt

from tests.llama.models import SILENCE
from tests.support.programs import WITH_LLAMA

NOISE_SIZE = 1 << 18
Floats = npt.NDArray[np.float64]


def split_mix(state: int) -> int:
    mixed = (state + 0x9E3779B97F4A7C15) % 2**64
    mixed = (mixed ^ mixed >> 30) * 0xBF58476D1CE4E5B9 % 2**64
    mixed = (mixed ^ mixed >> 27) * 0x94D049BB133111EB % 2**64
    return mixed ^ mixed >> 31


@dataclass(frozen=True)
class Position:
    offset: int
    top: int
    margin: float
    threshold: float
    listed: dict[int, float]

    def noise(self, token: int) -> float:
        return -math.log(-math.log(((split_mix((self.offset + token) % NOISE_SIZE) >> 12) + 0.5) / 2**52))


@dataclass(frozen=True)
class Lists:
    tokens: list[int]
    positions: list[Position]


def listing(context: str, continuation: str) -> dict[str, object]:
    return {"kind": "loglikelihood", "context": context, "continuation": continuation, "lists_tokens": True}


def decode(data: bytes) -> Lists:
    def token_at(place: int) -> int:
        return int.from_bytes(data[place : place + 3], "little")

    context, count = struct.unpack_from("<HH", data)
    tokens = [token_at(4 + 3 * index) for index in range(context + count)]
    hashes = [0]
    for token in tokens:
        hashes.append(split_mix(hashes[-1] ^ token))
    at, positions = 4 + 3 * len(tokens), []
    for state in hashes[context:-1]:
        margin, threshold, length = struct.unpack_from("<ffB", data, at + 3)
        entries = range(at + 12, at + 12 + 7 * length, 7)
        listed = {token_at(entry): struct.unpack_from("<f", data, entry + 3)[0] for entry in entries}
        positions.append(Position(state % NOISE_SIZE, token_at(at), margin, threshold, listed))
        at += 12 + 7 * length
    assert at == len(data)
    return Lists(tokens, positions)


def distance(one: Lists, other: Lists) -> float:
    """What the coordinator holds against the tolerance."""
    squares = 0.0
    for a, b in zip(one.positions, other.positions, strict=True):
        gaps = [abs(a.margin - b.margin if a.top == b.top else a.margin + b.margin) / 2, abs(a.threshold - b.threshold)]
        for own, rival in ((a, b), (b, a)):
            gaps += [
                abs(value - rival.listed[token]) if token in rival.listed else value + a.noise(token) - rival.threshold
                for token, value in own.listed.items()
            ]
        squares += max(gaps) ** 2
    return math.sqrt(squares / (len(one.positions) + 9))


def full_divergence(baseline: Floats, other: Floats) -> Floats:
    """One value per row of log-probabilities."""
    return np.asarray((np.exp(baseline) * (baseline - other)).sum(-1))


class Opaque(ctypes.Structure):
    _fields_ = (("bytes", ctypes.c_uint64 * 64),)


class Batch(ctypes.Structure):
    _fields_ = (
        ("count", ctypes.c_int32),
        ("tokens", ctypes.POINTER(ctypes.c_int32)),
        ("unused", ctypes.c_void_p * 4),
        ("wants_logits", ctypes.c_char_p),
    )


class WholeLogits:
    """Runs a GGUF file in libllama with its default settings, without any code of muster."""

    def __init__(self, path: Path | str, threads: int = 1) -> None:
        self._llama: Any = ctypes.CDLL(WITH_LLAMA["MUSTER_LLAMA_LIBRARY"] + "/libllama.so")
        llama = self._llama
        llama.llama_log_set(SILENCE, None)
        llama.llama_model_default_params.restype = llama.llama_context_default_params.restype = Opaque
        for name in ("model_load_from_file", "model_get_vocab", "init_from_model", "get_memory"):
            getattr(llama, "llama_" + name).restype = ctypes.c_void_p
        llama.llama_get_logits.restype = ctypes.POINTER(ctypes.c_float)
        model = ctypes.c_void_p(llama.llama_model_load_from_file(bytes(Path(path)), llama.llama_model_default_params()))
        self._vocabulary = llama.llama_vocab_n_tokens(ctypes.c_void_p(llama.llama_model_get_vocab(model)))
        self._context = ctypes.c_void_p(llama.llama_init_from_model(model, llama.llama_context_default_params()))
        llama.llama_set_n_threads(self._context, threads, threads)

    def logprobs(self, lists: Lists) -> Floats:
        """One row per listed position."""
        tokens = lists.tokens[:-1]
        batch = Batch(len(tokens), (ctypes.c_int32 * len(tokens))(*tokens), wants_logits=b"\1" * len(tokens))
        self._llama.llama_memory_clear(ctypes.c_void_p(self._llama.llama_get_memory(self._context)), False)
        assert self._llama.llama_decode(self._context, batch) == 0
        logits = np.ctypeslib.as_array(self._llama.llama_get_logits(self._context), (len(tokens), self._vocabulary))
        rows = logits[-len(lists.positions) :].astype(np.float64)
        rows -= rows.max(-1, keepdims=True)
        return np.asarray(rows - np.log(np.exp(rows).sum(-1, keepdims=True)))
