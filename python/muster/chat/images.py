"""Gives a chat template the images of a conversation, as transformers' processors do.

A message's content is a string, in which each image is a marker with the SHA-256 of its file.
"""

import re
from collections.abc import Callable, Iterator
from typing import Any

from jinja2.exceptions import SecurityError, TemplateError, UndefinedError

MARKER = re.compile(r"<image:[0-9a-f]{64}>")

_Message = dict[str, Any]
_Render = Callable[[list[_Message]], str]
_TYPE_ERRORS = (TypeError, AttributeError, UndefinedError)
_PRINTED_PART = re.compile(r"""type\\?["']: ?\\?["'](?:text|image)\\?["']""")


class ImagesRefused(Exception):
    """The message says what the template does instead of showing an image."""


def render_with_images(render: _Render, messages: list[_Message], marker: re.Pattern[str], arguments: object) -> str:
    """`render` applies the template with these `arguments`. Raises ImagesRefused, or the template's own error."""
    # Templates that take parts still expect a string as a tool's result. Some also do for other roles, as Gemma 4's
    # does for the system message.
    parted = [_with_parts(message, marker, message["role"] == "tool") for message in messages]
    try:
        prompt = _render_parts(render, parted, messages, arguments)
    except (ImagesRefused, *_TYPE_ERRORS):
        parted = [_with_parts(message, marker, message["role"] != "user") for message in messages]
        try:
            prompt = _render_parts(render, parted, messages, arguments)
        except _TYPE_ERRORS as error:
            render(messages)  # If that fails too, the parts are not the cause.
            raise ImagesRefused(f"it expects a string where a message has a list of parts ({error})") from error
    for index, position in _outermost_images(parted):
        if not _is_shown(render, parted, index, position, prompt):
            raise ImagesRefused(f"it leaves out an image in a message with the role {messages[index]['role']}")
    return prompt


def _render_parts(render: _Render, parted: list[_Message], messages: list[_Message], arguments: object) -> str:
    prompt = render(parted)
    if len(_PRINTED_PART.findall(prompt)) > len(_PRINTED_PART.findall(f"{messages}{arguments}")):
        raise ImagesRefused("it prints a message's list of parts")
    return prompt


def _with_parts(message: _Message, marker: re.Pattern[str], prefers_string: bool) -> _Message:
    """An empty content stays as it is, because some templates read the first part of any list."""
    message = {key: value for key, value in message.items() if value is not None}
    if not message.get("content") or (prefers_string and not marker.search(message["content"])):
        return message
    parts: list[dict[str, str]] = []
    for number, text in enumerate(marker.split(message["content"])):
        if number:
            parts.append({"type": "image"})
        if text:
            parts.append({"type": "text", "text": text})
    return message | {"content": parts}


def _outermost_images(parted: list[_Message]) -> Iterator[tuple[int, int]]:
    """The message and part of each role's first and last image. Checking every image would take quadratic time."""
    places: dict[str, list[tuple[int, int]]] = {}
    for index, message in enumerate(parted):
        for position, part in enumerate(message["content"] if isinstance(message.get("content"), list) else ()):
            if part["type"] == "image":
                places.setdefault(message["role"], []).append((index, position))
    for own in places.values():
        yield from dict.fromkeys((own[0], own[-1]))


def _is_shown(render: _Render, parted: list[_Message], index: int, position: int, prompt: str) -> bool:
    """Each family spells its placeholder differently, but all are longer than one character."""
    parts = list(parted[index]["content"])
    parts[position] = {"type": "text", "text": "."}
    try:
        without = render([*parted[:index], parted[index] | {"content": parts}, *parted[index + 1 :]])
    except SecurityError:
        raise
    except TemplateError:  # A template that insists on the image has noticed it.
        return True
    return len("".join(without.split())) < len("".join(prompt.split()))
