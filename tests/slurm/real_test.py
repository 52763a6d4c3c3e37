"""muster on a real one-node Slurm. `./dev system slurm` runs it."""

import os
import shlex
import signal
import socket
import unittest
from pathlib import Path

from tests.slurm import journeys
from tests.slurm.cluster import slurm_cluster
from tests.slurm.journeys import JOB, TASK, WHOLE_NODE
from tests.support.descendants import flags_of, processes_with
from tests.support.programs import NEOX
from tests.support.waiting import eventually

LONG_JOB = ("--llm_name", NEOX, "--tasks", "tinyHellaswag")


class RealSlurm(journeys.Journeys):
    def test_a_request_that_slurm_queues_but_no_node_fits_gets_advice(self):
        run = self.run_on_slurm(2, *JOB, "--", "--cpus-per-task=64")
        run.wait_for(r"not starting a worker \(PartitionConfig\); change the arguments after --")

    def test_a_cancelled_and_a_requeued_worker_do_not_change_the_table(self):
        expected = self.table_of(self.run_on_slurm(4, *LONG_JOB, "--no_keep"), votes=2)
        self.wait_for_empty_queue()
        self.engine.sleep_per_item(0.5)
        run = self.run_on_slurm(4, *LONG_JOB)
        eventually(lambda: sum("done and stored" in log for log in self.logs()) == 4, "a worker has not answered")
        self.engine.say_progress()
        self.engine.scores.close()
        cancelled, requeued, *_ = self.queue()
        self.slurm("scancel", cancelled)
        self.slurm("scontrol", "requeue", requeued)
        eventually(lambda: "".join(self.logs()).count("connected to the server") == 6, "a worker has not returned", 240)
        self.assertIn("Restarts=1", self.slurm("scontrol", "show", "job", requeued))
        self.engine.scores.open()
        self.assertEqual(self.table_of(run, votes=2), expected)

    def test_a_worker_finishes_its_leases_before_the_time_limit_and_is_replaced(self):
        self.engine.sleep_per_item(0.7)
        run = self.run_on_slurm(1, *LONG_JOB, "--", "--time=1")
        (first,) = eventually(self.queue, "nothing was submitted")
        eventually(lambda: first not in self.queue(), "the first worker has not ended", 240)
        self.assertEqual(self.queue("--states=all")[first], "COMPLETED")
        (log,) = eventually(lambda: [log for log in self.logs() if "time limit is near" in log], "it ended otherwise")
        self.assertIn("done and stored", log.partition("time limit is near")[2])
        self.table_of(run, votes=1)

    def test_a_killed_run_leaves_no_job_and_resumes_on_the_only_granted_worker(self):
        self.engine.scores.close()
        flags = (*JOB, "--quorum_wait", "0.1", "--idle_exit", "1h", *WHOLE_NODE)
        for how in (signal.SIGINT, signal.SIGKILL):
            run = self.run_on_slurm(2, *flags)
            run.wait_for("1 worker running, 1 pending")
            run.stop(how)
            self.wait_for_empty_queue()
        self.engine.scores.open()
        run = self.run_on_slurm(2, *flags)
        self.table_of(run, votes=1)
        self.assertEqual(run.count("resumes where it was interrupted"), 1)

    def test_a_disk_that_fills_up_ends_the_run_which_then_resumes(self):
        self.state.mkdir()
        self.slurm("mount", "-t", "tmpfs", "-o", "size=32m", "none", self.state)
        self.addCleanup(self.slurm, "umount", "--lazy", self.state)
        self.engine.scores.close()
        run = self.run_on_slurm(2, *JOB)
        run.wait_for("2 workers running")
        self.assertRaises(OSError, (self.state / "filler").write_bytes, bytes(32 << 20))
        self.assert_one_error(run, 74, "No space left on device.*same command")
        self.wait_for_empty_queue()
        (self.state / "filler").unlink()
        self.engine.scores.open()
        self.table_of(self.run_on_slurm(2, *JOB), votes=2)

    def test_a_sweep_runs_inside_a_batch_job(self):
        models = ("--llm_name", NEOX, "lab/tiny", "--num_fewshot", "0")
        export = f"--export=MUSTER_STAND_IN={self.engine.folder}"
        command = shlex.join([self.program, "run", "--slurm", "2", *models, *TASK, "--", export])
        self.slurm("sbatch", "--wait", "--time=5", "--output", self.path("out"), "--wrap", command)
        self.assertRegex(Path(self.path("out")).read_text(), r"\|lab/tiny *\|")
        self.wait_for_empty_queue()

    def test_workers_connect_to_the_host_name(self):
        self.slurm("ip", "address", "add", "198.18.0.1/32", "dev", "lo")
        socket.sethostname("198.18.0.1")
        self.addCleanup(socket.sethostname, "localhost")
        run = self.run_on_slurm(1, "--llm_name", "lab/tiny", *TASK, "--share_weights", "--port", "30123")
        self.table_of(run, votes=1)

    def test_requests_that_could_never_start_are_refused(self):
        self.assert_one_error(self.run_on_slurm(2, *JOB, "--", "--time=21"), 78, "never start.*PartitionTimeLimit")
        self.wait_for_empty_queue()
        for argument in ("--mem=1T", "--gres=gpu:1", "job.sh", "--no-such-option"):
            with self.subTest(argument):
                self.assert_one_error(self.run_on_slurm(2, *JOB, "--", argument), 78, "sbatch failed: ")

    def test_workers_exit_by_themselves_if_the_guard_dies_too(self):
        self.engine.scores.close()
        run = self.run_on_slurm(2, *JOB, "--idle_exit", "10s", *WHOLE_NODE)
        eventually(lambda: "lease" in "".join(self.logs()), "no worker has a lease")
        jobs = self.queue()
        (guard,) = (pid for pid in processes_with("MUSTER_STAND_IN=" + self.engine.folder) if "guard" in flags_of(pid))
        os.kill(guard, signal.SIGKILL)
        run.kill()
        self.wait_for_empty_queue()
        self.assertEqual({self.queue("--states=all")[job] for job in jobs}, {"COMPLETED", "FAILED"})

    def test_a_pool_that_has_scaled_to_zero_runs_its_next_job(self):
        self.start_empty_pool()
        self.lend(3, self.token(uses=3), "--idle_exit", "10s")
        for _ in range(2):
            self.table_of(self.begin_run(*JOB, "--force"), votes=2)
            self.wait_for_empty_queue()


if __name__ == "__main__":
    with slurm_cluster():
        unittest.main()
