"""The llama engine moves the new cells of each text together. Float32 files never do, so these models are float16."""

import itertools
import re
import tempfile
import unittest
from pathlib import Path
from typing import Any

import numpy as np

from tests.llama.engine import Engine, generate
from tests.llama.engine_test import letters
from tests.llama.models import END_TOKEN, quantize, write_model

TOKEN_BYTES = 524  # Of two layers.
CELLS = 1024  # Of the smallest cache.
SHOW_CELLS = {"MUSTER_LLAMA_LOG": "1", "LLAMA_KV_CACHE_DEBUG": "3"}


def samples(prompt_tokens: int, *lengths: int) -> list[dict[str, object]]:
    """They share most of their prompt."""
    settings = {"do_sample": True, "suppressed_tokens": [END_TOKEN], "fit_context": True}
    prompts = (letters(9, prompt_tokens) + letters(seed, 8) for seed in itertools.count())
    return [generate(next(prompts), length, noise_seed=seed, **settings) for seed, length in enumerate(lengths)]


class Gathering(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def model(self, kind: str) -> Path:
        return quantize(write_model(self.folder / "wide.gguf", kind), self.folder / "model.gguf", "F16")

    def assert_as_in_one_pass(self, model: Path, requests: list[Any], results: list[Any]) -> None:
        """A new engine checks each text as a draft, which takes no steps."""
        with Engine(model) as engine:
            for request, result in zip(requests, results, strict=True):
                [checked] = engine.ask([request | {"drafts": [result["token_ids"]]}])
                self.assertEqual(checked["draft"], 0)
                np.testing.assert_allclose(checked["logprobs"], result["logprobs"], atol=0.03)

    def test_cells_lie_together_if_there_is_room_for_a_buffer_and_no_value_changes(self) -> None:
        model, requests = self.model("dense"), samples(100, 100, 131, 170, 170)

        def run(env: dict[str, str]) -> tuple[Any, int, Engine]:
            """Also counts the runs of cells with the same owner, before the last step."""
            log = self.folder / "log"
            with log.open("w") as file, Engine(model, SHOW_CELLS | env, file, kv_cache_bytes=bound) as engine:
                results = engine.ask(requests)
            owners = "".join(re.findall(r"^([0-9M.]{256}) \*$", log.read_text(errors="replace"), re.MULTILINE))
            return results, len(list(itertools.groupby(owners[-CELLS:]))), engine

        bound = (CELLS + 50) * TOKEN_BYTES
        gathered, few, engine = run({})
        scattered, many, tight = run({"MUSTER_ENGINE_MEMORY": str(engine.ready["memory_bytes"])})
        self.assertLess(few, 60)
        self.assertGreater(many, 500)
        self.assertEqual(gathered, scattered)
        self.assertEqual(engine.computed_tokens, tight.computed_tokens)
        self.assertLessEqual(engine.computed_tokens, 100 + 4 * 7 + 100 + 131 + 170 + 170)

    def test_a_cache_that_grows_or_fills_keeps_its_values_and_repeats_them(self) -> None:
        requests = samples(40, 45, 400, 500, 70, 400, 150)
        for kind, cells in itertools.product(("dense", "window", "hybrid"), (1100, 10_000)):
            model, runs = self.model(kind), []
            with self.subTest(kind=kind, cells=cells):
                for _ in range(2):
                    with Engine(model, kv_cache_bytes=cells * TOKEN_BYTES) as engine:
                        runs.append(engine.ask(requests))
                self.assertGreater(engine.most_running, 1)
                self.assertEqual(*runs)
                self.assert_as_in_one_pass(model, requests, runs[0])

    def test_texts_that_keep_only_their_windows_share_a_long_prompt(self) -> None:
        """The bound holds all tokens of the first layer, but not of both."""
        model, requests = self.model("window"), samples(1500, 200, 120, 200)
        with Engine(model, kv_cache_bytes=1600 * TOKEN_BYTES) as engine:
            results = engine.ask(requests)
        self.assertGreater(engine.most_running, 1)
        self.assert_as_in_one_pass(model, requests, results)

    def test_a_text_with_a_sliding_window_can_be_resumed_anywhere(self) -> None:
        requests = samples(20, 100, 100)
        with Engine(self.model("window")) as engine:
            text = engine.ask(requests)[0]
            for cut in range(95, 0, -7):
                before = engine.computed_tokens
                [step] = engine.ask([requests[0] | {"prefix": text["token_ids"][:cut], "max_gen_toks": cut + 1}])
                self.assertEqual(engine.computed_tokens, before + 1)
                self.assertAlmostEqual(step["loglikelihood"], text["logprobs"][cut], delta=0.01)


if __name__ == "__main__":
    unittest.main()
