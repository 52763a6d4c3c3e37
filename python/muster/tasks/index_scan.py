"""Builds the index of lm-eval's own tasks without parsing their files as a whole, which takes several seconds.

It relies on the layout of those files, in which each top-level key starts a line. A user's files go through lm-eval.
"""

import functools
import os
import re
from pathlib import Path
from typing import Any

import yaml

from muster.lm_eval_adapter import IndexEntry, Settings, index_files

# A key that the index needs. Its value continues on the lines that are indented, list items, comments or empty.
_ENTRY = re.compile(r"""\n["']?(include|task|group|tag|class)["']? *:(.*(?:\n(?:[ \t\r#-].*|$))*)""", re.MULTILINE)
_PLAIN_NAME = re.compile(r"""\s*(["']?)([A-Za-z_][\w.-]*)\1\s*""")
_LOADER = getattr(yaml, "CBaseLoader", yaml.BaseLoader)


def scan_folder(folder: Path) -> dict[str, IndexEntry]:
    """The result of lm_eval_adapter.index_folder."""
    files = (f"{parent}/{name}" for parent, _, names in os.walk(folder) for name in names if name.endswith(".yaml"))
    return index_files(files, _read_keys)


@functools.cache
def _read_keys(file: str) -> Settings:
    with open(file, "rb", buffering=0) as stream:
        texts = dict(_ENTRY.findall("\n" + stream.read().decode().removeprefix("\ufeff")))
    settings: Settings = {}
    included = _parse(texts.pop("include", "[]"))
    for name in included if isinstance(included, list) else [included]:
        settings |= _read_keys(os.path.join(os.path.dirname(file), name))
    if "group" in texts and "class" not in texts:
        texts.pop("task", None)  # The index does not hold a group's members.
    return settings | {key: _parse(text) for key, text in texts.items()}


@functools.cache
def _parse(text: str) -> Any:
    """All scalars are strings."""
    plain = _PLAIN_NAME.fullmatch(text)
    return plain[2] if plain else yaml.load(f"value: {text}", Loader=_LOADER)["value"]
