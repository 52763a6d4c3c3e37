"""Users' files are read as they are meant (docs/reference/benchmark-files.md)."""
# ctest: LABELS needs.torch

import json
import unittest
from typing import Any

from tests.support.chat_pool import ChatPoolTest

MARGINS = """metadata,problem,answer
"{'topic': 'Sales', 'tags': ['a', 'b']}",What is the margin?,12.5%
"{'topic': 'sales', 'tags': ['b']}",When did it open?,04/03/2021
"{'topic': 'Sales', 'tags': ['a']}",When did it close?,25/12/2022
"""
REPLIES = {"margin": "It is 12.48%.", "open": "On March 4, 2021.", "close": "On May 1, 2022.", "capital": "Oslo"}


class OwnFiles(ChatPoolTest):
    def run_file(self, name: str, text: str, *flags: str) -> Any:
        lines = self.out("run", "--llm_name", "lab/chat", "--tasks", self.write(name, text), "--json", *flags)
        return json.loads(lines.splitlines()[-1])

    def test_01_published_layouts_on_a_pool(self) -> None:
        self.publish_model("lab/chat")
        self.write("replies.json", json.dumps(REPLIES))
        self.start_stand_in_pool("scripted_engine")
        self.check_dates_rounding_and_groups()
        shown = self.out("requests", self.path("m.csv"), "--llm_name", "lab/chat", "--limit", "1")
        self.assertRegex(json.loads(shown)["context"], r"(?s)user.*What is the margin\?.*assistant")
        self.check_assertions()
        self.check_questions_without_targets()

    def check_dates_rounding_and_groups(self) -> None:
        done = self.run_file("m.csv", MARGINS, "--group_by", "metadata.topic,metadata.tags[]")
        self.assertAlmostEqual(done["results"]["results"]["m"]["muster_acc,contains"], 1 / 3)
        for note in ("the day first", "for 1 of 3 texts, the answer counts as wrong, but rounds", "letter case"):
            self.assertIn(note, done["table"])
        grouped = done["results"]["muster"]["group_by"]["m"]
        scores = {name: {one["value"]: one["score"] for one in grouped[name]["values"]} for name in grouped}
        self.assertEqual(scores, {"metadata.topic": {"Sales": 0, "sales": 1}, "metadata.tags[]": {"a": 0, "b": 0.5}})
        rounded = self.run_file("m.csv", MARGINS, "--scorer", "rounded")
        job = done["results"]["muster"]["job"]
        for flags, score in (((), "0.0000"), (("--scorer", "rounded"), "0.5000")):
            table = self.out("score", job, "--group_by", "metadata.topic", *flags)
            self.assertRegex(table, rf"Sales *\| *2\| *{score}")
        self.assertAlmostEqual(rounded["results"]["results"]["m"]["muster_acc,rounded"], 2 / 3)

    def check_assertions(self) -> None:
        rows = "".join(f"{n}: the capital?,{one}\n" for n, one in enumerate(("contains: Oslo", "grade: Is kind") * 2))
        done = self.run_file("p.csv", "question,__expected\n" + rows)
        self.assertEqual(done["results"]["results"]["p"]["muster_acc,contains"], 1)
        self.assertIn("leaves out 2 of 4 rows", done["table"])

    def check_questions_without_targets(self) -> None:
        request = {"model": "m", "messages": [{"role": "user", "content": "The capital?"}]}
        files = (
            ("turns.jsonl", {"question_id": 1, "category": "x", "turns": ["The capital?", "The margin?"]}, ()),
            ("batch.jsonl", {"custom_id": "a", "method": "POST", "body": request}, ("--apply_chat_template",)),
            ("lines.txt", "The capital, please?", ("--task_type", "exact_match", "--predict_only")),
        )
        for name, row, flags in files:
            done = self.run_file(name, json.dumps(row), *flags)
            self.assertEqual("only the first turn is asked" in done["table"], name == "turns.jsonl")
            answer = json.loads(self.out("score", done["results"]["muster"]["job"], "--rows"))
            self.assertEqual(answer["response"], "Oslo", name)

    def test_02_the_flag_that_a_message_names_works(self) -> None:
        svamp = [{"ID": "chal-1", "Body": "A crate holds 90 pears.", "Question": "How many?", "Answer": 90.0}]
        ragas = [{"question": "Where?", "contexts": ["In Oslo.", "Cold."], "answer": "x", "ground_truth": "Oslo"}]
        for rows, context in ((svamp, "A crate holds 90 pears.\nHow many?"), (ragas, "In Oslo.\n\nCold.\nWhere?")):
            file = self.write("rows.json", json.dumps(rows))
            prompt = self.muster("requests", file).stderr.split("--prompt '")[1].split("'")[0]
            self.assertEqual(json.loads(self.out("requests", file, "--prompt", prompt))["context"], context)

    def test_03_a_table_of_responses_is_grouped(self) -> None:
        rows = ({"target": "7", "response": text, "info": {"tags": tags}} for text, tags in (("7", "a|b"), ("8", "b")))
        file = self.write("r.jsonl", "\n".join(map(json.dumps, rows)))
        table = self.out("score", file, "--group_by", "info.tags[]")
        self.assertRegex(table, r"a +\| +1\| +1.0+\|.*\n\|b +\| +2\| +0.50")
        self.assert_fails(self.muster("score", file, "--group_by", "info.tag"), 78, "has the keys 'tags'")


if __name__ == "__main__":
    unittest.main()
