"""Long texts on stand-in cards: what a run says at its start, and what becomes of a text that outgrows a card."""

import json
import subprocess
import unittest

from tests.support.programs import NEOX
from tests.support.stand_in_cards import Card, StandInCards
from tests.support.stand_in_driver import make_driver
from tests.support.test_cases import PoolTest

JOB = ("--llm_name", NEOX, "--gen_kwargs", "max_gen_toks=32768", "--apply_chat_template", "false")


class Room(PoolTest):
    def questions(self, *lengths: int, prompt_words: int = 0) -> str:
        """Only the last prompt gets the further words."""
        texts = [f"{number}: think for {length} tokens" for number, length in enumerate(lengths)]
        texts[-1] += " word" * prompt_words
        self.write("questions.jsonl", "".join(json.dumps({"question": one, "answer": "a"}) + "\n" for one in texts))
        return self.path("questions.jsonl")

    def install(self, cards: list[Card]) -> None:
        self.cards = StandInCards(self.path("cards"), cards)

    def run_locally(self, tasks: str, code: int = 0, **variables: str) -> subprocess.CompletedProcess[str]:
        env = self.cards.env | {"XDG_STATE_HOME": self.path("state"), "MUSTER_NO_KEEP": "0"} | variables
        done = self.muster("run", "--local", *JOB, "--tasks", tasks, env=env)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        done.stdout = " ".join(done.stdout.split())
        return done

    def test_a_run_says_where_it_computes_and_names_a_missing_vllm(self) -> None:
        self.install([{}, {}])
        said = self.run_locally(self.questions(100)).stderr
        self.assertEqual(said.count("muster: computing with vllm on GPU 0,1 (2 copies), dtype=float32\n"), 1, said)
        self.assertNotIn("warning", said)
        said = self.run_locally(self.questions(300), MUSTER_VLLM_ENGINE="").stderr
        self.assertIn("upgrade the NVIDIA driver to 580", said)
        self.assertNotIn("./dev install", said)
        make_driver(self.path("cards"), version=13000)
        said = self.run_locally(self.questions(200), MUSTER_VLLM_ENGINE="").stderr
        self.assertRegex(said, "(?s)without vLLM.*--extras lm-eval,serve,transformers,vllm.*with transformers on GPU")

    def test_a_local_run_cuts_and_counts_and_serves_no_later_run(self) -> None:
        self.install([{"room_tokens": 6000}])
        tasks = self.questions(100, 5900, 7000, 20_000)
        done = self.run_locally(tasks)
        self.assertRegex(done.stderr, "room for 6000 tokens per text .it cuts longer ones.*max_length=6000")
        self.assertIn("in 2 of 4 generated texts the limit was the GPU's room for 6000 tokens", done.stdout)
        self.assertNotRegex(done.stdout, "prompts were cut|raise it with")
        self.cards.take_work()

        self.cards.set_cards([{}])
        self.assertNotIn("the limit", self.run_locally(tasks).stdout)
        self.assertEqual(len(set(self.cards.take_work()["vllm 0"])), 4, "the short texts are generated again too")
        self.run_locally(tasks)
        self.assertEqual(self.cards.take_work(), {})

    def test_many_cut_texts_are_reported_before_the_run_ends(self) -> None:
        self.cards = StandInCards(self.path("cards"), [{}], step_seconds=0.005)
        job = ("--llm_name", NEOX, "--gen_kwargs", "max_gen_toks=5000", "--tasks", self.questions(*[6000] * 2000))
        run = self.begin_run("--local", *job, env=self.cards.env)
        run.wait_for("warning: 8 of the first 8 texts reached the token limit; .* generates every text again")
        self.assertTrue(run.alive())

    def test_a_prompt_beyond_the_room_fails_alone(self) -> None:
        self.install([{"room_tokens": 6000}])
        done = self.run_locally(self.questions(100, 5000, 5900, 100, prompt_words=6000), code=1)
        self.assertIn("1 of 4 items failed", done.stderr)

    def test_in_a_pool_a_cut_is_no_answer(self) -> None:
        self.install([{"room_tokens": 6000}])
        self.start_pool([["--role", "storage"], []], env=self.cards.env)
        tasks = self.questions(100, 5900, 7000, 100)
        done = self.muster("run", *JOB, "--tasks", tasks, "--redundancy", "1", "--quorum_wait", "1")
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertRegex(done.stderr, "1 of 4 items failed.*outgrew the room for 6000 tokens")


if __name__ == "__main__":
    unittest.main()
