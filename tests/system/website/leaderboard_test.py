"""What the leaderboard and other users see of folders, and of runs whose votes are revoked."""

import json
import os
import shlex
import shutil
import unittest

from tests.support import test_cases
from tests.support.programs import NEOX
from tests.support.waiting import eventually

TASK = ("--tasks", "tinyHellaswag", "--num_fewshot", "0")


class Leaderboard(test_cases.HubPoolTest, test_cases.PagesTest):
    reuse = True

    def setUp(self):
        super().setUp()
        self.start_hub_pool()
        self.open_website()

    def researcher(self, name):
        token = json.loads(self.muster("token", "create", "--role", "researcher", "--owner", name, "--json").stdout)
        return {"MUSTER_TOKEN": token["word"]}

    def wait_for_votes(self, votes):
        def shown():
            return [row["cells"][0]["votes"] for row in self.tell("/leaderboard?task=tinyHellaswag&show=all")["items"]]

        eventually(lambda: shown() == votes, f"the leaderboard does not show {votes} votes")

    def test_a_subset_is_shown_as_one_and_has_no_rank(self):
        job = self.run_job(*TASK, "--subset", "3", model="lab/tiny")[0]["job"]
        self.wait_for_votes([2])
        cell = self.tell("/leaderboard?task=tinyHellaswag&show=all")["items"][0]["cells"][0]
        self.assertEqual((cell["n"], cell["partial"], cell["subset"]), (3, True, True))
        self.assertEqual(self.tell("/leaderboard?task=tinyHellaswag")["items"], [])
        detail = self.tell(f"/jobs/{job}")
        self.assertIn(" --subset 3", detail["command"])
        self.assertEqual([(score["subset"], score["rank"]) for score in detail["scores"]], [(True, None)])
        self.assertEqual(self.tell(f"/jobs/{job}/runs/1/items/tinyHellaswag")["text_status"], "shown")

    def test_revoked_votes_are_reported_and_computed_again(self):
        first = self.run_job(*TASK, "--limit", "2", model="lab/tiny")[0]["job"]
        reusing = self.run_job(*TASK, "--limit", "2", "--quorum_wait", "20", model="lab/tiny")[0]["job"]
        self.assertEqual(self.tell(f"/jobs/{reusing}")["task_details"][0]["reused"], 2)
        self.wait_for_votes([2])
        voters = [share["machine"] for share in self.tell(f"/jobs/{first}/runs/1/machines")["items"]]
        self.assert_fails(self.muster("machine", "quarantine", voters[0]), 0)
        self.wait_for_votes([1])
        self.assert_fails(self.muster("pardon", voters[0]), 0)
        self.assert_fails(self.muster("machine", "remove", voters[1]), 0)
        self.wait_for_votes([])
        eventually(lambda: "0 (2 of 2 items below 2)" in self.muster("results", reusing).stdout, "votes are left")
        self.assertIn("2 of 2 items relied on a machine", self.muster("results", reusing).stdout)

        self.start("worker", "--role", "compute", env=self.env)
        pasted = self.muster(*shlex.split(self.tell(f"/jobs/{reusing}")["command"])[1:])
        self.assert_fails(pasted, 0)
        again = self.tell(f"/jobs/{reusing}")
        self.assertEqual((again["run"], again["task_details"][0]["reused"]), (2, 0))
        self.wait_for_votes([2])

    def test_only_its_owner_sees_where_a_folder_is(self):
        owner, other = self.researcher("owner"), self.researcher("other")
        folder = shutil.copytree(NEOX, self.path("secret/run-a/checkpoint"))
        job = self.run_job(*TASK, "--limit", "2", model=folder, env=owner)[0]["job"]
        self.assertIn(folder, self.muster("results", job, "--json", env=owner).stdout)
        for command in (["results", job], ["jobs"], ["compare", job, folder]):
            done = self.muster(*command, "--json", env=other)
            self.assert_fails(done, 0)
            self.assertIn(".../run-a/checkpoint", done.stdout)
            self.assertNotIn("secret", done.stdout)
        self.read_as_member()
        detail = self.tell(f"/jobs/{job}")
        self.assertEqual(detail["model"]["label"], f"./checkpoint (folder {detail['model']['commit'][:8]})")
        self.assertTrue(detail["command_is_redacted"])
        self.assertNotIn("run-a", json.dumps(detail))

        os.symlink(shutil.move(folder, self.path("a\u202eb")), folder)
        self.assert_fails(self.muster("run", "--llm_name", folder, *TASK), 2, "printable")


if __name__ == "__main__":
    unittest.main()
