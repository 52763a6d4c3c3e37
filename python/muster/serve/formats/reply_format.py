"""Finds the response template that fits a model, by rendering a known call and parsing it back."""

import contextlib
import json
from dataclasses import dataclass
from pathlib import Path

from muster.serve.errors import FatalError
from muster.serve.formats.parsing import ReplyParser
from muster.serve.formats.response_templates import RESPONSE_TEMPLATES, reasoning_only
from muster.serve.settings import Json
from muster.tasks.errors import TaskError
from muster.tasks.template import ChatTemplate

_QUESTION = {"role": "user", "content": "Question7x"}
_PROPERTIES = {"code": {"type": "string", "description": "Code"}, "seconds": {"type": "integer", "description": "Time"}}
_TOOL = {
    "type": "function",
    "function": {
        "name": "run_code",
        "description": "Description7x",
        "parameters": {"type": "object", "properties": _PROPERTIES, "required": ["code"]},
    },
}
# Some response templates strip the indentation.
_CALL = {"name": "run_code", "arguments": {"code": '    if x:\n        print("é\\n")\n', "seconds": 5}}
_REPLY = {
    "role": "assistant",
    "content": "",
    "tool_calls": [{"id": "A1b2C3d4E", "type": "function", "function": _CALL}],
}


@dataclass(frozen=True)
class ReplyFormat:
    parser: ReplyParser | None = None  # None: a reply is plain content.
    has_calls: bool = False
    warning: str = ""


def find_reply_format(template: ChatTemplate, chosen: str, of_tokenizer: object, think_end: str) -> ReplyFormat:
    """`chosen` is the value of --response_template. `think_end` is empty for a model that does not think."""
    known = _known_call(template)

    def fits(parser: ReplyParser) -> bool:
        return parser.parse("", parser.last_turn(known), [_TOOL]).calls == [_CALL]

    if chosen != "auto":
        parser = _chosen_parser(chosen)
        warning = f"--response_template {chosen} does not read back a call that the chat template wrote"
        return ReplyFormat(parser, True, "" if fits(parser) else warning)
    own = []
    if isinstance(of_tokenizer, dict):
        with contextlib.suppress(ValueError, TypeError):
            own.append(ReplyParser(of_tokenizer))
    for parser in (*own, *map(ReplyParser, RESPONSE_TEMPLATES.values())):
        if fits(parser):
            return ReplyFormat(parser, True)
    if own:
        return ReplyFormat(own[0])
    return ReplyFormat(ReplyParser(reasoning_only(think_end)) if "/" in think_end else None)


def _known_call(template: ChatTemplate) -> str:
    """The conversation after the question. It is empty if the template does not show the model its tools."""
    conversation: list[Json] = [_QUESTION, _REPLY]
    try:
        text = template.render(conversation, None, {"tools": [_TOOL]})
    except TaskError:
        return ""
    return text.rpartition(_QUESTION["content"])[2] if "Description7x" in text else ""


def _chosen_parser(chosen: str) -> ReplyParser:
    try:
        return ReplyParser(RESPONSE_TEMPLATES.get(chosen) or json.loads(Path(chosen).expanduser().read_bytes()))
    except OSError as error:
        names = ", ".join(("auto", *RESPONSE_TEMPLATES))
        raise FatalError(
            f"--response_template {chosen}: {error.strerror}; give a JSON file or one of {names}"
        ) from None
    except (ValueError, TypeError, RecursionError) as error:
        raise FatalError(f"--response_template {chosen}: {error}") from None
