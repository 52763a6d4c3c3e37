"""Two researchers name, share, hide and remove runs on one pool."""

import json
import sqlite3
import unittest
from contextlib import closing
from pathlib import Path
from typing import Any

from tests.support.programs import NEOX
from tests.support.test_cases import HubPoolTest
from tests.support.waiting import eventually

Env = dict[str, str]
JOB = ("--tasks", "tinyHellaswag", "--limit", "2", "--redundancy", "1")
MODEL = ("--llm_name", "lab/tiny")


class ManagedRuns(HubPoolTest):
    reuse = True

    def serve(self, *flags: str) -> None:
        self.server = self.start("server", "--storage_nodes", "1", *flags, state=self.path("server"))
        self.server.wait_for("serving on")
        self.worker = self.start("worker", "--threads", "1", "--engine", "native", env=self.env)
        self.start("coordinator", env=self.env)
        self.server.wait_for(" joined", 2)
        self.ada, self.bob = self.researcher("Ada"), self.researcher("Bob")

    def researcher(self, name: str) -> Env:
        made = self.muster("token", "create", "--role", "researcher", "--owner", name, "--uses", "1000", "--json")
        return {"MUSTER_TOKEN": json.loads(made.stdout)["word"]}

    def accepted(self, env: Env, *words: str) -> Any:
        """The first line of `muster run --json`."""
        return json.loads(self.out("run", "--json", *words, env=env).splitlines()[0])

    def jobs(self, env: Env) -> dict[str, Any]:
        rows = map(json.loads, self.out("jobs", "--json", env=env).splitlines())
        return {row["job"]: row for row in rows}

    def stored_records(self, job: str) -> int:
        with closing(sqlite3.connect(Path(self.worker.state, "records.db"))) as store:
            return int(store.execute("SELECT COUNT(*) FROM record WHERE job = ?", (job,)).fetchone()[0])

    def test_a_shared_run_is_named_removed_and_hidden(self) -> None:
        self.serve()
        ada, bob = self.ada, self.bob
        job = self.accepted(ada, *MODEL, *JOB, "--name", "first")["job"]
        self.assertRegex(self.out("jobs", env=ada), rf"{job}\|first\s*\|done.*acc_norm \(raw\) \d")
        self.assertEqual(self.jobs(ada)[job]["scores"][0]["task"], "tinyHellaswag")
        self.assertEqual(self.out("results", "first", env=ada), self.out("results", job, env=ada))
        self.assertIn(job, self.out("why", "first", env=ada))
        self.assert_fails(self.muster("rm", job, env=bob), 77, "another user's")
        self.assert_fails(self.muster("rm", "first", env=bob), 78, "no run named 'first'")

        self.assertEqual(self.accepted(bob, *MODEL, *JOB, "--name", "his")["job"], job)
        self.accepted(ada, *MODEL, *JOB, "--name", "second")
        self.assertEqual([self.jobs(env)[job]["name"] for env in (ada, bob)], ["second", "his"])
        self.assert_fails(self.muster("private", "second", env=ada), 1, "stays public")
        self.assertIn("stays in the pool", self.out("rm", "second", env=ada))
        self.assertEqual(self.jobs(ada)[job]["researcher"], "")

        self.out("private", "his", env=bob)
        self.assertEqual(self.jobs(ada), {})
        self.assertEqual(self.accepted(bob, *MODEL, *JOB)["job"], job)
        self.assertEqual(self.accepted(bob, *MODEL, *JOB, "--force")["run"], 2)
        self.assertTrue(self.jobs(bob)[job]["private"])
        public = self.accepted(ada, *MODEL, *JOB)
        self.assertEqual((public["run"], list(self.jobs(ada))), (1, [public["job"]]))
        self.assertNotEqual(public["job"], job)

        self.assertGreater(self.stored_records(job), 0)
        self.assertEqual(json.loads(self.out("rm", "his", "--json", env=bob))["removed_runs"], 2)
        eventually(lambda: self.stored_records(job) == 0, "the storage node keeps the records")
        self.assertEqual(self.accepted(ada, *MODEL, *JOB)["job"], public["job"])
        self.out("rm", public["job"][:8], env=ada)
        again = self.accepted(ada, *MODEL, *JOB)
        self.assertEqual((again["job"], again["run"]), (public["job"], 2))

    def test_a_sweep_is_renamed_and_erased_but_still_counts(self) -> None:
        self.serve("--items_per_day", "3")
        ada = self.ada
        for step in (10, 20):
            checkpoint = Path(self.path("run", f"checkpoint-{step}"))
            checkpoint.mkdir(parents=True)
            for file in Path(NEOX).iterdir():
                (checkpoint / file.name).write_bytes(file.read_bytes())
        questions = Path(self.path("confidential.jsonl"))
        questions.write_text(json.dumps({"question": "Which?", "choices": ["a", "b"], "answer": 0}) + "\n")
        sweep = ("--llm_name", self.path("run", "checkpoint-*"), "--share_weights", "--redundancy", "1")
        self.out("run", *sweep, "--tasks", str(questions), "--name", "lr3", env=ada)
        self.out("rename", "lr3", "best", env=ada)
        ids = {row["name"]: job for job, row in self.jobs(ada).items()}
        self.assertEqual(set(ids), {"best/checkpoint-10", "best/checkpoint-20"})
        self.assertIn("checkpoint-20", self.out("results", "best", env=ada))
        self.out("compare", "best/checkpoint-10", "best/checkpoint-20", env=ada)
        self.assert_fails(self.muster("compare", "best", "best", env=ada), 2, *ids.values())

        self.out("rename", "best/checkpoint-20", "best/checkpoint-10", env=ada)
        self.assert_fails(self.muster("rm", "best", env=ada), 2, *ids.values())
        self.assert_fails(self.muster("rename", "best", "3fa9c2", env=ada), 2, "looks like a job id")
        state = Path(self.server.state)
        self.out("rm", ids["best/checkpoint-20"], env=ada)
        self.assertTrue(any((state / "shared-weights").iterdir()))
        self.out("rm", "best", env=ada)
        self.assertEqual(list((state / "shared-weights").iterdir()), [])
        for file in state.glob("server.db*"):
            self.assertNotIn(b"confidential", file.read_bytes(), file)

        self.server.stop()
        self.server = self.start("server", "--items_per_day", "3", "--storage_nodes", "1", state=self.path("server"))
        self.server.wait_for("coordinator .* joined")
        self.assert_fails(self.muster("run", *MODEL, *JOB, env=ada), 1, "already used 2 of the 3")

    def test_a_running_job_is_renamed_and_cancelled_but_not_removed(self) -> None:
        self.serve()
        waiting = (*MODEL, "--tasks", "tinyHellaswag", "--limit", "1", "--quorum_wait", "600", "--detach")
        job = self.accepted(self.ada, *waiting)["job"]
        self.accepted(self.bob, *waiting, "--name", "his")
        self.out("rename", job, "slow", env=self.ada)
        self.assert_fails(self.muster("rm", "slow", env=self.ada), 1, f"muster cancel {job}")
        self.out("cancel", "slow", env=self.ada)
        self.assertIn("stays in the pool", self.out("rm", "slow", env=self.ada))
        self.assertIn("is removed", self.out("rm", "his", env=self.bob))


if __name__ == "__main__":
    unittest.main()
