"""The metadata of a GGUF file, here or on the Hub, as the program `muster` reads it without the weights."""

import contextlib
import json
import os
import re
import subprocess
from pathlib import Path
from typing import Any, NamedTuple

from muster.chat.dependencies import dependencies

CONTROL_TOKEN, USER_TOKEN = 3, 4


class GgufError(Exception):
    """`code` is the name of a muster::Code, such as "data loss" or "try later"."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(message)
        self.code = code


class GgufSource(NamedTuple):
    name: str  # A directory or a repository.
    revision: str
    subfolder: str
    gguf_file: str  # For a repository, it may be a tag such as ":Q4_K_M".


class GgufMetadata:
    """`reply` is the output of `muster gguf-header` (docs/internals/llama-engine.md)."""

    def __init__(self, reply: dict[str, Any]) -> None:
        self.values: dict[str, Any] = reply["values"]  # Only the tokenizer's.
        self.commit: str = reply["commit"]  # Empty for a local file.
        self.context_length: int = reply["context_length"]  # 0 if the file does not state it.
        self.adds_bos: bool = reply["adds_bos"]
        self.recommended_sampling: dict[str, float] = reply["recommended_sampling"]  # By the names of --gen_kwargs.
        self.tokens: list[str] = self.setting("tokens")
        self.token_types: dict[int, int] = dict(enumerate(self.setting("token_type")))

    def setting(self, name: str, default: Any = None) -> Any:
        """One of the tokenizer's settings."""
        return self.values.get(f"tokenizer.ggml.{name}", default)

    def tokenizer_config(self) -> dict[str, Any]:
        """The chat templates and special tokens, as tokenizer_config.json would have them."""
        templates = {
            match[1] or "default": text
            for key, text in self.values.items()
            if (match := re.fullmatch(r"tokenizer\.chat_template(?:\.(.+))?", key)) and isinstance(text, str)
        }
        has_names = bool(templates.keys() - {"default"})
        config: dict[str, Any] = {"chat_template": templates if has_names else templates.get("default")}
        for role in ("bos", "eos", "unknown", "padding"):
            index = self.setting(f"{role}_token_id")
            is_valid = type(index) is int and 0 <= index < len(self.tokens)
            config[f"{role[:3]}_token"] = self.tokens[index] if is_valid else None
        return config


def is_gguf_file(path: Path) -> bool:
    """By its name or its first bytes, as src/client/model_shorthand.h decides."""
    with contextlib.suppress(OSError, ValueError):
        if path.is_file():
            with path.open("rb") as file:
                return path.suffix == ".gguf" or file.read(4) == b"GGUF"
    return False


def read_gguf_metadata(source: GgufSource, is_directory: bool, token: str | None = None) -> GgufMetadata:
    """Raises GgufError."""
    if is_directory:
        dependencies.add(Path(source.name, source.subfolder, source.gguf_file))
    metadata = GgufMetadata(_ask_program(source._asdict() | {"is_directory": is_directory}, token))
    if not is_directory and metadata.commit != source.revision:  # A branch may move.
        dependencies.add_unknown()
    return metadata


def _ask_program(request: dict[str, Any], token: str | None) -> dict[str, Any]:
    from muster.api.errors import UnsupportedError
    from muster.api.program import find_program

    variables = os.environ | ({"HF_TOKEN": token} if isinstance(token, str) else {})
    try:
        command = [find_program(), "gguf-header", json.dumps(request)]
        done = subprocess.run(command, env=variables, stdin=subprocess.DEVNULL, capture_output=True, check=False)
        reply: dict[str, Any] = json.loads(done.stdout)
    except (UnsupportedError, OSError) as error:
        raise GgufError("failed", f"the header of a GGUF file cannot be read: {error}") from error
    except ValueError:
        raise GgufError("failed", "the program 'muster' printed no GGUF header; upgrade it to this version") from None
    if done.returncode:
        raise GgufError(reply["code"], reply["message"])
    return reply
