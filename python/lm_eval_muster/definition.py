"""Identifies how a task makes and scores its prompts, so that the scores of an edited task are kept apart."""

import dataclasses
import functools
import hashlib
import inspect
import json
from pathlib import Path
from typing import Any


def definition_hash(task: Any) -> str:
    """Covers the settings, the files of their functions, and any conversations.

    `metadata` is left out, because it has the model's arguments.
    """
    settings = {key: value for key, value in vars(task.config).items() if key != "metadata"}
    digest = hashlib.sha256(json.dumps([type(task), settings], default=_as_json, skipkeys=True).encode())
    for instance in task.instances:
        digest.update(json.dumps(getattr(instance.args[0], "messages", None)).encode())
    return digest.hexdigest()


def _as_json(value: Any) -> object:
    if isinstance(value, functools.partial):
        return [value.func, value.args, value.keywords]
    if dataclasses.is_dataclass(type(value)):
        return vars(value)
    name = getattr(value, "__qualname__", type(value).__qualname__)
    try:
        return [name, hashlib.sha256(Path(inspect.getfile(value)).read_bytes()).hexdigest()]
    except (TypeError, OSError):
        return name
