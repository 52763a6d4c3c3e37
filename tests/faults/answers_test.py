"""Right answers in sentences count, on every route, and a low score says why (docs/reference/answers.md)."""
# ctest: LABELS needs.torch

import json
import unittest
from pathlib import Path

from tests.support.chat_pool import ChatPoolTest
from tests.support.earlier_rules import as_of_earlier_rules

SUMS = [
    {"question": f"How many {what} are {a} and {b}?", "answer": f"Add them.\n#### {a + b}"}
    for what, a, b in (("figs", 30, 40), ("plums", 2, 3), ("pears", 4, 4), ("limes", 5, 6), ("dates", 9, 9))
]
ABOUT_SUMS = {
    "figs": "The answer is 70.",
    "plums": r"So the sum is $\boxed{5}$.",
    "pears": "The answer is 9.",
    "limes": "I cannot say.",
    "dates": "First we count...",
}
MISSES = {"wrong_answer": 1, "no_answer": 1, "cut_at_limit": 1, "unfinished_thinking": 0, "does_not_compile": 0}
CAPITALS = "question,answer\nWhat is the capital of France?,Paris\nWhat is the capital of Peru?,Lima\n"
ABOUT_CAPITALS = {"France": "The capital of France is Paris.", "Peru": "It is Cusco."}


