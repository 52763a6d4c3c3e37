"""Settled answers are reused by later jobs, and only by those who may see them."""

import contextlib
import json
import sqlite3
import unittest
from pathlib import Path

from tests.support import test_cases
from tests.support.programs import NEOX


class Reuse(test_cases.HubPoolTest):
    reuse = True

    def researcher(self, name):
        token = json.loads(self.muster("token", "create", "--role", "researcher", "--owner", name, "--json").stdout)
        return {"MUSTER_TOKEN": token["word"]}

    def job(self, who, model, limit, *more):
        """The number of reused items, and the accuracy."""
        done = self.run_job("--tasks", "tinyHellaswag", "--num_fewshot", "0", "--limit", str(limit), *more,
                            model=model, env=who)[-1]["results"]
        return done["muster"]["reused"]["tinyHellaswag"], done["results"]["tinyHellaswag"]["acc,none"]

    def test_only_new_items_are_computed(self):
        self.start_hub_pool()
        first, second = self.researcher("first"), self.researcher("second")
        self.assertEqual(self.job(first, "lab/tiny", 3)[0], 0)
        reused, accuracy = self.job(second, "lab/tiny", 6)
        self.assertEqual(reused, 3)
        self.assertEqual(self.job(second, "lab/tiny", 6, "--force"), (0, accuracy))

        self.assertEqual(self.job(first, NEOX, 2)[0], 0)
        self.assertEqual(self.job(second, NEOX, 3)[0], 0, "a directory's answers are private")
        self.assertEqual(self.job(first, NEOX, 4)[0], 2)

        for worker in self.workers[2:]:
            worker.stop()
        self.assertEqual(self.job(first, "lab/tiny", 5)[0], 5, "no machine is needed for known answers")

    def test_an_answer_with_one_vote_is_its_researchers_first_vote(self):
        self.start_pool([["--role", "storage"], ["--role", "compute"]], env=self.env)  # No idle machine copies a lease.
        first, second = self.researcher("first"), self.researcher("second")
        self.job(first, "lab/tiny", 2, "--redundancy", "1")
        self.assertEqual(self.job(second, "lab/tiny", 1, "--redundancy", "1")[0], 0)
        reused, accuracy = self.job(first, "lab/tiny", 3, "--redundancy", "1")
        self.assertEqual(reused, 2)
        self.start("worker", "--role", "compute", env=self.env).wait_for("connected to the server")
        self.assertEqual(self.job(first, "lab/tiny", 3, "--redundancy", "2"), (0, accuracy))
        with contextlib.closing(sqlite3.connect(Path(self.server.state, "server.db"))) as database:
            computed = database.execute("SELECT SUM(items) FROM machine_shares GROUP BY job ORDER BY MIN(at_ms)")
            self.assertEqual([items for (items,) in computed], [2, 1, 1, 3])
        self.assertEqual(self.job(second, "lab/tiny", 2, "--redundancy", "2")[0], 2, "now they serve everyone")


if __name__ == "__main__":
    unittest.main()
