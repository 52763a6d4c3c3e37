"""What the tests of the packages have in common."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from tests.support.evaluation import scores_alone
from tests.support.programs import DATASETS, MODELS, NEOX, NO_DATA_DOWNLOADS

ROOT = Path(__file__).resolve().parents[2]
DEPS = Path(DATASETS).parent
LIMIT = 2
JOB = ["--llm_name", NEOX, "--tasks", "tinyMMLU,tinyHellaswag", "--num_fewshot", "0", "--limit", str(LIMIT)]


def only(folder, pattern):
    (path,) = Path(folder).resolve().glob(pattern)
    return path


class InstalledTest(unittest.TestCase):
    """Has a folder outside the checkout. Its commands run there, with none of the checkout's variables."""

    def setUp(self):
        self.folder = Path(tempfile.mkdtemp(prefix="muster-install-")).resolve()
        self.addCleanup(shutil.rmtree, self.folder)
        self.environment = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": str(self.folder), **NO_DATA_DOWNLOADS}

    def call(self, *command, code=0, env=None):
        done = subprocess.run(command, cwd=self.folder, env=env or self.environment, capture_output=True, text=True)
        self.assertEqual(done.returncode, code, done.stdout[-4000:] + done.stderr[-4000:])
        return done

    def pip_install(self, *arguments):
        """Installs into a new environment, and returns its bin folder."""
        bin_dir = self.folder / "an environment/bin"
        self.call(sys.executable, "-m", "venv", "--without-pip", bin_dir.parent)
        pip = [DEPS / "python/bin/python", "-m", "pip", "--python", bin_dir / "python"]
        self.call(*pip, "install", "--no-compile", *arguments, env=os.environ)
        return bin_dir

    def assert_is_table_of_job(self, table, bin_dir):
        rows = [line.split("|") for line in table.splitlines() if line.startswith("|")][2:]
        scores = [value for task in ("tinyMMLU", "tinyHellaswag") for value in scores_alone(NEOX, task, LIMIT, bin_dir)]
        self.assertEqual([row[7].strip() for row in rows], [f"{value:.4f}" for value in scores])

    def assert_runs_job(self, bin_dir):
        self.assert_is_table_of_job(self.call(bin_dir / "muster", "run", "--local", *JOB).stdout, bin_dir)

    def assert_runs_gguf(self, bin_dir):
        """A float32 GGUF file must score as its original does on the native engine."""
        (self.folder / "in").write_text('{"context": "The capital of France is", "continuation": " Rome"}\n')
        values = []
        for model in (DEPS / "smol-gguf/F32.gguf", Path(MODELS, "SmolLM2-135M-Instruct")):
            self.call(bin_dir / "muster-engine", "score", "--model", model, "--requests", "in", "--output", "out")
            values.append(json.loads((self.folder / "out").read_text())["loglikelihood"])
        self.assertAlmostEqual(*values, delta=0.05)

    def assert_reads_parquet(self, bin_dir):
        rows = self.call(bin_dir / "muster-parquet", Path(DATASETS, "baber/piqa/piqa_validation.parquet")).stdout
        self.assertIn('"goal":', rows)
