"""Renders a conversation, and refuses one of which the chat template would leave out a part."""

import re
from collections.abc import Iterator

from muster.serve.errors import ApiError
from muster.serve.request import Chat
from muster.serve.settings import Json
from muster.tasks.errors import TaskError
from muster.tasks.template import ChatTemplate

_MARK = re.compile(r"M\d+(?:c\d+)?x")


def render_chat(template: ChatTemplate, chat: Chat) -> str:
    knows_developer = "developer" in template.text
    messages = [_for_template(message, knows_developer) for message in chat.messages]
    arguments = chat.template_arguments | ({"tools": chat.tools} if chat.tools else {})
    try:
        prompt = template.render(messages, not chat.continues, arguments)
    except TaskError as error:
        raise ApiError(str(error), "messages") from None
    # A template may trim or escape a text, so placeholders stand in for the real ones.
    marked = [_marked(message, index) for index, message in enumerate(messages)]
    try:
        shown = set(_MARK.findall(template.render(marked, not chat.continues, arguments)))
    except TaskError:  # The template need not accept placeholders.
        return prompt
    for mark, path in _marks(messages):
        if mark not in shown:
            message = f"the chat template leaves out '{path}', so the model would never see it; move or remove it"
            raise ApiError(message, path)
    return prompt


def _for_template(message: Json, knows_developer: bool) -> Json:
    if message["role"] == "developer" and not knows_developer:
        return message | {"role": "system"}
    if not (reasoning := message.get("reasoning_content")):
        return message
    # gpt-oss reads `thinking`, and refuses it beside the content of a message with calls.
    has_room = not (message["content"] and "tool_calls" in message)
    return message | {"reasoning": reasoning} | ({"thinking": reasoning} if has_room else {})


def _marked(message: Json, index: int) -> Json:
    marked = message | {"content": message["content"] and f"M{index}x"}
    if calls := message.get("tool_calls"):
        marked["tool_calls"] = [
            call | {"function": call["function"] | {"arguments": {"mark": f"M{index}c{number}x"}}}
            for number, call in enumerate(calls)
        ]
    return marked


def _marks(messages: list[Json]) -> Iterator[tuple[str, str]]:
    """What must be in the prompt. Templates treat the text beside a call as reasoning, which they may omit."""
    for index, message in enumerate(messages):
        calls = message.get("tool_calls", [])
        for number in range(len(calls)):
            yield f"M{index}c{number}x", f"messages[{index}].tool_calls[{number}]"
        if message["content"] and not calls:
            yield f"M{index}x", f"messages[{index}]"
