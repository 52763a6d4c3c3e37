"""The table, the samples and `muster compare` for perplexities and groups (docs/reference/scoring.md)."""

import glob
import json
import math
import os
import unittest

from tests.support.programs import DATASETS, MODELS, NEOX
from tests.support.schemas import described
from tests.support.test_cases import PoolTest

PYTHIA = os.path.join(MODELS, "pythia-14m")
JOB = ("--tasks", "lambada_openai,mmlu_social_sciences", "--redundancy", "1")


class Compare(PoolTest):
    def evaluate(self, model, limit):
        """The job's id, its scores, and the log-likelihoods in its LAMBADA samples."""
        out = self.path(f"out{limit}")
        lines = self.run_job(*JOB, "--limit", str(limit), "--output_path", out, "--log_samples", model=model)
        (path,) = glob.glob(os.path.join(out, "*", "samples_lambada_openai_*.jsonl"))
        with open(path, encoding="utf-8") as samples:
            values = [json.loads(line)["perplexity"] for line in samples]
        described("results_file", lines[-1]["results"]["muster"])
        return lines[0]["job"], lines[-1]["results"]["results"], values

    def compare(self, *arguments):
        done = self.muster("compare", *arguments, "--json")
        self.assertEqual(done.returncode, 0, done.stderr)
        return {one["task"]: one for one in described("comparison", json.loads(done.stdout))["tasks"]}

    def test_perplexities_and_groups_of_runs_with_different_limits(self):
        self.start_pool([["--role", "storage"]] * 2 + [["--role", "compute"]], env={"MUSTER_DATA_DIR": DATASETS})
        a, _, of_a = self.evaluate(NEOX, 3)
        b, scores, of_b = self.evaluate(PYTHIA, 2)
        self.assertAlmostEqual(math.log(scores["lambada_openai"]["perplexity,none"]), -sum(of_b) / 2, places=9)

        lambada = self.compare(a, b, "--metric", "perplexity")["lambada_openai"]
        self.assertEqual((lambada["common"], lambada["test"], lambada["by_loglikelihood"]), (2, "bootstrap", True))
        self.assertAlmostEqual(lambada["difference"], (sum(of_b) - sum(of_a[:2])) / 2, places=9)
        group = self.compare(a, b)["mmlu_social_sciences"]
        self.assertEqual((group["is_group"], group["common"]), (True, 24))
        right = group["counts"]["both_right"] + group["counts"]["only_b"]
        self.assertAlmostEqual(scores["mmlu_social_sciences"]["acc,none"], right / 24)
        self.assert_fails(self.muster("compare", a, b, "--metric", "bleu"), 78, "its metrics are: acc perplexity")

        table = self.muster("run", "--llm_name", PYTHIA, *JOB, "--limit", "2").stdout
        self.assertRegex(table, r"\|perplexity *\|↓")
        self.assertRegex(table, r"\| *Groups *\|.*\n.*\n\|social sciences *\|")


if __name__ == "__main__":
    unittest.main()
