"""`muster doctor --benchmark`, with the real engines on the CPU and with stand-in cards that answer wrongly."""

import json
import os
import unittest

from tests.support.programs import WITH_TRANSFORMERS
from tests.support.stand_in_cards import StandInCards
from tests.support.stand_in_driver import NAME
from tests.support.test_cases import PoolTest


class Benchmark(PoolTest):
    def test_the_real_engines_agree(self) -> None:
        done = self.muster("doctor", "--benchmark", "--json", "--device", "cpu", env=WITH_TRANSFORMERS)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        rows = json.loads(done.stdout)["engines"]
        self.assertEqual([(row["engine"], row["accepted_texts"]) for row in rows], [("native", 4), ("transformers", 4)])

    def test_failures_and_wrong_answers_are_reported_without_the_home_directory(self) -> None:
        cards = StandInCards(self.path("cards"), [{"failing_engines": ["vllm"]}])
        home = self.path("home")
        os.mkdir(home)
        done = self.muster("doctor", "--benchmark", "--device", "cuda", env=cards.env | {"HOME": home, "TMPDIR": home})
        self.assert_fails(done, 1, "2 of 2 engines")
        for words in (f"1 x {NAME}", "CUDA 12.4", "the self-check failed in ~/lib", "DISAGREE", "0 of 4 sampled texts"):
            self.assertIn(words, done.stdout)
        self.assertNotIn(home, done.stdout + done.stderr)
        self.assertEqual(os.listdir(home), [])


if __name__ == "__main__":
    unittest.main()
