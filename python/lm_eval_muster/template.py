"""Applies the model's chat template for the plugin, and finds its notes and its end of turn."""

import functools
import json
from collections.abc import Callable, Mapping
from typing import Any

import jinja2

from lm_eval_muster.errors import MusterError
from lm_eval_muster.source import ModelSource
from muster.chat.notes import TemplateNotes, notes_on_adapter, notes_on_marker
from muster.chat.prompt import Messages, render_prompt
from muster.chat.tokens import TokenLookup, TurnEnd, end_tokens_in, find_turn_end, lookup_in


class PluginTemplate:
    """The counterpart of muster.tasks.template.ChatTemplate. It loads the tokenizer when it is first used."""

    def __init__(self, source: ModelSource, arguments: dict[str, Any], think_end_token: str | int | None) -> None:
        self._source, self._arguments, self._think_end_token = source, arguments, think_end_token
        self._has_new_prompts = False

    def __call__(self, messages: Messages, add_generation_prompt: bool) -> str:
        try:
            prompt = self._render(messages, add_generation_prompt, self._arguments, self._notes.add)
        except jinja2.TemplateError as error:
            raise MusterError(f"the chat template of {self._source.name} failed: {error}") from error
        self._notes.see(messages, add_generation_prompt, prompt)
        self._has_new_prompts = True
        return prompt

    def take_notes(self) -> list[str]:
        """The notes on the prompts since the last call."""
        if not self._has_new_prompts:
            return []
        self._has_new_prompts = False
        is_chosen = "chat_template" in self._arguments
        return self._notes.take() + ([] if is_chosen else notes_on_adapter(self._text, self._adapter_template))

    def generation_notes(self, prompt: str) -> list[str]:
        on_marker = notes_on_marker(self._think_end_token, prompt, self._look_up)
        return on_marker + ([self.turn_end.note] if self.turn_end else [])

    @functools.cached_property
    def turn_end(self) -> TurnEnd | None:
        def model_end_tokens() -> set[int]:
            if self._source.identity["gguf_file"]:  # The pool reads no settings beside such a file.
                return set()
            return end_tokens_in(self._settings("generation_config.json"), lambda: self._settings("config.json"))

        def render(messages: Messages) -> str:
            return self._render(messages, None, self._arguments, lambda _: None)

        return find_turn_end(render, self._source.tokenizer.eos_token, self._look_up, model_end_tokens)

    @functools.cached_property
    def _text(self) -> str:
        own = self._arguments.get("chat_template") or self._source.tokenizer.chat_template
        if own:
            return str(own.get("default", "") if isinstance(own, dict) else own)
        remedy = "remove --apply_chat_template"
        if self._adapter_template:
            remedy = "to use the adapter's, also name the adapter as tokenizer= in --model_args"
        raise MusterError(f"{self._source.name} has no chat template; {remedy}")

    @functools.cached_property
    def _notes(self) -> TemplateNotes:
        return TemplateNotes(self._text, self._arguments, self._render)

    @functools.cached_property
    def _look_up(self) -> TokenLookup:
        return lookup_in(self._source.tokenizer)

    @functools.cached_property
    def _adapter_template(self) -> str:
        if not self._source.identity["peft"]:
            return ""
        own = self._source.text_of("chat_template.jinja", "peft")
        found = own or self._settings("tokenizer_config.json", "peft").get("chat_template")
        if isinstance(found, list):
            found = next((one.get("template") for one in found if one.get("name") == "default"), "")
        return found if isinstance(found, str) else ""

    def _settings(self, file: str, part: str = "pretrained") -> dict[str, Any]:
        try:
            settings = json.loads(self._source.text_of(file, part))
        except ValueError:
            return {}
        return settings if isinstance(settings, dict) else {}

    def _render(
        self,
        messages: Messages,
        add_generation_prompt: bool | None,
        arguments: Mapping[str, Any],
        note: Callable[[str], None],
    ) -> str:
        return render_prompt(self._source.tokenizer, messages, add_generation_prompt, dict(arguments), note)
