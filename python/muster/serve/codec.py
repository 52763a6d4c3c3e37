"""Turns a client's input into a request of `muster ask`, and the answer into a reply. It runs in a child process."""

import re
from dataclasses import dataclass, replace

from muster.chat.prompt import awaits_thinking
from muster.serve.errors import ApiError, unsupported
from muster.serve.formats.conversation import render_chat
from muster.serve.formats.parsing import Parsed
from muster.serve.formats.reply_format import ReplyFormat, find_reply_format
from muster.serve.model_files import ModelFiles
from muster.serve.request import Chat, Text
from muster.serve.settings import Json, ModelSettings

_DEFAULTS = {"temperature": 1, "top_k": 0, "max_tokens": 32_768, "until": []}
_MAX_GENERATED_TOKENS = 131_072  # As in src/eval/generation_settings.h.
_MAX_PROMPT_BYTES = 8 << 20  # As in src/wire/job_limits.h.
_USUAL_THINK_END = "</think>"


@dataclass(frozen=True)
class Reading:
    """What `Codec.read` needs to know of the request."""

    stops: list[str]
    think_end: str = ""  # Stop strings count only after it.
    keeps_special_tokens: bool = False
    opening: str | None = None  # See ReplyParser.opening. None: the reply is not parsed.
    tools: list[Json] | None = None
    max_calls: int | None = None


@dataclass(frozen=True)
class Prepared:
    request: Json  # Without `repeat`.
    prompt_tokens: int
    reading: Reading


@dataclass(frozen=True)
class Description:
    context_tokens: int
    notes: list[str]


class Codec:
    def __init__(self, settings: ModelSettings, pin: Json) -> None:
        self._name = settings.name
        self._files = ModelFiles(settings, pin)
        self._tokenizer = tokenizer = self._files.tokenizer
        # The pool applies the model's other settings itself, but its fallbacks for these are those of transformers.
        own = {name: value for name, value in pin["generation"].items() if name in _DEFAULTS and value is not None}
        if limit := self._files.max_new_tokens():
            own["max_tokens"] = limit
        self._defaults = _DEFAULTS | own | settings.defaults
        self._template, self._tool_template = (self._files.chat_template(with_tools) for with_tools in (False, True))
        self._enables_thinking = settings.template_arguments.get("enable_thinking")
        marker = settings.think_end_token
        if not marker and self._template and _USUAL_THINK_END in self._template.text:
            marker = _USUAL_THINK_END
        self._think_end_token = int(marker) if marker.isdecimal() else marker
        self._think_end: str = tokenizer.decode([int(marker)]) if marker.isdecimal() else marker
        self._format = ReplyFormat()
        if self._tool_template:
            own_format = getattr(tokenizer, "response_template", None)
            self._format = find_reply_format(
                self._tool_template, settings.response_template, own_format, self._think_end
            )
        self._turn_end = self._template.turn_end if self._template else None
        special = [token.content for token in tokenizer.added_tokens_decoder.values() if token.special]
        self._special_token = re.compile("|".join(map(re.escape, sorted(special, key=len, reverse=True))))

    def describe(self) -> Description:
        notes = [self._format.warning] if self._format.warning else []
        if not self._template:
            notes.append("it has no chat template, so only /v1/completions works")
        return Description(self._files.context_tokens, notes)

    def prepare(self, given: Chat | Text, settings: Json) -> Prepared:
        prompt = self._render(given) if isinstance(given, Chat) else given.prompt
        param = "messages" if isinstance(given, Chat) else "prompt"
        if len(prompt.encode()) > _MAX_PROMPT_BYTES:
            raise ApiError(f"the prompt is longer than {_MAX_PROMPT_BYTES} bytes", param, "context_length_exceeded")
        tokens, context = self._files.count_tokens(prompt), self._files.context_tokens
        if tokens >= context:
            message = (
                f"This model's maximum context length is {context} tokens. However, the prompt has {tokens} tokens"
            )
            raise ApiError(f"{message}, which leaves no room for a reply.", param, "context_length_exceeded")
        request = {"kind": "generate_until", "context": str(prompt), **self._defaults, **settings}
        # Otherwise an engine would cut the prompt to make room.
        request["max_tokens"] = min(request["max_tokens"], context - tokens, _MAX_GENERATED_TOKENS)
        request["do_sample"] = request["temperature"] != 0
        is_enabled = isinstance(given, Chat) and given.template_arguments.get("enable_thinking", self._enables_thinking)
        thinks = bool(self._think_end) and awaits_thinking(prompt, self._think_end, is_enabled is True)
        if thinks:
            request["think_end_token"] = self._think_end_token
        if isinstance(given, Chat) and (end := self._turn_end):
            key, value = ("until", end.text) if end.id is None else ("end_tokens", end.id)
            request[key] = [*dict.fromkeys([*request.get(key, []), value])]
        reading = Reading(request["until"], self._think_end if thinks else "")
        if isinstance(given, Text):
            reading = replace(reading, keeps_special_tokens=given.keeps_special_tokens)
        elif parser := self._format.parser:
            tools = given.tools if given.max_calls != 0 else []
            reading = Reading(reading.stops, reading.think_end, True, parser.opening(prompt), tools, given.max_calls)
        return Prepared(request, tokens, reading)

    def read(self, reading: Reading, response: Json) -> Parsed:
        """`response` is that of a line `answer`."""
        if context := response.get("cut_to"):
            message = f"This model's maximum context length is {context} tokens, so an engine had to cut the prompt"
            raise ApiError(f"{message}; set max_length={context} in --model_args", None, "context_length_exceeded")
        text, ids, is_complete = response["text"], response["token_ids"], response["ending"] == "end_token"
        if reading.keeps_special_tokens and ids:  # `text` lacks them.
            text = self._tokenizer.decode(ids[:-1] if is_complete else ids, clean_up_tokenization_spaces=False)
        text = _before_stop(text, reading)
        if reading.opening is None or not self._format.parser:
            return Parsed(text)
        parsed = self._format.parser.parse(reading.opening, text, reading.tools or [], is_complete)
        content = parsed.content if parsed.is_malformed else self._special_token.sub("", parsed.content)
        return replace(parsed, content=content, calls=parsed.calls[: reading.max_calls])

    def _render(self, chat: Chat) -> str:
        template = self._tool_template if chat.tools else self._template
        if not template:
            raise ApiError(f"{self._name} has no chat template; use /v1/completions", "model", "unsupported_model")
        if chat.tools and not self._format.has_calls:
            reason = f"the chat template of {self._name} has no format of calls that muster can read"
            raise unsupported("tools", f"{reason}; describe one with --response_template")
        return render_chat(template, chat)


def _before_stop(text: str, reading: Reading) -> str:
    thinking, marker, answer = text.partition(reading.think_end) if reading.think_end else ("", "", text)
    start = len(answer) - len(answer.lstrip()) if marker else 0  # The engines skip the blank lines after the thinking.
    found = [position for stop in reading.stops if (position := answer.find(stop, start)) >= 0]
    return thinking + marker + answer[: min(found, default=len(answer))]
