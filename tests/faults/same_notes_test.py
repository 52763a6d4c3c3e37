"""A task's counts and notes do not depend on whether a pool, a server or a samples file gave the texts."""
# ctest: LABELS needs.torch

import json
import subprocess
import unittest
from pathlib import Path
from typing import Any

from tests.served.mock_server import Chat, MockServer, Reply, stream
from tests.served.support import environment_in
from tests.support.chat_pool import ChatPoolTest
from tests.support.programs import MUSTER

TEXTS = {"figs": "The answer is 70.", "pears": "The answer is 9.", "limes": "I cannot say.", "dates": "We count..."}
QUESTIONS = [{"question": f"How many {what} are 30 and 40?", "answer": "70"} for what in TEXTS]
COUNTS = ("misses", "cut_texts", "unfinished_thinking")


def reply_to(chat: Chat) -> Reply:
    """As tests/support/scripted_engine.py does."""
    text = TEXTS[max(TEXTS, key=chat.question.rfind)]
    return stream(*text, finish_reason="length") if text.endswith("...") else stream(text)


def about(printed: str) -> Any:
    return json.loads(printed.splitlines()[-1])["results"]["muster"]


class SameNotes(ChatPoolTest):
    def local(self, *words: str) -> str:
        """What a command prints that does not know the pool."""
        variables = self.env | environment_in(Path(self.folder))
        return subprocess.check_output([MUSTER, *words], env=variables, text=True, timeout=600)

    def test_01_a_pool_a_server_and_an_import_agree(self) -> None:
        self.publish_model("lab/chat")
        self.write("replies.json", json.dumps(TEXTS))
        self.start_stand_in_pool("scripted_engine")
        server = MockServer(reply_to)
        self.addCleanup(server.close)
        limit = len(TEXTS["dates"])
        flags = ["--tasks", self.write("sums.jsonl", QUESTIONS), "--repeats", "2"]
        flags += ["--gen_kwargs", f"do_sample=True,temperature=0.7,top_k=50,top_p=0.01,max_gen_toks={limit}"]

        pool = about(self.out("run", "--llm_name", "lab/chat", *flags, "--json", "-so", self.path("out")))
        model = ["--model", "local-chat-completions", "--model_args", f"model=mock,base_url={server.url}"]
        served = about(self.local("run", *model, *flags, "--json"))
        notes = pool["task_notes"]["sums"]
        self.assertIn("2 of 8 generated texts reached the token limit", notes)
        self.assertIn("because sampling is as good as greedy with top_p=0.01 (from --gen_kwargs)", notes)
        for key in (*COUNTS, "task_notes"):
            self.assertEqual(served[key], pool[key], key)
        self.assertLessEqual(served["generation"]["sums"].items(), pool["generation"]["sums"].items())

        self.local("score", self.path("out"), "--name", "imported")
        imported = about(self.local("results", "--local", "imported", "--json"))
        self.assertEqual([imported[key] for key in COUNTS], [pool[key] for key in COUNTS])
        self.assertEqual(imported["generation"], {})

    def test_02_a_miss_is_listed_with_its_question_and_without_the_examples(self) -> None:
        line = {
            "doc_id": 0,
            "doc": {"query": "How many figs?"},
            "target": "70",
            "arguments": [["Q: How many plums?\nA: 5\n\nQ: How many figs?\nA:", {}]],
            "resps": [["9"]],
        }
        samples = self.write("samples_figs.jsonl", [line])
        for source in ([samples], [samples, "--name", "figs"], ["figs", "--local"]):
            self.assertIn("question: How many figs?\n", self.local("score", *source, "--show", "misses"))


if __name__ == "__main__":
    unittest.main()
