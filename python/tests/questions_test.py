"""Rows, DataFrames and their cells become the file that means what pandas shows."""

import datetime
import decimal
import json
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pytest

from muster.api.errors import UsageError
from muster.api.questions import with_questions

ASKED = [{"role": "user", "content": "a?"}]


def written(questions: Any) -> tuple[list[Any], list[str]]:
    """The file's rows, with each float as its spelling, and its index columns."""
    with with_questions(None, questions, {}) as tasks:
        assert isinstance(tasks, list)
        path = Path(tasks[0])
        settings = path.with_suffix(".task.json")
        index = json.loads(settings.read_text())["index_columns"] if settings.exists() else []
        return [json.loads(line, parse_float=str) for line in path.read_text().splitlines()], index


def test_a_mapping_is_joined_on_its_keys() -> None:
    frame = pd.DataFrame({"question": ["a?", "b?"], "answer": [70, 71]})
    rows = frame.to_dict("records")
    assert written(frame.to_dict()) == written(frame.to_dict("list")) == written(frame) == (rows, [])
    assert written({"question": {0: "a?", 1: "b?"}, "answer": {1: 71, 0: 70}}) == (rows, [])
    assert written({"question": frame.question, "answer": frame.answer[::-1]}) == (rows, [])
    assert written({"question": {"x": "a?"}, "answer": {"y": 7}}) == (
        [{"question": "a?", "answer": None, "index": "x"}, {"question": None, "answer": 7, "index": "y"}],
        ["index"],
    )


@pytest.mark.parametrize(
    ("column", "expected"),
    [
        (pd.Series([0.1, 2.5], dtype="float32"), ["0.1", "2.5"]),
        (pd.Series([0.1, None], dtype="Float32"), ["0.1", None]),
        (pd.Series([0.1], dtype="float32").astype(float), ["0.1"]),
        (pd.Series([0.1 + 0.2, 1 / 3, 0.123046875, 2.0]), ["0.3", "0.3333333333333333", "0.123046875", "2.0"]),
        (pd.Series([1999, None]), [1999, None]),
        (pd.Series([1999, None]).dropna(), [1999]),
        (pd.to_datetime(pd.Series(["1969-07-20", None]), utc=True), ["1969-07-20", None]),
        (pd.Series([np.array(["1969-07-20", "NaT"], dtype="datetime64[ns]")]), [["1969-07-20", None]]),
        (pd.Series([datetime.datetime(1969, 7, 20, 20, 17)]), ["1969-07-20 20:17:00"]),
        (pd.Series([pd.Timedelta(days=3)]), ["3 days"]),
        (pd.Series([{"ten", "0.1"}, b"b?", decimal.Decimal("1.10")]), [["0.1", "ten"], "b?", "1.10"]),
        (pd.Series([np.array([0.1, 3], dtype="float32")]), [["0.1", "3.0"]]),
        (pd.Series([True, "nan", pd.NA]), [True, "nan", None]),
        (pd.Series([object()]), [{"unsupported_type": "object"}]),
    ],
)
def test_a_cell_means_what_pandas_shows(column: Any, expected: list[Any]) -> None:
    frame = pd.DataFrame({"question": "q", "cell": column})
    for questions in (frame, frame.to_dict()):
        assert [row["cell"] for row in written(questions)[0]] == expected


def test_a_float_in_a_plain_row_stays_one() -> None:
    assert written([{"question": 3.0}])[0] == [{"question": "3.0"}]


def test_a_list_of_messages_is_one_question() -> None:
    assert written([ASKED, "b?"])[0] == [{"question": ASKED}, {"question": "b?"}]
    with pytest.raises(UsageError, match="row 2 of questions is a tuple"):
        written(["a?", ("b?", 70)])


def test_the_index_is_kept_unless_doc_id_has_it() -> None:
    frame = pd.DataFrame({"qid": ["x", "y"], "part": [5, 6], "question": ["a?", "b?"]})
    assert written(frame.set_index("qid"))[1] == ["qid"]
    assert written(frame.set_index(["qid", "part"])) == (frame.to_dict("records"), ["qid", "part"])
    assert written(frame.set_index("qid", drop=False))[1] == []
    assert written(frame.question[frame.part > 5]) == ([{"question": "b?", "index": 1}], ["index"])
    assert written(pd.DataFrame({"question": [None, "b?"]}))[0][1] == {"question": "b?", "index": 1}
