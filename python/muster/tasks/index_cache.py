"""Caches lm-eval's index of its own tasks. Building it means reading more than 10,000 files."""

import contextlib
import hashlib
import importlib.metadata
import json
import os
import tempfile
from pathlib import Path

import lm_eval.tasks

from muster.chat.dependencies import dependencies
from muster.lm_eval_adapter import IndexEntry
from muster.tasks.index_scan import scan_folder

STOCK_FOLDER = Path(lm_eval.tasks.__file__).resolve().parent


def stock_index() -> dict[str, IndexEntry]:
    """lm-eval's entries by name."""
    path = _cache_file()
    if path:
        dependencies.add(path)
        with contextlib.suppress(OSError, ValueError, TypeError):
            rows = json.loads(path.read_bytes())
            return {name: IndexEntry(*entry) for name, *entry in rows}
    dependencies.add_unknown()
    index = scan_folder(STOCK_FOLDER)
    if path:
        rows = [(name, *entry) for name, entry in index.items()]
        with contextlib.suppress(OSError):
            path.parent.mkdir(parents=True, exist_ok=True)
            with tempfile.NamedTemporaryFile("w", dir=path.parent, delete=False) as written:
                json.dump(rows, written)
            os.replace(written.name, path)
    return index


def _cache_file() -> Path | None:
    """None for an editable installation, whose tasks can change at any time."""
    record = importlib.metadata.distribution("lm_eval").read_text("RECORD") or ""
    if "lm_eval/tasks/" not in record:
        return None
    key = hashlib.sha256(f"{STOCK_FOLDER}\n{record}".encode()).hexdigest()[:16]
    return Path(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "muster", f"lm-eval-{key}.json")