class Answers(ChatPoolTest):
    reuse = True

    def begin(self, replies, **pool_env):
        self.publish_model("lab/chat")
        self.say(replies)
        self.start_stand_in_pool("scripted_engine", **pool_env)

    def say(self, replies):
        self.write("replies.json", json.dumps(replies))

    def done(self, *flags, model="lab/chat"):
        return self.json_lines("run", "--llm_name", model, *flags)[-1]

    def test_01_both_metrics_and_the_causes_of_misses_in_every_view(self):
        self.write_splits({"openai/gsm8k/main/train": SUMS, "openai/gsm8k/main/test": SUMS})
        self.begin(ABOUT_SUMS)
        done = self.done("--tasks", "gsm8k", "-f", "0", "-so", self.path("out"))
        scores, about = done["results"]["results"]["gsm8k"], done["results"]["muster"]
        self.assertEqual((scores["exact_match,strict-match"], scores["muster_acc,number"]), (0, 0.4))
        self.assertEqual(about["misses"], {"gsm8k": MISSES})
        for text in (
            "counts 2 of 5 texts as right that exact_match,strict-match counts as wrong, such as document 0",
            "the filter strict-match finds no answer in 5 of 5 texts",
            "only muster_acc counts this as right: The answer is »70«.",
            "3 of 5 texts are not right: 1 with a wrong answer, 1 with no answer found, 1 cut at the limit",
        ):
            self.assertIn(text, done["table"])
        self.assertNotIn("The answer", about["task_notes"]["gsm8k"])

        (samples,) = Path(self.path("out")).rglob("samples_*.jsonl")
        self.assertEqual(len(samples.read_text().splitlines()), 2 * len(SUMS), "one line for each of lm-eval's filters")
        for source in (about["job"], samples):
            causes = [line["cause"] for line in self.json_lines("score", source)]
            self.assertEqual(causes, ["right", "right", "wrong_answer", "no_answer", "cut_at_limit"])
            listed = self.out("score", source, "--show", "wrong_answer")
            self.assertIn("The answer is »9«.", listed)
            self.assertNotIn("I cannot say.", listed)

        self.say(ABOUT_SUMS | {"pears": "#### 8", "limes": "It is 11."})
        self.hub.others["lab/better"] = self.hub.others["lab/chat"]
        other = self.done("--tasks", "gsm8k", "-f", "0", model="lab/better")["results"]["muster"]["job"]
        models = self.json_lines("results", about["job"], other)[-1]["models"]
        self.assertEqual([model["scores"]["gsm8k"]["value"] for model in models], [0.4, 0.8])
        self.assertEqual([model["lm_eval"]["gsm8k exact_match"]["value"] for model in models], [0, 0.2])
        self.assertEqual([model["muster_acc"]["gsm8k muster_acc"]["value"] for model in models], [0.4, 0.8])
        self.assertRegex(self.out("results", about["job"], other), r"\| *gsm8k *\| *gsm8k exact_match *\|")
        (compared,) = self.json_lines("compare", about["job"], other)
        self.assertEqual([compared[key][0]["counts"]["only_b"] for key in ("tasks", "muster_acc")], [2, 2])
        (compared,) = self.json_lines("compare", about["job"], other, "--metric", "muster_acc")
        self.assertEqual(compared["tasks"][0]["metric"], "muster_acc,number")

    def test_01_stock_tasks_of_lm_eval_get_a_fitting_scorer(self):
        options = ["red", "green", "blue"]
        grass = {"question": "Grass is", "options": options, "answer": "B", "category": "biology", "cot_content": ""}
        half = {"problem": "Halve one.", "solution": r"It is $\boxed{\frac12}$.", "answer": r"\frac{1}{2}"}
        self.write_splits(
            {
                "TIGER-Lab/MMLU-Pro/default/test": [grass],
                "TIGER-Lab/MMLU-Pro/default/validation": [grass],
                "HuggingFaceH4/MATH-500/default/test": [half],
                "math-ai/aime25/default/test": [{"problem": "Count the figs.", "answer": "70"}],
            }
        )
        self.begin({"Grass": "The answer is **B**.", "Halve": r"It is $\boxed{0.5}$.", "figs": r"$\boxed{070}$"})
        tasks = {"mmlu_pro_biology": "letter", "hendrycks_math500": "math", "aime25": "number"}
        results = self.done("--tasks", ",".join(tasks), "-f", "0", "--apply_chat_template")["results"]["results"]
        for task, scorer in tasks.items():
            own = next(value for key, value in results[task].items() if key.startswith("exact_match,"))
            self.assertEqual((own, results[task][f"muster_acc,{scorer}"]), (0, 1), task)

    def test_02_a_file_gets_a_scorer_which_a_flag_or_a_function_replaces(self):
        self.begin(ABOUT_CAPITALS)
        job = ("--tasks", self.write("capitals.csv", CAPITALS))
        first = self.done(*job)["results"]
        scores = first["results"]["capitals"]
        self.assertEqual((scores["exact_match,none"], scores["muster_acc,contains"]), (0, 0.5))

        refused = self.muster("run", "--llm_name", "lab/chat", *job, "--scorer", "number", env=self.env)
        self.assert_fails(refused, 78, "cannot use 2 of 2 targets")
        self.assertIn("2 of 2 items were reused", self.done(*job, "--scorer", "contains")["table"])

        grade = self.write("grade.py", "def check(response, target):\n    return response.startswith('It') or 1 / 0")
        failed = self.muster("run", "--llm_name", "lab/chat", *job, "--scorer", f"{grade}:check", env=self.env)
        self.assert_fails(failed, 1, "capitals, document 0", "ZeroDivisionError", "keeps its answers")
        self.assertIn("exact_match", failed.stdout)
        self.write("grade.py", "def check(response, target):\n    return response.endswith('.')")
        own = self.done(*job, "--scorer", f"{grade}:check")["results"]
        self.assertEqual(own["muster"]["job"], first["muster"]["job"])
        self.assertEqual(own["results"]["capitals"]["muster_acc,grade.py:check"], 1)
        self.assertNotIn("muster_acc,contains", own["results"]["capitals"])
        stored = self.json_lines("results", first["muster"]["job"], "--grading", "default")[-1]["results"]
        self.assertEqual(stored["results"], first["results"], "the pool keeps its own scores")

    def test_02_without_math_verify_a_note_replaces_the_metric(self):
        self.begin({"Halve": "It is 0.5", "Root": r"\boxed{\sqrt{4}}"}, MUSTER_LM_EVAL="")
        job = ("--tasks", self.write("formulas.csv", "question,answer\nHalve,\\frac{1}{2}\nRoot,\\sqrt{2}\n"))
        done = self.done(*job)
        self.assertRegex(done["table"], "muster_acc is left out: .*math-verify")
        self.assertEqual([key for key in done["results"]["results"]["formulas"] if "muster" in key], [])
        asked = ("run", "--llm_name", "lab/chat", *job, "--scorer", "math")
        self.assert_fails(self.muster(*asked, env=self.env | {"MUSTER_LM_EVAL": ""}), 78, "./dev install")
        here = self.json_lines(*asked)[-1]["results"]["results"]["formulas"]
        self.assertEqual(here["muster_acc,math"], 0.5, "this machine has what the coordinator lacks")

    def test_02_a_kept_baseline_of_earlier_rules_still_gates(self):
        rows = "question,target,response\nA?,-5,答案是负5。\nB?,7,答案是{}。\n"
        self.succeed("score", self.write("old/sums.csv", rows.format(7)), "--name", "baseline")
        as_of_earlier_rules(Path(self.path("state")))
        for answer, code in ((7, 0), (8, 1)):
            new = self.write("new/sums.csv", rows.format(answer))
            gate = self.succeed("compare", "--local", "baseline", new, "--max_drop", "0.1", code=code)
            self.assertIn("Another edition of the rules scored baseline", gate.stderr)
        self.assertIn("is worse by 0.5", gate.stderr)


if __name__ == "__main__":
    unittest.main()
