"""Random tables with awkward cells are written by csv, json, pandas and pyarrow, and must be read back unchanged."""
# ctest: LABELS needs.torch

import csv
import json
import os
import random
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from tests.support.programs import MODELS, MUSTER

# Only this environment has pandas and pyarrow.
ENVIRONMENT = Path(MODELS).parent / "deps/transformers"
if Path(sys.prefix).resolve() != ENVIRONMENT.resolve():
    os.execv(ENVIRONMENT / "bin/python", [ENVIRONMENT / "bin/python", *sys.orig_argv[1:]])

import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.csv
import pyarrow.parquet as pq

SEEDS = range(12)
PIECES = [
    *",;\t|\n\"'\\ []{}#=",
    *['""', "\n\n", "```", "sep=;", "é", "問", "🦙", "\u00a0", "\u2028", "\ufeff", "\x0c", "word", "text"],
    *["\nquestion,answer\n", "\nquestion\tchoices\tanswer\n", "|question|answer|", ";question;answer;"],
    *["NaN", "None", "null", "1.10", "1,000", "007", "1e5", "['a', 'b']", '{"a": 1}', r"\frac{1}{2}", r"\times"],
]


def random_cell(rng):
    cell = "".join(rng.choices(PIECES, k=rng.randint(1, 5)))
    return cell if cell.strip() else cell + "x"


def write_csv(rows, path, **dialect):
    with open(path, "w", encoding="utf-8", newline="") as file:
        writer = csv.DictWriter(file, rows[0], **dialect)
        writer.writeheader()
        writer.writerows(rows)


def as_json_text(row):
    return {name: cell if isinstance(cell, str) else json.dumps(cell) for name, cell in row.items()}


WRITERS = {
    "comma.csv": write_csv,
    "semicolon.csv": lambda rows, path: write_csv(rows, path, delimiter=";", quoting=csv.QUOTE_ALL),
    "tab.tsv": lambda rows, path: write_csv(rows, path, delimiter="\t"),
    "lines.jsonl": lambda rows, path: path.write_text("\n".join(map(json.dumps, rows))),
    "array.json": lambda rows, path: path.write_text(json.dumps(rows, indent=1, ensure_ascii=False), "utf-8"),
    "pandas.csv": lambda rows, path: pd.DataFrame(rows).to_csv(path),
    "numpy.csv": lambda rows, path: pa.Table.from_pylist(rows).to_pandas().to_csv(path, index=False),
    "records.jsonl": lambda rows, path: pd.DataFrame(rows).to_json(path, orient="records", lines=True),
    "columns.json": lambda rows, path: pd.DataFrame(rows).to_json(path),
    "frame.parquet": lambda rows, path: pd.DataFrame(rows).to_parquet(path),
    "arrow.csv": lambda rows, path: pyarrow.csv.write_csv(pa.Table.from_pylist(list(map(as_json_text, rows))), path),
    "table.parquet": lambda rows, path: pq.write_table(pa.Table.from_pylist(rows), path),
}
CHOICE_LAYOUTS = [
    lambda choices: {"choices": choices},
    lambda choices: dict(zip("ABC", choices, strict=True)),
    lambda choices: {"options": dict(zip("ABC", choices, strict=True))},
    lambda choices: {"choices": {"text": choices, "label": list("ABC")}},
]


class TableWriters(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def requests(self, names, *flags):
        command = [MUSTER, "requests", ",".join(names), *flags]
        done = subprocess.run(command, cwd=self.folder, capture_output=True, timeout=60)
        self.assertEqual(done.returncode, 0, done.stderr.decode())
        return [json.loads(line) for line in done.stdout.splitlines()]

    def assert_read_back(self, rows, keys, expected, *flags):
        for name, write in WRITERS.items():
            write(rows, self.folder / name)
        found = [[request[key] for key in keys] for request in self.requests(WRITERS, "--keep_spaces", *flags)]
        for name in WRITERS:
            self.assertEqual(found[: len(expected)], expected, name)
            del found[: len(expected)]
        self.assertEqual(found, [])

    def test_texts(self):
        for seed in SEEDS:
            rng, names = random.Random(seed), [["text"], ["id", "text"], ["text", "source"]][seed % 3]
            rows = [{name: random_cell(rng) for name in names} for _ in range(rng.choice([1, 2, 30]))]
            with self.subTest(seed=seed):
                self.assert_read_back(rows, ["text"], [[row["text"]] for row in rows])

    def test_answers(self):
        for seed in SEEDS:
            rng = random.Random(seed)
            rows = [{"question": f"{random_cell(rng)}{n}", "answer": random_cell(rng)} for n in range(2)]
            # Each row is the other's example, which shows its answer.
            expected = [[f"{b['question']} {b['answer']}\n\n{a['question']}"] for a, b in (rows, rows[::-1])]
            with self.subTest(seed=seed):
                flags = ("--num_fewshot", "1", "--target_format", "text", "--apply_chat_template", "false")
                self.assert_read_back(rows, ["context"], expected, *flags)

    def test_choices(self):
        for seed in SEEDS:
            rng, layout = random.Random(seed), CHOICE_LAYOUTS[seed % len(CHOICE_LAYOUTS)]
            cells = [[random_cell(rng) for _ in range(4)] for _ in range(rng.choice([1, 2, 30]))]
            rows = [{"question": question, **layout(choices), "answer": "B"} for question, *choices in cells]
            expected = [[question, " " + choice] for question, *choices in cells for choice in choices]
            with self.subTest(seed=seed):
                self.assert_read_back(rows, ["context", "continuation"], expected)

    def test_typed_parquet_values(self):
        values = {
            "0.1": np.float32(0.1),
            "0.3": np.float16(0.3),
            "": np.float16("nan"),
            "-inf": -np.inf,
            "1969-07-20": pd.Timestamp("1969-07-20"),
            "1969-07-20 20:17:00": pd.Timestamp("1969-07-20 20:17"),
        }
        columns = {f"value{n}": pa.array([value]) for n, value in enumerate(values.values())}
        options = pa.array([[("A", "x"), ("B", "y")]], pa.map_(pa.string(), pa.string()))
        pq.write_table(pa.table({**columns, "options": options, "answer": ["B"]}), self.folder / "typed.parquet")
        found = self.requests(["typed.parquet"], "--prompt", "|".join("{" + name + "}" for name in columns))
        self.assertEqual(found, [{"context": "|".join(values), "continuation": choice} for choice in (" x", " y")])


if __name__ == "__main__":
    unittest.main()
