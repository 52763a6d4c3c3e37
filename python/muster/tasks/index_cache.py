"""Caches lm-eval's index of its own tasks. Building it means parsing more than 10,000 files."""

import contextlib
import functools
import hashlib
import importlib.metadata
import json
import os
import tempfile
from pathlib import Path
from typing import Any
from unittest import mock

import lm_eval.tasks
from lm_eval.tasks import _yaml_loader
from lm_eval.tasks._index import Entry, Kind, TaskIndex

STOCK_FOLDER = Path(lm_eval.tasks.__file__).resolve().parent


def stock_index() -> dict[str, Any]:
    """lm-eval's entries by name."""
    path = _cache_file()
    if path:
        with contextlib.suppress(OSError, ValueError, TypeError, KeyError):
            rows = json.loads(path.read_bytes())
            return {name: Entry(name, Kind[kind], file, tags=set(tags)) for name, kind, file, tags in rows}
    index = _build()
    if path:
        rows = [(e.name, e.kind.name, e.yaml_path and str(e.yaml_path), sorted(e.tags)) for e in index.values()]
        with contextlib.suppress(OSError):
            path.parent.mkdir(parents=True, exist_ok=True)
            with tempfile.NamedTemporaryFile("w", dir=path.parent, delete=False) as written:
                json.dump(rows, written)
            os.replace(written.name, path)
    return index


def _build() -> dict[str, Any]:
    """Parses each included file once. lm-eval would parse it again for every task that includes it."""
    included = functools.cache(functools.partial(_yaml_loader.load_yaml, resolve_func=False))
    with (
        mock.patch.object(_yaml_loader, "load_yaml", lambda path, **_: included(path)),
        mock.patch.object(_yaml_loader, "_make_loader", functools.cache(_yaml_loader._make_loader)),
    ):
        return dict(TaskIndex.build([STOCK_FOLDER]))


def _cache_file() -> Path | None:
    """None for an editable installation, whose tasks can change at any time."""
    record = importlib.metadata.distribution("lm_eval").read_text("RECORD") or ""
    if "lm_eval/tasks/" not in record:
        return None
    key = hashlib.sha256(f"{STOCK_FOLDER}\n{record}".encode()).hexdigest()[:16]
    return Path(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "muster", f"lm-eval-{key}.json")
