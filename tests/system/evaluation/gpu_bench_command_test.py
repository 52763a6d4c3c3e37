"""`./dev bench command --device cuda` with stand-ins for the cards and for `lm_eval --model vllm`."""
# ctest: LABELS needs.torch long

import json
import os
import subprocess
import sys
import unittest
from pathlib import Path

from tests.support.programs import BIN, DATASETS, ROOT, SMOL, WITH_LM_EVAL
from tests.support.stand_in_cards import Card, StandInCards
from tests.support.stand_in_driver import NAME
from tests.support.test_cases import PoolTest

# It logs its flags, and has muster's answers. With the file "right", it scores all of them as right.
LM_EVAL = """
import json, os, pathlib, subprocess, sys
here = pathlib.Path(sys.argv[0]).parent
with open(here / "calls", "a") as log:
    print(json.dumps([os.environ["CUDA_VISIBLE_DEVICES"], *sys.argv[1:]]), file=log)
flags = [flag.replace(",gpu_memory_utilization=0.8", "") for flag in sys.argv[1:] if flag != "--model=vllm"]
subprocess.run([here / "muster", "run", "--local", "--no_keep", "--device=cuda", *flags], check=True)
output = next(flag for flag in flags if flag.startswith("--output_path=")).partition("=")[2]
for path in pathlib.Path(output).glob("*/samples_*") if (here / "right").exists() else []:
    rows = map(json.loads, path.read_text().splitlines())
    path.write_text("\\n".join(json.dumps(row | dict.fromkeys(row["metrics"], 1.0)) for row in rows))
"""


class Bench(PoolTest):
    def bench(self, cards: list[Card], *flags: str, is_right: bool = False) -> subprocess.CompletedProcess[str]:
        env = StandInCards(self.path("cards"), cards).env
        programs = {
            "transformers/bin/muster-lm-eval": f'#!/bin/sh\nexec {WITH_LM_EVAL["MUSTER_LM_EVAL"]} "$@"\n',
            "transformers/bin/muster-engine-transformers": Path(env["MUSTER_TRANSFORMERS_ENGINE"]).read_text(),
            "vllm/bin/muster-engine-vllm": Path(env["MUSTER_VLLM_ENGINE"]).read_text(),
            "vllm/bin/muster": f'#!/bin/sh\nexec {BIN}/muster "$@"\n',
            "vllm/bin/lm_eval": f"#!{sys.executable}{LM_EVAL}",
            "vllm/bin/python": '#!/bin/sh\nshift 2; echo "versions of $*"\n',
        }
        for name, text in programs.items():
            os.chmod(self.write(name, text), 0o755)
        if is_right:
            self.write("vllm/bin/right", "")
        command = [sys.executable, "-m", "bench.command", BIN, "--device", "cuda", "--model", SMOL]
        command += ["--data_dir", DATASETS, "--environments", self.folder, *flags]
        return subprocess.run(command, cwd=ROOT, env=os.environ | env, capture_output=True, text=True, check=False)

    def test_it_prints_scores_times_and_versions(self) -> None:
        done = self.bench([{}, {}], "--items", "3")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        for text in (NAME, "versions of lm_eval torch transformers vllm", "transformers-cuda", "vllm-cuda"):
            self.assertIn(text, done.stdout)
        self.assertRegex(done.stdout, r"acc,none: [\d.]+ in lm_eval, [\d.]+ in muster: no clear difference")
        self.assertRegex(done.stdout, r"\| gsm8k, 3 items, \S+ \| [\d.]+ s \(auto\) \| [\d.]+ s")
        calls = list(map(json.loads, Path(self.path("vllm/bin/calls")).read_text().splitlines()))
        self.assertEqual([call[0] for call in calls], ["0"] * 4)
        self.assertRegex(" ".join(calls[-1]), "--model=vllm .*dtype=bfloat16.*--limit=3 .*top_k=20")

    def test_other_scores_fail(self) -> None:
        done = self.bench([{}], "--cases", "scoring", "--items", "40", is_right=True)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertRegex(done.stdout, "acc,none: .* FAILED")

    def test_another_engine_fails(self) -> None:
        done = self.bench([{"failing_engines": ["vllm"]}], "--cases", "chat", "--items", "1")
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn("transformers-cuda, but vllm was expected: FAILED", done.stdout)

    def test_an_unusable_card_ends_it_before_any_run(self) -> None:
        self.assert_fails(self.bench([{"problem": "it is busy"}]), 1, "--device cuda needs a usable card: it is busy")
        self.assertFalse(os.path.exists(self.path("vllm/bin/calls")))

    def test_without_a_card_nothing_is_installed(self) -> None:
        os.chmod(self.write("bin/nvidia-smi", "#!/bin/sh\nexit 9\n"), 0o755)
        env = os.environ | {"PATH": self.path("bin") + os.pathsep + os.environ["PATH"]}
        command = ["./dev", "bench", "command", "--device=cuda"]
        done = subprocess.run(command, cwd=ROOT, env=env, capture_output=True, text=True, check=False, timeout=60)
        self.assert_fails(done, 1, "needs an NVIDIA card")
        self.assertEqual(len((done.stdout + done.stderr).splitlines()), 1)


if __name__ == "__main__":
    unittest.main()
