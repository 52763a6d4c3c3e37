"""Reads OpenAI's messages and tools, and gives them the form that transformers' chat templates expect."""

import json
from typing import Any

from muster.serve.inputs.errors import ApiError, unsupported
from muster.serve.inputs.images import Image, read_image
from muster.serve.inputs.json_text import parse_json
from muster.serve.inputs.settings import Json

_ROLES = ("system", "developer", "user", "assistant", "tool")
_UNSUPPORTED_KEYS = ("audio", "function_call", "images")
_LM_EVAL_PLACEHOLDER = "<image>"  # lm-eval leaves it in the text, although the images have parts of their own.


def read_messages(given: object, takes_images: bool) -> tuple[list[Json], list[Image]]:
    """Each message has a `role` and a text as `content`, with the places of its images.

    The order of its keys does not depend on the client.
    """
    if not isinstance(given, list) or not given:
        raise ApiError("'messages' must be a list with at least one message", "messages")
    images: list[Image] | None = [] if takes_images else None
    return [_message(message, f"messages[{index}]", images) for index, message in enumerate(given)], images or []


def read_tools(given: object) -> list[Json]:
    if given is None:
        return []
    if not isinstance(given, list):
        raise ApiError("'tools' must be a list", "tools")
    for index, tool in enumerate(given):
        function = _function_of(tool, f"tools[{index}]")
        if not isinstance(function.get("parameters", {}), dict | None):
            raise ApiError(f"'tools[{index}].function.parameters' must be an object", f"tools[{index}]")
    return given


def transcript(messages: list[Json]) -> str:
    """A text that begins with the transcript of each earlier turn of the same conversation."""
    turns = (
        (one["role"], one["content"].strip(), [call["id"] for call in one.get("tool_calls", [])]) for one in messages
    )
    return "".join(map(json.dumps, turns))


def _message(given: object, path: str, images: list[Image] | None) -> Json:
    if not isinstance(given, dict):
        raise ApiError(f"'{path}' must be an object", path)
    if given.get("role") not in _ROLES:
        raise ApiError(f"'{path}.role' must be one of {', '.join(_ROLES)}", f"{path}.role")
    for key in _UNSUPPORTED_KEYS:
        if given.get(key):
            raise unsupported(f"{path}.{key}")
    content = given.get("content")
    if content is None and given["role"] == "assistant":
        content = given.get("refusal") or ""
    message = {"role": given["role"], "content": _content(content, f"{path}.content", images)}
    for key in ("name", "tool_call_id", "reasoning", "reasoning_content"):
        if not isinstance(value := given.get(key), str | None):
            raise ApiError(f"'{path}.{key}' must be a string", f"{path}.{key}")
        if value:
            message["reasoning_content" if key == "reasoning" else key] = value
    if calls := given.get("tool_calls"):
        if not isinstance(calls, list) or given["role"] != "assistant":
            raise ApiError(f"'{path}.tool_calls' must be a list in a message of the assistant", f"{path}.tool_calls")
        message["tool_calls"] = [_call(call, f"{path}.tool_calls[{index}]") for index, call in enumerate(calls)]
    return message


def _content(given: object, path: str, images: list[Image] | None) -> str:
    """Appends to `images`. Without that list, it refuses them."""
    if isinstance(given, str):
        return given
    if not isinstance(given, list):
        raise ApiError(f"'{path}' must be a string or a list of parts", path)
    parts = [_part(part, f"{path}[{index}]", images is not None) for index, part in enumerate(given)]
    own = [part for part in parts if isinstance(part, Image)]
    pieces = []
    for before, part in zip([None, *parts], parts, strict=False):
        if isinstance(part, Image):
            pieces.append(part.place)
        else:
            separator = "\n" if isinstance(before, str) else ""  # As vLLM joins texts.
            pieces += [separator, part.replace(_LM_EVAL_PLACEHOLDER, "") if own else part]
    if images is not None:
        images += own
    return "".join(pieces)


def _part(given: Any, path: str, takes_images: bool) -> str | Image:
    kind = given.get("type") if isinstance(given, dict) else None
    if kind == "image_url" and takes_images:
        return read_image(given, path)
    if kind == "image_url":
        message = f"'{path}' is an image; start the endpoint with 'muster serve --images'"
        raise ApiError(message, path, "unsupported_parameter")
    if isinstance(kind, str) and kind not in ("text", "refusal"):
        supported = "'text' and 'image_url' are" if takes_images else "text is"
        raise ApiError(f"'{path}' has the type '{kind}', and only {supported} supported", path, "unsupported_parameter")
    if not isinstance(kind, str) or not isinstance(given.get(kind), str):
        raise ApiError(f"'{path}' must have the type 'text' and a string in 'text'", path)
    return str(given[kind])


def _call(given: Any, path: str) -> Json:
    function = _function_of(given, path)
    arguments, where = function.get("arguments") or {}, f"{path}.function.arguments"
    if isinstance(arguments, str):
        arguments = parse_json(arguments, where)
    if not isinstance(arguments, dict):
        raise ApiError(f"'{where}' must be a JSON object", where)
    if not isinstance(given.get("id", ""), str):
        raise ApiError(f"'{path}.id' must be a string", f"{path}.id")
    return {
        "id": given.get("id", ""),
        "type": "function",
        "function": {"name": function["name"], "arguments": arguments},
    }


def _function_of(given: object, path: str) -> Json:
    if not isinstance(given, dict):
        raise ApiError(f"'{path}' must be an object", path)
    if given.get("type", "function") != "function":
        raise ApiError(f"'{path}.type' must be 'function'", f"{path}.type", "unsupported_parameter")
    function = given.get("function")
    if not isinstance(function, dict) or not isinstance(function.get("name"), str) or not function["name"]:
        raise ApiError(f"'{path}.function' must be an object with a 'name'", f"{path}.function")
    return function
