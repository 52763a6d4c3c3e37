"""--vary runs and ranks variants of a prompt, and every column of the ranking follows the shown grading."""
# ctest: LABELS needs.torch

import csv
import json
import unittest
from pathlib import Path

from tests.support.chat_pool import ChatPoolTest
from tests.support.schemas import described

CAPITALS = "question,answer\nFrance?,Paris\nPeru?,Lima\nItaly?,Rome\nChile?,Santiago\n"
# The part that occurs last in a prompt chooses the reply, so each prompt ends with its own word.
REPLIES = {"?": "Paris", "TWO": "Lima", "NONE": "Oslo"}
LEAD = "Read this question with great care, and then answer it in as few words as you can: {question}"
PROMPTS = [LEAD + ending for ending in ("", " NONE", " TWO", " SAME")]


class Variants(ChatPoolTest):
    def setUp(self):
        super().setUp()
        self.publish_model("lab/chat")
        Path(self.path("replies.json")).write_text(json.dumps(REPLIES))
        Path(self.path("capitals.csv")).write_text(CAPITALS)
        self.start_stand_in_pool("scripted_engine")
        self.job = ("run", "lab/chat", "--apply_chat_template=false", "--tasks", self.path("capitals.csv"))

    def ranking(self, *words):
        summary = json.loads(self.succeed(*words, "--json").stdout.splitlines()[-1])
        return described("sweep_summary", summary)["ranking"]["tasks"][0]["models"]

    def test_four_prompts_give_one_narrow_table(self):
        once = self.succeed(*self.job, "--prompt", PROMPTS[1], "--limit", "9", "--limit", "4", "--json")
        self.assertIn("--limit is given 2 times", once.stderr)
        settings = json.loads(once.stdout.splitlines()[-1])["results"]["muster"]["settings"]
        self.assertEqual(settings, {"prompt": PROMPTS[1]})

        vary = [f"--vary=prompt={prompt}" for prompt in PROMPTS]
        done = self.succeed(*self.job, "--limit", "4", *vary, "--name", "p", "-o", self.path("out"))
        self.assertIn("has already finished", done.stderr)
        self.assertEqual(done.stderr.count("answer from"), 1, "each note is printed once")
        table = [line for line in done.stdout.splitlines() if line.startswith("|")]
        self.assertEqual(len(table), 6)
        self.assertLessEqual(max(map(len, table)), 100)
        self.assertRegex(table[-1], r"^\|p/v2\|.*NONE *\|0\.0000\| *-0\.2500\|")
        self.assertIn("these 4 items cannot tell", done.stdout)
        self.assertEqual(self.succeed("results", "p").stdout, done.stdout, "the older job is not the baseline")

        rows = {row["name"]: row for row in self.ranking("results", "p")}
        self.assertEqual([rows[f"p/v{n}"]["variant"]["prompt"] for n in (1, 2, 3, 4)], PROMPTS)
        self.assertEqual((rows["p/v3"]["difference"], rows["p/v3"]["flipped"]), (0, 0.5))
        self.assertEqual([rows[f"p/v{n}"]["changed"] for n in (1, 2, 3, 4)], [None, 1, 1, 0])
        with next(Path(self.path("out")).glob("summary_*.csv")).open(newline="") as file:
            written = [(row["model"], json.loads(row["variant"])["prompt"]) for row in csv.DictReader(file)]
        self.assertEqual(written, [("lab/chat", prompt) for prompt in PROMPTS])

        refused = self.muster(*self.job, *vary, "--prompt", "{question}", env=self.env)
        self.assert_fails(refused, 2, "either --prompt or --vary")
        refused = self.muster(*self.job, "--vary=num_fewshot=0", "--vary=num_fewshot=x", env=self.env)
        self.assert_fails(refused, 2, "--vary num_fewshot=x", "must be a number")

    def test_every_column_follows_a_grading_that_this_command_computes(self):
        Path(self.path("grade.py")).write_text("def check(response, target):\n    return True\n")
        vary = [f"--vary=prompt={prompt}" for prompt in (PROMPTS[0], PROMPTS[2])]
        rows = self.ranking(*self.job, *vary, "--scorer", self.path("grade.py") + ":check", "--name", "g")
        self.assertEqual([(row["score"], row["flipped"]) for row in rows], [(1, None), (1, 0)])
        self.assertEqual(self.ranking("results", "g"), rows)

        Path(self.path("capitals.csv")).write_text("question\nFrance?\nPeru?\n")
        rows = self.ranking(*self.job, *vary, "--scorer", self.path("grade.py") + ":check")
        self.assertEqual([row["flipped"] for row in rows], [None, 0], "questions without targets")


if __name__ == "__main__":
    unittest.main()
