"""Reads the body of a request. Each field is applied, ignored because it cannot change the answer, or refused."""

from dataclasses import dataclass, field
from typing import Any

from muster.option_tables import APPLIED_SETTINGS
from muster.serve.errors import ApiError, unsupported
from muster.serve.messages import read_messages, read_tools
from muster.serve.settings import Json

MAX_CHOICES = 128  # Of one request: `n` times its prompts.

_COMMON = {"model", "n", "stream", "stream_options", "seed", "stop", "stop_token_ids", "max_tokens", *APPLIED_SETTINGS}
_TEXT = _COMMON | {"prompt", "skip_special_tokens"}
_CHAT = _COMMON | {
    "messages",
    "tools",
    "tool_choice",
    "parallel_tool_calls",
    "max_completion_tokens",
    "reasoning_effort",
    "chat_template_kwargs",
    "add_generation_prompt",
    "continue_final_message",
}
_IGNORED = {
    "metadata",
    "prediction",
    "prompt_cache_key",
    "prompt_cache_retention",
    "safety_identifier",
    "service_tier",
    "store",
    "user",
}
# Unsupported fields, with the value that has no effect. Null never has one.
_NEUTRAL: Json = {
    "best_of": 1,
    "echo": False,
    "ignore_eos": False,
    "include_stop_str_in_output": False,
    "logit_bias": {},
    "logprobs": False,
    "min_tokens": 0,
    "modalities": ["text"],
    "response_format": {"type": "text"},
    "skip_special_tokens": True,
    "suffix": "",
    "top_logprobs": 0,
}
_ADVICE = {
    **dict.fromkeys(("echo", "logprobs", "top_logprobs", "prompt_logprobs"), "use muster's lm-eval plugin for scores"),
    **dict.fromkeys(("functions", "function_call"), "use 'tools'"),
    "response_format": "muster does not constrain the output, so ask for the format in the prompt",
}
# transformers would take these as its own arguments.
_RESERVED_TEMPLATE_ARGUMENTS = (
    "add_generation_prompt",
    "chat_template",
    "continue_final_message",
    "conversation",
    "messages",
    "tokenize",
    "tools",
)


@dataclass(frozen=True)
class Chat:
    messages: list[Json]
    tools: list[Json] = field(default_factory=list)
    max_calls: int | None = None  # Of a reply. With 0, a call stays text.
    template_arguments: Json = field(default_factory=dict)
    continues: bool = False  # The reply continues the last message.


@dataclass(frozen=True)
class Text:
    prompt: str
    keeps_special_tokens: bool = False


@dataclass(frozen=True)
class Request:
    model: str | None
    inputs: list[Chat | Text]
    settings: Json  # Only those that the client gave, with the keys of `muster ask`, which checks their ranges.
    n: int
    streams: bool
    streams_usage: bool


def read_request(body: object, is_chat: bool) -> Request:
    """Raises an ApiError that names the field."""
    if not isinstance(body, dict):
        raise ApiError("the body must be a JSON object")
    given = {key: value for key, value in body.items() if value is not None}
    for key, value in given.items():
        is_neutral = key in _NEUTRAL and type(value) is type(_NEUTRAL[key]) and value == _NEUTRAL[key]
        if not (key in (_CHAT if is_chat else _TEXT) or key in _IGNORED or is_neutral):
            raise unsupported(key, _ADVICE.get(key, "remove it"))
    inputs: list[Chat | Text] = [_chat(given)] if is_chat else [*_texts(given)]
    n = _count(given, "n") or 1
    if n * len(inputs) > MAX_CHOICES:
        raise ApiError(f"the request asks for {n * len(inputs)} choices, and the limit is {MAX_CHOICES}", "n")
    usage = _typed(given, "stream_options", dict, "an object", {}).get("include_usage") is True
    return Request(_typed(given, "model", str, "a string"), inputs, _settings(given), n, _flag(given, "stream"), usage)


def _chat(given: Json) -> Chat:
    messages, tools = read_messages(given.get("messages")), read_tools(given.get("tools"))
    choice = given.get("tool_choice", "auto")
    if choice not in ("auto", "none"):
        raise unsupported("tool_choice", "muster cannot force a call, so it must be 'auto' or 'none'")
    max_calls = None if _flag(given, "parallel_tool_calls", True) else 1
    arguments = dict(_typed(given, "chat_template_kwargs", dict, "an object", {}))
    for key in _RESERVED_TEMPLATE_ARGUMENTS:
        if key in arguments:
            raise unsupported(f"chat_template_kwargs.{key}")
    if effort := _typed(given, "reasoning_effort", str, "a string"):
        arguments["reasoning_effort"] = effort
    continues = _flag(given, "continue_final_message")
    if _flag(given, "add_generation_prompt", not continues) == continues:
        message = "exactly one of 'add_generation_prompt' and 'continue_final_message' must be true"
        raise ApiError(message, "add_generation_prompt")
    return Chat(messages, tools, max_calls if tools and choice == "auto" else 0, arguments, continues)


def _texts(given: Json) -> list[Text]:
    prompt = given.get("prompt")
    prompts = prompt if isinstance(prompt, list) and prompt else [prompt]
    if isinstance(prompts[0], int | list) and prompt:
        raise ApiError("token ids in 'prompt' are not supported; send text", "prompt", "unsupported_parameter")
    if not all(isinstance(one, str) for one in prompts):
        raise ApiError("'prompt' must be a string or a list of strings", "prompt")
    return [Text(str(one), not _flag(given, "skip_special_tokens", True)) for one in prompts]


def _settings(given: Json) -> Json:
    settings = {name: _typed(given, name, int | float, "a number") for name in APPLIED_SETTINGS if name in given}
    limits = [_count(given, "max_completion_tokens"), _count(given, "max_tokens")]
    if any(limits):
        settings["max_tokens"] = limits[0] or limits[1]
    if (seed := _typed(given, "seed", int, "an integer")) is not None:
        settings["seed"] = seed % 2**64
    if "stop" in given:
        stops = given["stop"] if isinstance(given["stop"], list) else [given["stop"]]
        if not all(isinstance(stop, str) for stop in stops):
            raise ApiError("'stop' must be a string or a list of strings", "stop")
        settings["until"] = [stop for stop in stops if stop]
    if ids := _typed(given, "stop_token_ids", list, "a list of token ids"):
        if not all(type(one) is int and one >= 0 for one in ids):
            raise ApiError("'stop_token_ids' must be a list of token ids", "stop_token_ids")
        settings["end_tokens"] = ids
    return settings


def _typed(given: Json, key: str, kind: Any, description: str, default: Any = None) -> Any:
    if key not in given:
        return default
    if not isinstance(given[key], kind) or (isinstance(given[key], bool) and kind is not bool):
        raise ApiError(f"'{key}' must be {description}", key)
    return given[key]


def _flag(given: Json, key: str, default: bool = False) -> bool:
    return bool(_typed(given, key, bool, "true or false", default))


def _count(given: Json, key: str) -> int | None:
    count: int | None = _typed(given, key, int, "an integer")
    if count is not None and count < 1:
        raise ApiError(f"'{key}' must be at least 1", key)
    return count
