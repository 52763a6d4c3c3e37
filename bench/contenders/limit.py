"""The limit: the operations that a set of requests needs, at the best matrix-product rate of this machine."""

import json
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from functools import partial
from typing import Any

import numpy
import torch
from tokenizers import Tokenizer

from bench.contenders.cases import Work

# Rows, inner size and columns: two products of a small model, one of a large model, and a square one.
SHAPES = ((480, 576, 3072), (480, 1536, 576), (480, 2048, 8192), (1536, 1536, 1536))
SECONDS_PER_SHAPE = 0.1


@dataclass(frozen=True)
class Sequence:
    """The model reads all tokens but the last, and the last `scored` tokens need a probability."""

    tokens: list[int]
    scored: int


def shortest_time(product: Callable[[], object]) -> float:
    times: list[float] = []
    while len(times) < 3 or sum(times) < SECONDS_PER_SHAPE:
        start = time.perf_counter()
        product()
        times.append(time.perf_counter() - start)
    return min(times)


def matrix_product_rate() -> float:
    """The best float32 rate of two libraries, in operations per second. Which one is faster depends on the CPU."""
    rates = {"PyTorch": 0.0, "NumPy": 0.0}
    for library in rates:
        for rows, inner, columns in SHAPES:
            left, right, out = torch.rand(rows, inner), torch.rand(inner, columns), torch.empty(rows, columns)
            if library == "PyTorch":
                seconds = shortest_time(partial(torch.mm, left, right, out=out))
            else:
                seconds = shortest_time(partial(numpy.matmul, left.numpy(), right.numpy(), out=out.numpy()))
            rates[library] = max(rates[library], 2 * rows * inner * columns / seconds)
    return max(rates.values())


def token_sequences(work: Work, texts: Iterable[str]) -> list[Sequence]:
    """One per request. `texts` are the generated texts, if the work generates."""
    tokenizer = Tokenizer.from_file(str(work.model / "tokenizer.json"))
    pairs = zip((item.context for item in work.items), texts, strict=True) if work.generates else work.pairs()
    sequences = []
    for context, continuation in pairs:
        tokens = tokenizer.encode(context + continuation).ids
        sequences.append(Sequence(tokens, len(tokens) - len(tokenizer.encode(context.rstrip()).ids)))
    return sequences


def layer_weights(config: dict[str, Any]) -> int:
    """The number of weights in the matrices of one layer."""
    hidden, heads = config["hidden_size"], config["num_attention_heads"]
    key_size = hidden // heads * config.get("num_key_value_heads", heads)
    mlp_matrices = {"gpt_neox": 2, "llama": 3}[config["model_type"]]
    return int(hidden * (2 * hidden + 2 * key_size + mlp_matrices * config["intermediate_size"]))


def necessary_operations(work: Work, sequences: list[Sequence]) -> int:
    """A multiply-add counts as two. Each distinct prefix goes through the layers once and attends to its own tokens.

    It also goes through the head once if any request scores the token after it.
    """
    config = json.loads((work.model / "config.json").read_text())
    prefixes: dict[tuple[int, int], int] = {}  # From a prefix's number and a token to the longer prefix's number.
    needs_head = set()
    attended = 0
    for sequence in sequences:
        prefix = -1
        for length, token in enumerate(sequence.tokens[:-1], 1):
            if (prefix, token) not in prefixes:
                attended += length
            prefix = prefixes.setdefault((prefix, token), len(prefixes))
            if length >= len(sequence.tokens) - sequence.scored:
                needs_head.add(prefix)
    hidden = config["hidden_size"]
    per_layer = 2 * layer_weights(config) * len(prefixes) + 4 * hidden * attended
    return int(config["num_hidden_layers"] * per_layer + 2 * hidden * config["vocab_size"] * len(needs_head))
