"""The model's name and revision, and the tokenizer that the plugin loads on this machine when it needs one."""

import functools
import os
import re
from pathlib import Path
from typing import Any

from lm_eval.models.utils import configure_pad_token, resolve_max_length

from lm_eval_muster.errors import EXIT_FAILED, MusterError
from muster.chat.gguf_metadata import GgufMetadata, GgufSource, is_gguf_file, read_gguf_metadata
from muster.chat.gguf_tokenizer import build_gguf_tokenizer

_DIGEST_DIGITS = 64
_RENAMED = {"max_model_len": "max_length", "lora_local_path": "peft"}  # vLLM's names of arguments that are read here.
_TAGGED = re.compile(r"(?:hf\.co/)?(?P<name>\w[^:]*):(?P<tag>\w[^:@]*)(?P<revision>@.*|)")  # ORG/NAME:Q4_K_M


class ModelSource:
    """Keeps one commit of a Hub model for the tokenizer and for all jobs of a run.

    `arguments` are lm-eval's arguments of the backend `hf` or `vllm`. muster checks them.
    """

    def __init__(self, arguments: dict[str, Any], token: str | None) -> None:
        self._arguments = {name: _plain(value) for name, value in arguments.items() if value is not None}
        for other, own in _RENAMED.items():
            if other in self._arguments and own not in self._arguments:  # muster refuses two that disagree.
                self._arguments[own] = self._arguments.pop(other)
        if "revision" in self._arguments:  # lm-eval parses a revision of digits as a number.
            self._arguments["revision"] = str(self._arguments["revision"])
        for name in ("pretrained", "tokenizer", "peft"):
            if not isinstance(self._arguments.get(name, ""), str):
                raise MusterError(f"{name} must be a name on the Hugging Face Hub or a directory")
        path = Path(self._arguments["pretrained"])
        if is_gguf_file(path) and "gguf_file" not in self._arguments:
            self._arguments |= {"pretrained": str(path.parent), "gguf_file": path.name}
        tagged = _TAGGED.fullmatch(self._arguments["pretrained"])
        if tagged and not os.path.exists(path) and "gguf_file" not in self._arguments:
            file = tagged["tag"] if tagged["tag"].endswith(".gguf") else ":" + tagged["tag"]
            self._arguments |= {"pretrained": tagged["name"] + tagged["revision"], "gguf_file": file}
        self._token = token
        self.name, self.revision = _split(self._arguments["pretrained"], self._arguments.get("revision") or "main")
        self.commit = ""  # From the tokenizer or the first job.
        self._digest = ""

    def pool_arguments(self) -> dict[str, Any]:
        """The value of `muster ask --model_args`."""
        if not self.commit or os.path.isdir(self.name):
            return self._arguments
        pinned = self._arguments | {"pretrained": self.name, "revision": self.commit}
        for part in ("tokenizer", "peft"):  # They would inherit the model's commit.
            if pinned.get(part) and not os.path.isdir(pinned[part]):
                pinned[part] = "@".join(_split(pinned[part], self.revision))
        return pinned

    @property
    def identity(self) -> dict[str, Any]:
        """The arguments that choose the model's files."""
        parts = {name: self._arguments.get(name) for name in ("tokenizer", "peft", "subfolder", "gguf_file")}
        return {"pretrained": self.name, "revision": self.revision, **parts}

    def keep_pin(self, model: dict[str, Any]) -> None:
        """Takes note of the commit that a job used. That of a directory or of shared weights is a digest."""
        commit = model["commit"]
        if "gguf_file" in self._arguments:  # Otherwise each job's arithmetic would depend on the workers of the moment.
            self._arguments["dtype"] = model["dtype"]
        is_digest = len(commit) == _DIGEST_DIGITS
        if (earlier := self._digest if is_digest else self.commit) and commit != earlier:
            raise MusterError(f"{self.name} changed during the run, from {earlier} to {commit}", EXIT_FAILED)
        if is_digest:
            self._digest = commit
        else:
            self.commit = commit

    @functools.cached_property
    def tokenizer(self) -> Any:
        from transformers import AutoTokenizer  # Takes seconds, and most runs can start without it.

        options = self._pick("add_bos_token")
        if "tokenizer" in self._arguments:
            name, revision = _split(self._arguments["tokenizer"], self.revision)
        elif gguf := self._gguf:
            try:
                return configure_pad_token(build_gguf_tokenizer(gguf, self.name, **options))
            except Exception as error:
                raise MusterError(f"cannot load the tokenizer of {self.name} here: {error}") from error
        else:
            name, revision = self.name, self._pinned_revision()
        return configure_pad_token(self._load(AutoTokenizer, name, revision, options))

    @functools.cached_property
    def max_length(self) -> int:
        if self._arguments.get("max_length"):
            return int(self._arguments["max_length"])
        if self._gguf:
            return self._gguf.context_length or int(resolve_max_length(None, self.tokenizer))
        from transformers import AutoConfig

        config = self._load(AutoConfig, self.name, self._pinned_revision(), {})
        return int(resolve_max_length(config, self.tokenizer))

    def text_of(self, file: str, part: str = "pretrained") -> str:
        """A file of the model or of its `peft`. Empty if it is absent or cannot be read."""
        from transformers.utils import cached_file

        if part == "pretrained":
            name, revision, options = self.name, self._pinned_revision(), self._pick("subfolder")
        else:
            (name, revision), options = _split(self._arguments[part], self.revision), {}
        try:
            path = cached_file(name, file, revision=revision, token=self._token, **options)
            return Path(path).read_text(encoding="utf-8") if path else ""
        except (OSError, ValueError):
            return ""

    def shorten(self, context: str, max_bytes: int) -> str | None:
        """The end of `context`, if it has all the tokens that the model would see of the whole. Else None."""
        end = context.encode(errors="replace")[-max_bytes:].decode(errors="ignore")
        # The pool moves trailing white space to the continuation, so those tokens do not count.
        whole, kept = (self.tokenizer.encode(text.rstrip(), add_special_tokens=False) for text in (context, end))
        count = self.max_length + 1
        return end if len(kept) >= count and kept[-count:] == whole[-count:] else None

    @functools.cached_property
    def _gguf(self) -> GgufMetadata | None:
        if not (file := self._arguments.get("gguf_file")):
            return None
        source = GgufSource(self.name, self.commit or self.revision, self._arguments.get("subfolder", ""), file)
        try:
            metadata = read_gguf_metadata(source, os.path.isdir(self.name), self._token)
        except Exception as error:
            cause = " ".join(str(error).split())[:500]
            raise MusterError(f"cannot read the GGUF file of {self.name} here: {cause}") from error
        self.commit = self.commit or metadata.commit
        return metadata

    def _pick(self, name: str) -> dict[str, Any]:
        return {name: self._arguments[name]} if name in self._arguments else {}

    def _load(self, auto_class: Any, name: str, revision: str, options: dict[str, Any]) -> Any:
        options = options | self._pick("subfolder")
        try:
            return auto_class.from_pretrained(
                name, revision=revision, token=self._token, trust_remote_code=False, **options
            )
        except Exception as error:
            cause = " ".join(str(error).split())[:500]
            raise MusterError(f"cannot load the tokenizer or configuration of {name} here: {cause}") from error

    def _pinned_revision(self) -> str:
        if not self.commit and not os.path.isdir(self.name):
            self.commit = self._look_up_commit()
        return self.commit or self.revision

    def _look_up_commit(self) -> str:
        """Downloading a small file also works offline, from the cache. Empty if it fails; loading then says why."""
        from huggingface_hub import hf_hub_download

        try:
            path = hf_hub_download(
                self.name, "config.json", revision=self.revision, token=self._token, **self._pick("subfolder")
            )
        except Exception:
            return ""
        return next((folder.name for folder in Path(path).parents if folder.parent.name == "snapshots"), "")


def _split(name: str, default_revision: str) -> tuple[str, str]:
    """Reads NAME@REVISION."""
    if os.path.isdir(name):
        return name, default_revision
    repository, _, revision = name.partition("@")
    return repository, revision or default_revision


def _plain(value: object) -> Any:
    """Paths and torch's dtypes become strings."""
    return str(value) if isinstance(value, os.PathLike) or type(value).__name__ == "dtype" else value
