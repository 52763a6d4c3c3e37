"""Files of queries, lists and images get the right score and the right gate (docs/reference/scorers.md)."""

import contextlib
import json
import sqlite3
import unittest

from tests.served.support import ServedTest
from tests.support.programs import ROOT

OLDER = "SELECT name FROM pets WHERE age > 3"


class Structured(ServedTest):
    def write(self, name, rows):
        (self.folder / name).write_text("".join(json.dumps(row) + "\n" for row in rows))
        return name

    def verdicts(self, pairs, *flags):
        name = self.write("predictions.jsonl", [{"label": target, "predict": reply} for target, reply in pairs])
        lines = self.muster("score", name, "--json", *flags).stdout.splitlines()
        return [json.loads(line)["cause"] == "right" for line in lines]

    def test_the_whole_answer_counts(self):
        pairs = [
            (OLDER, OLDER.replace(">", "<")),
            ("SELECT name FROM pets", OLDER),
            ('{"tags": []}', '{"tags": ["new"]}'),
            ('{"to": "Quito", "bags": 1}', '{"bags": 1, "to": "Quito"}'),
            ("open door, dim light", "open door, dim light, play music"),
        ]
        self.assertEqual(self.verdicts(pairs), [False, False, False, True, False])

    def test_wrong_queries_fail_a_gate(self):
        for name, reply in (("a.jsonl", OLDER), ("b.jsonl", OLDER.replace(">", "<"))):
            rows = [{"question": f"Q{n}?", "target": f"{OLDER}{n}", "response": f"{reply}{n}"} for n in range(20)]
            self.write(name, rows)
        done = self.muster("compare", "--local", "a.jsonl", "b.jsonl", "--max_drop", "0.02", code=1)
        self.assertEqual(done.stdout.count("an equivalent query or program counts as wrong"), 1)
        self.assertIn("Gate FAILED", done.stdout)

    def test_the_example_runs_queries_without_writing(self):
        with contextlib.closing(sqlite3.connect(self.folder / "pets.db")) as database:
            database.executescript("CREATE TABLE pets (name, age); INSERT INTO pets VALUES ('a', 2), ('b', 5)")
        self.environment["DATABASE"] = "pets.db"
        replies = [
            "DROP TABLE pets",
            "VACUUM INTO 'copy.db'",
            "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i FROM n) SELECT COUNT(*) FROM n",
            "SELECT name FROM pets",
            "```sql\nSELECT name FROM pets WHERE 4 <= age;\n```",
        ]
        verdicts = self.verdicts([(OLDER, one) for one in replies], "--scorer", f"{ROOT}/examples/run_sql.py:same_rows")
        self.assertEqual(verdicts, [False] * 4 + [True])
        self.assertFalse((self.folder / "copy.db").exists())

    def test_rows_pair_by_their_images(self):
        def table_row(image, reply):
            return {"image": f"{image}.png", "question": "A cat?", "target": "yes", "response": reply}

        def sample(image, reply):
            arguments = {"gen_args_0": {"arg_0": "A cat?", "arg_1": {}, "arg_2": {"visual": [f"{image:064x}"]}}}
            line = {"doc_id": image, "doc": {"question": "A cat?"}, "target": "yes", "arguments": arguments}
            return line | {"resps": [[reply]], "filtered_resps": [reply], "exact_match": float(reply == "yes")}

        for row in (table_row, sample):
            self.write("a.jsonl", [row(n, "yes") for n in range(50)])
            self.write("b.jsonl", [row(n, "yes" if n < 30 else "no") for n in reversed(range(50))])
            (task,) = json.loads(self.muster("compare", "--local", "a.jsonl", "b.jsonl", "--json").stdout)["tasks"]
            self.assertEqual(task["questions"], 50)
            self.assertLess(task["high"], 0)


if __name__ == "__main__":
    unittest.main()
