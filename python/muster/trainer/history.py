"""Puts scores into the trainer's log history, in memory and in the checkpoints that are already saved."""

import bisect
import json
import os
from pathlib import Path
from typing import Any

Entry = dict[str, Any]


def add_scores(history: list[Entry], scores: Entry) -> None:
    """Inserts the entry at its step. It replaces an earlier one with the same step and metrics."""
    if key := _metrics(scores):
        history[:] = [entry for entry in history if entry.get("step") != scores["step"] or _metrics(entry) != key]
    bisect.insort_left(history, dict(scores), key=lambda entry: entry.get("step", 0))


def has_scores(history: list[Entry], step: int) -> bool:
    return any(entry.get("step") == step and _metrics(entry) for entry in history)


def add_saved_scores(checkpoint: Path, scores: Entry) -> None:
    """Scores arrive after their checkpoint was saved, so a training that resumes from it would lack them.

    Raises OSError or ValueError, and then leaves the checkpoint unchanged.
    """
    file = checkpoint / "trainer_state.json"
    state = json.loads(file.read_text(encoding="utf-8"))
    add_scores(state.setdefault("log_history", []), scores)
    partial = file.with_suffix(".partial")
    try:
        with partial.open("w", encoding="utf-8") as stream:
            stream.write(json.dumps(state, indent=2, sort_keys=True) + "\n")
            stream.flush()
            os.fsync(stream.fileno())
        partial.replace(file)
    finally:
        partial.unlink(missing_ok=True)


def _metrics(entry: Entry) -> set[str]:
    return {key for key in entry if key.startswith("eval_") and "/" in key}
