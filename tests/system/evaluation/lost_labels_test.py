"""A verdict keeps its labels on a large task, and says so when the pool has deleted the texts that they need."""

import contextlib
import sqlite3
import unittest
from pathlib import Path

from tests.support.programs import NEOX
from tests.support.test_cases import PoolTest

LABELS = ("billing", "bug", "fraud")


class LostLabels(PoolTest):
    def test_the_pages_show_the_labels_of_a_large_task(self):
        rows = [{"text": f"{n} " + "x" * 60_000, "label": one, "prediction": one} for n, one in enumerate(LABELS * 200)]
        self.out("score", self.write("tickets.jsonl", rows), "--name", "large")
        (job,) = (row["job"] for row in self.json_lines("jobs", "--local"))
        summary = self.viewer()(f"summary?a={job}.1&b={job}.1")
        (column,) = summary["tasks"][0]["group_by"]
        self.assertCountEqual([one["value"] for one in column["values"]], LABELS)

    def test_deleted_texts_are_named_and_fail_a_gate_on_a_label(self):
        self.start_pool([[]])
        file = self.write("tickets.jsonl", [{"text": f"Ticket {n}", "label": one} for n, one in enumerate(LABELS * 4)])
        for name, tokens in (("a", 1), ("b", 2)):
            flags = ("--gen_kwargs", f"max_gen_toks={tokens}", "--redundancy", "1", "--name", name)
            self.out("run", NEOX, "--tasks", file, *flags)
        self.assertNotIn("lacks", self.out("compare", "a", "b"))
        # --retain does this, but after an hour at the earliest.
        with contextlib.closing(sqlite3.connect(Path(self.server.state, "server.db"), timeout=60)) as stored, stored:
            stored.execute("DELETE FROM pages")
        self.assertIn("lacks the labels of tickets", self.out("compare", "a", "b"))
        gate = self.out("compare", "a", "b", "--max_drop", "tickets:fraud=0.9,0.9", code=1)
        self.assertIn("the labels cannot be read", gate)


if __name__ == "__main__":
    unittest.main()
