"""Every storage node and the coordinator are lost at once, and the job goes on from the database."""
import contextlib
import json
import os
import sqlite3
import unittest

from tests.support.programs import NEOX
from tests.support.test_cases import PoolTest
from tests.support.waiting import eventually

STORAGE, COMPUTE = ["--role", "storage"], ["--role", "compute", "--threads", "1"]


class StorageOutage(PoolTest):
    def stored_answers(self):
        with contextlib.closing(sqlite3.connect(os.path.join(self.server.state, "server.db"))) as database:
            both = "SELECT (SELECT COUNT(*) FROM answers) + (SELECT COUNT(*) FROM open_votes)"
            return database.execute(both).fetchone()[0]

    def test_a_first_vote_outlasts_them_also_with_force_and_no_reuse(self):
        self.start_pool([STORAGE, STORAGE, ["--role", "compute"]])
        self.server.wait_for("copies 2 of 2")
        run = self.begin_run("--llm_name", NEOX, "--tasks", "tinyHellaswag", "--limit", "1", "--quorum_wait", "600",
                             "--force", "--json")
        eventually(lambda: self.stored_answers() == 1, "the first vote did not reach the database")

        for process in (self.coordinator, *self.workers):
            process.kill()
        self.start("worker", *STORAGE)
        self.start("coordinator", state=self.coordinator.state).wait_for("taking over")
        self.start("worker", *COMPUTE)

        code, out, err = run.end()
        self.assertEqual(code, 0, err)
        votes = json.loads(out.splitlines()[-1])["results"]["muster"]["votes"]
        self.assertEqual(votes["tinyHellaswag"]["items_below"], 0)
        self.assertEqual(self.stored_answers(), 1, "only the settled answer is left")


if __name__ == "__main__":
    unittest.main()
