"""Finds the token with which a chat template ends the assistant's turn. The plugin and muster-lm-eval share it."""

import functools
import re
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from typing import Any, NamedTuple

from muster.chat.prompt import Messages

# What a template's token looks like: <|im_end|>, <end_of_turn>, </s> or [/INST].
TOKEN = re.compile(r"<[^<>\s]{1,40}>|\[/?[A-Z_|]{3,40}\]|\[\|\w{1,40}\|\]")
_TOKENS_IN_A_ROW = re.compile(rf"(?:\s*(?:{TOKEN.pattern})){{0,8}}")
_ANSWER, _REASONING = "Answer7x", "Reason7x"
_MAX_MARKER_BYTES = 100  # As in src/wire/generation_limits.h.
_EXCHANGE = [{"role": "user", "content": "Question"}, {"role": "assistant", "content": _ANSWER}]


class Token(NamedTuple):
    id: int
    is_special: bool  # A generated text omits it.


TokenLookup = Callable[[str], Token | None]  # None: the text is not one token.


@dataclass(frozen=True)
class TurnEnd:
    """An end of turn at which the model would not stop by itself. Without an `id`, the model spells out the text."""

    text: str
    id: int | None

    def add_to(self, request: dict[str, Any]) -> None:
        """Changes a `generate_until` request of `muster ask`."""
        if self.id is not None:
            request["end_tokens"] = [self.id]
        elif self.text not in request["until"]:
            request["until"] = [*request["until"], self.text]

    @property
    def note(self) -> str:
        return (
            f"texts stop at {self.text}, which ends a turn of the chat template but is not an end token of the model; "
            "lm-eval may generate past it"
        )


def find_turn_end(
    render: Callable[[Messages], str],
    end_text: str | None,
    look_up: TokenLookup,
    model_end_tokens: Callable[[], Collection[int]],
) -> TurnEnd | None:
    """None if the model stops there anyway, or if no token ends the turn.

    `render` gives a finished conversation, and `end_text` is the tokenizer's end token. The other two functions may
    read files, and are called only if the template does not use that token.
    """
    last = _around_answer(render, _EXCHANGE)[1]
    if end_text and last.lstrip().startswith(end_text):
        return None
    final, inner = _leading_tokens(last), _leading_tokens(_around_answer(render, [*_EXCHANGE, _EXCHANGE[0]])[1])
    # Phi-3 adds a token at the very end. gpt-oss ends inner turns like its analysis. GLM has only the next header.
    ends = [token for token in final if token in inner] or final[:1] or inner[:1]
    between = _between_thinking_and_answer(render)
    ends = [token for token in ends if token not in between]
    if not ends or end_text in ends:
        return None
    known = {token.id: text for text in ends if (token := look_up(text))}
    if not known:
        return TurnEnd(ends[0], None)
    if known.keys() & model_end_tokens():
        return None
    first = next(iter(known))
    return TurnEnd(known[first], first)


def find_thinking_end(render: Callable[[Messages], str]) -> str:
    """What the template writes between a reply's thinking and its answer. Empty if it shows no thinking."""
    _, found, between = _before_answer_with_thinking(render).rpartition(_REASONING)
    return between.strip().encode()[-_MAX_MARKER_BYTES:].decode(errors="ignore") if found else ""


def end_tokens_in(generation_config: Mapping[str, Any], config: Callable[[], Mapping[str, Any]]) -> set[int]:
    """As src/host/model/generation_config.cc reads them. `generation_config` is empty if the model has no such file."""
    settings = generation_config or config()
    ids = settings.get("eos_token_id")
    if ids is None and not generation_config and isinstance(inner := settings.get("text_config"), dict):
        ids = inner.get("eos_token_id")
    return {one for one in (ids if isinstance(ids, list) else [ids]) if type(one) is int}


def control_tokens(template: str, added: Mapping[str, bool]) -> list[str]:
    """The texts that could end or begin a turn. `added` says whether each of the tokenizer's added tokens is special.

    A template may also mark its turns with ordinary text, such as <|user|>. Its <think> or <tools> mark none.
    """
    spelled = (token for token in TOKEN.findall(template) if re.search(r"[\[|\uff5c_]", token))
    return sorted({*spelled, *(text for text, is_special in added.items() if is_special and text.strip())})


def lookup_in(tokenizer: Any) -> TokenLookup:
    vocabulary = functools.cache(tokenizer.get_vocab)

    def look_up(text: str) -> Token | None:
        found = vocabulary().get(text)
        return None if found is None else Token(found, not tokenizer.decode([found], skip_special_tokens=True))

    return look_up


def _around_answer(render: Callable[[Messages], str], messages: Messages) -> tuple[str, str]:
    try:
        before, found, after = render(messages).rpartition(_ANSWER)
    except Exception:  # The template need not accept this conversation.
        return "", ""
    return before, after if found else ""


def _before_answer_with_thinking(render: Callable[[Messages], str]) -> str:
    thought = dict.fromkeys(("reasoning", "reasoning_content", "thinking"), _REASONING)
    return _around_answer(render, [_EXCHANGE[0], _EXCHANGE[1] | thought])[0]


def _between_thinking_and_answer(render: Callable[[Messages], str]) -> str:
    """A text that stopped at a token of this part would have no answer, as with Solar Open and Kimi K3."""
    before = _before_answer_with_thinking(render)
    if _REASONING in before:
        return before.rpartition(_REASONING)[2]
    return "<|end|>" if "<|start|>assistant" in before else ""  # Harmony's analysis, which a template may omit.


def _leading_tokens(text: str) -> list[str]:
    run = _TOKENS_IN_A_ROW.match(text)
    return TOKEN.findall(run[0]) if run else []
