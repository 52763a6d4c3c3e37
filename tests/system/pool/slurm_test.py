"""`muster run --slurm` and `muster worker --slurm`, with stand-ins for sbatch, squeue and scancel."""

import unittest
from pathlib import Path

from tests.slurm import journeys, stand_in
from tests.support.descendants import flags_of, processes_with
from tests.support.processes import free_port
from tests.support.waiting import eventually


class StandInSlurm(journeys.Journeys):
    address_flags = ("--slurm_address", "127.0.0.1")

    def setUp(self):
        super().setUp()
        self.environment |= stand_in.install(self.path("slurm"))

    def start_next_worker(self) -> None:
        """The stand-in starts a job only when it is submitted."""
        Path(self.path("slurm", "second-node")).touch()
        self.slurm("scancel", *(job for job, state in self.queue().items() if state == "PENDING"))

    def test_a_refused_submission_is_the_last_message(self):
        self.assert_one_error(self.run_on_slurm(2, *journeys.JOB, "--", "--cpus-per-task=64"), 78, "sbatch failed: ")
        self.assertEqual(self.queue("--states=all"), {})

    def test_a_drained_site_that_exports_nothing(self) -> None:
        Path(self.path("slurm", "drained")).touch()
        needed = {
            "LD_LIBRARY_PATH": self.path("lib"),
            "HF_TOKEN": "hf_hush",
            "https_proxy": f"http://user:hush@127.0.0.1:{free_port()}",
        }
        self.engine.scores.close()
        env = {**needed, "SBATCH_EXPORT": "NONE", "UNRELATED": "1", "no_proxy": "127.0.0.1"}
        run = self.run_on_slurm(1, *journeys.JOB, "--", "--nodes=4", env=env)
        eventually(lambda: any("lease" in log for log in self.logs()), "the worker has no lease")
        ours = set(processes_with("MUSTER_STAND_IN=" + self.engine.folder)) & set(processes_with("SLURM_JOB_ID=1"))
        workers = {pid for pid in ours if "worker" in flags_of(pid)}
        for name, value in {**needed, "HF_ENDPOINT": self.environment["HF_ENDPOINT"]}.items():
            self.assertTrue(workers & set(processes_with(f"{name}={value}")), name)
        self.assertFalse(workers & set(processes_with("UNRELATED=1")))
        self.assertNotIn("hush", Path(self.path("slurm", "jobs")).read_text())
        self.engine.scores.open()
        self.table_of(run, votes=1)
        self.assertEqual((run.count("submitted anyway"), run.count("stay idle")), (1, 1), run.lines)


if __name__ == "__main__":
    unittest.main()
