"""OpenAI's replies, whole and as the chunks of a stream."""

import json
import time
from collections.abc import Iterator
from dataclasses import dataclass

from muster.api.program import Event
from muster.serve.formats.parsing import Parsed
from muster.serve.inputs.settings import Json


@dataclass(frozen=True)
class Choice:
    parsed: Parsed
    call_ids: list[str]
    answers: list[Event]  # The lines of `muster ask` that it was made from.
    retries: int

    @property
    def finish_reason(self) -> str:
        return "length" if self.parsed.is_cut else "tool_calls" if self.parsed.calls else "stop"

    def message(self) -> Json:
        parsed = self.parsed
        message: Json = {"role": "assistant", "content": parsed.content or (None if parsed.calls else "")}
        if parsed.reasoning:
            message["reasoning"] = message["reasoning_content"] = parsed.reasoning
        if parsed.calls:
            functions = (
                call | {"arguments": json.dumps(call["arguments"], ensure_ascii=False)} for call in parsed.calls
            )
            message["tool_calls"] = [
                {"id": call_id, "type": "function", "function": function}
                for call_id, function in zip(self.call_ids, functions, strict=True)
            ]
        return message


@dataclass(frozen=True)
class Completion:
    id: str
    choices: list[Choice]
    prompt_tokens: int

    def body(self, model: str, is_chat: bool) -> Json:
        choices = [
            _choice(index, one.finish_reason, {"message": one.message()} if is_chat else {"text": one.parsed.content})
            for index, one in enumerate(self.choices)
        ]
        head = self._head(model, "chat.completion" if is_chat else "text_completion")
        return head | {"choices": choices, "usage": self._usage()}

    def chunks(self, model: str, is_chat: bool, with_usage: bool) -> Iterator[Json]:
        """A text is known only once it is checked, so one chunk has all of it."""
        head = self._head(model, "chat.completion.chunk" if is_chat else "text_completion")
        for index, one in enumerate(self.choices):
            delta = one.message()
            for number, call in enumerate(delta.get("tool_calls", [])):
                call["index"] = number
            first: Json = {"delta": delta} if is_chat else {"text": one.parsed.content}
            last: Json = {"delta": {}} if is_chat else {"text": ""}
            yield head | {"choices": [_choice(index, None, first)]}
            yield head | {"choices": [_choice(index, one.finish_reason, last)]}
        if with_usage:
            yield head | {"choices": [], "usage": self._usage()}

    def _head(self, model: str, kind: str) -> Json:
        prefix = "cmpl" if kind == "text_completion" else "chatcmpl"
        return {"id": f"{prefix}-{self.id}", "object": kind, "created": int(time.time()), "model": model}

    def _usage(self) -> Json:
        generated = sum(answer["responses"][0]["tokens"] for choice in self.choices for answer in choice.answers)
        total = self.prompt_tokens + generated
        return {"prompt_tokens": self.prompt_tokens, "completion_tokens": generated, "total_tokens": total}


def _choice(index: int, finish_reason: str | None, content: Json) -> Json:
    return {"index": index, **content, "logprobs": None, "finish_reason": finish_reason}
