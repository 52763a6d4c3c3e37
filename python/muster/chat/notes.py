"""Finds what a chat template silently does to a run's prompts. The plugin and muster-lm-eval share it."""

import contextlib
import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from muster.chat.prompt import Messages
from muster.chat.tokens import TOKEN, TokenLookup

# Renders messages, with or without a generation prompt, with the user's arguments, and reports notes.
Render = Callable[[Messages, bool, Mapping[str, Any], Callable[[str], None]], str]

# These bound the extra renderings of one task, whatever its size.
_MAX_SHAPES = 16
_MAX_ARGUMENTS = 16
# A file may have been prepared for another model.
_TURN_OPENINGS = (
    "<|im_start|>",
    "<|start_header_id|>",
    "<start_of_turn>",
    "<|turn>",
    "<|start|>",
    "<|user|>",
    "<\uff5cUser\uff5c>",
    "[INST]",
)
# A prompt may well mention tags such as <think>, <answer> or <s>.
_CONTROL_TOKEN = re.compile(r"(?!.*(?:think|tool))(?:<.*[|\uff5c_].*>|\[.*\])", re.IGNORECASE)
_MAX_TOKENS = 32
_MAX_NAME_CHARACTERS = 40


class TemplateNotes:
    """Call `see` with each conversation of a task, and then `take`.

    Only the first conversation of each shape, which its roles determine, is rendered again. `text` is the template,
    and `arguments` are the user's chat_template_args.
    """

    _idle: list[str]
    _found_token: str

    def __init__(self, text: str, arguments: Mapping[str, Any], render: Render) -> None:
        self._text, self._arguments, self._render = text, arguments, render
        self._find_token = _pattern_of(_TURN_OPENINGS).search
        self._begin_task()

    def add(self, note: str) -> None:
        self._notes[note] = None

    def see(self, messages: Messages, add_generation_prompt: bool, prompt: str) -> None:
        """`prompt` is what the template made of the messages."""
        roles = [message["role"] for message in messages if message.get("content")]
        shape = (*roles[:2], *roles[-2:], min(roles.count("system"), 2), frozenset(roles))
        if shape not in self._shapes and len(self._shapes) < _MAX_SHAPES:
            self._shapes.add(shape)
            with contextlib.suppress(Exception):  # The template need not accept placeholders.
                self._check_messages(messages, add_generation_prompt)
            self._idle = [name for name in self._idle if self._is_idle(name, messages, add_generation_prompt, prompt)]
        if not self._found_token:
            contents = (str(one.get("content")) for one in messages if one["role"] != "assistant")
            self._found_token = next((found[0] for found in map(self._find_token, contents) if found), "")

    def take(self) -> list[str]:
        """The notes on the conversations since the last call."""
        notes = list(self._notes)
        if self._found_token:
            notes.append(
                f"a prompt already contains the template token {self._found_token}, so it is wrapped twice; "
                "remove such tokens, or pass --apply_chat_template false"
            )
        if self._shapes and self._idle:
            names = ", ".join(name[:_MAX_NAME_CHARACTERS] for name in self._idle[:4])
            more = f" and {len(self._idle) - 4} more" if self._idle[4:] else ""
            notes.append(f"the chat template ignores {names}{more}; check the name and the value, or remove it")
        if self._shapes:
            notes += self._notes_on_date()
        self._begin_task()
        return notes

    def _begin_task(self) -> None:
        self._notes: dict[str, None] = {}  # An ordered set.
        self._shapes: set[object] = set()
        self._idle = [name for name in self._arguments if name != "chat_template"][:_MAX_ARGUMENTS]
        self._found_token = ""

    def _check_messages(self, messages: Messages, add_generation_prompt: bool) -> None:
        """A template may trim or rewrite a message, so this looks for placeholders instead of the real contents."""
        marked = [one | {"content": f"M{index}x"} if one.get("content") else one for index, one in enumerate(messages)]
        refusals: list[str] = []
        prompt = self._render(marked, add_generation_prompt, self._arguments, refusals.append)
        shown = set(re.findall(r"M\d+x", prompt))
        lost = {one["role"] for one in marked if one.get("content") and one["content"] not in shown}
        for role in sorted(lost - ({"system"} if refusals else set()))[:2]:
            self.add(
                f"the chat template leaves out a message with the role {role[:_MAX_NAME_CHARACTERS]}, so the model "
                "never sees it; move its text into the user's message"
            )
        own = [token for token in dict.fromkeys(TOKEN.findall(prompt)) if _CONTROL_TOKEN.fullmatch(token)]
        self._find_token = _pattern_of([*_TURN_OPENINGS, *own[:_MAX_TOKENS]]).search

    def _is_idle(self, name: str, messages: Messages, add_generation_prompt: bool, prompt: str) -> bool:
        """Leaving the argument out proves nothing, because its value may be the template's default."""
        value = self._arguments[name]
        others = {key: self._arguments[key] for key in self._arguments if key != name}
        variants = [others]
        if not isinstance(value, list | dict):  # transformers itself checks the form of `tools`.
            variants.append(others | {name: not value if isinstance(value, bool) else "other"})
        try:
            return all(self._render(messages, add_generation_prompt, one, lambda _: None) == prompt for one in variants)
        except Exception:
            return False

    def _notes_on_date(self) -> list[str]:
        has_argument = re.search(r"\bdate_string\b", self._text) is not None
        is_fixed = self._arguments.get("strftime_now") or (has_argument and self._arguments.get("date_string"))
        if "strftime_now" not in self._text or is_fixed:
            return []
        note = "the chat template reads the date, so its prompts can change from day to day"
        argument = "date_string" if has_argument else "strftime_now to a date such as 2025-01-01"
        return [f"{note}; to keep them equal, set {argument} in chat_template_args"]


def notes_on_adapter(used: str, of_adapter: str | None) -> list[str]:
    """The arguments are templates. None: the adapter's files cannot be read here."""
    remedy = "as in lm-eval; to use it, also name the adapter as tokenizer= in --model_args"
    if of_adapter is None:
        return [f"any chat template of the adapter is not used, {remedy}"]
    differs = of_adapter.strip() not in ("", used.strip())
    return [f"the adapter has its own chat template, which is not used, {remedy}"] if differs else []


def hidden_thinking_end(marker: str | int | None, prompt: str, look_up: TokenLookup) -> int | None:
    """The marker's id, if only that reveals unfinished thinking.

    src/eval/thinking.cc expects to see the opening of a marker such as </think>, unless the prompt ends with it.
    """
    if not isinstance(marker, str) or not re.fullmatch(r"</[^<>/]+>", marker):
        return None
    opening = marker.replace("/", "")
    if prompt.rstrip().endswith((opening, marker)):
        return None
    start, end = look_up(opening), look_up(marker)
    return end.id if start and start.is_special and end else None


def notes_on_marker(marker: str | int | None, prompt: str, look_up: TokenLookup) -> list[str]:
    if (end_id := hidden_thinking_end(marker, prompt, look_up)) is None:
        return []
    return [
        f"{str(marker).replace('/', '')} is a special token, which a stored text omits, so unfinished thinking counts "
        f"as an answer; pass think_end_token={end_id} instead"
    ]


def _pattern_of(tokens: Iterable[str]) -> re.Pattern[str]:
    return re.compile("|".join(map(re.escape, tokens)))
