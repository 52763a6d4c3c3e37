"""Fetches a run's answers as flat rows. The program derives every value."""

from collections.abc import Sequence
from typing import Any

from muster.api.options import flags
from muster.api.program import call

Row = dict[str, Any]

# A column of the user's with one of these names keeps it.
_READABLE_KEYS = ("score", "choice_texts", "target_text", "response_text")


def read_answers(job: str, location: Sequence[str], grading: str | None, task: str | None) -> list[Row]:
    output = call("score", [job, "--rows", *location, *flags({"grading": grading, "task": task})]).check()
    return [_flat_row(row) for row in output.documents]


def with_columns(row: Row, columns: Row) -> Row:
    """Adds the user's columns. One whose name is taken gets the prefix "column_"."""
    return row | {f"column_{name}" if name in row else name: cell for name, cell in columns.items()}


def _flat_row(row: Row) -> Row:
    columns, metrics = row.pop("columns"), row.pop("metrics")
    readable = {key: row.pop(key) for key in _READABLE_KEYS}
    flat = with_columns(row | metrics, columns)
    return flat | {key: value for key, value in readable.items() if key not in flat}
