"""A function's or a judge's verdicts are kept with their run (docs/reference/answers.md)."""
# ctest: LABELS needs.torch

import json
import unittest
from pathlib import Path

from tests.support.byte_model import write_byte_model
from tests.support.chat_pool import ChatPoolTest

CAPITALS = "question,answer\nWhat is the capital of France?,Paris\nWhat is the capital of Peru?,Lima\n"
# The judge's prompt has the response after the question, so its reply is chosen by the response.
REPLIES = {
    "France": "The city on the Seine.",
    "Peru": "It is Cusco.",
    "Seine": "Yes. That is Paris.",
    "Cusco": "No. That is another city.",
    "Mumble": "It depends.",
}


class Gradings(ChatPoolTest):
    reuse = True

    def begin(self):
        self.publish_model("lab/chat")
        self.write("replies.json", json.dumps(REPLIES))
        self.start_stand_in_pool("scripted_engine")

    def scores(self, *words):
        (task,) = self.json_lines(*words)[-1]["results"]["results"].values()
        return {key: value for key, value in task.items() if key.startswith("muster_acc") and "stderr" not in key}

    def test_25_a_functions_verdicts_are_kept_shown_and_compared(self):
        self.begin()
        self.hub.others["lab/other"] = self.hub.others["lab/chat"]
        function = self.write("grade.py", "def check(response, target):\n    return 'Seine' in response") + ":check"
        job = ("run", "--tasks", self.write("capitals.csv", CAPITALS), "--scorer", function)
        own = {"muster_acc,grade.py:check": 0.5}
        self.assertEqual(self.scores(*job, "--llm_name", "lab/chat", "--name", "own"), own)
        self.assertEqual(self.json_lines("jobs")[0]["scores"][0]["muster_acc"], 0.5)
        self.write("replies.json", json.dumps(REPLIES | {"Peru": "Far from the Seine."}))
        self.succeed(*job, "--llm_name", "lab/other", "--name", "other")
        self.assertRegex(self.out("compare", "own", "other", "--verbose"), r"(?s)only B 1.*grade\.py:check")

        self.write("grade.py", "def check(response, target):\n    return True")
        self.succeed("score", "own", "--scorer", function)
        default = {"muster_acc,contains": 0}
        shown = list(self.scores("results", "own").items())
        self.assertEqual(shown, [*own.items(), *default.items()], "a later grading does not lead")
        self.assertEqual([line["correct"] for line in self.json_lines("score", "own")], [True, False])
        self.assertEqual(self.scores("results", "own", "--grading", "grade"), dict.fromkeys(own, 1) | default)
        self.assertEqual(self.scores("results", "own", "--grading", "default"), default)
        mixed = self.muster("compare", "own", "other", "--grading", "grade", "--metric", "muster_acc", env=self.env)
        self.assert_fails(mixed, 1, "nothing was compared")
        self.assertIn("default, grade.py:check", self.muster("score", "own", "--grading", "x", env=self.env).stderr)

    def test_25_a_judge_grades_on_the_pool(self):
        self.begin()
        job = ("run", "--llm_name", "lab/chat", "--name", "own", "--tasks", self.write("capitals.csv", CAPITALS))
        self.assertIn("lenders", self.succeed(*job, "--scorer", "judge:lab/chat").stderr)
        reasons = [line["reason"] for line in self.json_lines("score", "own")]
        self.assertEqual(reasons, [REPLIES["Seine"], REPLIES["Cusco"]])
        results = self.json_lines("results", "own")[-1]["results"]
        about = results["muster"]["grading"]["capitals"]
        self.assertEqual(results["results"]["capitals"]["muster_acc," + about["scorer"]], 0.5)
        self.assertEqual((about["judge"], len(about["judge_commit"])), ("lab/chat", 40))

        # This judge has no chat template, so it starts no Python.
        judge = ("--scorer", f"judge:{write_byte_model(Path(self.path('plain')), context=4096)}")
        self.succeed("score", "own", *judge)
        self.assertIn("its verdicts are reused", self.succeed("score", "own", *judge).stderr)
        self.succeed("score", "own", *judge, "--rubric", "It names a river.")
        jobs = self.json_lines("jobs")
        self.assertEqual(len({grading["scorer"] for row in jobs for grading in row.get("gradings", ())}), 3)
        self.assertEqual([row["private"] for row in jobs if row["tasks"] == "judge"], [True] * 3)
        self.succeed("rm", "own")
        self.assertEqual(self.json_lines("jobs"), [])

        prompts = (*job[:-1], self.write("open.csv", "question\nDescribe France.\nDescribe Peru.\n"), *judge)
        self.assert_fails(self.muster(*prompts, env=self.env), 78, "--rubric")
        self.succeed(*prompts, "--rubric", "It names a river.")
        self.assertEqual(list(self.scores("results", "own").values()), [0.5])

        rows = "response,target,label\nSeine,Paris,yes\nCusco,Lima,yes\nMumble,Rome,no\nCusco,Bern,\n"
        table = self.succeed("score", self.write("labelled.csv", rows), *judge, "--port", str(self.port)).stdout
        self.assertRegex(table, r"(?s)muster_acc_at_least *\|0\.2500.*muster_acc_at_most *\|0\.5000")
        self.assertIn("no verdict on 1 of 4 texts", table)
        self.assertRegex(table, "on 1 of 3 texts .*0 wrongly accepted, 1 wrongly rejected, 1 not graded")

    def test_25_labels_are_never_ignored_silently(self):
        rows = "Response,Target,Correct\nLima,Lima,TRUE\nRome,Rome,"
        self.assertIn("on 1 of 2 texts", self.succeed("score", self.write("a.csv", rows + "FALSE")).stdout)
        self.assertIn("'Flase' is not a label", self.succeed("score", self.write("a.csv", rows + "Flase")).stdout)

    def test_25_a_file_is_judged_locally_and_a_long_text_is_not_graded(self):
        judge = write_byte_model(Path(self.path("plain")), context=128)
        file = self.write("long.csv", "response,target\n" + "word " * 50 + ",Paris\n")
        (line,) = self.json_lines("score", file, "--scorer", f"judge:{judge}")
        self.assertEqual((line["correct"], line["reason"]), (None, "the text exceeds the judge's context"))
        self.assertNotRegex(self.succeed("score", file, "--scorer", f"judge:{judge}").stderr, "cross-checked|settled")


if __name__ == "__main__":
    unittest.main()
