"""Answers the pool's generate requests: checks the drafts, and generates if none is acceptable."""

import contextlib
import math
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Any

import torch
from transformers import GenerationConfig

from muster.engine.base.requests import PoolGeneration
from muster.engine.generation.batches import run_batch, to_batches
from muster.engine.generation.continuation import Continuation, advance
from muster.engine.scoring.encoding import Prompt
from muster.engine.scoring.network import Network
from muster.engine.scoring.sequences import Tokens


class PoolGenerator:
    """Uses only the settings of each request, and never the model's generation config.

    max_padded_length: as in `to_batches`.
    max_one_pass_length: the longest input for which one pass gives the same logits as generation does. A longer
        draft is checked one token at a time.
    tolerance: returns the model's tolerance, in logits.
    """

    def __init__(
        self,
        network: Network,
        tokenizer: Any,
        max_padded_length: int,
        max_one_pass_length: int,
        tolerance: Callable[[], float],
    ) -> None:
        self._network = network
        self._tokenizer = tokenizer
        self._max_padded_length = max_padded_length
        self._max_one_pass_length = max_one_pass_length
        self._tolerance = tolerance

    def run(self, prompts: list[Prompt], max_tokens: int) -> Iterator[list[tuple[Prompt, PoolGeneration]]]:
        """Yields after the drafts of each prompt, and after each batch of at most `max_tokens` tokens."""
        unanswered: dict[Prompt, Continuation] = {}
        for prompt in prompts:
            tolerance = self._tolerance() if prompt.drafts else 0.0
            row = Continuation(self._tokenizer, prompt, self._network.vocabulary, tolerance)
            while row.draft is not None:
                self._check(row, row.draft)
            if not row.has_ended:
                room = prompt.max_new_tokens - len(row.tokens)
                unanswered[replace(prompt, tokens=(*prompt.tokens, *row.tokens), max_new_tokens=room)] = row
            if prompt.drafts:
                yield [(prompt, row.result())] if row.has_ended else []
        for batch in to_batches(list(unanswered), max_tokens, self._max_padded_length):
            rows = [unanswered[prompt] for prompt in batch]
            self._generate(batch, rows)
            yield [(row.prompt, row.result()) for row in rows]

    def _check(self, row: Continuation, draft: Tokens) -> None:
        tokens = row.prompt.tokens + draft[:-1]
        if len(tokens) <= self._max_one_pass_length:
            with self._network.computing():
                all(row.check(logits[None]) for logits in self._network.last_logits(tokens, len(draft)))
            return
        decided: list[bool] = []

        def force_draft(logits: torch.Tensor) -> torch.Tensor:
            forced = torch.full_like(logits, -math.inf)
            forced[0, draft[len(decided)]] = 0
            decided.append(not row.check(logits))
            return forced

        with _without_generation_config(self._network.base):
            run_batch(self._network, [row.prompt], force_draft, lambda _: decided[-1:])

    def _generate(self, prompts: list[Prompt], rows: list[Continuation]) -> None:
        def force_own_tokens(logits: torch.Tensor) -> torch.Tensor:
            running = [index for index, row in enumerate(rows) if not row.has_ended]
            forced = torch.full_like(logits, -math.inf)
            forced[running, advance([rows[index] for index in running], logits[running])] = 0
            return forced

        with _without_generation_config(self._network.base):
            run_batch(self._network, prompts, force_own_tokens, lambda _: [row.has_ended for row in rows])


@contextlib.contextmanager
def _without_generation_config(model: Any) -> Iterator[None]:
    """transformers takes every setting that a call leaves open from this attribute."""
    own, model.generation_config = model.generation_config, GenerationConfig()
    try:
        yield
    finally:
        model.generation_config = own
