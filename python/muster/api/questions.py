"""Turns questions in memory into a benchmark file, so that the program reads and checks them like any other."""

import contextlib
import json
import os
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from muster.api.errors import UsageError
from muster.api.options import Tasks

# Rows as dictionaries, prompts as strings, a dictionary of columns, or a DataFrame.
Questions = Iterable[Any] | None


@contextlib.contextmanager
def with_questions(tasks: Tasks, questions: Questions) -> Iterator[Tasks]:
    """Yields the tasks, followed by a temporary file with the task `questions`."""
    named = [] if tasks is None else [tasks] if isinstance(tasks, str | os.PathLike) else list(tasks)
    if hasattr(tasks, "columns") or any(isinstance(task, Mapping) for task in named):
        raise UsageError("tasks takes names and files; pass rows as questions=")
    if questions is None:
        yield None if tasks is None else named
        return
    with tempfile.TemporaryDirectory(prefix="muster-") as folder:
        path = Path(folder) / "questions.jsonl"
        with path.open("w") as file:
            for row in _rows(questions):
                print(json.dumps(_plain({"question": row} if isinstance(row, str) else row)), file=file)
        yield [*named, path]


def _rows(questions: Any) -> Iterable[Any]:
    if isinstance(questions, str | bytes) or not isinstance(questions, Iterable):
        raise UsageError("questions takes a list or a DataFrame; pass a file as tasks=")
    if hasattr(questions, "columns"):
        frame: Any = questions
        if len(set(frame.columns)) < len(frame.columns):
            raise UsageError("two columns of questions have the same name; rename one")
        questions = {name: list(frame[name]) for name in frame.columns}
    if not isinstance(questions, Mapping):
        return list(questions)
    sizes = {
        -1 if isinstance(cells, str) or not hasattr(cells, "__len__") else len(cells) for cells in questions.values()
    }
    if len(sizes) > 1 or -1 in sizes:
        raise UsageError("a dictionary of questions needs a list for each column, all of the same length")
    return [dict(zip(questions, cells, strict=True)) for cells in zip(*questions.values(), strict=True)]


def _plain(value: Any) -> Any:
    """The value in JSON's types. A missing value of pandas becomes null, and a date its ISO form."""
    if value is None or isinstance(value, str | int):
        return value
    if isinstance(value, Mapping):
        return {str(key): _plain(cell) for key, cell in value.items()}
    if isinstance(value, list | tuple):
        return [_plain(cell) for cell in value]
    if str(value) in ("nan", "NaT", "<NA>"):
        return None
    if hasattr(value, "tolist"):  # NumPy's arrays and numbers
        return _plain(value.tolist())
    return value if isinstance(value, float) else str(value).removesuffix(" 00:00:00")
