"""`muster score` on files, which needs no pool."""

import csv
import json
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.support.programs import MUSTER


class ScoreCommand(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, rows, name="rows.jsonl"):
        (self.folder / name).write_text("".join(json.dumps(row) + "\n" for row in rows))
        return name

    def score(self, *words):
        command = [MUSTER, "score", *words]
        return subprocess.run(command, cwd=self.folder, capture_output=True, text=True, timeout=120, check=False)

    def lines(self, *words):
        done = self.score(*words, "--json")
        self.assertEqual(done.returncode, 0, done.stderr)
        return [json.loads(line) for line in done.stdout.splitlines()]

    def assert_refused(self, done, *words):
        self.assertNotEqual(done.returncode, 0)
        self.assertEqual(done.stdout, "")
        for word in words:
            self.assertIn(word, done.stderr)

    def test_every_row_gets_a_line_in_order(self):
        rows = [
            {"response": "So it is $70.", "target": 70},
            {"response": "", "target": "70"},
            {"response": None, "target": "70"},
            {"response": "170", "target": ["70", "71"]},
            {"response": "<think>It is 70.</think>\n71", "target": ["70", "71"]},
            {"response": "<think>It is 70.", "target": "70"},
            {"response": "9" * 1_000_000, "target": "9"},
        ]
        lines = self.lines(self.write(rows), "--scorer", "number")
        self.assertEqual([line["correct"] for line in lines], [True, False, False, False, True, False, False])
        self.assertEqual([line["answer"] for line in lines[:6]], ["70", None, None, "170", "71", None])
        self.assertEqual(lines[5]["cause"], "unfinished_thinking")
        self.assertTrue(all(line["reason"] for line in lines))
        self.assertRegex(self.score("rows.jsonl").stdout, r"\|number *\|muster_acc\|0\.2857\|")

    def test_thinking_is_neither_an_answer_nor_a_target(self):
        rows = [
            {"response": "<thinking>Paris?</thinking>Lyon", "target": "Paris"},
            {"response": "Use the <think> tag. Paris.", "target": "Paris"},
            {"response": "Paris", "target": "<think>Not Lyon.</think>Paris"},
            {"response": "Paris", "target": '[ "Lutetia", "Paris"]'},
        ]
        self.assertEqual([line["correct"] for line in self.lines(self.write(rows))], [False, True, True, True])
        texts = ["It may be 70", "Hm.</think>70"]
        opened = {"target": "70", "arguments": {"gen_args_0": {"arg_0": "Sum?<think>\n", "arg_1": {}}}}
        name = self.write([opened | {"doc_id": n, "resps": [[text]]} for n, text in enumerate(texts)])
        self.assertEqual([line["cause"] for line in self.lines(name)], ["unfinished_thinking", "right"])

    def test_a_doubtful_target_gets_a_note(self):
        indexed = {"doc_id": 0, "target": "1", "resps": [["cat"]], "metrics": ["exact_match"], "exact_match": 1.0}
        self.assertIn("that the file's exact_match counts as right", self.score(self.write([indexed])).stdout)
        listed = self.score(self.write([{"response": "71", "target": "[70, 71]"}]), "--scorer", "contains")
        self.assertIn("counts as one answer", listed.stdout)

    def test_the_file_supplies_its_decimal_separator_and_its_labels(self):
        (self.folder / "commas.csv").write_text("response;target\n12.5;12,5\n45000;45.000\nEs sind 1,3 m.;3\n")
        self.assertEqual([line["correct"] for line in self.lines("commas.csv")], [True, True, False])
        self.assertIn("decimal commas", self.score("commas.csv").stdout)
        name = self.write([{"response": "Very bad.", "target": target} for target in ("bad", "very bad")])
        self.assertEqual([line["correct"] for line in self.lines(name)], [False, True])

    def test_a_spreadsheet_has_lists_as_text(self):
        with (self.folder / "rows.csv").open("w", newline="", encoding="utf-8-sig") as file:
            csv.writer(file).writerows(
                [
                    ["Question", "Response", "Target", "Choices"],
                    ["Grass is", "Let me see.\n\nThe answer is green.", "B", "['red', 'green']"],
                    ["Blood is", "B", "['A', 'C']", '["red", "green", "crimson"]'],
                ]
            )
        lines = self.lines("rows.csv")
        self.assertEqual([(line["scorer"], line["correct"]) for line in lines], [("letter", True), ("letter", False)])

    def test_flags_name_the_columns_and_their_formats(self):
        name = self.write([{"options": ["1", "4", "2"], "key": 1, "said": letter} for letter in "AB"])
        columns = ("--gold_column", "key", "--response_column", "said")
        self.assert_refused(self.score(name, *columns), "--gold_format")
        lines = self.lines(name, *columns, "--gold_format", "index0")
        self.assertEqual([line["correct"] for line in lines], [False, True])

    def test_a_samples_file_of_lm_eval_gives_each_text_once(self):
        def sample(doc_id, texts, filter_name, metric="exact_match"):
            return {
                "doc_id": doc_id,
                "doc": {"question": "Who wrote it?"},
                "target": "['Austen', 'Jane Austen']",
                "arguments": {"gen_args_0": {"arg_0": "Who wrote it?", "arg_1": {}}},
                "resps": [texts],
                "filter": filter_name,
                "metrics": [metric],
            }

        texts = {4: ["It was Austen.", "Dickens"], 9: ["Eliot", "Eliot"]}
        name = self.write([sample(*entry, name) for name in ("strict", "loose") for entry in texts.items()])
        seen = [(line["doc_id"], line["sample"], line["correct"]) for line in self.lines(name)]
        self.assertEqual(seen, [(4, 0, True), (4, 1, False), (9, 0, False), (9, 1, False)])
        self.assertRegex(self.score(name).stdout, r"muster_acc_pass@2 *\|0\.5000")
        self.assert_refused(self.score(self.write([sample(0, ["A poem"], "none", "bleu")])), "bleu", "--scorer")
        self.assert_refused(self.score(self.write([sample(0, [["-1.5", "False"]], "none")])), "generated text")

    def test_listed_text_cannot_control_the_terminal(self):
        listed = self.score(self.write([{"response": "\x1b[2JIt is 8.", "target": "7"}]), "--show", "misses").stdout
        self.assertIn("It is »8«.", listed)
        self.assertNotIn("\x1b", listed)

    def test_bad_input_is_named(self):
        good = {"response": "Paris", "target": "Paris"}
        self.assert_refused(self.score("absent.csv"), "absent.csv")
        self.assert_refused(self.score(self.write([{"said": "7", "target": "7"}])), "--response_column", "said")
        self.assert_refused(self.score(self.write([good | {"target": " "}])), "line 1", "target is empty")
        partial = self.score(self.write([good, good | {"target": " "}]))
        self.assertEqual(partial.returncode, 0)
        self.assertIn("warning: the score leaves out 1 of 2 rows without a target, first line 2", partial.stdout)
        self.assert_refused(self.score(self.write([good | {"response": ["a", "b"]}])), "line 1", "response")
        name = self.write([good])
        self.assert_refused(self.score(name, "--scorer", "number"), "cannot use", "line 1")
        self.assert_refused(self.score(name, "--scorer", "numbers"), "letter", "FILE.py:NAME")
        self.assert_refused(self.score(name, "--scorer", "absent.py:check"), "absent.py")


if __name__ == "__main__":
    unittest.main()
