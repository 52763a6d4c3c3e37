"""Splits a generated text into reasoning, content and calls, with transformers' response parser."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from muster.serve.formats.arguments import ArgumentTypes
from muster.serve.formats.response_templates import CallFormat
from muster.serve.inputs.json_text import check_json
from muster.serve.inputs.settings import Json
from muster.tasks import process

# The parser's time is quadratic in the length of a piece.
_PIECE_CHARACTERS = 1024
_MAX_CPU_SECONDS = 10.0
_REASONING_FIELDS = ("reasoning_content", "reasoning", "thinking")


@dataclass(frozen=True)
class Parsed:
    content: str
    reasoning: str = ""
    calls: list[Json] = field(default_factory=list)  # Each has a `name` and an object of `arguments`.
    is_malformed: bool = False  # `content` then has the call as the model wrote it.
    is_mistyped: bool = False  # An argument does not have its declared type.
    is_cut: bool = False
    has_only_thinking: bool = False
    misfit: str = ""  # Why it is not the call or the JSON that the request requires.
    stray_token: str = field(default="", compare=False)  # A special token within the content that no format explains.


class ReplyParser:
    def __init__(self, form: CallFormat) -> None:
        """Raises ValueError for an invalid template."""
        from transformers.utils.chat_parsing.response_templates import load_response_template

        self.form = form
        self._with_calls = load_response_template(form.template)
        others = {name: value for name, value in form.template["fields"].items() if name != "tool_calls"}
        self._without_calls = load_response_template(form.template | {"fields": others or {"content": {}}})
        self.reads_reasoning = any(name in others for name in _REASONING_FIELDS)
        calls = self._with_calls.fields.get("tool_calls")
        self.marker: re.Pattern[str] | None = re.compile(form.marker) if form.marker else calls and calls.open_re
        has_foreign_tags = not form.marker and calls and calls.content != "json"
        self._has_text_values = form.has_text_values or has_foreign_tags

    def opening(self, prompt: str) -> str:
        """The part of the reply that the prompt has already written. It is empty if no header is found."""
        turn = str(self._with_calls.truncate_past_last_anchor(prompt))
        return turn if len(turn) < len(prompt) else ""

    def parse(self, opening: str, text: str, tools: list[Json], is_complete: bool = True) -> Parsed:
        """Without `tools`, calls stay text. `is_complete`: the model ended the text itself. It never raises."""
        if not tools and self.form.marker and not self.reads_reasoning:
            return Parsed(text)
        try:
            with process.cpu_limit(_MAX_CPU_SECONDS):
                return self._typed(self._parse(opening, text, tools, is_complete), tools)
        except (Exception, process.OutOfTime):
            rest = self.parse(opening, text, [], is_complete) if tools else Parsed(text)
            return Parsed(rest.content, rest.reasoning, is_malformed=True)

    def _parse(self, opening: str, text: str, tools: list[Json], is_complete: bool) -> Parsed:
        content: list[str] = []
        reasoning: list[str] = []
        call_text: list[str] = []
        calls: list[Json] = []
        for event in self._events(opening, text, bool(tools)):
            kind, name = event["type"], event["field"]
            if name != "tool_calls":
                # The values would lack white space, and a later region would replace an earlier one.
                if kind == "region_chunk":
                    (reasoning if name in _REASONING_FIELDS else content).append(event["text"])
            elif kind == "region_chunk":
                call_text.append(event["text"])
            elif kind == "region_open":
                call_text.clear()
            else:
                parts = self.form.reader(event["value"])
                calls += [_checked_call(part) for part in parts if not isinstance(part, str)]
                content += [part for part in parts if isinstance(part, str)]
                if not is_complete and text.endswith("".join(call_text)):
                    raise ValueError("the call was cut, and may lack arguments")
        answer, thought = "".join(content).lstrip("\n" if reasoning else ""), "".join(reasoning)
        marker = self.marker if tools else None
        if marker and not calls and marker.search(text.replace(thought, "", 1)):
            raise ValueError("the text has the marker of a call, and no call")
        has_further_marker = bool(marker and marker.search(answer))
        return Parsed(answer.strip() if calls else answer, thought.strip(), calls, has_further_marker)

    def _typed(self, parsed: Parsed, tools: list[Json]) -> Parsed:
        schemas = {tool["function"]["name"]: tool["function"].get("parameters") for tool in tools}
        calls, do_fit = [], True
        for call in parsed.calls:
            types = ArgumentTypes(schemas.get(call["name"]) or {})
            calls.append(call | {"arguments": types.convert(call["arguments"])} if self._has_text_values else call)
            do_fit &= types.fit(calls[-1]["arguments"])
        return replace(parsed, calls=calls, is_mistyped=not do_fit)

    def _events(self, opening: str, text: str, with_calls: bool) -> Iterator[Json]:
        from transformers.utils.chat_parsing import ResponseParser

        parser = ResponseParser(self._with_calls if with_calls else self._without_calls, prefix=opening)
        for start in range(0, len(text), _PIECE_CHARACTERS):
            yield from parser.feed(text[start : start + _PIECE_CHARACTERS])
        yield from parser.finalize()[1]


def _checked_call(value: Json) -> Json:
    function = value.get("function", value)
    name, arguments = function["name"], function.get("arguments", {})
    if not (isinstance(name, str) and name and isinstance(arguments, dict)):
        raise ValueError("a call needs a name and an object of arguments")
    if "arguments" not in function and len(function) > 1:
        raise ValueError("the arguments have another key")
    call = {"name": name, "arguments": arguments}
    check_json(call)
    return call
