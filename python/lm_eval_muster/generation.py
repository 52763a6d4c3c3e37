"""Translates lm-eval's generation settings for the pool."""

from typing import Any

from lm_eval.models.utils import normalize_gen_kwargs

from lm_eval_muster.errors import MusterError
from muster.foreign_settings import changes_text
from muster.option_tables import (
    APPLIED_SETTINGS,
    FOREIGN_SETTINGS,
    SAMPLING_SETTINGS,
    TOKEN_LIMITS,
    UNSUPPORTED_SETTING,
)

_DEFAULT_MAX_TOKENS = 256
VLLM_DEFAULTS = {"top_k": 0, "top_p": 1, "repetition_penalty": 1, "min_p": 0}


def with_defaults_applied(gen_kwargs: dict[str, Any]) -> dict[str, Any]:
    """As in src/eval/generation_defaults.h. Sampling without a temperature asks for the model's own settings."""
    if not isinstance(defaults := gen_kwargs.get("defaults"), dict):
        return gen_kwargs
    own = {name: value for name, value in gen_kwargs.items() if name != "defaults"}
    skipped = {name for name, value in own.items() if value is not None}
    if sets_token_limit(own):
        skipped.update(TOKEN_LIMITS)
    if own.get("do_sample") and own.get("temperature") is None:
        skipped.update(APPLIED_SETTINGS)
    return own | {name: value for name, value in defaults.items() if name not in skipped}


def sets_token_limit(gen_kwargs: dict[str, Any]) -> bool:
    """Whether the task or the user has set one. lm-eval has merged their settings by now."""
    return any(gen_kwargs.get(name) is not None for name in TOKEN_LIMITS)


def pool_settings(gen_kwargs: dict[str, Any], task: str | None) -> dict[str, Any]:
    """The keys of a `generate_until` request. A setting that is left out takes the model's default.

    Raises a MusterError for a setting that would change the text and that the pool does not have.
    """
    gen_kwargs = with_defaults_applied(gen_kwargs)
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
    if given.get("top_k") == -1:  # vLLM's way to write "no limit".
        given["top_k"] = 0
    for name, value in given.items():
        if name in APPLIED_SETTINGS or name == "suppress_tokens":
            if samples or name not in SAMPLING_SETTINGS:
                settings[name] = value
        elif name not in FOREIGN_SETTINGS or changes_text(name, value, samples):
            raise MusterError(f"task {task}: {UNSUPPORTED_SETTING.format(name)}")
    return settings
