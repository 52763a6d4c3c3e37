"""The two engines behind one command and in one pool."""
# ctest: LABELS needs.torch
import json
import os
import shutil
import subprocess
import unittest

from tests.support.evaluation import score_command
from tests.support.programs import ENGINE, MODELS, NEOX, WITH_TRANSFORMERS
from tests.support.test_cases import PoolTest
from tests.support.waiting import eventually

PYTHIA = os.path.join(MODELS, "pythia-14m")
INSTALL = "./dev install --extras transformers"
COMPUTE, STORES = ["--role", "compute"], [["--role", "storage"]] * 2


def beyond_native(folder):
    """Writes a model with an activation function that only the transformers engine has."""
    shutil.copytree(NEOX, folder)
    with open(os.path.join(NEOX, "config.json")) as original, open(os.path.join(folder, "config.json"), "w") as file:
        json.dump({**json.load(original), "hidden_act": "mish"}, file)
    return folder


class OneCommand(PoolTest):
    def score(self, model, request, *flags, env=None):
        with open(self.path("in"), "w") as file:
            file.write(json.dumps(request) + "\n")
        command = score_command(model, self.path("in"), self.path("out"), *flags)
        return subprocess.run(command, capture_output=True, text=True, env={**os.environ, **(env or {})}, check=False)

    def test_a_model_that_the_native_engine_cannot_read_goes_to_transformers(self):
        model, request = beyond_native(self.path("model")), {"context": "one two three four", "continuation": " five"}
        self.assert_fails(self.score(model, request), 78, "mish", INSTALL)
        self.assert_fails(self.score(model, request, "--engine", "native", env=WITH_TRANSFORMERS), 78, "mish")
        done = self.score(model, request, "--kv_cache", "1GB", "--stats", env=WITH_TRANSFORMERS)
        self.assert_fails(done, 0, "--kv_cache has no effect", "--stats has no effect")
        with open(self.path("out")) as file:
            self.assertEqual(json.load(file)["tokens"], 1)

    def test_what_only_transformers_can_do_is_never_ignored(self):
        request = {"context": "a", "continuation": " b"}
        for flags in (["--dtype", "bfloat16"], ["--subfolder", "a"], ["--peft", NEOX], ["--engine", "transformers"]):
            self.assert_fails(self.score(NEOX, request, *flags), 78, flags[0], INSTALL)
        model = shutil.copytree(NEOX, self.path("model"))
        with open(os.path.join(model, "generation_config.json"), "w") as file:
            json.dump({"min_new_tokens": 3}, file)
        generate = [ENGINE, "generate", "--model", model, "--requests", self.path("in"), "--output", self.path("out")]
        done = subprocess.run(generate, capture_output=True, text=True, check=False)
        self.assert_fails(done, 78, "min_new_tokens", INSTALL)

    def test_a_worker_without_the_engine_names_the_command_that_installs_it(self):
        self.start_pool([], coordinator=False)
        worker = self.start("worker", "--engine", "transformers")
        self.assertEqual(worker.wait(), 78)
        self.assertEqual(worker.count("dev install --extras transformers"), 1)


class MixedPool(PoolTest):
    def test_a_job_is_refused_or_lent_only_the_machines_that_can_run_it(self):
        self.start_pool([*STORES, COMPUTE])
        model, arguments = beyond_native(self.path("model")), ("--tasks", "tinyHellaswag", "--limit", "2")
        self.assert_fails(self.muster("run", "--llm_name", model, *arguments), 78, "no machine", "mish", INSTALL)
        for count in (4, 5):
            self.start("worker", "--threads", "1", *COMPUTE, env=WITH_TRANSFORMERS)
            self.server.wait_for("worker .* joined", count)
        results = self.run_job(*arguments, model=model)[-1]["results"]
        self.assertEqual(results["muster"]["votes"]["tinyHellaswag"]["least"], 2)
        self.assertEqual(self.workers[2].count("lent to job"), 0)

    def test_a_job_that_was_accepted_says_why_it_waits(self):
        self.start_pool(STORES)
        model = beyond_native(self.path("model"))
        run = self.begin_run("--llm_name", model, "--tasks", "tinyHellaswag", "--limit", "2", "--json")
        eventually(lambda: run.printed, "the job is not accepted")
        self.start("worker", *COMPUTE)
        job = json.loads(run.printed[0])["job"]
        eventually(lambda: INSTALL in self.muster("why", job).stdout, "nobody is told what is missing")

    def test_the_two_engines_agree_on_an_ill_conditioned_model(self):
        """In float32, transformers is further than 1e-4 x (1 + tokens) from the native engine on pythia-14m."""
        self.start_pool([*STORES, COMPUTE])
        self.start("worker", "--threads", "1", "--engine", "transformers", *COMPUTE, env=WITH_TRANSFORMERS)
        self.server.wait_for("worker .* joined", 4)
        lines = self.run_job("--tasks", "tinyMMLU", "--limit", "20", model=PYTHIA)
        self.assertEqual(lines[-1]["results"]["muster"]["votes"]["tinyMMLU"]["least"], 2)
        self.assertEqual(self.coordinator.count("does not agree"), 0)


if __name__ == "__main__":
    unittest.main()
