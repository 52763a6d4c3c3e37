"""The tests that run both on the stand-in and on a real Slurm."""

import json
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

from tests.support.descendants import flags_of, processes_with, programs_with
from tests.support.processes import files_up_to, free_port
from tests.support.programs import BIN, ENGINE, NEOX
from tests.support.stand_in_engine import StandInEngine
from tests.support.status import metrics
from tests.support.test_cases import HubPoolTest
from tests.support.waiting import eventually

TASK = ("--tasks", "tinyHellaswag", "--limit", "4")
JOB = ("--llm_name", NEOX, *TASK)
WHOLE_NODE = ("--", "--cpus-per-task=4")


class Journeys(HubPoolTest):
    address_flags = ()

    def setUp(self):
        super().setUp()
        os.mkdir(self.path("bin"))
        self.program = shutil.copy2(self.program, self.path("bin", "muster"))
        shutil.copy(Path(BIN, "benchmark-rows.jsonl"), self.path("bin"))
        StandInEngine.install(self.path("bin"))
        self.engine = StandInEngine(self.path("engine"), real=ENGINE)
        self.state = Path(self.path("it's 100%j $(state)"))
        self.environment |= {**self.env, **self.engine.env, "XDG_STATE_HOME": str(self.state)}
        self.addCleanup(self.clear_queue)

    def slurm(self, *command):
        env = {**os.environ, **self.environment}
        return subprocess.run(command, env=env, capture_output=True, text=True, check=True).stdout

    def queue(self, *flags):
        """The state of each job, by id."""
        lines = self.slurm("squeue", "--noheader", "--format=%i|%T", *flags).splitlines()
        return dict(line.split("|")[:2] for line in lines)

    def wait_for_empty_queue(self):
        eventually(lambda: not self.queue(), "a Slurm job is left")

    def clear_queue(self):
        self.stop(signal.SIGKILL)
        self.slurm("scancel", "--partition=main")
        self.wait_for_empty_queue()

    def logs(self):
        return [log.read_text() for log in self.state.glob("**/worker-*/log*") if log.suffix != ".part"]

    def run_on_slurm(self, workers, *flags, **more):
        return self.begin_run("--slurm", str(workers), *self.address_flags, *flags, **more)

    def table_of(self, run, votes):
        code, table, notes = run.end(300)
        self.assertEqual(code, 0, notes)
        self.assertRegex(table, rf"\|tinyHellaswag\|.*\|acc .*\| *{votes}( \(not cross-checked\))?\|exact")
        return table

    def assert_one_error(self, run, code, words):
        self.assertEqual(run.end(300)[0], code, run.lines)
        self.assertEqual(run.count("^muster: "), 1, run.lines)
        self.assertRegex(run.lines[-1], words)

    def test_offline_workers_check_each_other_and_are_cancelled(self):
        self.engine.scores.close()
        inherited = {"SLURM_JOB_ID": "999", "SLURM_MEM_PER_CPU": "9", "CUDA_VISIBLE_DEVICES": "7", "SBATCH_WAIT": "1"}
        run = self.run_on_slurm(3, "--llm_name", "lab/tiny", *TASK, "--", "--cpus-per-task", "2", env=inherited)
        run.wait_for(r"2 workers running, 1 pending \(Resources\)")
        eventually(lambda: sum("lease" in log for log in self.logs()) == 2, "a worker has no lease")
        ours = processes_with("MUSTER_STAND_IN=" + self.engine.folder)
        engines = {pid for pid in ours if "serve" in flags_of(pid)}
        self.assertTrue(engines and engines <= set(processes_with("HF_HUB_OFFLINE=1")))
        for name, value in inherited.items():
            self.assertFalse(engines & set(processes_with(f"{name}={value}")), name)
        self.engine.scores.open()
        self.table_of(run, votes=2)
        self.wait_for_empty_queue()
        self.assertEqual(self.logs(), [])

    def test_answers_wait_for_a_pending_worker(self) -> None:
        run = self.run_on_slurm(2, *JOB, "--idle_exit", "1h", *WHOLE_NODE)
        run.wait_for("waiting up to 1 hour for a queued worker")
        self.start_next_worker()
        self.table_of(run, votes=2)

    def start_next_worker(self) -> None:
        self.slurm("scancel", *(job for job, state in self.queue().items() if state == "RUNNING"))

    def test_kill_9_cancels_running_and_pending_workers(self):
        self.engine.scores.close()
        run = self.run_on_slurm(2, *JOB, "--idle_exit", "1h", *WHOLE_NODE)
        eventually(lambda: sorted(self.queue().values()) == ["PENDING", "RUNNING"], "the workers are not queued")
        jobs = self.queue()
        run.kill()
        self.wait_for_empty_queue()
        self.assertEqual({self.queue("--states=all")[job] for job in jobs}, {"CANCELLED"})

    def test_bad_input_gets_one_message_and_submits_nothing(self):
        before = self.queue("--states=all")
        for flags, more, code, words in [
            ((), {"env": {"PATH": self.path("bin")}}, 78, "sbatch is not on the PATH"),
            (("--", "--partition", "gpu"), {}, 78, "invalid partition specified: gpu"),
            (("--", "--array=1-9"), {}, 2, "--slurm sets the number of workers"),
            (("--redundancy", "3"), {}, 2, "requires at least --slurm 3"),
            (("--seed", "1"), {"in_child": files_up_to(0)}, 74, "local-runs"),
        ]:
            with self.subTest(words):
                self.assert_one_error(self.run_on_slurm(2, *JOB, *flags, **more), code, words)
        self.assertLessEqual(set(self.queue("--states=all")), set(before))

    def test_nodes_that_cannot_reach_the_server_end_the_run(self):
        # For a loopback address, the server listens only on 127.0.0.1.
        run = self.begin_run("--slurm", "2", "--slurm_address", "127.0.0.2", "--idle_exit", "1s", *JOB)
        self.assert_one_error(run, 69, "cannot reach the server at 127.0.0.2:.*--slurm_address")
        self.wait_for_empty_queue()

    def start_empty_pool(self):
        self.status_port = free_port()
        self.start("server", "--status_port", str(self.status_port)).wait_for("serving on")
        self.coordinator = self.start("coordinator")
        self.coordinator.wait_for("connected to the server")

    def token(self, uses):
        return json.loads(self.muster("token", "create", "--owner", "lab", f"--uses={uses}", "--json").stdout)["word"]

    def lend(self, workers, token, *flags):
        flags = ("--slurm", str(workers), *self.address_flags, *flags)
        return self.start("worker", *flags, state=str(self.state / "lender"), env={"MUSTER_TOKEN": token})

    def test_a_lent_cluster_has_workers_only_while_jobs_wait(self):
        self.start_empty_pool()
        refused = self.lend(2, self.token(uses=1))
        self.assertEqual((refused.wait(), refused.count("only 1 of 2 could join")), (77, 1), refused.lines)
        token = self.token(uses=2)
        lender = self.lend(2, token, "--idle_exit", "4s", "--safetensors_only", "--memory", "3GB")
        lender.wait_for("submitting up to 2 workers")
        self.assertEqual((self.queue(), metrics(self.status_port)["muster_wanted_workers"]), ({}, 0))
        self.engine.scores.close()
        run = self.begin_run(*JOB)
        eventually(lambda: sum("lease" in log for log in self.logs()) == 2, "a worker has no lease")
        self.assertGreaterEqual(metrics(self.status_port)["muster_wanted_workers"], 2)
        commands = " ".join(" ".join(flags_of(pid)) for pid in programs_with("MUSTER_STAND_IN=" + self.engine.folder))
        self.assertEqual(len(re.findall("--safetensors_only=true", commands)), 2)
        self.assertNotIn(token, commands)
        self.assertEqual(programs_with("MUSTER_TOKEN=" + token), [lender.process.pid])
        self.engine.scores.open()
        self.table_of(run, votes=2)
        self.wait_for_empty_queue()
        self.assertGreaterEqual(sum("there is no work" in log for log in self.logs()), 2)
        self.assertFalse(any(token.encode() in path.read_bytes() for path in self.state.rglob("*") if path.is_file()))
        self.assertEqual(lender.stop(), 0)
