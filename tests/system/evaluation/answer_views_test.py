"""The terminal, the web API, Python and comparisons show the same answer for every built-in task."""

import json
import os
import re
import sys
import unittest
from typing import Any
from unittest import mock

from tests.support.programs import BIN, DATASETS, NEOX, ROOT
from tests.support.test_cases import PagesTest

sys.path.insert(0, str(ROOT / "python"))
import muster


def labelled(row: dict[str, Any], text: str) -> str:
    """A choice as the terminal shows it."""
    return "; ".join(f"{chr(65 + i)}. {one}" for i, one in enumerate(row["choice_texts"]) if one in text.split("; "))


class AnswerViews(PagesTest):
    def assert_begins(self, text: str, line: str) -> None:
        """The website's lists have only the beginning of a text, on one line."""
        whole = re.sub(r"[\0-\x1f]", " ", text).strip()
        self.assertTrue(line and whole.startswith(line.strip().rstrip(" .…")), (text, line))

    def check_row(self, row: dict[str, Any], listed: dict[str, Any], pair: dict[str, Any]) -> None:
        self.assertEqual(pair["question"], row["question"])
        self.assert_begins(row["question"], listed["question"])
        self.assertEqual(listed["right"], row["correct"])
        if row["choice_texts"] is None:
            self.assertEqual((pair["target"], pair["response_a"]), (row["target_text"], row["response"] or ""))
            return
        self.assertEqual(pair["response_a"], f"{chr(65 + int(row['answer']))}. {row['response_text']}")
        self.assertEqual(pair["target"], labelled(row, row["target_text"]))
        self.assertEqual(listed["chosen"], pair["response_a"][0])
        self.assert_begins(row["response_text"], listed["chosen_text"])
        if listed["gold"] is not None:
            self.assert_begins(row["target_text"], listed["gold_text"])
            self.assertEqual(row["correct"], row["response_text"] == row["target_text"])

    def check_run(self, tasks: list[str], shots: int) -> dict[str, Any]:
        place = {"ip": "127.0.0.1", "port": self.port}
        options = {"limit": 1, "redundancy": 1, "num_fewshot": shots, "gen_kwargs": {"max_gen_toks": 2}}
        result = muster.run(NEOX, tasks, quiet=True, **place, **options)
        job, run = result.job_id.split(".")
        rows = {row["task"]: row for row in result.answers()}
        pairs = {pair["task"]: pair for pair in muster.compare(result, result).answers("all")}
        self.assertCountEqual(rows, tasks)
        for task, row in rows.items():
            with self.subTest(task=task, shots=shots):
                (listed,) = self.tell(f"/jobs/{job}/runs/{run}/items/{task}?verdict=leading")["items"]
                self.check_row(row, listed, pairs[task])
        return rows

    def test_every_built_in_task_with_and_without_examples(self) -> None:
        self.start_pool([[]], env={"MUSTER_DATA_DIR": DATASETS})
        self.open_website()
        listed = [json.loads(line) for line in self.muster("ls", "--json").stdout.splitlines()]
        # MMLU's subjects share one definition.
        tasks = [one["task"] for one in listed if not one.get("task", "mmlu_").startswith("mmlu_")]
        tasks.append("mmlu_anatomy")
        self.enterContext(mock.patch.dict(os.environ, self.address(), MUSTER_BIN=BIN))
        plain, with_examples = self.check_run(tasks, 0), self.check_run(tasks, 1)
        for task in tasks:
            for key in ("question", "choice_texts", "target_text"):
                self.assertEqual(plain[task][key], with_examples[task][key], task)
        blank = plain["winogrande"]
        self.assertIn("_", blank["question"])
        self.assertNotIn(blank["target"], blank["choice_texts"], "that is the shared ending")
        self.assertIn(blank["response"], blank["choice_texts"])


if __name__ == "__main__":
    unittest.main()
