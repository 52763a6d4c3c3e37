"""Follows docs/start/tutorial.md: its file and its commands as they stand, and its clicks in a browser.

The two models are tiny stand-ins with scripted replies. The screenshots are saved to build/site/tutorial.
"""
# ctest: LABELS needs.torch needs.browser
# ctest: RESOURCE_LOCK interfaces

import csv
import json
import os
import re
import shlex
import shutil
import subprocess
import unittest
from pathlib import Path

from tests.support.chat_pool import ChatPoolTest
from tests.support.processes import Process
from tests.support.programs import ROOT
from tests.support.system_programs import NODE, require_browser

TUTORIAL = (ROOT / "docs/start/tutorial.md").read_text()
QUESTIONS = (ROOT / "examples/questions.csv").read_text()
COMMANDS = [shlex.split(line) for line in re.findall(r"^\$ muster (.*)", TUTORIAL.replace("\\\n", ""), re.MULTILINE)]
ROWS = list(csv.DictReader(QUESTIONS.splitlines()))
PICTURES = ROOT / "build/site/tutorial"
# By the name of a run, the rows that its model gets wrong and its replies to them.
MISTAKES = {
    "first": {0: "It is <b>Sydney</b>.", 4: "The Volga.", 5: "Krypton."},
    "second": {5: "Krypton.", 9: "The liver."},
}


class Tutorial(ChatPoolTest):
    def run_scripted(self, words: list[str]) -> str:
        """Publishes a stand-in for the model of a `muster run`, and returns the command's output."""
        model, name = (words[words.index(flag) + 1] for flag in ("--local", "--name"))
        shutil.rmtree(self.path("model"), ignore_errors=True)
        self.publish_model(model)
        # The native engine lacks this family, so the scripted engine answers.
        config = json.loads(self.hub.others[model]["config.json"])
        config |= {"model_type": "stablelm", "architectures": ["StableLmForCausalLM"]}
        self.hub.others[model]["config.json"] = json.dumps(config).encode()
        replies = {row["question"]: MISTAKES[name].get(i, f"It is {row['answer']}.") for i, row in enumerate(ROWS)}
        Path(self.path("replies.json")).write_text(json.dumps(replies))
        return self.output_of(words)

    def output_of(self, words: list[str]) -> str:
        done = subprocess.run(
            [self.program, *words],
            cwd=self.folder,
            env=os.environ | self.env,
            input="",
            capture_output=True,
            text=True,
            timeout=300,
        )
        self.assertEqual(done.returncode, 0, f"{words}: {done.stderr}")
        return done.stdout

    def browse(self, words: list[str]) -> dict[str, list[str]]:
        view = Process([self.program, *words], env=self.env)
        self.daemons.append(view)
        view.wait_until(lambda: view.printed, "no link was printed")
        shutil.rmtree(PICTURES, ignore_errors=True)
        PICTURES.mkdir(parents=True)
        command = [NODE, "test/tutorial.ts", view.printed[0], str(PICTURES), "SYDNEY"]
        return json.loads(subprocess.run(command, cwd=ROOT / "site", stdout=subprocess.PIPE, check=True).stdout)

    def check_pages(self, seen: dict[str, list[str]]) -> None:
        self.assertRegex(seen["runs"], r"second .*questions 83\.3%.*first .*questions 75\.0%")
        self.assertEqual(seen["verdicts"], ["Wrong" if i in MISTAKES["first"] else "Right" for i in range(len(ROWS))])
        self.assertEqual(len(seen["wrong"]), 3)
        for text, (row, reply) in zip(seen["wrong"], MISTAKES["first"].items(), strict=True):
            self.assertIn(f"{ROWS[row]['question']} {ROWS[row]['answer']} {reply} Wrong", text)
        self.assertEqual(seen["found"], [f"0 {ROWS[0]['question']} Canberra It is <b>Sydney</b>. Wrong"])
        self.assertRegex(seen["item"], rf"Target: Canberra .*user {re.escape(ROWS[0]['question'])}.*<b>Sydney</b>")
        expected = [
            r"0 .*Only second right.*first Wrong.*<b>Sydney</b>.*second Right.*Canberra",
            r"4 .*Only second right.*Volga.*Danube",
            r"9 .*Only first right.*first Right.*pancreas.*second Wrong.*liver",
        ]
        for text, pattern in zip(seen["changed"], expected, strict=True):
            self.assertRegex(text, pattern)

    def test_from_a_file_to_the_answers_that_changed(self) -> None:
        require_browser()
        self.env |= self.environment | {
            "MUSTER_TRANSFORMERS_ENGINE": str(ROOT / "tests/support/scripted_engine.py"),
            "MUSTER_STAND_IN": self.folder,
        }
        shutil.copytree(ROOT / "examples", self.path("examples"))
        self.assertEqual([words[0] for words in COMMANDS], ["run", "run", "compare", "view", "rm"])
        first, second, compare, view, remove = COMMANDS
        jobs = ["jobs", "--local"]
        self.assertRegex(self.run_scripted(first), r"muster_acc.*0\.75")
        self.assertRegex(self.run_scripted(second), r"muster_acc.*0\.8333")
        for name in MISTAKES:
            self.assertIn(name, self.output_of(jobs))
        self.assertIn("second shows no clear difference from first", self.output_of(compare))
        self.check_pages(self.browse(view))
        self.output_of(remove)
        left = self.output_of(jobs)
        self.assertEqual([name for name in MISTAKES if name in left], ["second"])


if __name__ == "__main__":
    unittest.main()
