"""Turns questions in memory into a benchmark file, so that the program reads and checks them like any other."""

import contextlib
import json
import os
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from muster.api.cells import plain_column
from muster.api.errors import UsageError
from muster.api.image_cells import ImageWriter, rows_with_files
from muster.api.options import Tasks

# Rows as dictionaries, prompts as strings or conversations, a dictionary of columns, or a DataFrame.
Questions = Iterable[Any] | None
# The cells of each column, in JSON's types or as an ImageObject.
_Columns = dict[str, list[Any]]


@contextlib.contextmanager
def with_questions(tasks: Tasks, questions: Questions, options: Mapping[str, object]) -> Iterator[Tasks]:
    """Yields the tasks, followed by a temporary file with the task `questions`."""
    named = [] if tasks is None else [tasks] if isinstance(tasks, str | os.PathLike) else list(tasks)
    if hasattr(tasks, "columns") or any(isinstance(task, Mapping) for task in named):
        raise UsageError("tasks takes names and files; pass rows as questions=")
    if questions is None:
        yield None if tasks is None else named
        return
    columns, index = _table_of(questions)
    columns |= index
    with tempfile.TemporaryDirectory(prefix="muster-") as folder:
        path = Path(folder) / "questions.jsonl"
        images = ImageWriter(path.parent, options)
        with path.open("w") as file:
            for cells in zip(*columns.values(), strict=True):
                print(images.line(dict(zip(columns, cells, strict=True))), file=file)
        if index:
            path.with_suffix(".task.json").write_text(json.dumps({"index_columns": list(index)}))
        yield [*named, path]


def _table_of(questions: Any) -> tuple[_Columns, _Columns]:
    """The columns, and those of the index. There is none if each answer's doc_id is its row's label."""
    if isinstance(questions, str | bytes) or not isinstance(questions, Iterable):
        raise UsageError("questions takes a list or a DataFrame; pass a file as tasks=")
    source: Any = questions
    labels = source.index if hasattr(source, "iloc") else None
    if hasattr(source, "columns"):
        if len(set(source.columns)) < len(source.columns):
            raise UsageError("two columns of questions have the same name; rename one")
        columns = {str(name): plain_column(_cells_of(source[name]), is_from_pandas=True) for name in source.columns}
    elif isinstance(source, Mapping):
        columns, labels = _join_columns(source)
    else:
        columns = _columns_of_rows(rows_with_files(source))
    return columns, _index_columns(labels, columns)


def _is_series(value: Any) -> bool:
    return hasattr(value, "iloc") and hasattr(value, "array")


def _cells_of(column: Any) -> Any:
    """Iterating a Series itself would widen its float32."""
    return column.array if _is_series(column) else column


def _join_columns(given: Mapping[Any, Any]) -> tuple[_Columns, Any]:
    """Mappings, such as those of DataFrame.to_dict(), are joined on their keys. So are Series with equal labels."""
    labels: Any = None
    cells = list(given.values())
    if cells and all(_is_series(one) and one.index.is_unique for one in cells):
        if all(set(one.index) == set(cells[0].index) for one in cells):
            labels = cells[0].index
            cells = [one.reindex(labels) for one in cells]
    elif keyed := [one for one in cells if isinstance(one, Mapping)]:
        labels = list(dict.fromkeys(key for one in keyed for key in one))
        cells = [list(map(one.get, labels)) if isinstance(one, Mapping) else one for one in cells]
    sizes = {-1 if isinstance(one, str | bytes) or not hasattr(one, "__len__") else len(one) for one in cells}
    if len(sizes) > 1 or -1 in sizes:
        raise UsageError("a dictionary of questions needs a list for each column, all of the same length")
    return {
        str(name): plain_column(_cells_of(one), is_from_pandas=labels is not None or _is_series(one))
        for name, one in zip(given, cells, strict=True)
    }, labels


def _columns_of_rows(given: list[Any]) -> _Columns:
    rows = []
    for number, row in enumerate(given, start=1):
        is_conversation = isinstance(row, list | tuple) or getattr(row, "ndim", 0) == 1
        if isinstance(row, Mapping):
            rows.append(row)
        elif isinstance(row, str | bytes) or (is_conversation and all(isinstance(one, Mapping) for one in row)):
            rows.append({"question": row})
        else:
            kind = type(row).__name__
            raise UsageError(f"row {number} of questions is a {kind}; give a dictionary, a prompt or a conversation")
    names = dict.fromkeys(name for row in rows for name in row)
    return {str(name): plain_column((row.get(name) for row in rows), is_from_pandas=False) for name in names}


def _index_columns(labels: Any, columns: _Columns) -> _Columns:
    """The program skips an empty row, so that later rows need their position too."""
    rows = list(zip(*columns.values(), strict=True))
    names = list(getattr(labels, "names", [None]))
    levels = [list(range(len(rows)) if labels is None else labels)]
    if len(names) > 1:
        levels = [labels.get_level_values(level) for level in range(len(names))]
    values = [plain_column(level, is_from_pandas=True) for level in levels]
    has_gap = any(all(cell in (None, "") for cell in row) for row in rows)
    if names == [None] and values == [list(range(len(rows)))] and not has_gap:
        return {}
    index = {}
    for level, (name, cells) in enumerate(zip(names, values, strict=True)):
        # These are the names that DataFrame.reset_index() gives.
        unnamed = "index" if len(names) == 1 and "index" not in columns else f"level_{level}"
        if (key := unnamed if name is None else str(name)) not in columns:
            index[key] = cells
    return index
