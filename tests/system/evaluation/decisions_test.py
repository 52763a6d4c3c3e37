"""From two runs to a decision: pairing by question, answers from elsewhere, and the gate."""

import contextlib
import json
import os
import re
import shutil
import sys
import unittest
import urllib.request
from pathlib import Path
from typing import Any
from unittest import mock

from tests.support.processes import Process, free_port
from tests.support.programs import BIN, NEOX, ROOT
from tests.support.schemas import described
from tests.support.test_cases import PoolTest

sys.path.insert(0, str(ROOT / "python"))
import muster

CITIES = {"France": "Paris", "Peru": "Lima", "Italy": "Rome", "Spain": "Madrid"}


class Decisions(PoolTest):
    def quiz(self, folder: str, countries: list[str]) -> str:
        rows = [{"question": f"{one}?", "choices": [CITIES[one], "Oslo"], "answer": "A"} for one in countries]
        return self.write(f"{folder}/quiz.jsonl", rows)

    def responses(self, name: str, said: dict[str, str], targets: dict[str, str] = CITIES) -> str:
        return self.write(name, [{"question": one, "target": targets[one], "response": said[one]} for one in said])

    def compared(self, *words: str, code: int = 0) -> Any:
        return described("comparison", json.loads(self.out("compare", *words, "--json", code=code)))

    def evaluate(self, name: str, tasks: str, *flags: str) -> None:
        self.out("run", "--llm_name", NEOX, "--tasks", tasks, "--name", name, "--redundancy", "1", *flags)

    def test_runs_pair_by_their_questions_wherever_they_lie(self) -> None:
        self.start_pool([[]])
        whole = self.quiz("whole", list(CITIES))
        self.evaluate("base", f"{whole},tinyMMLU", "--limit", "4", "-so", self.path("baseline"))
        self.evaluate("fewer", self.quiz("fewer", ["Spain", "France", "Italy"]), "--prompt", r"Q: {question}\nA:")
        text = self.out("compare", "base", "fewer", "--show", "all")
        self.assertRegex(text, r"^A: base, .*\nB: fewer, .*\n\n.*\n.*\n\|quiz *\|acc_norm\|.*\| +3\| +1 of A\|")
        self.assertIn("document 3 (0 in B)", text)
        self.assertEqual([task["task"] for task in self.compared("base", "base")["tasks"]], ["tinyMMLU", "quiz"])
        failures = self.compared("base", "fewer", "--max_drop", "0.99", code=1)["gate"]["failures"]
        self.assertRegex("\n".join(failures), "tinyMMLU: the new run has no .*\nquiz: the new run lacks 1 of")
        self.out("compare", "fewer", "base", "--max_drop", "0.99", "--min_score", "0")

        shuffled = self.quiz("shuffled", list(reversed(CITIES)))
        self.out("run", "--local", "--llm_name", NEOX, "--tasks", shuffled, "--name", "mine")
        for a, b in (("base", "mine"), ("local:mine", self.path("baseline"))):
            (task,) = self.compared(a, b)["tasks"]
            self.assertEqual((task["common"], task["same_items"], task["prompts_differ"]), (4, True, False))
            self.assertEqual(task["counts"]["only_a"] + task["counts"]["only_b"], 0)
        gate = self.compared(self.path("baseline"), "base", "--max_drop", "0", "--min_score", "0")["gate"]
        self.assertEqual([task["drop"] for task in gate["tasks"]], [0, 0])

        next(Path(self.path("baseline")).rglob("samples_tinyMMLU*")).unlink()
        self.assert_fails(self.muster("compare", self.path("baseline"), "base"), 78, "tinyMMLU")

    def test_the_website_pairs_questions_only_for_who_may_read_both_runs(self) -> None:
        listen = f"127.0.0.1:{free_port()}"
        flags = ("--ip", "127.0.0.1", "--port", str(self.port), "--listen", listen, "--status_port", "0")
        self.daemons.append(Process([self.program, "up", *flags, "--redundancy", "1"], env=self.environment))
        self.daemons[0].wait_for("the pool is up")
        runs, keys = [], []
        for folder, countries in (("a", list(CITIES)), ("b", ["Spain", "Peru", "France"])):
            done = self.muster("run", "--llm_name", NEOX, "--tasks", self.quiz(folder, countries), "--redundancy", "1")
            job, key = re.findall(r"jobs/(\w+)/1#key=(\w+)", done.stderr)[0]
            self.succeed("publish", "--scores", job)
            runs.append(f"{job}.1")
            keys.append(key)

        def compared(*held: str) -> Any:
            address = f"http://{listen}/api/v1/compare?a={runs[0]}&b={runs[1]}"
            request = urllib.request.Request(address, headers={"x-muster-link-keys": ",".join(held)})
            with urllib.request.urlopen(request, timeout=30) as reply:
                return json.load(reply)

        self.assertEqual([compared(*held)["common"] for held in ([], keys[:1], keys[1:])], [0, 0, 0])
        both = compared(*keys)
        self.assertEqual([(one["number"], one.get("number_b")) for one in both["items"]], [(0, 2), (1, None), (3, 0)])
        self.assertEqual([one["a"] for one in both["items"]], [one["b"] for one in both["items"]])
        self.assertEqual(both["a"]["score"]["value"], both["b"]["score"]["value"])

    def test_a_gate_follows_the_leading_score_and_needs_no_pool(self) -> None:
        good = self.responses("good.jsonl", {one: f"It is {city}." for one, city in CITIES.items()})
        bad = self.responses("bad.jsonl", dict.fromkeys(reversed(CITIES), "It is Rome."))
        plain = self.muster("compare", good, bad, "--json")
        self.assertEqual(json.loads(plain.stdout)["tasks"][0]["difference"], -0.75)
        self.assertNotIn("warning", plain.stderr)
        self.assertEqual(self.json_lines("compare", good, bad, "--grading", "lm_eval")[0]["tasks"][0]["difference"], 0)
        self.assert_fails(self.muster("compare", good, bad, "--max_drop", "0.02"), 1, "worse by 0.75")
        self.assertIn("too few questions", self.out("compare", good, good, "--max_drop", "0.02"))
        self.assert_fails(self.muster("compare", good, bad, "--max_drop", "0.75"), 1, "not above the floor")
        self.out("compare", good, bad, "--max_drop", "0.75", "--min_score", "0.25")
        moved = self.responses("moved.jsonl", CITIES, CITIES | {"Peru": "Cusco"})
        self.assert_fails(self.muster("compare", good, moved, "--max_drop", "0.99"), 1, "target")
        other = self.responses("other/good.jsonl", {"Chile": "Lima"}, {"Chile": "Lima"})
        self.assert_fails(self.muster("compare", good, other, "--max_drop", "0.99"), 1, "no question in common")
        for limit in ("-1", "nan", "2%"):
            self.assert_fails(self.muster("compare", good, bad, f"--max_drop={limit}"), 2)

        with mock.patch.dict(os.environ, MUSTER_BIN=BIN, XDG_STATE_HOME=self.path("state")):
            comparison = muster.compare(Path(good), bad, max_drop=0.02)
            self.assertTrue(muster.compare(bad, good, max_drop=0))
            self.assertEqual(len(comparison.answers("worse")), 3)
        assert comparison.gate is not None
        self.assertFalse(comparison or comparison.gate)
        self.assertEqual((comparison.gate.tasks["good"].drop, comparison["good"].score_b), (0.75, 0.25))

    def test_imported_answers_are_kept_graded_and_compared(self) -> None:
        table = self.responses("table.jsonl", CITIES | {"Peru": "It is Cusco."})
        self.assertIn("0.7500", self.out("score", table, "--name", "theirs"))
        self.assertRegex(self.out("jobs", "--local"), r"theirs.*imported")
        Path(self.path("grade.py")).write_text("def check(response, target):\n    return 0.5\n")
        function = ("--scorer", self.path("grade.py") + ":check")
        self.assertIn("0.5000", self.out("score", "--local", "theirs", *function))
        self.out("score", table, "--name", "graded", *function)
        self.assertIn("imported from", self.out("results", "--local", "graded", "-so", self.path("out")))
        (task,) = self.compared("--local", self.path("out"), "graded", "--max_drop", "0")["tasks"]
        self.assertEqual((task["metric"], task["score_a"]), ("muster_acc,grade.py:check", 0.5))
        self.assertIn("0.5000", self.out("score", self.path("out"), "--name", "again"))

        self.enterContext(contextlib.chdir(self.folder))
        shutil.copy(table, "a.jsonl")
        self.assertIn("A: a.jsonl", self.out("compare", "--local", "a.jsonl", "theirs"))
        shutil.copytree("out", "theirs")
        self.assert_fails(self.muster("compare", "--local", "theirs", "theirs"), 0, "warning: 'theirs' names a run")

        (samples,) = Path(shutil.copytree(self.path("out"), self.path("cut"))).rglob("samples_*")
        whole = samples.read_text()
        for text, words in ((whole[:-20], "line 4"), (whole[: whole.rindex("\n", 0, -1)], "after 3 documents")):
            samples.write_text(text)
            self.assert_fails(self.muster("score", self.path("cut"), "--name", "cut"), 78, words)
        self.assertNotIn("cut", self.out("jobs", "--local"))


if __name__ == "__main__":
    unittest.main()
