"""Greedy generation for `muster-engine generate`, which follows the model's generation config as lm-eval does."""

from collections.abc import Sequence
from typing import Any

import torch

from muster.engine.base.errors import NOT_FINITE, Code, EngineError
from muster.engine.base.requests import Decoding, Generation
from muster.engine.generation import unbatched
from muster.engine.generation.stop_strings import StopStrings
from muster.engine.scoring.encoding import Prompt
from muster.engine.scoring.network import Network

_WITHOUT_EFFECT = frozenset(
    "_from_model_config transformers_version bos_token_id pad_token_id do_sample temperature top_k top_p min_p "
    "max_length max_new_tokens use_cache cache_implementation output_attentions output_hidden_states".split()
)


def configured_decoding(network: Network) -> Decoding | None:
    """None if the generation config has a setting that only transformers implements."""
    config = getattr(network.base, "generation_config", None)
    settings = config.to_diff_dict() if config else {}
    ends = settings.pop("eos_token_id", [])
    decoding = Decoding(
        repetition_penalty=settings.pop("repetition_penalty", None) or 1.0,
        end_tokens=tuple(ends if isinstance(ends, list) else [ends]),
        suppressed_tokens=tuple(settings.pop("suppress_tokens", None) or ()),
    )
    return decoding if settings.keys() <= _WITHOUT_EFFECT else None


def generate_as_configured(network: Network, tokenizer: Any, prompt: Prompt) -> Generation:
    stops = StopStrings(tokenizer, prompt.stops)
    tokens = unbatched.generate(network, prompt.tokens, prompt.max_new_tokens, _require_finite, stops.end)
    return to_generation(tokenizer, prompt, tokens)


def to_generation(tokenizer: Any, prompt: Prompt, tokens: Sequence[int]) -> Generation:
    text = tokenizer.decode(list(tokens), skip_special_tokens=True)
    for stop in prompt.stops:
        text = text.partition(stop)[0]
    return Generation(text, len(tokens))


def _require_finite(scores: torch.Tensor) -> torch.Tensor:
    if not scores.amax(-1).isfinite().all():
        raise EngineError(Code.FAILED, NOT_FINITE)
    return scores
