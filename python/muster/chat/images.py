"""Gives a chat template the images of a conversation, as transformers' processors do.

A message's content is a string, in which each image is a marker with the SHA-256 of its file.
"""

import re
from collections.abc import Callable, Iterator
from typing import Any

from jinja2.exceptions import SecurityError, TemplateError, UndefinedError

MARKER = re.compile(r"<image:[0-9a-f]{64}>")

_Message = dict[str, Any]
_PRINTED_PART = re.compile(r"""type\\?["']: ?\\?["'](?:text|image)\\?["']""")


class ImagesRefused(Exception):
    """The message says what the template does instead of showing an image."""


def render_with_images(render: Callable[[list[_Message]], str], messages: list[_Message], arguments: object) -> str:
    """`render` applies the template with these `arguments`. Raises ImagesRefused, or the template's own error."""
    parted = list(map(_with_parts, messages))
    try:
        prompt = render(parted)
    except (TypeError, AttributeError, UndefinedError) as error:
        render(messages)  # If that fails too, the parts are not the cause.
        raise ImagesRefused(f"it expects a string where a message has a list of parts ({error})") from error
    if len(_PRINTED_PART.findall(prompt)) > len(_PRINTED_PART.findall(f"{messages}{arguments}")):
        raise ImagesRefused("it prints a message's list of parts")
    for index, position in _outermost_images(parted):
        if not _is_shown(render, parted, index, position, prompt):
            raise ImagesRefused(f"it leaves out an image in a message with the role {messages[index]['role']}")
    return prompt


def has_marker(message: _Message) -> bool:
    return MARKER.search(message.get("content") or "") is not None


def _with_parts(message: _Message) -> _Message:
    message = {key: value for key, value in message.items() if value is not None}
    # Templates that take parts still expect a string as a tool's result, and some index the first part of a list.
    if not message.get("content") or (message["role"] == "tool" and not has_marker(message)):
        return message
    parts: list[dict[str, str]] = []
    for number, text in enumerate(MARKER.split(message["content"])):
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


def _is_shown(
    render: Callable[[list[_Message]], str], parted: list[_Message], index: int, position: int, prompt: str
) -> bool:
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
