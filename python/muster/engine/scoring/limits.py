"""Lengths at which a model starts to behave differently, which a short probe cannot discover."""

import sys
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import torch

# Beyond these lengths, attention depends on a token's index in the input and not only on the mask.
_WINDOW_KEYS = ("sliding_window", "window_size", "attention_window_size", "attention_chunk_size", "floor_scale")
# Beyond these lengths, attention selects its keys.
_SELECTION_KEYS = ("index_topk", "keep_window_size")


@dataclass(frozen=True)
class LengthLimits:
    """All in tokens.

    input: the longest input.
    window: the smallest attention window.
    stable: up to here, the result for a token does not depend on how long the input is.
    padded: below this, it does not depend on padding or on the other rows of a batch either.
    """

    input: int
    window: int = sys.maxsize
    stable: int = sys.maxsize
    padded: int = sys.maxsize

    @property
    def packed(self) -> int:
        """The most keys in a pass whose mask and positions we supply."""
        return min(self.input, self.window, self.stable)


def length_limits(model: Any, max_length: int) -> LengthLimits:
    """Reads the limits from the configuration, including that of single layers."""
    config = model.config.get_text_config().to_dict()
    windows = [value for key, value in _settings(config) if key in _WINDOW_KEYS and _is_length(value)]
    stable = [value for key, value in _settings(config) if key in _SELECTION_KEYS and _is_length(value)]
    # These rotary embeddings choose their frequencies by the length of the whole input.
    rope_types = [value for key, value in _settings(config) if key == "rope_type"]
    if "longrope" in rope_types:
        stable += [v for key, v in _settings(config) if key == "original_max_position_embeddings" and _is_length(v)]
    if "dynamic" in rope_types:
        stable.append(config["max_position_embeddings"])
    for adapter in getattr(model, "peft_config", {}).values():
        if adapter.is_prompt_learning or getattr(adapter, "alora_invocation_tokens", None):
            stable.append(0)  # Such an adapter needs to see each input as a whole.
    longest = min(max_length, _learned_positions(model))
    # Llama 4 scales a query by its column in the cache.
    padded = stable + [value for key, value in _settings(config) if key == "floor_scale" and _is_length(value)]
    return LengthLimits(longest, *(min(lengths, default=sys.maxsize) for lengths in (windows, stable, padded)))


def _learned_positions(model: Any) -> int:
    """The size of the model's table of position embeddings, if it has one. Some tables have two extra rows."""
    positions = getattr(model.config.get_text_config(), "max_position_embeddings", None) or 0
    tokens = model.get_input_embeddings()
    tables = (module for module in model.modules() if isinstance(module, torch.nn.Embedding) and module is not tokens)
    return positions if any(0 <= table.num_embeddings - positions <= 2 for table in tables) else sys.maxsize


def _is_length(value: object) -> bool:
    return type(value) is int and value > 0


def _settings(value: object, key: str = "") -> Iterator[tuple[str, Any]]:
    if isinstance(value, dict):
        for name, inner in value.items():
            yield from _settings(inner, name)
    elif isinstance(value, list | tuple):
        for inner in value:
            yield from _settings(inner, key)
    else:
        yield key, value
