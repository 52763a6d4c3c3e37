"""A machine whose GPU cannot be used: it computes on its CPU and says why, or, told --device cuda, does not compute.
What the transformers engine does on a GPU is tested in python/tests, where there is one."""
# ctest: LABELS needs.torch
import json
import os
import subprocess
import unittest

from tests.support.evaluation import score_command, write_requests
from tests.support.programs import NEOX, WITH_TRANSFORMERS
from tests.support.stand_in_cards import StandInCards
from tests.support.stand_in_driver import NAME, NO_DEVICE, make_driver
from tests.support.test_cases import PoolTest
from tests.support.waiting import eventually

MISMATCH = 803  # Of cuInit.


class Gpu(PoolTest):
    def setUp(self):
        super().setUp()
        os.mkdir(self.path("driver"))
        self.with_driver = {"LD_LIBRARY_PATH": self.path("driver")}
        write_requests(self.path("in"), [("The cat", " sat")])

    def score(self, device):
        """The exit code, the scores, and what it said."""
        done = subprocess.run(score_command(NEOX, self.path("in"), "/dev/stdout", "--device", device), capture_output=True, text=True,
                              env={**os.environ, **self.with_driver})
        return done.returncode, done.stdout, done.stderr

    def test_why_it_is_not_used_is_said(self):
        for driver, why in (({"init": MISMATCH}, "the NVIDIA driver does not work (CUDA error 803)"),
                            ({}, f"{NAME} needs the transformers engine; install")):
            with self.subTest(why=why):
                make_driver(self.path("driver"), **driver)
                code, scores, said = self.score("cpu")
                self.assertEqual((code, said), (0, ""))
                self.assertIn("loglikelihood", scores)
                code, same, said = self.score("auto")
                self.assertEqual((code, same), (0, scores))
                self.assertIn("computing on the CPU: " + why, said)
                code, none, said = self.score("cuda")
                self.assertEqual((code, none), (1, ""))
                self.assertIn("no GPU to compute on: " + why if driver else "./dev install --extras transformers", said)

    def test_that_there_is_none_is_not_worth_a_word(self):
        make_driver(self.path("driver"), init=NO_DEVICE)
        self.assertEqual(self.score("auto"), self.score("cpu"))
        self.assertIn("shows no GPU", self.score("cuda")[2])

    def test_doctor_checks_it(self):
        for driver, engine, device, status, words in (
                ({"version": 12040}, StandInCards(self.path("cards"), [{}, {}]).env, "cuda", "ok", f"2 x {NAME}"),
                ({}, {}, "auto", "warning", "needs the transformers engine"),
                ({"init": MISMATCH}, {}, "cuda", "failed", "nvidia-smi"),
                ({"init": NO_DEVICE}, {}, "auto", "ok", "computes on the CPU")):
            with self.subTest(words=words):
                make_driver(self.path("driver"), **driver)
                done = self.muster("doctor", "--json", "--device", device, env={**self.with_driver, **engine})
                (check,) = (check for check in json.loads(done.stdout)["checks"] if check["name"] == "gpu")
                self.assertEqual(check["status"], status)
                self.assertIn(words, json.dumps(check))

    def test_a_worker_says_why_pytorch_refuses_the_driver(self):
        make_driver(self.path("driver"))
        self.start_pool([[]], coordinator=False, env={**self.with_driver, **WITH_TRANSFORMERS})
        self.workers[0].wait_for("transformers cannot use any GPU: [^']")

    def test_a_worker_that_was_told_to_use_it_fails_no_job(self):
        make_driver(self.path("driver"), init=NO_DEVICE)
        self.start_pool([["--role", "storage"]] * 2, env=self.with_driver)
        run = self.begin_run("--llm_name", NEOX, "--tasks", "tinyHellaswag", "--limit", "2")
        run.wait_for("accepted")  # A pool that has only such workers refuses a new job.
        for _ in range(2):
            self.start("worker", "--role", "compute", "--device", "cuda", env=self.with_driver)
        eventually(lambda: "--device cuda needs the transformers engine" in self.muster("status").stdout, "nobody is told why")
        for _ in range(2):
            self.start("worker", "--role", "compute", env=self.with_driver)
        self.assertEqual(run.wait(), 0, "\n".join(run.lines))


if __name__ == "__main__":
    unittest.main()
