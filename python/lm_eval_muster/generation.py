"""Translates lm-eval's generation settings for the pool."""

from typing import Any

from lm_eval.models.utils import normalize_gen_kwargs

from lm_eval_muster.errors import MusterError

_DEFAULT_MAX_TOKENS = 256
_SAMPLING = ("temperature", "top_k", "top_p", "min_p")
# With or without sampling. Other backends of lm-eval have them under the same names.
_ALWAYS = ("repetition_penalty", "presence_penalty", "frequency_penalty", "suppress_tokens")
# Settings of transformers that the pool does not have, with the value at which they do nothing.
_NEUTRAL_WHEN_SAMPLING = {"typical_p": 1, "epsilon_cutoff": 0, "eta_cutoff": 0, "top_h": None}
_NEUTRAL = {
    **dict.fromkeys(("num_beams", "num_return_sequences", "encoder_repetition_penalty", "guidance_scale"), 1),
    **dict.fromkeys(("no_repeat_ngram_size", "min_length", "min_new_tokens", "penalty_alpha", "token_healing"), 0),
}
TOKEN_LIMITS = ("max_gen_toks", "max_new_tokens", "max_tokens", "max_completion_tokens")  # By priority.


def sets_token_limit(gen_kwargs: dict[str, Any]) -> bool:
    """Whether the task or the user has set one. lm-eval has merged their settings by now."""
    return any(gen_kwargs.get(name) is not None for name in TOKEN_LIMITS)


def pool_settings(gen_kwargs: dict[str, Any], task: str | None) -> dict[str, Any]:
    """The keys of a `generate_until` request. A setting that is left out takes the model's default.

    Raises a MusterError for a setting that would change the text and that the pool does not have.
    """
    try:
        given = {k: v for k, v in normalize_gen_kwargs(gen_kwargs, _DEFAULT_MAX_TOKENS).items() if v is not None}
    except (TypeError, ValueError) as error:
        raise MusterError(f"task {task}: the generation settings {gen_kwargs} are malformed: {error}") from None
    until = [stop for stop in given.pop("until") if stop is not None and stop != ""]
    if not all(isinstance(stop, str) for stop in until):
        raise MusterError(f"task {task}: the stop strings {until} must all be strings")
    max_tokens = given.pop("max_gen_toks")
    if max_tokens < 1:
        raise MusterError(f"task {task}: max_gen_toks is {max_tokens} and must be at least 1")
    samples = bool(given.pop("do_sample")) and given.get("temperature") != 0
    settings = {"until": until, "max_tokens": max_tokens, "do_sample": samples}
    if given.get("min_length") == 1:  # It counts the prompt, which has at least one token.
        del given["min_length"]
    if given.get("top_k") == -1:  # vLLM's way to write "no limit".
        given["top_k"] = 0
    for name, value in given.items():
        if not samples and (name in _SAMPLING or name in _NEUTRAL_WHEN_SAMPLING):
            continue
        if name in _SAMPLING or name in _ALWAYS:
            settings[name] = value
        elif value != (_NEUTRAL | _NEUTRAL_WHEN_SAMPLING).get(name):
            raise MusterError(
                f"task {task}: the pool does not support the generation setting {name}={value}; "
                "remove it, or run this task with lm_eval --model hf"
            )
    return settings
