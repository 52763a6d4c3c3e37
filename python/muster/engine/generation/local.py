"""Generation for `muster-engine generate`, which follows the model's generation config as lm-eval does."""

from collections.abc import Sequence
from typing import Any

import torch

from muster.engine.base.errors import NOT_FINITE, Code, EngineError
from muster.engine.base.requests import Decoding, Generation
from muster.engine.generation import unbatched
from muster.engine.generation.stop_strings import StopStrings
from muster.engine.scoring.encoding import Prompt
from muster.engine.scoring.network import Network
from muster.foreign_settings import changes_text
from muster.option_tables import FOREIGN_SETTINGS


def configured_decoding(network: Network) -> Decoding | None:
    """None if the generation config has a setting that only transformers implements."""
    config = getattr(network.base, "generation_config", None)
    settings = config.to_diff_dict() if config else {}
    if any(changes_text(name, settings.get(name), samples=False) for name in FOREIGN_SETTINGS):
        return None
    ends = settings.get("eos_token_id", [])
    return Decoding(
        repetition_penalty=settings.get("repetition_penalty") or 1.0,
        end_tokens=tuple(ends if isinstance(ends, list) else [ends]),
        suppressed_tokens=tuple(settings.get("suppress_tokens") or ()),
    )


def generate_as_configured(network: Network, tokenizer: Any, prompt: Prompt) -> Generation:
    stops = StopStrings(tokenizer, prompt.stops)
    beams = network.base.generation_config.num_beams or 1
    tokens = unbatched.generate(network, prompt.tokens, prompt.max_new_tokens, _require_finite, stops.end, beams)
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
