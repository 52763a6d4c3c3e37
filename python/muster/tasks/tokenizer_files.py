"""Reads a model's chat template and special tokens as plain data.

AutoTokenizer would pass the model's settings to a class of the model's choice, and some settings name files to open.
"""

import contextlib
import functools
import json
import os
import re
from pathlib import Path
from typing import Any

from muster.chat.dependencies import dependencies
from muster.chat.gguf_metadata import CONTROL_TOKEN, USER_TOKEN, GgufError, GgufMetadata, GgufSource, read_gguf_metadata
from muster.chat.tokens import Token, end_tokens_in
from muster.tasks.errors import Code, TaskError
from muster.tasks.hub import http_status, is_refusal
from muster.tasks.request import TokenizerSource

_MAX_FILE_BYTES = 32 << 20
_TOKEN_ID_LIMIT = 1 << 21  # As in src/eval/generation_settings.h.
_PROCESSOR_FILES = ("processor_config.json", "chat_template.json")  # In transformers' order of precedence.
_RELATIVE_PATH = re.compile(r"\w[\w.+=-]*(/\w[\w.+=-]*)*")


class TokenizerFiles:
    """With `hub_only`, the name never means a directory of this machine. A source with `files` has no others."""

    def __init__(self, source: TokenizerSource, hub_only: bool) -> None:
        if not source.name:
            raise TaskError(Code.UNSUPPORTED, "the model's chat template is not on the Hub", needs_client=True)
        self._source = source
        self._uncached: list[str] = []  # In offline mode, the files that may exist on the Hub.
        self._is_directory = not hub_only and os.path.isdir(source.name)
        parts = (source.name, source.revision or "main", source.subfolder.rstrip("/") or "top")
        if not source.files and not self._is_directory and not all(map(_RELATIVE_PATH.fullmatch, parts)):
            message = f"cannot read the chat template of '{source.name}': invalid repository, revision or subfolder"
            raise TaskError(Code.INVALID, message, needs_client=True)
        self.gguf: GgufMetadata | None = None  # Such a file takes the place of all others.
        if source.gguf_file and not source.files:
            file = GgufSource(source.name, source.revision, source.subfolder, source.gguf_file)
            self.gguf = _read_gguf(file, self._is_directory)
        self._settings = self.gguf.tokenizer_config() if self.gguf else self._object("tokenizer_config.json")

    def template(self, name: str, has_images: bool = False) -> str:
        """Empty if the model has no template of this name. With images, the processor's files come first."""
        if not re.fullmatch(r"\w[\w.-]*", name):
            return ""
        for settings in _PROCESSOR_FILES if has_images else ():
            if own := _template_in(self._object(settings).get("chat_template"), name):
                return own
        file = "chat_template.jinja" if name == "default" else f"additional_chat_templates/{name}.jinja"
        return self._text(file) or _template_in(self._settings.get("chat_template"), name)

    def settings_in(self, file: str) -> dict[str, Any]:
        """Empty if there is no such file."""
        return self._object(file)

    def check_complete(self, wanted: str = "chat template") -> None:
        """Fails if a file that was looked for may be missing only because of offline mode."""
        if self._uncached:
            file, name = self._uncached[0], self._source.name
            message = f"{name} has no {wanted} in the Hugging Face cache; unset HF_HUB_OFFLINE to look for {file}"
            raise TaskError(Code.NOT_FOUND, message, needs_client=True)

    def special_tokens(self) -> dict[str, str | None]:
        """By names such as `bos_token`. None: the model declares that it has no such token."""
        settings = self._settings
        if "added_tokens_decoder" not in settings:
            settings = settings | self._object("special_tokens_map.json")
        named = {name: value for name, value in settings.items() if name.endswith("_token")}
        for key in ("model_specific_special_tokens", "extra_special_tokens"):
            if isinstance(settings.get(key), dict):
                named |= {name: value for name, value in settings[key].items() if name.endswith("_token")}
        texts = {name: value.get("content") if isinstance(value, dict) else value for name, value in named.items()}
        return {name: text for name, text in texts.items() if isinstance(text, str | None)}

    def added_token(self, text: str) -> Token | None:
        """None if the tokenizer has no such added token, or its files do not tell."""
        if self.gguf and text in self.gguf.tokens:
            index = self.gguf.tokens.index(text)
            return Token(index, self.gguf.token_types.get(index) == CONTROL_TOKEN)
        listed = self._settings.get("added_tokens_decoder")
        entries = listed.items() if isinstance(listed, dict) else ()
        own = [entry | {"id": key} for key, entry in entries if isinstance(entry, dict)]
        found = _find_token(text, own) or _find_token(text, self._added_tokens)
        # src/client/template_files.cc leaves out the numbered tokens that the template does not spell out.
        is_excerpt = bool(self._source.files) and "omits_numbered_tokens" in self._optional("tokenizer.json")
        if not found and is_excerpt and re.search("[0-9]", text):
            message = f"the chat template of {self._source.name} composes the token {text}, which the job does not list"
            raise TaskError(Code.UNSUPPORTED, message, needs_client=True)
        return found

    def added_tokens(self) -> dict[str, bool]:
        """Whether each is special, by its text."""
        added = {text: True for text in self.special_tokens().values() if text}
        if self.gguf:
            types = ((text, self.gguf.token_types.get(index)) for index, text in enumerate(self.gguf.tokens))
            return {text: kind == CONTROL_TOKEN for text, kind in types if kind in (CONTROL_TOKEN, USER_TOKEN)} | added
        listed = self._settings.get("added_tokens_decoder")
        entries = [*(listed.values() if isinstance(listed, dict) else ()), *self._added_tokens]
        named = (entry for entry in entries if isinstance(entry, dict) and isinstance(entry.get("content"), str))
        return {entry["content"]: entry.get("special") is True for entry in named} | added

    def end_tokens(self) -> set[int]:
        """The ids at which the model's settings end a text."""
        return end_tokens_in(self._optional("generation_config.json"), lambda: self._optional("config.json"))

    def max_new_tokens(self) -> int:
        """0 if generation_config.json does not state it."""
        limit = self._optional("generation_config.json").get("max_new_tokens")
        return limit if type(limit) is int and limit > 0 else 0

    def context_length(self) -> int:
        """In tokens. 0 if config.json does not state it."""
        if self.gguf:
            return self.gguf.context_length
        config = self._optional("config.json")
        parts = [part for part in (config.get("text_config"), config) if isinstance(part, dict)]
        lengths = (part.get(key) for part in parts for key in ("n_positions", "max_position_embeddings", "n_ctx"))
        return next((length for length in lengths if isinstance(length, int)), 0)

    @functools.cached_property
    def _added_tokens(self) -> list[Any]:
        """transformers 5 lists them only in this file, which is large."""
        entries = self._optional("tokenizer.json").get("added_tokens")
        return entries if isinstance(entries, list) else []

    def _optional(self, file: str) -> dict[str, Any]:
        """A file that is damaged or too large counts as absent. An unreachable Hub must not change the requests."""
        try:
            return self._object(file)
        except TaskError as error:
            if error.code != Code.INVALID:
                raise
            return {}

    def _object(self, file: str) -> dict[str, Any]:
        try:
            value = json.loads(self._text(file) or "{}")
        except (ValueError, RecursionError):
            value = None
        if not isinstance(value, dict):
            raise TaskError(Code.INVALID, f"{file} of {self._source.name} is not a JSON object")
        return value

    def _text(self, file: str) -> str:
        source = self._source
        if source.files or source.gguf_file:
            sent = source.files.get(file, "")
            return sent if isinstance(sent, str) else json.dumps(sent)
        path = Path(source.name, source.subfolder, file) if self._is_directory else self._download(file)
        if path is not None and self._is_directory:
            dependencies.add(path)
        if path is None or not path.is_file():
            return ""
        self._check_size(file, path.stat().st_size)
        try:
            return path.read_text(encoding="utf-8")
        except UnicodeDecodeError:
            raise TaskError(Code.INVALID, f"{file} of {source.name} is not UTF-8") from None

    def _check_size(self, file: str, size_bytes: int) -> None:
        if size_bytes > _MAX_FILE_BYTES:
            raise TaskError(Code.INVALID, f"{file} of {self._source.name} is larger than {_MAX_FILE_BYTES >> 20} MiB")

    def _download(self, file: str) -> Path | None:
        import huggingface_hub as hub
        from huggingface_hub.errors import EntryNotFoundError, RepositoryNotFoundError, RevisionNotFoundError

        name, revision = self._source.name, self._source.revision or "main"
        path = str(Path(self._source.subfolder, file))
        cached = hub.try_to_load_from_cache(name, path, revision=revision)
        is_commit = re.fullmatch(r"[0-9a-f]{40}", revision)
        if not is_commit:  # The files of a commit never change.
            dependencies.add_unknown()
        if hub.constants.HF_HUB_OFFLINE and cached is None:
            repository = "models--" + name.replace("/", "--")
            dependencies.add(Path(hub.constants.HF_HUB_CACHE, repository, "snapshots", revision, path))
            self._uncached.append(file)
        if hub.constants.HF_HUB_OFFLINE or (cached is not None and is_commit):
            return Path(cached) if isinstance(cached, str) else None
        try:
            if cached is None:
                url = hub.hf_hub_url(name, path, revision=revision)
                with contextlib.suppress(EntryNotFoundError):  # The download records that in the cache.
                    self._check_size(file, hub.get_hf_file_metadata(url).size or 0)
            return Path(hub.hf_hub_download(name, path, revision=revision))
        except TaskError:
            raise
        except Exception as error:
            # A mirror need not say what was not found.
            if http_status(error) == 404 and not isinstance(error, RepositoryNotFoundError | RevisionNotFoundError):
                return None
            if is_refusal(error) or isinstance(error, hub.errors.HFValidationError):
                message = f"cannot read the chat template of {name}: the model is gated or missing; check HF_TOKEN"
                raise TaskError(Code.NOT_FOUND, message, needs_client=True) from error
            message = f"cannot read the chat template of {name}: the Hugging Face Hub does not answer"
            raise TaskError(Code.TRY_LATER, message, needs_client=True) from error


@functools.lru_cache(maxsize=1)
def _read_gguf(source: GgufSource, is_directory: bool) -> GgufMetadata:
    try:
        return read_gguf_metadata(source, is_directory)
    except GgufError as error:
        if error.code == "data loss":
            raise TaskError(Code.INVALID, str(error)) from error
        code = Code.TRY_LATER if error.code == "try later" else Code.NOT_FOUND
        raise TaskError(code, f"cannot read {source.gguf_file} of {source.name}: {error}", needs_client=True) from error


def _template_in(setting: Any, name: str) -> str:
    """`setting` is the default template, or several with their names."""
    if isinstance(setting, list):
        setting = {entry.get("name"): entry.get("template") for entry in setting if isinstance(entry, dict)}
    found = (setting if isinstance(setting, dict) else {"default": setting}).get(name)
    return found if isinstance(found, str) else ""


def _find_token(text: str, entries: list[Any]) -> Token | None:
    for entry in entries:
        if isinstance(entry, dict) and entry.get("content") == text:
            digits = str(entry.get("id"))
            is_valid = re.fullmatch("[0-9]{1,9}", digits) and int(digits) < _TOKEN_ID_LIMIT
            return Token(int(digits), entry.get("special") is True) if is_valid else None
    return None
