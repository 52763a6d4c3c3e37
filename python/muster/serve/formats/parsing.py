"""Splits a generated text into reasoning, content and calls, with transformers' response parser."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from muster.serve.json_text import check_json
from muster.serve.settings import Json
from muster.tasks import process

# The parser's time is quadratic in the length of a piece.
_PIECE_CHARACTERS = 1024
_MAX_CPU_SECONDS = 10.0
_REASONING_FIELDS = ("reasoning_content", "reasoning", "thinking")
_OPEN_TAG_AT_END = re.compile(r"(?:<[^<>/\s]{1,40}>|\[\w{1,40}\])\s*\Z")


@dataclass(frozen=True)
class Parsed:
    content: str
    reasoning: str = ""
    calls: list[Json] = field(default_factory=list)  # Each has a `name` and an object of `arguments`.
    is_malformed: bool = False  # `content` is then the reply as the model wrote it, without its reasoning.


class ReplyParser:
    def __init__(self, template: Json) -> None:
        """Raises ValueError for an invalid template."""
        from transformers.utils.chat_parsing.response_templates import load_response_template

        self._with_calls = load_response_template(template)
        others = {name: value for name, value in template["fields"].items() if name != "tool_calls"}
        self._without_calls = load_response_template(template | {"fields": others or {"content": {}}})

    def last_turn(self, conversation: str) -> str:
        """The text after the last header of the assistant, or all of it if there is none."""
        return str(self._with_calls.truncate_past_last_anchor(conversation))

    def opening(self, prompt: str) -> str:
        """The part of the reply that the prompt has already written, such as <think>."""
        if len(turn := self.last_turn(prompt)) < len(prompt):
            return turn
        tag = _OPEN_TAG_AT_END.search(prompt[-_PIECE_CHARACTERS:])
        return tag[0] if tag else ""

    def parse(self, opening: str, text: str, tools: list[Json], is_complete: bool = True) -> Parsed:
        """Without `tools`, calls stay text. `is_complete`: the model ended the text itself. It never raises."""
        try:
            with process.cpu_limit(_MAX_CPU_SECONDS):
                return self._parse(opening, text, tools, is_complete)
        except (Exception, process.OutOfTime):
            rest = self.parse(opening, text, [], is_complete) if tools else Parsed(text)
            return Parsed(rest.content, rest.reasoning, is_malformed=True)

    def _parse(self, opening: str, text: str, tools: list[Json], is_complete: bool) -> Parsed:
        content: list[str] = []
        reasoning: list[str] = []
        call_text: list[str] = []
        calls: list[Json] = []
        for event in self._events(opening, text, tools):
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
                calls += map(_checked_call, event["value"] if isinstance(event["value"], list) else [event["value"]])
                if not is_complete and text.endswith("".join(call_text)):
                    raise ValueError("the call was cut, and may lack arguments")
        answer = "".join(content).lstrip("\n" if reasoning else "")
        return Parsed(answer.strip() if calls else answer, "".join(reasoning).strip(), calls)

    def _events(self, opening: str, text: str, tools: list[Json]) -> Iterator[Json]:
        from transformers.utils.chat_parsing import ResponseParser

        parser = ResponseParser(self._with_calls if tools else self._without_calls, prefix=opening, tools=tools)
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
