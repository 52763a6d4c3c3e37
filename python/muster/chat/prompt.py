"""Applies a chat template as lm-eval's `hf` backend does."""

import re
from collections.abc import Callable
from datetime import datetime
from typing import Any

from jinja2.exceptions import SecurityError, TemplateError

from muster.chat.images import ImagesRefused, render_with_images

Messages = list[dict[str, str]]

_DATE_CODES = [f"%{code}" for code in (*"aAbBcdDeFHIjmMpRSTuUwWxXyYzZ", "-d", "-m", "-H", "-I")]


class Prompt(str):
    """A rendered conversation. lm-eval passes it on as a request's context, which thus keeps its messages."""

    messages: Messages


def render_prompt(
    tokenizer: Any,
    messages: Messages,
    add_generation_prompt: bool | None,
    arguments: dict[str, Any],
    note: Callable[[str], None] | None,
    image_marker: re.Pattern[str] | None = None,
) -> Prompt:
    """If the template refuses the conversation and there is a `note`, this drops the system message and reports that.

    Without a generation prompt the last message is continued, unless the argument is None. It is then finished.
    An argument `strftime_now` such as "2025-01-01" replaces the clock behind the template's function of that name.
    The template's placeholders replace the matches of `image_marker`. With one, this may raise ImagesRefused.
    """
    if isinstance(arguments.get("strftime_now"), str):
        arguments = _with_fixed_clock(tokenizer, arguments)
    continues = add_generation_prompt is not None and not add_generation_prompt
    ending = {"add_generation_prompt": bool(add_generation_prompt), "continue_final_message": continues}

    def render(given: list[dict[str, Any]]) -> str:
        return str(tokenizer.apply_chat_template(given, tokenize=False, **ending, **arguments))

    try:
        text = render_with_images(render, messages, image_marker, arguments) if image_marker else render(messages)
    except TemplateError as error:
        others = [message for message in messages if message["role"] != "system"]
        if note is None or isinstance(error, SecurityError) or len(others) in (0, len(messages)):
            raise
        if image_marker and any(image_marker.search(one["content"]) for one in messages if one["role"] == "system"):
            raise ImagesRefused(f"it refuses a conversation whose system message has an image ({error})") from error
        note("the chat template refused a conversation, so it was rendered without the system message")
        return render_prompt(tokenizer, others, add_generation_prompt, arguments, note, image_marker)
    prompt = Prompt(text)
    prompt.messages = messages
    return prompt


def _with_fixed_clock(tokenizer: Any, arguments: dict[str, Any]) -> dict[str, Any]:
    """transformers passes no function to a template, so a macro before it takes the function's place."""
    others = {name: value for name, value in arguments.items() if name != "strftime_now"}
    template = tokenizer.get_chat_template(arguments.get("chat_template"), arguments.get("tools"))
    if "strftime_now" not in template:
        return others
    now = datetime.fromisoformat(arguments["strftime_now"])
    filters = "".join(f"|replace('{code}', '{now.strftime(code)}')" for code in _DATE_CODES)
    parts = f"{{% for part in format.split('%%') %}}{{{{ '' if loop.first else '%' }}}}{{{{ part{filters} }}}}"
    macro = f"{{% macro strftime_now(format) %}}{parts}{{% endfor %}}{{% endmacro %}}\n"
    return others | {"chat_template": macro + template}


def awaits_thinking(prompt: str, think_end_token: str | int | None, is_enabled: bool) -> bool:
    """Whether the model has yet to write the token. src/host/tasks/sampled_tasks.cc explains the rule."""
    if think_end_token is None:
        return False
    marker = think_end_token if isinstance(think_end_token, str) else "</think>"
    opening, trimmed = marker.replace("/", ""), prompt.rstrip(" \n")
    if isinstance(prompt, Prompt) and prompt.messages[-1]["role"] == "assistant":
        answer = prompt.messages[-1]["content"]
        return opening in answer and marker not in answer
    return not trimmed.endswith(marker) and (is_enabled or trimmed.endswith(opening))
