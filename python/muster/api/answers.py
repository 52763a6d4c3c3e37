"""Reads a run's answers from its samples files, as flat rows."""

import functools
import json
import re
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from muster.api.errors import UnsupportedError
from muster.api.options import flags
from muster.api.program import call
from muster.api.results import Result, Row


def read_answers(result: Result, tasks: list[str]) -> list[Row]:
    rows: list[Row] = []
    for job in result.job_id.split():
        with tempfile.TemporaryDirectory(prefix="muster-") as folder:
            options = {"output_path": folder, "log_samples": True, "grading": result._gradings.get(job)}
            output = call("results", [job, *result._location, *flags(options)])
            files = {path.name.rpartition("_")[0]: path for path in Path(folder).glob("*/samples_*.jsonl")}
            if not files or not any("partial" in line for line in output.events("done")):
                output.check()
            for task in tasks:
                if path := files.get("samples_" + re.sub(r'[<>:"/\\|?*\[\]]+', "__", task)):
                    rows += _task_rows(task, path, functools.partial(_read_picks, result, job, task))
    return rows


def with_columns(row: Row, columns: Row) -> Row:
    """Adds the user's columns. One whose name is taken gets the prefix "column_"."""
    return row | {f"column_{name}" if name in row else name: cell for name, cell in columns.items()}


def _read_picks(result: Result, job: str, task: str) -> dict[int, Row]:
    """Each document's choice and verdict by the task's main metric. Empty if the task has no such score."""
    output = call("score", [job, *result._location, f"--task={task}"])
    if output.exit_code != UnsupportedError.exit_code:
        output.check()
    return {pick["doc_id"]: pick for pick in output.documents}


def _task_rows(task: str, path: Path, read_picks: Callable[[], dict[int, Row]]) -> Iterator[Row]:
    documents: dict[int, tuple[Row, Row]] = {}
    with path.open("rb") as file:
        for line in map(json.loads, file):  # A document has a line for each filter.
            _, metrics = documents.setdefault(line["doc_id"], (line, {}))
            metrics.update({f"{name},{line['filter']}".removesuffix(",none"): line[name] for name in line["metrics"]})
    # The samples have neither the lengths that acc_norm divides by, nor which metric leads.
    picks = read_picks() if any("acc_norm" in line for line, _ in documents.values()) else {}
    for doc_id, (line, metrics) in documents.items():
        doc = line["doc"] if isinstance(line["doc"], dict) else {}
        requests = list(line["arguments"].values())
        question = doc.get("question") or doc.get("context") or requests[0]["arg_0"]
        continuations = [request.get("arg_1") for request in requests]
        for sample, answer in enumerate(_answers(line, continuations, picks.get(doc_id, {}))):
            row = {
                "task": task,
                "doc_id": doc_id,
                "sample": sample,
                "question": question,
                "target": line["target"] or None,
            }
            row |= dict.fromkeys(("response", "answer", "correct", "reason")) | answer | metrics
            yield with_columns(row, line.get("columns", {}))


def _answers(line: Row, continuations: list[Any], pick: Row) -> Iterator[Row]:
    if isinstance(continuations[0], dict):  # The settings of a generation
        grades = iter(line.get("muster", {}).get("grades", ()))
        for text in (text for texts in line["resps"] for text in texts):
            grade: Row = {} if text is None else next(grades, {})
            correct = None if grade.get("cause") == "not_graded" else grade.get("correct")
            yield {"response": text, "answer": grade.get("answer"), "correct": correct, "reason": grade.get("reason")}
    elif pick.get("answer"):
        label = pick["answer"].partition(".")[0]  # "A" to "Z", then "27".
        best = int(label) - 1 if label.isdigit() else ord(label) - ord("A")
        yield {"response": continuations[best].strip(), "answer": str(best), "correct": pick["correct"]}
    elif "acc_norm" in line:
        yield {"correct": pick.get("correct")}
    elif len(continuations) > 1 and "missing" not in line:
        likelihoods = [float(responses[0][0]) for responses in line["resps"]]
        best = likelihoods.index(max(likelihoods))
        correct = {0: False, 1: True}.get(line["acc"]) if isinstance(line.get("acc"), int | float) else None
        yield {"response": continuations[best].strip(), "answer": str(best), "correct": correct}
    else:
        yield {}
