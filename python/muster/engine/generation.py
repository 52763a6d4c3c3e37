"""Greedy generation with stop strings."""

import itertools
from collections.abc import Iterator
from typing import Any

import torch
from transformers import StoppingCriteria, StoppingCriteriaList

from muster.engine.encoding import Prompt
from muster.engine.errors import Code, EngineError
from muster.engine.requests import Generation
from muster.engine.scoring.network import NOT_FINITE, Network

_MAX_BATCH = 32
_LOOKBACK_SLACK = 2  # A stop string may span more generated tokens than its own encoding has.


class _Stops(StoppingCriteria):  # type: ignore[misc]
    """Ends each row at its own stop string or end token, and records how many tokens it had by then."""

    def __init__(self, tokenizer: Any, prompts: list[Prompt], width: int, end_tokens: set[int]) -> None:
        self._tokenizer = tokenizer
        self._width = width
        self._end_tokens = end_tokens
        self._lookbacks = [
            {stop: len(tokenizer.encode(stop, add_special_tokens=False)) + _LOOKBACK_SLACK for stop in prompt.stops}
            for prompt in prompts
        ]
        self.lengths: dict[int, int] = {}

    def __call__(self, input_ids: Any, scores: Any, **kwargs: Any) -> Any:
        for row, tokens in enumerate(input_ids[:, self._width :].tolist()):
            if row not in self.lengths and self._has_ended(row, tokens):
                self.lengths[row] = len(tokens)
        return torch.tensor([row in self.lengths for row in range(len(input_ids))], device=input_ids.device)

    def _has_ended(self, row: int, tokens: list[int]) -> bool:
        return tokens[-1] in self._end_tokens or any(
            stop in self._tokenizer.decode(tokens[-count:]) for stop, count in self._lookbacks[row].items()
        )


class Generator:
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
        ordered = sorted(prompts, key=lambda prompt: (prompt.max_new_tokens, -len(prompt.tokens)))
        for budget, group in itertools.groupby(ordered, key=lambda prompt: prompt.max_new_tokens):
            rest = list(group)
            while rest:
                length = len(rest[0].tokens) + budget
                size = min(_MAX_BATCH, max(1, max_tokens // length)) if length <= self._max_padded_length else 1
                batch, rest = rest[:size], rest[size:]
                yield list(zip(batch, self._generate(batch), strict=True))

    def _generate(self, prompts: list[Prompt]) -> list[Generation]:
        width = len(prompts[0].tokens)
        padding = [[0] * (width - len(prompt.tokens)) for prompt in prompts]
        ids = [pad + list(prompt.tokens) for pad, prompt in zip(padding, prompts, strict=True)]
        mask = [pad + [1] * (width - len(pad)) for pad in padding]
        stops = _Stops(self._tokenizer, prompts, width, self._end_tokens)
        with self._network.computing():
            output = self._network.model.generate(
                input_ids=torch.tensor(ids, device=self._network.device),
                attention_mask=torch.tensor(mask, device=self._network.device),
                max_new_tokens=prompts[0].max_new_tokens,
                stopping_criteria=StoppingCriteriaList([stops]),
                logits_processor=[_require_finite],
                pad_token_id=0,
                do_sample=False,
                num_beams=1,
                num_return_sequences=1,
                use_cache=True,
                cache_implementation=None,
                max_time=None,
                return_dict_in_generate=False,
            )
        rows = output[:, width:].tolist()
        return [self._finish(prompt, rows[row][: stops.lengths.get(row)]) for row, prompt in enumerate(prompts)]

    def _finish(self, prompt: Prompt, tokens: list[int]) -> Generation:
        text = self._tokenizer.decode(tokens, skip_special_tokens=True)
        for stop in prompt.stops:
            text = text.partition(stop)[0]
        return Generation(text, len(tokens))


def _require_finite(input_ids: torch.Tensor, scores: torch.Tensor) -> torch.Tensor:
    if not scores.amax(-1).isfinite().all():
        raise EngineError(Code.FAILED, NOT_FINITE)
    return scores
