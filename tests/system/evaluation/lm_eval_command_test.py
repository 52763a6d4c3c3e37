"""lm-eval's command lines, the names and places of results files, and send.py, against a real pool."""

import hashlib
import json
import os
import shutil
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from tests.support.fake_hub import COMMIT
from tests.support.programs import BIN, MUSTER, NEOX, ROOT
from tests.support.test_cases import HubPoolTest

SEND = ROOT / "send.py"
SMALL_JOB = ("--tasks", "tinyHellaswag", "--num_fewshot", "0", "--limit", "2")


class LmEvalCommand(HubPoolTest):
    def command(self, *words, env=None):
        """Runs a program in the test's folder, so that relative paths are inside it."""
        environment = {**os.environ, **self.address(), **self.env, **(env or {})}
        return subprocess.run(
            words, cwd=self.folder, env=environment, capture_output=True, text=True, timeout=300, check=False
        )

    def run_in_folder(self, *words, env=None):
        done = self.command(*words, env=env)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done

    def read_one(self, pattern):
        (path,) = Path(self.folder).glob(pattern)
        return path.read_text()

    def copy_of_send(self, server="", built=True):
        """send.py in a project root of its own, with the address edited in."""
        root = Path(self.path("project"))
        (root / "build/release").mkdir(parents=True)
        if built:
            (root / "build/release/bin").symlink_to(BIN)
        (root / "send.py").write_text(SEND.read_text().replace('SERVER = ""', f'SERVER = "{server}"'))
        return sys.executable, str(root / "send.py")

    def test_results_carry_the_typed_name_and_revision(self):
        self.start_hub_pool()
        pasted = ("--model", "hf", "--model_args", f'pretrained=lab/tiny,revision={COMMIT},dtype="float"')
        harmless = ("--device", "cuda:0", "--batch_size", "auto")
        done = self.run_in_folder(MUSTER, "run", *pasted, *harmless, *SMALL_JOB, "-o", "res/tiny.json", "-s")
        self.assertIn("--device has no effect", done.stderr)
        results = json.loads(self.read_one("res/tiny_20*.json"))
        self.assertEqual((results["model_name"], results["config"]["model_revision"]), ("lab/tiny", COMMIT))
        samples = [json.loads(line) for line in self.read_one("res/samples_tinyHellaswag_20*.jsonl").splitlines()]
        hashes = "".join(sample["doc_hash"] + sample["prompt_hash"] + sample["target_hash"] for sample in samples)
        self.assertEqual(results["task_hashes"], {"tinyHellaswag": hashlib.sha256(hashes.encode()).hexdigest()})

        # The same commit under another name attaches to the finished job.
        self.run_in_folder(MUSTER, "run", "--llm_name", "lab/tiny", *SMALL_JOB, "-o", "out")
        again = json.loads(self.read_one("out/lab__tiny/results_*.json"))
        self.assertEqual(again["muster"]["job"], results["muster"]["job"])
        self.assertEqual((again["config"]["model_revision"], again["config"]["model_sha"]), ("main", COMMIT))

        for experiment in ("exp-a", "exp-b"):
            name = f"{experiment}/checkpoint-500"
            shutil.copytree(NEOX, self.path(name))
            self.run_in_folder(MUSTER, "run", "-a", f"pretrained={name},revision=main", *SMALL_JOB, "-o", "sweep")
            results = json.loads(self.read_one(f"sweep/{experiment}__checkpoint-500/results_*.json"))
            self.assertEqual(results["model_name"], name)
        jobs = self.run_in_folder(MUSTER, "jobs").stdout
        for experiment in ("exp-a", "exp-b"):
            self.assertIn(f"|./{experiment}/checkpoint-500", jobs)

    def test_send_prints_the_table_of_both_tasks(self):
        self.start_hub_pool()
        send = self.copy_of_send(server=f"127.0.0.1:{self.port}")
        done = self.run_in_folder(*send, "--llm_name", "lab/tiny", "--limit", "1", env={"MUSTER_SERVER": ""})
        self.assertIn("|tinyMMLU", done.stdout)
        self.assertIn("|tinyHellaswag", done.stdout)

    def test_send_detaches_on_ctrl_c(self):
        self.start_pool([], env=self.env)
        with subprocess.Popen(
            [*self.copy_of_send(), "--llm_name", NEOX, "--num_fewshot", "0", "--json"],
            env={**os.environ, **self.address()},
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
        ) as send:
            accepted = send.stdout.readline()
            send.send_signal(signal.SIGINT)
            errors = send.communicate(timeout=60)[1]
        self.assertIn('"accepted"', accepted)
        self.assertEqual(send.returncode, 130, errors)
        self.assertIn("detached", errors)

    def test_send_finds_muster_on_the_path_or_says_what_to_do(self):
        send = (*self.copy_of_send(built=False), "--llm_name", "lab/tiny", "--samples", "x")
        self.assert_fails(self.command(*send, env={"PATH": self.folder}), 127, "./dev build")
        self.assert_fails(self.command(*send, env={"PATH": BIN}), 78, "--samples is not supported")


if __name__ == "__main__":
    unittest.main()
