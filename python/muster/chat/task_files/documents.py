"""Gives rows the columns that the shared prompts read."""

import hashlib
from typing import Any

Row = dict[str, Any]


def aime24(rows: Any) -> Any:
    return rows.map(lambda row: {"problem": row["Problem"], "answer": row["Answer"]}, remove_columns=rows.column_names)


def gpqa(rows: Any) -> Any:
    return rows.map(_gpqa_document, remove_columns=rows.column_names)


def _gpqa_document(row: Row) -> Row:
    """A hash of the question orders its options, so the order depends on no seed and on no other task."""
    columns = ["Correct Answer", "Incorrect Answer 1", "Incorrect Answer 2", "Incorrect Answer 3"]
    columns.sort(key=lambda column: hashlib.sha256(f"{column}\n{row['Question']}".encode()).digest())
    return {
        "question": row["Question"],
        "options": [row[column] or "" for column in columns],
        "answer": "ABCD"[columns.index("Correct Answer")],
    }
