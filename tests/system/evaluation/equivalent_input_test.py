"""Inputs that differ in form, and that muster takes for the same task, model or questions."""

import json
import shutil
import unittest
from pathlib import Path

from tests.faults.models import Model
from tests.support.test_cases import PoolTest


class EquivalentInput(PoolTest):
    def setUp(self) -> None:
        super().setUp()
        self.start_pool([[]])
        self.model = self.path("run", "checkpoint-2")
        Path(self.model).parent.mkdir()
        Model("gpt_neox").write(self.model)

    def job(self, *flags: str) -> str:
        done = self.muster("run", *flags, "--redundancy", "1", "--json")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.printed = done.stdout
        return str(json.loads(done.stdout.splitlines()[0])["job"])

    def test_a_model_without_its_flag_and_a_task_in_another_case(self) -> None:
        plain = self.job("--llm_name", self.model, "--tasks", "tinyMMLU", "--limit", "1")
        self.assertEqual(self.job(self.model, "--tasks", "tinymmlu", "--limit", "1"), plain)

    def test_a_trainers_snapshot_is_named_as_its_checkpoint(self) -> None:
        snapshot = shutil.copytree(self.model, self.path("run", "_muster", "run", "checkpoint-2"))
        shutil.rmtree(self.model)
        job = self.job(snapshot, "--tasks", "tinyMMLU", "--limit", "1")
        shown = [self.printed, self.muster("results", job, "--json").stdout]
        for text in shown:
            self.assertIn(f"pretrained={self.model},", text)
        for text in (*shown, self.muster("jobs", "--json").stdout):
            self.assertNotIn("/_muster/", text)

    def test_a_file_whose_patterns_find_other_targets(self) -> None:
        Path(file := self.path("sums.csv")).write_text("question,answer\n1+1=,is 2 #### 2.0\n1+2=,is 3 #### 3.0\n")
        jobs = []
        for pattern in (r"is (\d+)", r"#### (\S+)"):
            Path(self.path("sums.task.json")).write_text(json.dumps({"pattern": pattern, "target_format": "pattern"}))
            jobs.append(self.job(self.model, "--tasks", file, "--gen_kwargs", "max_gen_toks=2"))
        compared = self.muster("compare", *jobs, "--verbose")
        self.assertIn("2 of 2 targets have changed", " ".join(compared.stdout.split()))
        Path(file).write_text(Path(file).read_text().replace("1+1", "2+0"))
        other = self.muster("compare", jobs[1], self.job(self.model, "--tasks", file, "--gen_kwargs", "max_gen_toks=2"))
        self.assertRegex(other.stdout, r"\| +1\|1 of A, 1 of B\|")


if __name__ == "__main__":
    unittest.main()
