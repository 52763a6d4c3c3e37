"""Finds the format of a model's replies, by rendering known replies and parsing them back."""

import contextlib
import json
import re
from collections.abc import Container
from dataclasses import replace
from pathlib import Path

from muster.serve.formats.conversation import Renderer
from muster.serve.formats.parsing import ReplyParser
from muster.serve.formats.reply_format import ReplyFormat
from muster.serve.formats.response_templates import CALL_FORMATS, CallFormat
from muster.serve.inputs.errors import FatalError
from muster.serve.inputs.settings import Json
from muster.tasks.errors import TaskError
from muster.thinking import thinking_named_in, thinking_that_ends_at

_QUESTION, _ANSWER, _DESCRIPTION, _NAME = "Question7x", "Answer7x", "Description7x", "run_code"
_PROPERTIES = {"code": {"type": "string", "description": "Code"}, "seconds": {"type": "integer", "description": "Time"}}
_TOOL = {
    "type": "function",
    "function": {
        "name": _NAME,
        "description": _DESCRIPTION,
        "parameters": {"type": "object", "properties": _PROPERTIES, "required": ["code"]},
    },
}
# Some response templates strip the indentation. Some chat templates do not escape the first text.
_CODES = ('    if x:\n        print("é\\n")\n', "  pass ")
# What ends a name, so that the model cannot extend it, without implying that an argument follows.
_AFTER_NAME = re.compile(r'", "\w+":|"?>\n?|\[\w+\]|<[|｜][^>]*>|[{(:"\n]')


def find_reply_format(
    renderer: Renderer | None, chosen: str, of_tokenizer: object, think_end: str, tokens: Container[str]
) -> ReplyFormat:
    """`chosen` and `think_end` come from the user's flags. `tokens` are the tokenizer's added ones."""
    form, call = _format_of_calls(renderer, chosen, of_tokenizer) if renderer else (ReplyFormat(), "")
    template = renderer.template.text if renderer else ""
    expected = thinking_that_ends_at(think_end) if think_end else thinking_named_in(template)
    thinking = expected or thinking_named_in(tokens) or (form.parsers[-1].form.thinking if form.parsers else None)
    form = replace(form, thinking=thinking, expects_thinking=expected is not None)
    if renderer and thinking:
        _, closing, gap = _reply(renderer, {"content": _ANSWER}, []).partition(_ANSWER)[0].rpartition(thinking.closing)
        form = replace(form, before_answer=gap if closing else "")
    marker = form.call_marker.search(call) if form.call_marker else None
    if not marker or form.warning:
        return form
    _, closing, gap = call[: marker.start()].rpartition(thinking.closing) if thinking else ("", "", "")
    before, _, after = call[marker.start() :].partition(_NAME)
    end = _AFTER_NAME.match(after)
    return replace(form, before_name=(gap if closing else "") + before, after_name=end[0] if end else "")


def _format_of_calls(renderer: Renderer, chosen: str, of_tokenizer: object) -> tuple[ReplyFormat, str]:
    """Also returns a reply with a call, as the chat template writes it."""
    own: dict[str, ReplyParser] = {}
    if chosen != "auto":
        own[chosen] = _chosen_parser(chosen)
    elif isinstance(of_tokenizer, dict):
        with contextlib.suppress(ValueError, TypeError):
            own["the tokenizer's response_template"] = ReplyParser(CallFormat(of_tokenizer))
    for code in _CODES:
        call = {"name": _NAME, "arguments": {"code": code, "seconds": 5}}
        text = _reply(renderer, {"tool_calls": [{"id": "A1b2C3d4E", "type": "function", "function": call}]}, [_TOOL])
        likely = {
            name: form for name, form in CALL_FORMATS.items() if chosen == "auto" and re.search(form.marker, text)
        }
        candidates = own | {name: ReplyParser(form) for name, form in likely.items()}
        if fitting := {name: parser for name, parser in candidates.items() if _calls_in(text, parser) == [call]}:
            return ReplyFormat(next(iter(fitting)), list(fitting.values())), text
    if chosen == "auto":
        return ReplyFormat("", list(own.values())), ""
    warning = f"--response_template {chosen} does not read back a call that the chat template wrote"
    return ReplyFormat(chosen, list(own.values()), warning=warning), ""


def _calls_in(reply: str, parser: ReplyParser) -> list[Json]:
    reply = parser.opening(reply) or reply
    marker = re.search(parser.form.marker, reply)
    return parser.parse("", reply[marker.start() :], [_TOOL]).calls if marker else []


def _reply(renderer: Renderer, message: Json, tools: list[Json]) -> str:
    """The conversation after the question. It is empty if the template does not show the model its tools."""
    reply = {"role": "assistant", "content": "", "reasoning_content": "Reason7x"} | message
    try:
        text = renderer.render([{"role": "user", "content": _QUESTION}, reply], tools, None, {})
    except TaskError:
        return ""
    return text.rpartition(_QUESTION)[2] if _DESCRIPTION in text or not tools else ""


def _chosen_parser(chosen: str) -> ReplyParser:
    try:
        return ReplyParser(CALL_FORMATS.get(chosen) or CallFormat(json.loads(Path(chosen).expanduser().read_bytes())))
    except OSError as error:
        names = ", ".join(("auto", *CALL_FORMATS))
        raise FatalError(
            f"--response_template {chosen}: {error.strerror}; give a JSON file or one of {names}"
        ) from None
    except (ValueError, TypeError, RecursionError) as error:
        raise FatalError(f"--response_template {chosen}: {error}") from None
