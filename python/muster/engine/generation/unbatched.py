"""Runs one text through transformers' own generation loop, which knows the peculiarities of every model."""

import contextlib
import functools
import math
from collections.abc import Callable, Iterator
from typing import Any

import torch
from transformers import GenerationConfig

from muster.engine.generation.continuation import Continuation
from muster.engine.scoring.network import Network
from muster.engine.scoring.sequences import Tokens

_Choose = Callable[[torch.Tensor], int | None]


def generate(
    network: Network,
    tokens: Tokens,
    count: int,
    process: Callable[[torch.Tensor], torch.Tensor],
    has_ended: Callable[[list[int]], bool],
    beams: int = 1,
    **arguments: Any,
) -> list[int]:
    """Returns up to `count` tokens, without sampling.

    `process` may change the logits, of shape (beams, vocabulary). `has_ended` receives the new tokens so far.
    `arguments` are the model's further inputs, such as pixels.
    """

    def stops(input_ids: torch.Tensor, scores: object, **_: object) -> torch.Tensor:
        return torch.tensor([has_ended(row) for row in input_ids[:, len(tokens) :].tolist()], device=input_ids.device)

    ids = torch.tensor([tokens], device=network.device)
    with network.computing():
        output = network.model.generate(
            input_ids=ids,
            attention_mask=torch.ones_like(ids),
            max_new_tokens=count,
            stopping_criteria=[stops],
            logits_processor=[lambda input_ids, scores: process(scores)],
            pad_token_id=0,
            do_sample=False,
            num_beams=beams,
            num_return_sequences=1,
            use_cache=True,
            cache_implementation=None,
            max_time=None,
            return_dict_in_generate=False,
            **arguments,
        )
    generated: list[int] = output[0, len(tokens) :].tolist()
    return generated


def finish(
    network: Network,
    row: Continuation,
    max_one_pass: int,
    advance: Callable[[Continuation, torch.Tensor], int],
    **arguments: Any,
) -> None:
    """`max_one_pass` is the longest input for which one pass gives the same logits as generation does.

    `arguments` are those of the prompt's images. They fit only the processor's tokens, so all later ones are steps.
    """
    start, prefix = (row.prompt.images.tokens, row.prompt.prefix) if row.prompt.images else (row.prompt.tokens, ())
    max_one_pass = 0 if row.prompt.images else max_one_pass

    def steer(at_once: int, count: int, choose: _Choose) -> None:
        forced = iter(prefix)

        def after_prefix(logits: torch.Tensor) -> int | None:
            return choose(logits) if (token := next(forced, None)) is None else token

        _steer(network, (*start, *row.tokens[:at_once]), len(prefix) + count, after_prefix, arguments)

    while row.draft is not None:
        _check(network, row, row.draft, max_one_pass, functools.partial(steer, 0))
    if row.has_ended:
        return
    at_once = max(0, max_one_pass - len(row.prompt.tokens))
    known = iter(row.tokens[at_once:])

    def choose(logits: torch.Tensor) -> int | None:
        if (token := next(known, None)) is None:
            token = advance(row, logits)
        return None if row.has_ended else token

    steer(at_once, row.prompt.max_new_tokens, choose)


def _check(
    network: Network, row: Continuation, draft: Tokens, max_one_pass: int, steer: Callable[[int, _Choose], None]
) -> None:
    tokens, rest = row.prompt.tokens + draft[:-1], iter(draft)
    if len(tokens) <= max_one_pass:
        all(map(row.check, network.last_logits(tokens, len(draft))))
    else:
        steer(len(draft), lambda logits: next(rest) if row.check(logits) else None)


def _steer(network: Network, tokens: Tokens, count: int, choose: _Choose, arguments: dict[str, Any]) -> None:
    """Continues with the tokens that `choose` returns, until it returns None."""
    chosen: list[int | None] = []

    def force(logits: torch.Tensor) -> torch.Tensor:
        chosen.append(choose(logits))
        forced = torch.full_like(logits, -math.inf)
        forced[0, chosen[-1] or 0] = 0
        return forced

    with _without_generation_config(network.base):
        generate(network, tokens, count, force, lambda _: chosen[-1] is None, **arguments)


@contextlib.contextmanager
def _without_generation_config(model: Any) -> Iterator[None]:
    """transformers takes every setting that a call leaves open from this attribute."""
    own, model.generation_config = model.generation_config, GenerationConfig()
    try:
        yield
    finally:
        model.generation_config = own
