"""The leading verdict, a file's own columns and questions without targets, from the run to the comparison."""
# ctest: LABELS needs.torch

import json
import unittest
from pathlib import Path
from typing import Any

from tests.support.chat_pool import ChatPoolTest
from tests.support.processes import free_port
from tests.support.programs import NEOX
from tests.support.test_cases import PagesTest

QUIZ = "id,question,answer,topic,secret\n1,France?,Paris,old,s1\n2,Peru?,Lima,\x1b[2Jnew,s2\n3,Italy?,Rome,old,s3\n"
FIRST = {"France": "It is Paris.", "Peru": "It is Cusco.", "Italy": "It is Milan."}
SECOND = FIRST | {"Peru": "It is Lima.", "Italy": "It is Turin."}


class OwnColumns(ChatPoolTest, PagesTest):
    def out(self, *words: str, env: dict[str, str] | None = None, code: int = 0) -> str:
        printed = super().out(*words, env=env, code=code)
        self.assertNotIn("\x1b", printed)
        return printed

    def last_line(self, *words: str) -> Any:
        return json.loads(self.out(*words, "--json").splitlines()[-1])

    def samples(self, folder: str) -> list[Any]:
        (file,) = Path(self.path(folder)).rglob("samples_*.jsonl")
        return [json.loads(line) for line in file.read_text().splitlines()]

    def run_model(self, name: str, replies: dict[str, str], *flags: str) -> Any:
        self.write("replies.json", json.dumps(replies))
        self.hub.others[f"lab/{name}"] = self.hub.others["lab/chat"]
        return self.last_line("run", "--llm_name", f"lab/{name}", "--name", name, "-so", self.path(name), *flags)

    def test_on_a_pool(self) -> None:
        self.publish_model("lab/chat")
        self.start_stand_in_pool("scripted_engine")
        self.check_columns()
        self.check_leading_verdict()
        self.check_misses_in_the_terminal()
        self.check_questions_without_targets()
        self.check_who_reads_labels()

    def check_columns(self) -> None:
        quiz = ("--tasks", self.write("quiz.csv", QUIZ))
        done = self.run_model("one", FIRST, *quiz, "--group_by", "topic", "--keep_columns", "id")
        self.run_model("two", SECOND, *quiz)
        grouped = done["results"]["muster"]["group_by"]["quiz"]["topic"]
        self.assertEqual([(one["n"], one["score"]) for one in grouped["values"]], [(1, 0), (2, 0.5)])
        self.assertRegex(self.out("results", "one", "--group_by", "topic"), r"old *\| *2\| *0.5000\|0.0945 to 0.9055")
        for flag in ("--verdict", "--grading"):
            shown = self.out("results", "one", "--group_by", "topic", flag, "lm_eval")
            self.assertRegex(shown, r"old *\| *2\| *0.0000")
        self.assert_fails(self.muster("results", "one", "--group_by", "secret"), 78, "no column 'secret'")
        one, two = self.samples("one")[0], self.samples("two")[0]
        self.assertEqual(one.pop("columns"), {"id": "1", "topic": "old"})
        self.assertEqual(one, two)
        self.assertEqual([column["name"] for column in self.last_line("results", "one", "two")["columns"]], ["quiz"])

    def check_leading_verdict(self) -> None:
        text = self.out("compare", "one", "two", "--show", "changed")
        for part in ("B answers 1 more correctly", "document 1: A wrong, B right", "It is »Lima«.", "id=2"):
            self.assertIn(part, text)
        self.assertNotRegex(text, "same correct answers|Turin")
        self.assertNotIn("Lima", self.out("compare", "one", "two", "--show", "worse"))
        for flag in ("--verdict", "--grading"):
            self.assertIn("same correct answers", self.out("compare", "one", "two", flag, "lm_eval", "--verbose"))
        self.assertEqual(self.last_line("compare", "one", "two")["tasks"][0]["metric"], "muster_acc,contains")

    def check_misses_in_the_terminal(self) -> None:
        elsewhere = self.env | {"MUSTER_SERVER": f"127.0.0.1:{free_port()}"}
        done = self.muster("results", "one", "--port", str(self.port), env=elsewhere)
        self.assertRegex(
            done.stdout,
            r"\|\n\n(.*chat template.*\n)?quiz: by muster_acc, 2 of 3 texts are not right.*\n"
            r"quiz: not above the floor: .*\n$",
        )
        self.assertIn("counts 1 of 3 texts as right", self.out("results", "one", "--verbose"))
        hint = done.stderr.partition("to read the misses: muster ")[2].splitlines()[0]
        self.assertIn("Cusco", self.muster(*hint.split(), env=elsewhere).stdout)
        self.assertTrue(hint.endswith(" --show misses"), hint)
        self.assertRegex(self.out("score", "one", "two", "--show", "misses"), "quiz of lab/two.*, document 2")
        self.run_model("picks", FIRST, "--tasks", self.write("picks.csv", "question,A,B,answer\nq,x,y,A\nq,x,y,B\n"))
        self.assertRegex(
            self.out("score", "picks", "--show", "misses"), r"target: +(A. x\n +answer: +B. y|B. y\n +answer: +A. x)"
        )
        self.assert_fails(self.muster("compare", "one", "picks"), 1, "the first has quiz, and the second picks")

    def check_questions_without_targets(self) -> None:
        flags = ("--tasks", self.write("open.csv", "prompt,note\nFrance?,a\nPeru?,b\n"), "--repeats", "2")
        flags += ("--gen_kwargs", "do_sample=True,temperature=1")
        self.assert_fails(self.muster("run", "--llm_name", "lab/chat", *flags), 78, "--predict_only")
        self.run_model("three", FIRST, *flags, "--predict_only")
        self.run_model("four", SECOND, *flags, "--predict_only")
        self.assertEqual(
            [(line["resps"], line["metrics"]) for line in self.samples("four")],
            [([[SECOND[land]] * 2], []) for land in ("France", "Peru")],
        )
        self.assertRegex(
            self.out("compare", "three", "four", "--show", "changed"),
            r"differ on 1 of 2 [\s\S]*A: +It is Cusco.\n +B: +It is Lima.\n$",
        )
        self.assert_fails(self.muster("score", "three"), 78, "have no targets")
        self.assertIn("--show changed", self.muster("results", "three", "four").stderr)
        (task,) = self.last_line("compare", "three", "four", "--show", "all")["tasks"]
        self.assertEqual([answer["question"] for answer in task["answers"]], ["France?", "Peru?"])

    def check_who_reads_labels(self) -> None:
        rows = "".join(f"France {n},quince\nPeru {n},medlar\n" for n in range(12))
        flags = ("--tasks", self.write("fruit.csv", "text,label\n" + rows))
        self.run_model("five", {"France": "quince", "Peru": "?"}, *flags)
        self.run_model("six", {"France": "medlar", "Peru": "medlar"}, *flags)
        jobs = {job["name"]: job["job"] for job in self.json_lines("jobs")}
        before, after = jobs["five"], jobs["six"]
        made = self.last_line("token", "create", "--role", "researcher", "--owner", "Eve", "--uses", "100")
        stranger = self.env | {"MUSTER_TOKEN": made["word"]}
        for words in (("results", after), ("results", after, "--json"), ("results", before, after)):
            self.assertIn("quince", self.out(*words))
            done = self.succeed(*words, env=stranger)
            self.assertNotRegex(done.stdout + done.stderr, "quince|medlar")
        self.assertIn("muster_macro_f1", self.out("results", after, env=stranger))
        self.open_website()
        self.read_as_member()
        run, pair = f"/jobs/{after}/runs/1", f"a={before}.1&b={after}.1"
        for path in ("/parts?task=fruit", "/items/fruit?cell=0"):
            self.assertEqual(self.ask("/api/v1" + run + path)[0], 403)
        for path in (run, run + "/files/results.json", f"/summary?{pair}", f"/compare?{pair}"):
            self.assertNotRegex(json.dumps(self.tell(path)), "quince|medlar")

    def test_a_local_run_keeps_every_column(self) -> None:
        file = self.write("texts.csv", "id,text,source\n7,One two three.,web\n8,Four.,web\n")
        self.out("run", "--local", "--llm_name", NEOX, "--tasks", file, "--name", "texts", "-so", self.path("out"))
        self.assertEqual(self.samples("out")[1]["columns"], {"id": "8", "source": "web"})
        results = self.last_line("results", "--local", "texts", "--group_by", "source")["results"]
        (web,) = results["muster"]["group_by"]["texts"]["source"]["values"]
        self.assertAlmostEqual(web["score"] / results["results"]["texts"]["word_perplexity,none"], 1)


if __name__ == "__main__":
    unittest.main()
