"""Greedy generation for `muster-engine generate`, which follows the model's generation config."""

from collections.abc import Iterator
from typing import Any

import torch

from muster.engine.base.errors import NOT_FINITE, Code, EngineError
from muster.engine.base.requests import Generation
from muster.engine.generation.batches import run_batch, to_batches
from muster.engine.generation.stop_strings import StopStrings
from muster.engine.scoring.encoding import Prompt
from muster.engine.scoring.network import Network


class LocalGenerator:
    """Generates as lm-eval does at batch size 1: greedily, and otherwise by the model's generation config.

    Prompts are batched with left padding while a batch stays within `max_padded_length` tokens per row.
    That limit is 0 for a model that is not known to ignore padding.
    """

    def __init__(self, network: Network, tokenizer: Any, max_padded_length: int) -> None:
        self._network = network
        self._tokenizer = tokenizer
        config = getattr(network.model, "generation_config", None)
        ends = getattr(config, "eos_token_id", None)
        self._end_tokens = set(ends if isinstance(ends, list) else [] if ends is None else [ends])
        # These settings look at the whole row, padding included.
        sees_padding = getattr(config, "repetition_penalty", None) not in (None, 1) or any(
            getattr(config, name, None) for name in ("no_repeat_ngram_size", "min_length")
        )
        self._max_padded_length = 0 if sees_padding else max_padded_length

    def run(self, prompts: list[Prompt], max_tokens: int) -> Iterator[list[tuple[Prompt, Generation]]]:
        """Yields after each batch. A batch of several prompts holds at most `max_tokens` tokens."""
        for batch in to_batches(prompts, max_tokens, self._max_padded_length):
            yield list(zip(batch, self._generate(batch), strict=True))

    def _generate(self, prompts: list[Prompt]) -> list[Generation]:
        stops = [StopStrings(self._tokenizer, prompt.stops) for prompt in prompts]
        lengths: dict[int, int] = {}  # Of the rows that have ended.

        def have_ended(generated: torch.Tensor) -> list[bool]:
            for row, tokens in enumerate(generated.tolist()):
                if row not in lengths and (tokens[-1] in self._end_tokens or stops[row].end(tokens)):
                    lengths[row] = len(tokens)
            return [row in lengths for row in range(len(prompts))]

        rows = run_batch(self._network, prompts, _require_finite, have_ended)
        return [self._finish(prompt, rows[row][: lengths.get(row)]) for row, prompt in enumerate(prompts)]

    def _finish(self, prompt: Prompt, tokens: list[int]) -> Generation:
        text = self._tokenizer.decode(tokens, skip_special_tokens=True)
        for stop in prompt.stops:
            text = text.partition(stop)[0]
        return Generation(text, len(tokens))


def _require_finite(scores: torch.Tensor) -> torch.Tensor:
    if not scores.amax(-1).isfinite().all():
        raise EngineError(Code.FAILED, NOT_FINITE)
    return scores
