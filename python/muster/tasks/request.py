"""Reads request.json."""

import dataclasses
import json
import typing
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, TypeVar

from muster.tasks.errors import Code, TaskError


@dataclass(frozen=True)
class TokenizerSource:
    name: str = ""
    revision: str = ""
    subfolder: str = ""
    gguf_file: str = ""


@dataclass(frozen=True)
class Request:
    """The keys are described in docs/internals/task-protocol.md."""

    tasks: list[str] = field(default_factory=list)
    num_fewshot: int = -1  # Negative: each task's default.
    limit: float = 0
    python_seed: int = 0
    numpy_seed: int = 1234
    fewshot_seed: int = 1234
    sampling_seed: int = 1234
    gen_kwargs: dict[str, Any] = field(default_factory=dict)
    apply_chat_template: bool = False
    template_name: str = ""
    system_instruction: str = ""
    fewshot_as_multiturn: bool = False
    template_args: dict[str, Any] = field(default_factory=dict)
    tokenizer: TokenizerSource = TokenizerSource()
    data_dir: str = ""
    bundle: str = ""
    include_path: str = ""
    confirm_run_unsafe_code: bool = False
    stock_only: bool = False
    memory_bytes: int = 0
    conversations: list[list[dict[str, str]]] = field(default_factory=list)


_Record = TypeVar("_Record", Request, TokenizerSource)


def read_request(path: Path) -> Request:
    """Unknown keys are ignored, and null means absent."""
    try:
        return _record(Request, json.loads(path.read_bytes()))
    except (OSError, ValueError, RecursionError) as error:
        raise TaskError(Code.INVALID, f"cannot read {path.name}: {error}") from error


def _record(kind: type[_Record], given: object) -> _Record:
    if not isinstance(given, dict):
        raise ValueError("expected an object")
    values: dict[str, Any] = {}
    for member in dataclasses.fields(kind):
        if (value := given.get(member.name)) is None:
            continue
        expected: Any = typing.get_origin(member.type) or member.type
        if expected is TokenizerSource:
            value = _record(TokenizerSource, value)
        elif not isinstance(value, int | float if expected is float else expected):
            raise ValueError(f"{member.name} must be of type {expected.__name__}")
        values[member.name] = value
    return kind(**values)
