"""The real llama engine and libllama on stand-in cards: what goes where, and what the user is told."""

import json
import tempfile
import unittest
from pathlib import Path

from tests.llama.engine import Engine, generate
from tests.llama.engine_test import letters, questions
from tests.llama.linking import HERE, compile_with_llama
from tests.llama.models import END_TOKEN, WIDTH, quantize, write_model
from tests.support.test_cases import HubPoolTest

MB = 10**6
RESERVE = 1000 * MB  # What the engine leaves free on each card.
LEFT_FOR_WEIGHTS = 16 * MB  # Of deep_model(), with its scratch memory.
LAYERS = 4
EXPERT_BYTES = 3 * 4 * WIDTH * WIDTH * 4  # Of one layer.


class Cards(HubPoolTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.library = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        compile_with_llama(HERE / "stand_in_cards.c", cls.library / "libllama.so", "-shared", "-fPIC")
        (cls.library / "libggml-cuda.so").touch()

    def setUp(self):
        super().setUp()
        self.log = Path(self.path("tensors"))

    def cards(self, *free, left=None, **settings):
        """The environment for cards that report so many bytes beyond the reserve."""
        sizes = " ".join(f"{RESERVE + one}:{left or RESERVE + one}" for one in free)
        self.log.write_text("")
        settings |= {"cards": sizes, "log": str(self.log)}
        env = {f"STAND_IN_{name.upper()}": value for name, value in settings.items()}
        return env | {"MUSTER_LLAMA_LIBRARY": str(self.library)}

    def placed(self, part):
        """The cards and names of the tensors that have `part` in their names."""
        return {tuple(line.split(maxsplit=1)) for line in self.log.read_text().splitlines() if part in line}

    def assert_as_on_the_cpu(self, model, engine):
        pairs, prompts = questions([1, 2]), [generate(letters(n, 9), 8, suppressed_tokens=[END_TOKEN]) for n in (1, 2)]
        with Engine(model) as cpu:
            for ours, theirs in zip(engine.ask(pairs), cpu.ask(pairs), strict=True):
                self.assertAlmostEqual(ours[0], theirs[0], delta=2e-3)
            self.assertEqual(*([text["token_ids"] for text in one.ask(prompts)] for one in (engine, cpu)))

    def test_experts_leave_the_card_before_whole_layers(self):
        model = write_model(self.path("m.gguf"), "experts", layers=LAYERS)
        rest = model.stat().st_size - LAYERS * EXPERT_BYTES + MB
        for room, layers, in_ram in (
            (rest + LAYERS * EXPERT_BYTES, LAYERS + 1, 0),
            (rest + EXPERT_BYTES, LAYERS + 1, LAYERS - 1),
            (rest * 7 // 10, 3, LAYERS),
        ):
            with self.subTest(room), Engine(model, self.cards(room), device="cuda", kv_cache_bytes=MB) as engine:
                self.assertEqual((engine.ready["gpu_layers"], engine.ready["expert_layers_in_ram"]), (layers, in_ram))
                self.assertEqual(len(self.placed("attn_q.weight")), layers - 1)
                self.assertEqual(len(self.placed("ffn_up_exps.weight")), LAYERS - in_ram)
                self.assert_as_on_the_cpu(model, engine)

    def test_two_cards_share_the_layers_and_their_cache(self):
        model = write_model(self.path("m.gguf"), layers=LAYERS)
        half = model.stat().st_size // 2 + MB
        with Engine(model, self.cards(half, half), device="cuda", kv_cache_bytes=MB) as engine:
            self.assertEqual(engine.ready["gpu_layers"], LAYERS + 1)
            for part in ("attn_q.weight", "cache_k_l"):
                self.assertEqual({card for card, _ in self.placed(part)}, {"Card0", "Card1"})
            self.assert_as_on_the_cpu(model, engine)

    def test_an_integrated_card_is_used_only_on_request(self):
        model = write_model(self.path("m.gguf"))
        for device, layers in (("auto", 0), ("cuda", 3)):
            with Engine(model, self.cards(100 * MB, integrated="1"), device=device, kv_cache_bytes=MB) as engine:
                self.assertEqual(engine.ready["gpu_layers"], layers)
                self.assertEqual(bool(self.placed("attn_q.weight")), layers > 0)

    def test_a_card_that_attends_to_the_whole_cache_gets_a_smaller_one(self):
        model = quantize(write_model(self.path("wide.gguf"), layers=1, context=640), self.path("m.gguf"))
        for settings, tokens in (({}, 128 * 640), ({"old": "1"}, 65_536)):
            with self.subTest(settings), Engine(model, self.cards(2 * RESERVE, **settings), device="cuda") as engine:
                self.assertEqual(engine.ready["cache_tokens"], tokens)

    def deep_model(self):
        """It has 7 MB. Its whole cache takes 67 MB, and the smallest 8 MB."""
        return quantize(write_model(self.path("wide.gguf"), layers=32, context=64), self.path("m.gguf"))

    def test_a_crowded_card_gets_a_smaller_cache_and_then_none(self):
        model, pairs = self.deep_model(), [("What is it?", " a cat"), ("What is it?", " no")]
        with Engine(model, self.cards(2 * RESERVE), device="cuda") as engine:
            expected = engine.ask(pairs)
        for left, is_in_ram in ((60 * MB, False), (LEFT_FOR_WEIGHTS, True)):
            with self.subTest(left), Engine(model, self.cards(2 * RESERVE, left=left), device="cuda") as engine:
                self.assertEqual(engine.ask(pairs), expected)
                self.assertEqual(engine.replies(pairs[:1])[0].get("cache_in_ram", False), is_in_ram)
        with Engine(model, self.cards(2 * RESERVE, left=LEFT_FOR_WEIGHTS), device="cuda", may_spread=True) as engine:
            self.assertEqual(engine.replies(pairs[:1])[0]["cause"], "cache too small")

    def assert_reported(self, cards, pattern):
        """By a worker with these cards, and by its job."""
        model, quiz = self.deep_model(), Path(self.path("quiz.jsonl"))
        quiz.write_text('{"question": "2 + 2?", "choices": ["4", "five"], "answer": 0}\n')
        self.start_pool([["--role=storage"]] * 2)
        worker = self.start("worker", "--role=compute", "--threads=1", "--device=cuda", env=self.env | cards)
        self.server.wait_for("worker .* joined", 3)
        done = self.muster("run", "--llm_name", str(model), "--tasks", str(quiz), "--redundancy=1")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(" ".join((done.stdout + done.stderr).split()), pattern)
        worker.wait_for(pattern)

    def test_the_worker_and_the_job_report_layers_in_ram(self):
        self.assert_reported(self.cards(700 * MB), r"1 GPU \(22 of 33 layers on the GPUs, a KV cache of 8192 tokens\)")

    def test_the_worker_and_the_job_report_a_cache_that_moves_to_ram(self):
        self.assert_reported(self.cards(2 * RESERVE, left=LEFT_FOR_WEIGHTS), "moved to RAM")

    def test_the_doctor_computes_on_each_card(self):
        self.start_pool([], coordinator=False)
        for settings, expected in (
            ({}, "^ok: .*GPU 0 agrees with the CPU; GPU 1 agrees"),
            ({"wrong": "1"}, "^warning: .*GPU 0 does not compute: .*differ from the CPU's by 200%"),
        ):
            report = json.loads(self.muster("doctor", "--json", env=self.cards(RESERVE, RESERVE, **settings)).stdout)
            checks = {one["name"]: f"{one['status']}: {one['detail']}: {one['fix']}" for one in report["checks"]}
            self.assertRegex(checks["gguf"], expected)
            self.assertRegex(checks["engines"], "^ok: .*except for GGUF files")


if __name__ == "__main__":
    unittest.main()
