"""The layout of one model's replies: its thinking, and then an answer or calls."""

import re
from dataclasses import dataclass, field, replace

from muster.serve.formats.parsing import Parsed, ReplyParser
from muster.serve.inputs.settings import Json
from muster.thinking import Thinking


@dataclass(frozen=True)
class Start:
    """What the prompt has already written of a reply."""

    is_thinking: bool = False
    opening: str = ""  # See ReplyParser.opening.


@dataclass(frozen=True)
class ReplyFormat:
    name: str = ""  # Of the format of calls. Empty: calls cannot be read.
    parsers: list[ReplyParser] = field(default_factory=list)  # A later one may find a call that an earlier one missed.
    thinking: Thinking | None = None
    expects_thinking: bool = False  # Otherwise the model merely could think.
    # What the chat template writes between the thinking and an answer, and around the name of the first call.
    before_answer: str = ""
    before_name: str = ""
    after_name: str = ""
    warning: str = ""

    @property
    def call_marker(self) -> re.Pattern[str] | None:
        return self.parsers[-1].marker if self.parsers else None

    def start_of(self, prompt: str, prefilled: str = "") -> Start:
        opening = self.parsers[0].opening(prompt) if self.parsers else ""
        if self.thinking and self.thinking.is_left_open(prompt, prefilled):
            return Start(True, opening or self.thinking.opening)
        return Start(False, opening)

    def answer_start(self, start: Start, text: str) -> int | None:
        """As Thinking.answer_start."""
        return self.thinking.answer_start(text, start.is_thinking, self.call_marker) if self.thinking else 0

    def parse(self, start: Start, text: str, tools: list[Json], is_complete: bool = True, known: int = 0) -> Parsed:
        """As ReplyParser.parse. With `known`, the thinking ends within so many characters."""
        at = self.answer_start(start, text[:known] if known else text)
        thought, answer = (text, "") if at is None else (text[:at], text[at:].lstrip() if at else text)
        results = []
        for parser in self.parsers:
            if parser.reads_reasoning:
                parsed = parser.parse(start.opening, text, tools, is_complete)
            if not parser.reads_reasoning or (self.thinking and thought and self.thinking.end in parsed.content):
                parsed = self._parse_parts(parser, thought, answer, tools, is_complete)
            if parsed.calls or not tools:
                return parsed
            results.append(parsed)
        return max(results, key=lambda one: one.is_malformed, default=Parsed(answer, self._reasoning(thought)))

    def _parse_parts(
        self, parser: ReplyParser, thought: str, answer: str, tools: list[Json], is_complete: bool
    ) -> Parsed:
        parsed = replace(parser.parse("", answer, tools, is_complete), reasoning=self._reasoning(thought))
        early = parser.marker.search(thought) if tools and parser.marker else None
        if not (early and self.thinking) or parsed.calls or parsed.is_malformed:
            return parsed
        # The model began its call without ending its thinking.
        rest = parser.parse("", thought[early.start() :].removesuffix(self.thinking.end) + answer, tools, is_complete)
        if rest.calls:
            return replace(rest, reasoning=self._reasoning(thought[: early.start()]))
        return replace(parsed, is_malformed=not answer)

    def _reasoning(self, thought: str) -> str:
        return self.thinking.without_markers(thought) if self.thinking else ""
