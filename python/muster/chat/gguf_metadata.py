"""Reads the metadata of a GGUF file, here or on the Hub, without its weights.

The package gguf needs the whole file, and transformers' reader needs PyTorch.
"""

import contextlib
import re
import struct
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import IO, Any, NamedTuple

from muster.chat.dependencies import dependencies

CONTROL_TOKEN, USER_TOKEN = 3, 4
_MAX_HEADER_BYTES = 64 << 20  # As in src/host/model/model_summary.cc.
_MAX_ELEMENTS = 1 << 21
_TIMEOUT_SECONDS = 20
_FORMATS = "BbHhIif?..Qqd"  # For `struct`, by GGUF's number of the type.
_STRING, _ARRAY = 8, 9
_PART = re.compile(r"-\d{5}(-of-\d{5}\.gguf)$")
_COMPANION = re.compile(r"mmproj|^imatrix|^mtp-", re.IGNORECASE)


class GgufError(Exception):
    """The file is damaged, or its name selects none."""


class GgufSource(NamedTuple):
    name: str  # A directory or a repository.
    revision: str
    subfolder: str
    gguf_file: str  # For a repository, it may be a tag such as ":Q4_K_M".


class GgufMetadata:
    """`commit` is that of the repository, and is empty for a local file."""

    def __init__(self, values: dict[str, Any], commit: str = "") -> None:
        self.values, self.commit = values, commit
        self.tokens = [str(token) for token in self._array("tokens")]
        self.token_types = dict(enumerate(self._array("token_type")[: len(self.tokens)]))

    def setting(self, name: str, default: Any = None) -> Any:
        """One of the tokenizer's settings."""
        return self.values.get(f"tokenizer.ggml.{name}", default)

    def context_length(self) -> int:
        """0 if the file does not state it."""
        length = self.values.get(f"{self.values.get('general.architecture')}.context_length")
        return length if type(length) is int else 0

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

    def _array(self, name: str) -> list[Any]:
        found = self.setting(name)
        return found if isinstance(found, list) else []


def read_gguf_metadata(source: GgufSource, is_directory: bool, token: str | None = None) -> GgufMetadata:
    """Raises GgufError, and the errors of the file system and the Hub."""
    subject = f"{source.gguf_file} of {source.name}"
    if is_directory:
        path = Path(source.name, source.subfolder, _first_part(source.gguf_file))
        dependencies.add(path)
        with path.open("rb") as file:
            return GgufMetadata(_HeaderReader(file, subject).metadata())
    with _open_on_hub(source, token) as (stream, commit):
        if commit != source.revision:  # A branch may move.
            dependencies.add_unknown()
        return GgufMetadata(_HeaderReader(stream, subject).metadata(), commit)


class _HeaderReader:
    """Format: https://github.com/ggml-org/ggml/blob/master/docs/gguf.md"""

    def __init__(self, stream: IO[bytes], subject: str) -> None:
        self._stream, self._bytes_left = stream, _MAX_HEADER_BYTES
        self._damage = f"{subject} is truncated, damaged or not in GGUF format"

    def metadata(self) -> dict[str, Any]:
        magic, version, _, entries = struct.unpack("<4sIQQ", self._take(24))
        self._require(magic == b"GGUF" and version in (2, 3))
        return {self._text(): self._value() for _ in range(entries)}

    def _value(self) -> Any:
        kind = self._number(4)
        return self._values(self._number(4), self._number(8)) if kind == _ARRAY else self._values(kind, 1)[0]

    def _values(self, kind: int, count: int) -> list[Any]:
        self._require(kind != _ARRAY and kind < len(_FORMATS) and count <= _MAX_ELEMENTS)
        if kind == _STRING:
            return [self._text() for _ in range(count)]
        layout = struct.Struct(f"<{count}{_FORMATS[kind]}")
        return list(layout.unpack(self._take(layout.size)))

    def _text(self) -> str:
        return self._take(self._number(8)).decode(errors="replace")

    def _number(self, size: int) -> int:
        return int.from_bytes(self._take(size), "little")

    def _take(self, size: int) -> bytes:
        self._bytes_left -= size
        self._require(self._bytes_left >= 0)
        taken = self._stream.read(size)
        if len(taken) < size and getattr(self._stream, "length", None):
            raise ConnectionError("the Hub's response ended early")
        self._require(len(taken) == size)
        return taken

    def _require(self, condition: bool) -> None:
        if not condition:
            raise GgufError(self._damage)


