"""The README's command for a pool runs as written, with the real lm-eval child and the native engine."""
# ctest: LABELS needs.torch

import json
import re
import shlex
import unittest
from pathlib import Path

from tests.support.chat_pool import GSM8K, ChatPoolTest
from tests.support.programs import ROOT

# A random model never writes the word, so it follows exactly the first instruction.
IFEVAL = [
    {"key": key, "prompt": prompt, "instruction_id_list": [f"keywords:{rule}"], "kwargs": [{argument: ["lighthouse"]}]}
    for key, prompt, rule, argument in (
        (0, "Do not mention a lighthouse.", "forbidden_words", "forbidden_words"),
        (1, "Mention a lighthouse.", "existence", "keywords"),
    )
]


class Readme(ChatPoolTest):
    def test_the_command_for_a_pool(self) -> None:
        command = re.findall(r"^    (muster run (?!--local).*)", (ROOT / "README.md").read_text(), re.MULTILINE)[0]
        words = shlex.split(command, comments=True)[1:]
        self.publish_model(words[1])
        self.write_splits(GSM8K | {"google/IFEval/train": IFEVAL})
        (self.data / "tokenizers/punkt_tab").mkdir(parents=True)  # Otherwise ifeval would download it.
        self.start_hub_pool()

        done = self.muster(*words)  # Only the coordinator has lm-eval.
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stdout, r"prompt_level_strict_acc *\|↑ *\|0\.5000\|.*\| +2\|exact\|")
        self.assertRegex(done.stdout, r"strict-match *\| +5\|exact_match *\|↑ *\|0\.0000\|.*\| +2\|exact\|")

        job = json.loads(self.muster("jobs", "--json").stdout)["job"]
        self.assert_fails(self.muster("results", job, "--log_samples", "--output_path", self.path("out")), 0)
        (samples,) = Path(self.path("out")).rglob("samples_ifeval_*")
        for row, sample in zip(IFEVAL, map(json.loads, samples.read_bytes().splitlines()), strict=True):
            self.assertEqual(sample["arguments"]["gen_args_0"]["arg_0"], f"### user\n{row['prompt']}\n### assistant\n")
            self.assertEqual(sample["prompt_level_strict_acc"], row["key"] == 0)


if __name__ == "__main__":
    unittest.main()
