"""muster's own task files, for chat and reasoning models. src/eval/tasks/task_sets.cc lists the same names.

A job's id covers their names but not their contents, so a task that asks differently needs a new name. Corrected
scoring needs a higher `metadata.version`. Under `metadata.muster`, a file has `data_of`, the task of lm-eval whose data
set it reads; its number of `samples`; and its `scorer`.
"""

from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

CHAT_FOLDER = Path(__file__).resolve().with_name("task_files")
CHAT_TASKS = {path.stem: path for path in sorted(CHAT_FOLDER.glob("*.yaml"))}
_DATA_KEYS = ("dataset_path", "dataset_name", "dataset_kwargs", "validation_split", "test_split")

Settings = dict[str, Any]


def is_chat_task(settings: Settings) -> bool:
    """False for a user's file that has the name of one."""
    return Path((settings.get("metadata") or {}).get("config_source", "")).parent == CHAT_FOLDER


def with_data_set(settings: Settings, read_stock: Callable[[str], Settings]) -> Settings:
    """Completes a chat task, and leaves any other as it is. `read_stock` gives the settings of a task of lm-eval."""
    if not is_chat_task(settings):
        return settings
    stock = read_stock(settings["metadata"]["muster"]["data_of"])
    return settings | {key: stock[key] for key in _DATA_KEYS if key in stock}


def parent_settings(settings: Settings, keeps_samples: bool) -> Settings:
    """The keys of a chat task's `config` that the parent applies (src/eval/task_data.h)."""
    own = settings["metadata"]["muster"]
    return {key: own[key] for key in ("scorer", *(["samples"] if keeps_samples else [])) if key in own}


def advice_without(data_set: str, selected: Iterable[Settings]) -> str:
    """How to run the selected tasks that do not read this data set. Empty unless a chat task reads it."""
    tasks = list(selected)
    if not any(is_chat_task(one) and one["dataset_path"] == data_set for one in tasks):
        return ""
    others = [one["task"] for one in tasks if one.get("dataset_path") != data_set]
    return f"To run the other tasks, pass --tasks {','.join(others)}" if others else ""
