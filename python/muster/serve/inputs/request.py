"""Reads the body of a request. Each field is applied, ignored because it cannot change the answer, or refused."""

from collections.abc import Container
from dataclasses import dataclass, field
from typing import Any

from muster.option_tables import APPLIED_SETTINGS
from muster.serve.inputs.errors import ApiError, unsupported
from muster.serve.inputs.images import Image
from muster.serve.inputs.messages import read_messages, read_tools
from muster.serve.inputs.settings import Json

MAX_CHOICES = 128  # Of one request: `n` times its prompts.

_TOKEN_LIMITS = ("max_completion_tokens", "max_tokens", "max_new_tokens")  # By priority.
_COMMON = {"model", "n", "stream", "stream_options", "seed", "stop", "stop_token_ids", "skip_special_tokens"}
_COMMON |= {*_TOKEN_LIMITS, *APPLIED_SETTINGS}
_TEXT = _COMMON | {"prompt", "add_special_tokens"}
_CHAT = _COMMON | {
    "messages",
    "tools",
    "tool_choice",
    "parallel_tool_calls",
    "response_format",
    "reasoning_effort",
    "include_reasoning",
    "chat_template_kwargs",
    "add_generation_prompt",
    "continue_final_message",
}
_IGNORED = {
    "cache_salt",
    "metadata",
    "prediction",
    "priority",
    "prompt_cache_key",
    "prompt_cache_options",
    "prompt_cache_retention",
    "request_id",
    "safety_identifier",
    "service_tier",
    "session_id",
    "spaces_between_special_tokens",
    "store",
    "stream_interval",
    "truncation_side",
    "user",
}
# Unsupported fields, with the value that has no effect. Null never has one.
_NEUTRAL: Json = {
    "add_special_tokens": False,
    "bad_words": [],
    "best_of": 1,
    "documents": [],
    "early_stopping": False,
    "echo": False,
    "ignore_eos": False,
    "include_reasoning": True,
    "include_stop_str_in_output": False,
    "length_penalty": 1,
    "logit_bias": {},
    "logprobs": False,
    "min_tokens": 0,
    "mm_payload": "tensors",
    "modalities": ["text"],
    "response_format": {"type": "text"},
    "return_prompt_text": False,
    "return_token_ids": False,
    "return_token_offsets": False,
    "return_tokens_as_token_ids": False,
    "return_weight_versions": False,
    "routed_experts_prompt_start": 0,
    "suffix": "",
    "top_logprobs": 0,
    "use_beam_search": False,
    "vllm_xargs": {},
    "watermarking": False,
}
_ADVICE = {
    **dict.fromkeys(("echo", "logprobs", "top_logprobs", "prompt_logprobs"), "use muster's lm-eval plugin for scores"),
    **dict.fromkeys(("functions", "function_call"), "use 'tools'"),
    **dict.fromkeys(("guided_json", "structured_outputs"), "use 'response_format'"),
    "response_format": "use /v1/chat/completions",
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
class Demand:
    """What a reply must be: a call of one of `calls` if there are any, and otherwise JSON that fits `schema`."""

    calls: dict[str, Json] = field(default_factory=dict)  # The schemas of the arguments, by the tools' names.
    schema: Json = field(default_factory=dict)


@dataclass(frozen=True)
class Chat:
    messages: list[Json]
    tools: list[Json] = field(default_factory=list)
    max_calls: int | None = None  # Of a reply. With 0, a call stays text.
    template_arguments: Json = field(default_factory=dict)
    continues: bool = False  # The reply continues the last message.
    effort: str = ""
    demand: Demand | None = None
    keeps_special_tokens: bool = False
    hides_reasoning: bool = False
    images: list[Image] = field(default_factory=list)  # In the order of their places in the messages.

    @property
    def arguments(self) -> Json:
        """For the template, with `reasoning_effort` as vLLM passes it."""
        if not self.effort:
            return self.template_arguments
        return {"enable_thinking": self.effort != "none", **self.template_arguments, "reasoning_effort": self.effort}


@dataclass(frozen=True)
class Text:
    prompt: str | list[int]
    keeps_special_tokens: bool = False
    adds_special_tokens: bool = True


@dataclass(frozen=True)
class Request:
    model: str | None
    inputs: list[Chat | Text]
    settings: Json  # Only those that the client gave, with the keys of `muster ask`, which checks their ranges.
    n: int
    streams: bool
    streams_usage: bool


def read_request(body: object, is_chat: bool, ignored: Container[str] = (), takes_images: bool = False) -> Request:
    """Raises an ApiError that names the field."""
    if not isinstance(body, dict):
        raise ApiError("the body must be a JSON object")
    given = {key: value for key, value in body.items() if value is not None and key not in ignored}
    for key, value in given.items():
        is_neutral = key in _NEUTRAL and value == _NEUTRAL[key] and (value is False) == (_NEUTRAL[key] is False)
        if not (key in (_CHAT if is_chat else _TEXT) or key in _IGNORED or is_neutral):
            raise unsupported(key, _ADVICE.get(key, "remove it, or name it in --ignore_fields"))
    inputs: list[Chat | Text] = [_chat(given, takes_images)] if is_chat else [*_texts(given)]
    n = _count(given, "n") or 1
    if n * len(inputs) > MAX_CHOICES:
        raise ApiError(f"the request asks for {n * len(inputs)} choices, and the limit is {MAX_CHOICES}", "n")
    usage = _typed(given, "stream_options", dict, "an object", {}).get("include_usage") is True
    return Request(_typed(given, "model", str, "a string"), inputs, _settings(given), n, _flag(given, "stream"), usage)


def _chat(given: Json, takes_images: bool) -> Chat:
    messages, images = read_messages(given.get("messages"), takes_images)
    tools = read_tools(given.get("tools"))
    choice = given.get("tool_choice", "auto")
    demand = _demanded_call(choice, tools) or _demanded_json(_typed(given, "response_format", dict, "an object"))
    max_calls = None if _flag(given, "parallel_tool_calls", True) and not isinstance(choice, dict) else 1
    arguments = dict(_typed(given, "chat_template_kwargs", dict, "an object", {}))
    for key in _RESERVED_TEMPLATE_ARGUMENTS:
        if key in arguments:
            raise unsupported(f"chat_template_kwargs.{key}")
    effort = _typed(given, "reasoning_effort", str, "a string", "")
    continues = _flag(given, "continue_final_message")
    if _flag(given, "add_generation_prompt", not continues) == continues:
        message = "exactly one of 'add_generation_prompt' and 'continue_final_message' must be true"
        raise ApiError(message, "add_generation_prompt")
    if continues and demand:
        raise unsupported("continue_final_message", "a forced call or format needs a new message")
    max_calls = max_calls if tools and choice != "none" else 0
    keeps, hides = _keeps_special_tokens(given), not _flag(given, "include_reasoning", True)
    return Chat(messages, tools, max_calls, arguments, continues, effort, demand, keeps, hides, images)


def _demanded_call(choice: object, tools: list[Json]) -> Demand | None:
    schemas = {tool["function"]["name"]: tool["function"].get("parameters") or {} for tool in tools}
    match choice:
        case "auto" | "none":
            return None
        case "required" if tools:
            return Demand(schemas)
        case {"function": {"name": str(name)}} if name in schemas:
            return Demand({name: schemas[name]})
    raise ApiError(
        "'tool_choice' must be 'auto' or 'none', or with 'tools' also 'required' or one of them", "tool_choice"
    )


def _demanded_json(form: Json | None) -> Demand | None:
    match form:
        case None | {"type": "text"}:
            return None
        case {"type": "json_object"}:
            return Demand(schema={"type": "object"})
        case {"type": "json_schema", "json_schema": {"schema": dict(schema)}}:
            return Demand(schema=schema)
    message = "'response_format' must have the type 'text' or 'json_object', or 'json_schema' with a 'schema'"
    raise ApiError(message, "response_format")


def _texts(given: Json) -> list[Text]:
    prompt: Any = given.get("prompt")
    prompts = prompt if isinstance(prompt, list) and prompt and not _are_ids(prompt) else [prompt]
    if not all(isinstance(one, str) or _are_ids(one) for one in prompts):
        raise ApiError("'prompt' must be a string, a list of token ids, or a list of either", "prompt")
    return [Text(one, _keeps_special_tokens(given), _flag(given, "add_special_tokens", True)) for one in prompts]


def _are_ids(value: object) -> bool:
    return isinstance(value, list) and bool(value) and all(type(one) is int and one >= 0 for one in value)


def _keeps_special_tokens(given: Json) -> bool:
    return not _flag(given, "skip_special_tokens", True)


def _settings(given: Json) -> Json:
    settings = {name: _typed(given, name, int | float, "a number") for name in APPLIED_SETTINGS if name in given}
    if settings.get("top_k") == -1:  # vLLM's value for no limit.
        settings["top_k"] = 0
    if limits := [_count(given, key) for key in _TOKEN_LIMITS if key in given]:
        settings["max_tokens"] = limits[0]
    if (seed := _typed(given, "seed", int, "an integer")) is not None:
        settings["seed"] = seed % 2**64
    if "stop" in given:
        stops = given["stop"] if isinstance(given["stop"], list) else [given["stop"]]
        if not all(isinstance(stop, str) for stop in stops):
            raise ApiError("'stop' must be a string or a list of strings", "stop")
        settings["until"] = [stop for stop in stops if stop]
    if ids := _typed(given, "stop_token_ids", list, "a list of token ids"):
        if not _are_ids(ids):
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
