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


class AnswerViews(PagesTest):
    def assert_begins(self, text: str, line: str) -> None:
        """The website's lists have only the beginning of a text, on one line."""
        whole = re.sub(r"[\0-\x1f]", " ", text).strip()
        self.assertTrue(line and whole.startswith(line.strip().rstrip(" .…")), (text, line))

    def assert_abridges(self, text: str, line: str) -> None:
        """An ellipsis stands for each part that a list leaves out."""
        whole, parts = ("".join(one.split()) for one in (text, line))
        self.assertGreater(len(parts), min(40, len(whole) - 1), line)
        self.assertRegex(whole, "^" + ".*".join(map(re.escape, parts.split("…"))) + "$")

    def check_row(self, row: dict[str, Any], listed: dict[str, Any], pair: dict[str, Any]) -> None:
        self.assertEqual((pair["question_text"], pair["target_text"]), (row["question"], row["target_text"]))
        self.assertEqual(pair["response_text_a"], row["response_text"] or "")
        self.assert_abridges(row["question"], listed.get("question_text", listed["question"]))
        self.assertEqual(listed["right"], row["correct"])
        if row["choice_texts"] is None:
            self.assertEqual((pair["target"], pair["response_a"]), (row["target_text"], row["response"] or ""))
            if row["response"] is not None:
                self.assertEqual("".join(listed["text"].values()), row["response"])
            return
        letter = chr(65 + int(row["answer"]))
        self.assertEqual(pair["response_a"], letter if row["response"] == letter else f"{letter}. {row['response']}")
        self.assertEqual(listed["chosen"], letter)
        self.assert_begins(row["response_text"], listed["chosen_text"])
        if listed["gold"] is not None:
            self.assertEqual(listed["gold"], pair["target"][0])
            self.assert_begins(row["target_text"], listed["gold_text"])
            self.assertEqual(row["correct"], row["response_text"] == row["target_text"])

    def check_terminal(self, job: str, rows: dict[str, Any]) -> None:
        paragraphs = self.muster("compare", job, job, "--show", "all").stdout.split("\n\n")
        picks = {one["task"]: one for one in map(json.loads, self.muster("score", job, "--json").stdout.splitlines())}
        for task, row in rows.items():
            (paragraph,) = (one for one in paragraphs if one.startswith(f"{task}, document "))
            shown = dict(re.findall(r"^  (\w+): +(.*)$", paragraph, re.MULTILINE))
            self.assertEqual(shown["question"].split()[-1], row["question"].split()[-1], task)
            if row["choice_texts"] is not None:
                self.assertEqual(shown["A"].split(), f"{chr(65 + int(row['answer']))}. {row['response_text']}".split())
            if task in picks:
                self.assertEqual(picks[task]["correct"], row["correct"], task)

    def check_released_keys(self, job: str, run: str, pairs: dict[str, Any]) -> None:
        """These keys have the text as the model was asked it, or as the document has it."""
        self.assertRegex(pairs["piqa"]["question"], r"^Question: .*\nAnswer:$")
        self.assertIn(pairs["mmlu_anatomy"]["target"], "ABCD")
        (pick,) = self.muster("score", job, "--json", "--task", "mmlu_anatomy").stdout.splitlines()
        self.assertEqual(json.loads(pick)["answer"], pairs["mmlu_anatomy"]["response_a"])
        lambada = pairs["lambada_openai"]
        (listed,) = self.tell(f"/jobs/{job}/runs/{run}/items/lambada_openai")["items"]
        self.assertEqual(listed["question"].split(), (lambada["question"] + lambada["target"]).split())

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
        self.check_terminal(job, rows)
        self.check_released_keys(job, run, pairs)
        return rows

    def test_every_built_in_task_with_and_without_examples(self) -> None:
        self.start_pool([[]], env={"MUSTER_DATA_DIR": DATASETS})
        self.open_website()
        self.read_as_member()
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
