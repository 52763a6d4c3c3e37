"""A full disk: at start-up exit 74; under a storage node it leaves the view and the job goes on. A folder
that is deleted under a process: nothing is promised into it."""
import json
import os
import shutil
import subprocess
import unittest
from pathlib import Path

from tests.support.processes import files_up_to
from tests.support.programs import MUSTER, NEOX
from tests.support.stand_in_engine import StandInEngine
from tests.support.test_cases import PoolTest


class FullDisk(PoolTest):
    def test_a_daemon_that_cannot_write_its_state_ends_with_74(self):
        self.server = self.start("server")
        self.server.wait_for("serving on")
        for role in ("worker", "coordinator"):
            daemon = self.start(role, in_child=files_up_to(0))
            self.assertEqual(daemon.wait(60), 74, daemon.lines)
            self.assertEqual([name for name in os.listdir(daemon.state) if name != "lock"], [])

    def test_a_storage_node_that_cannot_write_leaves_the_view_and_the_job_ends(self):
        self.server = self.start("server")
        self.server.wait_for("serving on")
        small = self.start("worker", "--role", "storage", in_child=files_up_to(150_000))
        self.server.wait_for("copies 1 of 2")
        for role in ("storage", "compute", "compute"):
            self.start("worker", "--role", role, "--threads", "1")
        self.server.wait_for("copies 2 of 2")
        self.start("coordinator")
        lines = self.run_job("--tasks", "tinyMMLU", "--limit", "40", model=NEOX)
        self.assertEqual(lines[-1]["state"], "done")
        small.wait_for("cannot write, so this machine stops storing answers")
        status = json.loads(self.muster("status", "--json").stdout)
        self.assertEqual(status["copies"], 1)
        self.assertEqual([m["state"] for m in status["machines"] if "cannot store" in m["reason"]], ["idle"])

    def fill(self, state):
        with self.assertRaises(OSError), open(os.path.join(state, "filler"), "ab", buffering=0) as filler:
            while True:
                filler.write(bytes(4096))

    def pause_a_job(self, full, reason):
        small = self.small_disk("80m")  # A storage node returns only after a large test write.
        self.server = self.start("server", state=small if full == "server" else None)
        self.server.wait_for("serving on")
        self.start("worker", "--role", "storage", state=small if full == "store" else None)
        self.start("coordinator").wait_for("connected to")
        os.mkdir(self.path("bin"))
        StandInEngine.install(self.path("bin"))
        engine = StandInEngine(self.path("engine"))
        engine.say_progress()
        engine.scores.close()
        worker = self.start("worker", "--role", "compute", program=shutil.copy2(MUSTER, self.path("bin")), env=engine.env)
        run = self.begin_run("--llm_name", NEOX, "--tasks", "tinyMMLU", "--limit", "20", "--redundancy", "1", "--json")
        worker.wait_for("lease 1")
        self.fill(small)
        engine.scores.open()
        run.wait_until(lambda: any(reason in line and "disk is full" in line for line in list(run.printed)), reason)
        os.remove(os.path.join(small, "filler"))
        code, printed, complaints = run.end()
        self.assertEqual(code, 0, complaints)
        self.assertEqual(json.loads(printed.splitlines()[-1])["results"]["n-samples"]["tinyMMLU"]["effective"], 20)

    def test_a_job_waits_for_room_under_the_database(self):
        self.pause_a_job("server", "database cannot be written")

    def test_a_job_waits_for_room_under_its_only_storage_node(self):
        self.pause_a_job("store", "no storage node can write")

    def test_a_full_disk_under_the_database_refuses_jobs_until_there_is_room(self):
        state = self.small_disk()
        self.server = self.start("server", state=state)
        self.server.wait_for("serving on")
        self.start("coordinator").wait_for("connected to")
        self.fill(state)
        self.assert_fails(self.muster("run", "--llm_name", NEOX, "--limit", "1"), 75, "the database cannot be written")
        self.server.wait_for("could not be committed: .*disk is full")
        os.remove(os.path.join(state, "filler"))
        self.assertEqual(self.muster("token", "create").returncode, 0)

    def test_a_local_run_waits_for_room_and_another_can_be_removed(self):
        state = self.small_disk("16m")
        self.env["XDG_STATE_HOME"] = state
        for name in ("first", "second"):
            rows = [{"question": "?", "A": "yes", "B": "no", "answer": "A", "note": os.urandom(9000).hex()}
                    for _ in range(100 if name == "first" else 99)]
            if name == "second":
                Path(state, "filler").write_bytes(bytes(shutil.disk_usage(state).free - 100_000))
            self.succeed("run", "--local", NEOX, "--tasks", self.write(f"{name}.jsonl", rows), "--name", name)
        self.fill(state)
        for command in ("results", "rm"):
            self.assertRegex(self.succeed(command, "--local", "second", code=74).stderr, "no room yet.*muster rm")
        self.succeed("rm", "--local", "first")
        os.remove(os.path.join(state, "filler"))
        self.succeed("results", "--local", "second")

    def test_an_operator_restarts_the_server_and_removes_a_run_on_a_full_disk(self):
        state = self.small_disk("32m")
        self.server = self.start("server", state=state)
        self.server.wait_for("serving on")
        self.start("worker", "--threads", "1")
        self.start("coordinator").wait_for("connected to")
        rows = [{"question": os.urandom(40).hex(), "A": "yes", "B": "no", "answer": "A"} for _ in range(4)]
        job = ("run", "--llm_name", NEOX, "--redundancy", "1", "--tasks")
        for name in ("first", "second"):
            rows.pop()
            self.succeed(*job, self.write(f"{name}.jsonl", rows), "--name", name)
        self.server.kill()
        self.fill(state)
        self.server = self.start("server", state=state)
        self.server.wait_for("serving on")
        self.server.wait_for("coordinator .* joined")
        with self.assertRaises(OSError), open(os.path.join(state, "more"), "wb", buffering=0) as filler:
            while True:
                filler.write(bytes(4096))
        large = [{"question": os.urandom(4000).hex(), "A": "yes", "B": "no", "answer": "A"} for _ in range(800)]
        refused = self.muster(*job, self.write("large.jsonl", large))
        self.assert_fails(refused, 75, "the server's database", "disk is full")
        self.assertNotIn(state, refused.stderr)
        for name in ("first", "second"):
            self.succeed("rm", name)
        self.assertEqual(self.json_lines("jobs", "--json"), [])

    def test_nothing_is_accepted_into_a_folder_that_was_deleted(self):
        self.start_pool([["--role", "storage"]] * 2)
        self.server.wait_for("copies 2 of 2")
        with open(os.path.join(self.server.state, "operator.token")) as file:
            self.environment["MUSTER_TOKEN"] = file.read()  # Which goes with the folder.
        shutil.rmtree(self.server.state)
        done = self.muster("run", "--llm_name", NEOX, "--limit", "1")
        self.assert_fails(done, 75, "the database cannot be written")
        self.server.wait_for("could not be committed: server.db was moved or deleted")
        self.assertEqual(json.loads(self.muster("status", "--json").stdout)["jobs"], [])

    def test_a_store_whose_folder_was_deleted_leaves_the_view(self):
        self.start_pool([["--role", "storage"]] * 3 + [["--role", "compute"]] * 2)
        self.server.wait_for("copies 2 of 2")
        shutil.rmtree(self.workers[0].state)
        lines = self.run_job("--tasks", "tinyHellaswag", "--limit", "2", model=NEOX)
        self.assertEqual(lines[-1]["state"], "done")
        self.workers[0].wait_for("stops storing answers: records.db was moved or deleted")


if __name__ == "__main__":
    unittest.main()
