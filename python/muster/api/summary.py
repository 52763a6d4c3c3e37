"""Reads the key `summary` of --json as flat rows. The program derives every value."""

from collections.abc import Sequence
from typing import Any

from muster.api.answers import Row
from muster.api.program import Event


def read_verdict(line: Event) -> str:
    return "\n".join(sentence["text"] for sentence in line.get("summary", {}).get("verdicts", ()))


def score_rows(task: Event, models: Sequence[Event]) -> list[Row]:
    """One row for each model, of a task or of the mean."""
    return [row | {"job": cell.get("run")} for row, cell in zip(_rows(task, task, models), task["cells"], strict=True)]


def group_rows(summary: Event) -> list[Row]:
    """One row for each value of `group_by` and each model."""
    return [
        row | {"column": column["column"], "value": value["value"], "questions": value["questions"]}
        for task in summary.get("tasks", ())
        for column in task.get("group_by", ())
        for value in column["values"]
        for row in _rows(task, value, summary["models"])
    ]


def group_lines(summary: Event) -> list[str]:
    """The values that a screen shows, with the texts of the terminal's summary."""
    lines = []
    for task in summary.get("tasks", ()):
        for column in task.get("group_by", ()):
            lines.append(f"{task['task']} by {column['column']}:")
            for value in column["values"][: column["shown"]]:
                label = "".join(c if c.isprintable() else " " for c in value["value"]) or "(empty)"
                lines.append(f"  {label}: " + ", ".join(map(_cell_text, value["cells"])))
    return lines


def _cell_text(cell: Event) -> str:
    if not (change := cell.get("change")):
        return cell["text"] or "none"
    parts = [change["text"], change.get("interval", {}).get("text"), change["trend"] != "unclear" and change["trend"]]
    return f"{cell['text']} ({'; '.join(filter(None, parts))})"


def _rows(task: Event, scored: Event, models: Sequence[Event]) -> list[Row]:
    rows: list[dict[str, Any]] = []
    for model, cell in zip(models, scored["cells"], strict=True):
        change = cell.get("change", {})
        row = {"task": task["task"], "metric": task["metric"], "model": model.get("model", model["name"])}
        row |= {"variant": model["variant"], "score": cell["score"], "difference": change.get("difference")}
        row |= {end: change.get("interval", {}).get(end) for end in ("low", "high")}
        rows.append(row | {"trend": change.get("trend"), "is_baseline": not rows})
    return rows
