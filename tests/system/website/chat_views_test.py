"""The commands and the website agree about real runs with repeats, whether the pool scored them or a client did."""

import json
import shlex
import unittest
from pathlib import Path

from tests.faults.models import Model
from tests.support import stand_in_lm_eval
from tests.support.test_cases import PagesTest

CHILD = {"MUSTER_LM_EVAL": stand_in_lm_eval.PROGRAM}
QUIZ = ("--tasks", "quiz", "--gen_kwargs", "do_sample=True,temperature=0.6", "--redundancy", "2")


class ChatViews(PagesTest):
    def job(self, *flags):
        return self.run_job(*QUIZ, *flags, model=self.path("model"), env=CHILD)[-1]["results"]["muster"]["job"]

    def repeat(self, command):
        """Runs a command from a page, where visitors see no path, and returns its job."""
        words = [word.replace("./model", self.path("model")) for word in shlex.split(command)[1:]]
        done = self.muster(*words, "--json", env=CHILD)
        self.assertEqual(done.returncode, 0, command + done.stderr)
        return json.loads(done.stdout.splitlines()[-1])["results"]["muster"]["job"]

    def test_scored_and_reported_runs(self):
        Model("gpt_neox").write(self.path("model"))
        self.start_pool([["--role", "storage"]] * 2 + [["--role", "compute"]] * 2, env=CHILD)
        scored = self.job("--repeats", "2", "--system_instruction=-It's\n$HOME", "-so", self.path("out"))
        thinking = ("--model_args", 'enable_thinking=True,think_end_token=</think>,chat_template_args={"a":1,"b":2}')
        chat = ("--apply_chat_template", "--fewshot_as_multiturn=false", "--score_locally")
        reported = self.job("--repeats", "3", "--seed", "5", *chat, *thinking)
        self.open_website()
        self.read_as_member()

        for job in (scored, reported):
            page = self.tell(f"/jobs/{job}")
            self.assertEqual(self.repeat(page["command"]), job)
            score = page["task_details"][0]["scores"][0]
            self.assertEqual((score["n"], "not_ranked" in score), (2, job == reported))
            [listed] = [one for one in self.tell("/jobs")["items"] if one["job"] == job]
            [main] = listed["upload_scores" if job == reported else "scores"]
            self.assertEqual((main["n"], main.get("reported", False)), (2, job == reported))
            table = self.muster("results", job).stdout
            self.assertEqual("Reported scores" in table, job == reported)
            self.assertIn("\n\n" + "\n".join(page["notes"]) + "\n", table)
            self.assertEqual(page["task_details"][0]["notes"], page["notes"])
            for one in page["task_details"][0]["scores"]:
                self.assertTrue(0 <= one["interval"]["low"] < one["interval"]["high"] <= 1, one)

        samples = next(Path(self.path("out")).rglob("samples_*")).read_text()
        self.assertEqual(self.ask(f"/api/v1/jobs/{scored}/runs/1/files/samples/quiz.jsonl"), (200, samples))
        lines = [json.loads(line) for line in samples.split("\n")[:-1]]
        self.assertEqual([(len(line["resps"][0]), line["acc_avg@2"]) for line in lines], [(2, 1), (2, 0)])

        [compared] = json.loads(self.muster("compare", scored, reported, "--json").stdout)["tasks"]
        self.assertIn("On the same 2 documents", compared["sentence"])
        self.assertIn("Only B: chat template", compared["settings_difference"])
        self.assertEqual(self.tell(f"/compare?a={scored}.1&b={reported}.1")["sentence"], compared["sentence"])


if __name__ == "__main__":
    unittest.main()
