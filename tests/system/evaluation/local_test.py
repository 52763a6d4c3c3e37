"""`muster run --local` and `muster ask --local`: a pool that lives as long as one command."""

import contextlib
import glob
import json
import os
import signal
import sqlite3
import unittest
from pathlib import Path

from tests.support.descendants import flags_of, processes_with, programs_with
from tests.support.programs import NEOX, SMOL
from tests.support.test_cases import PoolTest
from tests.support.waiting import eventually

SHORT_JOB = ("--llm_name", NEOX, "--tasks", "tinyHellaswag", "--limit", "3")
LONG_JOB = ("--llm_name", SMOL, "--tasks", "tinyHellaswag", "--json")


def settled(run):
    return max((json.loads(line).get("settled", 0) for line in list(run.printed)), default=0)


class Local(PoolTest):
    def folders(self):
        return glob.glob(self.path("state", "muster", "local-runs", "*"))

    def parts(self, find=programs_with):
        """The daemons and their engine, which all inherit the state directory in their environment."""
        return find("XDG_STATE_HOME=" + self.path("state", "muster", "local-runs"))

    def assert_nothing_runs(self):
        eventually(lambda: not self.parts(processes_with), "a process of the local pool is left")

    def test_two_runs_at_once_print_their_tables_and_leave_only_their_runs(self):
        runs = [self.begin_run("--local", *SHORT_JOB) for _ in range(2)]
        (code, table, notes), (other_code, other_table, _) = (run.end() for run in runs)
        self.assertEqual((code, other_code), (0, 0), notes)
        self.assertRegex(table, r"\|tinyHellaswag\|.*\|acc .*\| +1\|exact")
        self.assertEqual(table, other_table)
        self.assertNotRegex(notes, "cross-checked|settled|finished in")
        self.assert_nothing_runs()
        self.assertEqual(self.folders(), [])
        self.assertCountEqual(os.listdir(self.path("state", "muster")), ["local-runs", "runs"])

    def test_a_sweep_with_a_failed_model_also_says_that_nothing_was_cross_checked(self):
        models = f"{NEOX},{self.path('missing')}"
        done = self.muster("run", "--local", "--llm_name", models, "--tasks", "tinyMMLU", "--limit", "1", "--verbose")
        self.assertIn("1 of 2 models did not complete", done.stderr)
        self.assertEqual(done.stderr.count("the result was not cross-checked"), 1)

    def test_a_model_that_this_machine_cannot_run_fails_each_time(self):
        job = ("--local", "--no_keep", "--model_args", f"pretrained={NEOX},prefix_token_id=1", "--tasks", "tinyMMLU")
        for _ in range(2):  # The second server finds the first one's state, and accepts the job.
            self.assert_fails(self.muster("run", *job, env={"MUSTER_TRANSFORMERS_ENGINE": ""}), 78, "transformers")

    def test_an_interrupted_run_leaves_no_process_and_resumes(self):
        first = self.begin_run("--local", "--device", "cpu", *LONG_JOB)
        first.wait_until(lambda: settled(first) > 0, "no item settled")
        (folder,) = self.folders()
        self.assertEqual(os.stat(folder).st_mode & 0o777, 0o700)
        (worker,) = (flags for flags in map(flags_of, self.parts()) if "--role=compute" in flags)
        self.assertIn("--device=cpu", worker)
        self.assertEqual({os.getpriority(os.PRIO_PROCESS, pid) for pid in self.parts()}, {os.nice(0)})
        address = next(flag for flag in worker if flag.startswith("--ip=127.0.0.1:"))
        stranger = self.muster("jobs", address, env={"XDG_STATE_HOME": self.path("stranger")})
        self.assert_fails(stranger, 69, "pass a token with 'muster login'")
        self.assertEqual(first.stop(signal.SIGINT), 130)
        self.assertIn("run the same command to resume", first.lines[-1])
        self.assertNotIn("no effect", "\n".join(first.lines))
        self.assert_nothing_runs()

        second = self.begin_run("--local", "--device", "cpu", *LONG_JOB)
        second.wait_until(lambda: settled(second) > settled(first), "the job did not continue")
        self.assertTrue(json.loads(second.printed[0])["attached"])
        second.kill()
        self.assert_nothing_runs()

    def test_a_failed_command_does_not_compute_its_other_items_again(self):
        requests = [{"kind": "loglikelihood", "context": "a", "continuation": " b" * n} for n in (1, 2, 20_000)]
        items = "".join(json.dumps({"task": "t", "doc_id": i, "requests": [r]}) + "\n" for i, r in enumerate(requests))
        for _ in range(2):
            self.assertNotEqual(self.muster("ask", "--local", "--llm_name", NEOX, typed=items).returncode, 0)
        self.assertEqual(self.folders(), [])
        with contextlib.closing(sqlite3.connect(self.path("state", "muster", "runs", "runs.db"))) as database:
            first, second = database.execute("SELECT marks FROM item_marks ORDER BY run")
            self.assertEqual(first, second)
            self.assertEqual(database.execute("SELECT run, items FROM machine_shares").fetchall(), [(1, 2)])

    def test_a_part_that_dies_ends_the_run(self):
        run = self.begin_run("--local", *LONG_JOB)
        run.wait_for("accepted")
        (server,) = (pid for pid in self.parts() if "server" in flags_of(pid))
        os.kill(server, signal.SIGKILL)
        code, _, notes = run.end()
        self.assertEqual(code, 69)
        self.assertIn("the local server process was killed by signal 9", notes)
        self.assert_nothing_runs()

    def test_ask_answers_and_deletes_only_old_state(self):
        old, recent = (Path(self.path("state", "muster", "local-runs", name)) for name in ("old-0", "recent-0"))
        for folder in (old, recent):
            folder.mkdir(parents=True)
        os.utime(old, (0, 0))
        request = {"kind": "loglikelihood", "context": "a", "continuation": " b"}
        item = {"task": "t", "doc_id": 0, "requests": [request]}
        done = self.muster("ask", "--local", "--llm_name", NEOX, typed=json.dumps(item) + "\n")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertLess(json.loads(done.stdout)["responses"][0]["loglikelihood"], 0)
        self.assertEqual(self.folders(), [str(recent)])

    def test_bad_input(self):
        self.assert_fails(self.muster("run", *SHORT_JOB), 69, "no muster server answers", "add --local")
        for flags, message in (
            (["--ip", "127.0.0.1"], "excludes"),
            (["--redundancy", "2"], "remove --redundancy"),
            (["--device", "mps"], "use auto, cpu, cuda or cuda:N"),
            (["--device", "cuda:1"], "not among the GPUs"),
        ):
            done = self.muster("run", "--local", *SHORT_JOB, *flags, env={"CUDA_VISIBLE_DEVICES": "3"})
            self.assert_fails(done, 2, message)
        Path(self.path("file")).touch()
        nowhere = {"XDG_STATE_HOME": self.path("file"), "TMPDIR": self.path("file")}
        done = self.muster("run", "--local", *SHORT_JOB, env=nowhere)
        self.assert_fails(done, 74, "set XDG_STATE_HOME")


if __name__ == "__main__":
    unittest.main()