@contextlib.contextmanager
def _open_on_hub(source: GgufSource, token: str | None) -> Iterator[tuple[IO[bytes], str]]:
    """Yields the start of the file, and the commit."""
    import urllib.request

    import huggingface_hub as hub

    name, commit = source.name, source.revision or "main"
    cache = Path(hub.constants.HF_HUB_CACHE, "models--" + name.replace("/", "--"))
    if hub.constants.HF_HUB_OFFLINE:
        if (cache / "refs" / commit).is_file():
            commit = (cache / "refs" / commit).read_text().strip()
        snapshot = cache / "snapshots" / commit
        path = _chosen_file(source, (str(one.relative_to(snapshot)) for one in snapshot.rglob("*.gguf")))
    else:
        listed = hub.list_repo_tree(name, recursive=True, revision=commit, token=token)  # It is lazy.
        path = _chosen_file(source, (entry.path for entry in listed))
        if not re.fullmatch(r"[0-9a-f]{40}", commit):
            described = hub.get_hf_file_metadata(hub.hf_hub_url(name, path, revision=commit), token=token)
            commit = described.commit_hash or commit
    if isinstance(cached := hub.try_to_load_from_cache(name, path, revision=commit), str):
        with open(cached, "rb") as file:
            yield file, commit
        return
    if hub.constants.HF_HUB_OFFLINE:
        raise FileNotFoundError("it is not in the Hugging Face cache; unset HF_HUB_OFFLINE")
    location = hub.get_hf_file_metadata(hub.hf_hub_url(name, path, revision=commit), token=token).location
    if not location.startswith(("https://", "http://")):
        raise ConnectionError("the Hub gave no URL for it")
    request = urllib.request.Request(location, headers={"Range": f"bytes=0-{_MAX_HEADER_BYTES - 1}"})
    if location.startswith(hub.constants.ENDPOINT + "/"):  # No other host may get the token.
        for header, value in hub.utils.build_hf_headers(token=token).items():  # type: ignore[attr-defined]
            request.add_unredirected_header(header, value)
    with urllib.request.urlopen(request, timeout=_TIMEOUT_SECONDS) as response:
        yield response, commit


def _first_part(path: str) -> str:
    return _PART.sub(r"-00001\1", path)


def _chosen_file(source: GgufSource, paths: Iterable[str]) -> str:
    """The file's path in the repository, by the rules of src/eval/gguf_name.h. Only a tag reads `paths`."""
    folder, tag = Path(source.subfolder), source.gguf_file.removeprefix(":")
    if tag == source.gguf_file:
        path = folder / _first_part(source.gguf_file)
        if path.is_absolute() or ".." in path.parts:
            raise GgufError("subfolder and gguf_file must be paths inside the model")
        return str(path)
    inside = [Path(path).relative_to(folder) for path in paths if Path(path).is_relative_to(folder)]
    files = [str(path) for path in inside if path.suffix == ".gguf" and not _COMPANION.search(path.name)]
    models = [path for path in files if path == _first_part(path)]
    matches = [path for path in models if re.search(rf"(^|[/._-]){re.escape(tag)}[/.-]", path, re.IGNORECASE)]
    if len(matches) == 1:
        return str(folder / matches[0])
    problem = f"{source.name} has {'several GGUF files' if matches else 'no GGUF file'} for {tag}"
    choices = f"; write one of these after the colon: {', '.join(matches or models)}" if models else ""
    raise GgufError(problem + choices)
