"""The llama engine's KV cache grows with its texts, and keeps only the windows of long ones."""

import tempfile
import unittest
from pathlib import Path

from tests.llama.engine import Engine, generate
from tests.llama.engine_test import letters
from tests.llama.models import ARCHITECTURES, END_TOKEN, quantize, write_model
from tests.support.programs import NEOX

TOKEN_BYTES = 1036  # Of the two layers of a float32 model.


def texts(count, tokens, prompt=""):
    settings = {"do_sample": True, "suppressed_tokens": [END_TOKEN], "fit_context": True}
    return [generate(prompt + letters(n, 8), tokens, noise_seed=n, **settings) for n in range(count)]


class Cache(unittest.TestCase):
    def setUp(self):
        self.path = Path(self.enterContext(tempfile.TemporaryDirectory())) / "model.gguf"

    def assert_as_scored_alone(self, requests, results):
        """A new engine computes the last tokens of each text from nothing, and must choose the same."""
        for request, result in zip(requests, results, strict=True):
            with Engine(self.path) as engine:
                [rest] = engine.ask([request | {"prefix": result["token_ids"][:-3]}])
            self.assertEqual(rest["token_ids"], result["token_ids"][-3:])
            self.assertAlmostEqual(rest["loglikelihood"], sum(result["logprobs"][-3:]), delta=5e-3)

    def test_short_texts_with_a_high_limit_run_together(self):
        requests = [text | {"until": list("abcdefghijklmnop")} for text in texts(16, 32_768)]
        with Engine(write_model(self.path, context=40_000), kv_cache_bytes=6656 * TOKEN_BYTES) as engine:
            replies = engine.replies(requests)
        lengths = sorted(reply["results"][0]["tokens"] for reply in replies)
        most_running = max(reply["running_texts"] for reply in replies)
        self.assertEqual(most_running, sum(length > lengths[0] for length in lengths))

    def test_a_growing_cache_keeps_its_contents(self):
        requests = texts(6, 200, letters(9, 30))
        for kind in ("dense", "recurrent", "hybrid"):
            with self.subTest(kind), Engine(write_model(self.path, kind)) as engine:
                results = engine.ask(requests)
                self.assertLessEqual(engine.computed_tokens, 30 + 6 * 207)
                self.assert_as_scored_alone(requests[:2], results[:2])

    def test_texts_wait_in_a_full_cache_and_continue(self):
        requests = texts(4, 500)
        for kind in ARCHITECTURES:
            if kind in ("experts", "recurrent"):
                continue
            bound = 1400 * TOKEN_BYTES // (2 if kind == "hybrid" else 1)
            with self.subTest(kind), Engine(write_model(self.path, kind), kv_cache_bytes=bound) as engine:
                # The reply to a short text counts the others. Progress comes by the clock, and may miss them.
                _, *results = engine.ask([requests[0] | {"max_gen_toks": 20}, *requests])
                self.assertGreater(engine.most_running, 1)
                self.assertTrue(4 * 507 + 27 < engine.computed_tokens < 2 * 4 * 507, engine.computed_tokens)
                self.assert_as_scored_alone(requests[2:], results[2:])

    def test_a_long_prompt_needs_only_its_window(self):
        """The bound holds all tokens of the first layer, but not of both."""
        pairs = [(letters(0, 1900) + letters(seed, 30), choice) for seed in (1, 2, 3) for choice in ("xy", "yzz")]
        with Engine(write_model(self.path, "window"), kv_cache_bytes=1500 * TOKEN_BYTES) as engine:
            results = engine.ask(pairs)
            self.assertLess(engine.computed_tokens, 2 * 1900 + 400)
        with Engine(write_model(self.path.with_name("dense.gguf")), kv_cache_bytes=1500 * TOKEN_BYTES) as dense:
            self.assertIn("tokens needs", dense.replies(pairs[:1])[0]["message"])
        with Engine(self.path) as whole:
            for pair, result in zip(pairs, results, strict=True):
                self.assertAlmostEqual(result[0], whole.ask([pair])[0][0], delta=2e-3)

    def test_samples_of_a_long_prompt_share_it_beside_their_windows(self):
        def three_of_four(writer):
            del writer.kv_data[0]["gemma3.attention.sliding_window_pattern"]
            writer.add_uint32("gemma3.attention.sliding_window_pattern", 4)

        requests = texts(4, 300, letters(9, 1700))
        write_model(self.path, "window", layers=4, edit=three_of_four)
        with Engine(self.path, kv_cache_bytes=1600 * 2 * TOKEN_BYTES) as engine:
            results = engine.ask(requests)
            self.assertLessEqual(engine.computed_tokens, 1700 + 4 * 307)
        self.assert_as_scored_alone(requests[:2], results[:2])

    def test_texts_with_cached_prompts_join_in_one_step(self):
        """The prompts together exceed a batch of either engine."""
        for model, end_token, count in ((write_model(self.path), END_TOKEN, 6), (NEOX, 0, 20)):
            prompts = [letters(seed, 1100) for seed in range(count)]
            with self.subTest(model), Engine(model) as engine:
                engine.ask([generate(prompt, 1) for prompt in prompts])
                engine.most_running = 0
                # The first text ends after one step, and its reply counts the others.
                requests = [generate(prompt, 2, suppressed_tokens=[end_token]) for prompt in prompts]
                engine.ask([requests[0] | {"max_gen_toks": 1}, *requests[1:]])
                self.assertGreaterEqual(engine.most_running, count - 1)

    def test_the_attention_scores_of_a_float32_file_count_as_cache(self):
        bound, scratch, scores = 100 * 10**6, 500 * 10**6, 4 * 512 * 4  # Of four heads and a whole batch.
        with Engine(write_model(self.path), kv_cache_bytes=bound) as engine:
            self.assertTrue(bound < engine.ready["cache_tokens"] * (TOKEN_BYTES + scores) < bound + scratch // 2)
        with Engine(quantize(self.path, self.path.with_name("half.gguf"), "F16"), kv_cache_bytes=bound) as engine:
            self.assertGreater(engine.ready["cache_tokens"], 65_536)

    def test_finished_conversations_stay_cached(self):
        with Engine(write_model(self.path)) as engine:
            for turn in range(2):
                for seed in range(6):
                    engine.ask([generate(letters(seed, 900 + 10 * turn), 1)])
        self.assertLessEqual(engine.computed_tokens, 6 * 910)


if __name__ == "__main__":
    unittest.main()
