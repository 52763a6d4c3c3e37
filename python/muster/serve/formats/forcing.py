"""Steers a reply towards a required call or JSON value by writing its opening, and checks the result."""

import json
from dataclasses import replace

from muster.serve.formats.parsing import Parsed
from muster.serve.formats.reply_format import ReplyFormat, Start
from muster.serve.formats.schemas import check_schemas, find_misfit
from muster.serve.inputs.errors import unsupported
from muster.serve.inputs.json_text import check_json
from muster.serve.inputs.request import Chat, Demand
from muster.serve.inputs.settings import Json


def check_demand(demand: Demand, form: ReplyFormat) -> None:
    if demand.calls and not form.before_name:
        raise unsupported("tool_choice", "the chat template does not show how a call begins, so use 'auto'")
    check_schemas(list(demand.calls.values()) or [demand.schema], "tools" if demand.calls else "response_format")


def with_instruction(chat: Chat) -> Chat:
    """Adds the schema to the user's last message, because nothing else tells the model the keys."""
    if not chat.demand or chat.demand.calls or chat.demand.schema == {"type": "object"}:
        return chat
    messages = list(chat.messages)
    last = max((index for index, message in enumerate(messages) if message["role"] == "user"), default=0)
    instruction = f"Answer with JSON that fits this schema:\n{json.dumps(chat.demand.schema, ensure_ascii=False)}"
    messages[last] = messages[last] | {"content": f"{messages[last]['content']}\n\n{instruction}"}
    return replace(chat, messages=messages)


def finished_thinking(form: ReplyFormat, start: Start, text: str) -> str:
    """The thinking of a text, with its closing even if the model omitted that. Empty if it did not think."""
    thinking = form.thinking
    if not thinking or not (start.is_thinking or thinking.opens(text) or thinking.closing in text):
        return ""
    thought, closing, _ = text.partition(thinking.closing)
    call = form.call_marker.search(thought) if form.call_marker and not closing else None
    return (thought[: call.start()] if call else thought) + thinking.closing


def opening_after(context: str, demand: Demand, form: ReplyFormat) -> str:
    """`context` is the prompt with any thinking."""
    if len(demand.calls) == 1:
        opening = form.before_name + next(iter(demand.calls)) + form.after_name
    else:
        opening = form.before_name if demand.calls else form.before_answer + _json_opening(demand.schema)
    if context[-1:].isspace():
        return opening.lstrip()
    return opening[max(length for length in range(len(opening) + 1) if context.endswith(opening[:length])) :]


def checked(parsed: Parsed, demand: Demand) -> Parsed:
    """Sets `misfit`. It drops what follows a JSON value that fits."""
    if demand.calls:
        misfits = (_misfit_of_call(call, demand) for call in parsed.calls)
        return replace(parsed, misfit=next(filter(None, misfits), "") if parsed.calls else "it has no valid call")
    if parsed.calls:  # The format applies only to an answer.
        return parsed
    content = parsed.content.lstrip()
    try:
        value, end = json.JSONDecoder().raw_decode(content)
        check_json(value)
    except (ValueError, RecursionError) as error:
        return replace(parsed, misfit=f"it is not JSON: {error}")
    misfit = find_misfit(value, demand.schema, "response_format")
    is_cut = parsed.is_cut and end == len(content)  # Clients refuse to parse a reply that was cut.
    return replace(parsed, misfit=misfit) if misfit else replace(parsed, content=content[:end], is_cut=is_cut)


def _misfit_of_call(call: Json, demand: Demand) -> str:
    if call["name"] not in demand.calls:
        return "it calls another tool"
    return find_misfit(call["arguments"], demand.calls[call["name"]], "tools")


def _json_opening(schema: Json) -> str:
    """A judge may give its reasons in the first key, so a later key is never moved forward."""
    first, required = next(iter(schema.get("properties", {})), None), schema.get("required")
    if isinstance(required, list) and first in required:
        return f"{{{json.dumps(first, ensure_ascii=False)}:"
    return {"object": "{", "array": "[", "string": '"'}.get(str(schema.get("type", first and "object")), "")
