"""The llama engine's values, its use of the KV cache, and its refusals."""

import hashlib
import json
import os
import random
import subprocess
import tempfile
import unittest
from pathlib import Path

import numpy as np

from tests.llama.engine import Engine, generate
from tests.llama.models import ARCHITECTURES, BEGIN_TOKEN, END_TOKEN, HEAD, SMOL_F32, quantize, write_model
from tests.support.programs import ENGINE, SMOL, WITH_LLAMA


def letters(seed, count):
    return "".join(random.Random(seed).choices("abcdefgh", k=count))


def questions(seeds):
    """They share 150 tokens. Some choices are equal, and one is the start of another."""
    return [
        (letters(0, 150) + letters(seed, 40), choice)
        for seed in seeds
        for choice in ("x", "y", "xyz", "xyz", "xyzzy", "zzzx")
    ]


def rename(writer, architecture):
    del writer.kv_data[0]["general.architecture"]
    writer.add_string("general.architecture", architecture)


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.path = self.folder / "model.gguf"

    def command(self, *arguments, text=""):
        return subprocess.run(
            [ENGINE, *arguments], input=text, env=os.environ | WITH_LLAMA, capture_output=True, text=True, check=False
        )

    def lines(self, verb, model, lines, *flags):
        flags += ("--texts=/dev/stdin",) if verb == "encode" else ("--requests=/dev/stdin", "--threads=1")
        done = self.command(
            verb, "--model", model, "--output", self.folder / "out", *flags, text="\n".join(map(json.dumps, lines))
        )
        self.assertEqual(done.returncode, 0, done.stderr)
        return [json.loads(line) for line in (self.folder / "out").read_bytes().splitlines()]

    def assert_scored_as_alone(self, pairs, results):
        for (context, continuation), result in zip(pairs, results, strict=True):
            [alone] = self.lines("score", self.path, [{"context": context, "continuation": continuation}])
            self.assertAlmostEqual(result[0], alone["loglikelihood"], delta=2e-3)


class Values(Case):
    def test_the_library_gets_huge_pages_unless_the_user_says_otherwise(self):
        with Engine(write_model(self.path), {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=0"}) as engine:
            variables = Path(f"/proc/{engine.process.pid}/environ").read_bytes()
        # Older versions of glibc end each setting with a zero byte when they read it.
        self.assertRegex(variables, rb"GLIBC_TUNABLES=glibc.malloc.hugetlb=1[:\0]glibc.malloc.hugetlb=0")

    def test_a_float32_file_equals_its_original(self):
        texts = [
            "Hello , world . It 's 12345",
            " naïve 東京 🙂\n\n\tx  ",
            "<|im_start|>user\nHi<|im_end|>\n",
            "",
            "a\0b",
        ]
        self.assertEqual(self.lines("encode", SMOL_F32, texts), self.lines("encode", SMOL, texts))
        scored = [
            ("The capital of France is", " Paris"),
            ("The capital of France is ", "not Rome"),
            ("", "Hi there"),
            {"kind": "rolling", "text": texts[1]},
        ]
        prompts = [
            generate("one , two , three", 6),
            generate("東京は", 6),
            generate("1 2 3", 9, until=["5"]),
            generate("Once", 6, do_sample=True, top_p=0.9, noise_seed=3, repetition_penalty=1.3),
        ]
        with Engine(SMOL_F32) as ours, Engine(SMOL) as native:
            for got, wanted in zip(ours.ask(scored), native.ask(scored), strict=True):
                self.assertEqual(got[1:3], wanted[1:3])
                self.assertAlmostEqual(got[0], wanted[0], delta=1e-3 * got[2])
                self.assertAlmostEqual(got[3], wanted[3], delta=2e-3)
            for got, wanted in zip(ours.ask(prompts), native.ask(prompts), strict=True):
                for key in ("token_ids", "text", "ending"):
                    self.assertEqual(got[key], wanted[key])

    def test_shared_prefixes_change_no_score(self):
        for kind in ARCHITECTURES:
            with self.subTest(kind), Engine(write_model(self.path, kind)) as engine:
                for lease in range(4):
                    pairs, before = questions(range(1 + 3 * lease, 4 + 3 * lease)), engine.computed_tokens
                    results = engine.ask(pairs)
                    self.assertLessEqual(engine.computed_tokens - before, 3 * 47 + (150 if lease < 3 else 0))
                    self.assert_scored_as_alone(pairs[lease::5], results[lease::5])

    def test_the_last_prefix_of_a_lease_stays_cached(self):
        with Engine(write_model(self.path)) as engine:
            engine.ask([("<|begin|>", "x"), (letters(1, 100), "x")])  # Their tokens sort the other way.
            engine.ask([(letters(1, 100) + "z", "x")])
            self.assertEqual(engine.computed_tokens, 102)

    def test_a_full_cache_changes_no_score(self):
        chance = random.Random(1)
        for kind in ARCHITECTURES:
            with self.subTest(kind), Engine(write_model(self.path, kind), kv_cache_bytes=500_000) as engine:
                for _ in range(3):
                    pairs = [
                        (
                            letters(chance.randrange(3), chance.randrange(1, 170)),
                            letters(chance.randrange(4), chance.randrange(1, 50)),
                        )
                        for _ in range(16)
                    ]
                    self.assert_scored_as_alone(pairs[:4], engine.ask(pairs)[:4])

    def test_texts_in_a_batch_equal_texts_alone(self):
        settings = {"do_sample": True, "suppressed_tokens": [END_TOKEN]}
        prompts = [
            generate(letters(0, 40) + letters(n % 4, n % 4 * 5), 10 + n, noise_seed=n, **settings) for n in range(12)
        ]
        for kind in ARCHITECTURES:
            with (
                self.subTest(kind),
                Engine(write_model(self.path, kind)) as engine,
                Engine(self.path, kv_cache_bytes=300_000) as cramped,
            ):
                texts = [text["token_ids"] for text in engine.ask(prompts)]
                self.assertLessEqual(engine.computed_tokens, 70 + sum(map(len, texts)))
                self.assertEqual([cramped.ask([prompt])[0]["token_ids"] for prompt in prompts], texts)
                self.assertEqual([text["token_ids"] for text in cramped.ask(prompts)], texts)

    def test_quantized_files_check_drafts(self):
        prompt = generate("abc", 20, suppressed_tokens=[END_TOKEN])
        for kind in ARCHITECTURES:
            packed = quantize(write_model(self.path, kind), self.folder / "packed.gguf")
            with (
                self.subTest(kind),
                Engine(packed) as author,
                Engine(packed, {"MUSTER_LLAMA_NO_REPACK": "1"}) as checker,
            ):
                self.assertTrue(author.ready["numeric_class"].startswith("approximate"))
                tokens = author.ask([prompt])[0]["token_ids"]
                [checked] = checker.ask([prompt | {"drafts": [list(range(20)), tokens]}])
                self.assertEqual(
                    (checked["draft"], checked["token_ids"], checker.computed_tokens < 46), (1, tokens, True)
                )

    def test_long_rope_depends_only_on_the_length(self):
        def long_rope(writer):
            writer.add_rope_scaling_orig_ctx_len(256)
            writer.add_tensor("rope_factors_short.weight", np.ones(HEAD // 2, np.float32))
            writer.add_tensor("rope_factors_long.weight", np.full(HEAD // 2, 8, np.float32))
            writer.add_string("llama.rope.scaling.type", "longrope")

        pairs = [(letters(seed, count), "x") for seed in (1, 2) for count in (256, 257)]
        with (
            Engine(write_model(self.folder / "plain.gguf")) as plain,
            Engine(write_model(self.path, edit=long_rope)) as engine,
        ):
            same = [abs(a[0] - b[0]) < 1e-3 for a, b in zip(plain.ask(pairs), engine.ask(pairs), strict=True)]
        self.assertEqual(same, [True, False, True, False])

    def test_prompts_beyond_the_context_and_the_cache(self):
        text = letters(1, 600)
        with Engine(write_model(self.path), max_length=64) as engine:
            cut, whole, refused = engine.replies([(text, "x"), (text[-64:], "x"), generate(text, 5, fit_context=True)])
        self.assertEqual(
            (cut["cut_to"], whole["cut_to"], cut["results"], refused["code"]), (64, 0, whole["results"], "unsupported")
        )
        with Engine(self.path, kv_cache_bytes=300_000) as engine:
            refused, scored = engine.replies([(text, "x"), ("a", "x")])
        self.assertIn("600 tokens needs", refused["message"])
        self.assertEqual(scored["type"], "scores")

    def test_the_file_decides_which_tokens_are_special(self):
        forced = [generate("a", 1, suppressed_tokens=list({*range(300)} - {token})) for token in (259, 260)]
        with Engine(write_model(self.path, more_tokens=["</s>", "<|channel|>"])) as engine:
            self.assertEqual([result["text"] for result in engine.ask(forced)], ["</s>", ""])

    def test_qwen_starts_an_empty_context_with_its_end_token(self):
        self.path.write_bytes(write_model(self.path).read_bytes().replace(b"gpt-2", b"qwen2"))
        with Engine(self.path) as engine:
            self.assert_scored_as_alone([("<|endoftext|>", "abc")], engine.ask([("", "abc")]))

    def test_begin_tokens(self):
        texts, begun = ["a", "<|begin|>a"], [BEGIN_TOKEN, 97]
        self.assertEqual(self.lines("encode", write_model(self.path), texts), [[97], begun])
        self.assertEqual(self.lines("encode", self.path, texts, "--add_bos_token=True"), [begun, begun])
        write_model(self.path, edit=lambda writer: writer.add_add_bos_token(True))
        self.assertEqual(self.lines("encode", self.path, texts), [begun, begun])
        self.assertEqual(self.lines("encode", self.path, texts, "--add_bos_token=false"), [[97], begun])


class Files(Case):
    def assert_refused(self, path, code, words):
        with Engine(path) as engine:
            self.assertEqual(engine.ready.get("code"), code, engine.ready)
        self.assertIn(words, engine.ready["message"])
        self.assertIn(words, self.command("info", "--model", path).stderr)

    def test_a_split_file(self):
        def digest(*fields):
            return hashlib.sha256(b"".join(len(field).to_bytes(8, "little") + field for field in fields)).digest()

        first = write_model(self.folder / "split.gguf", tensors_per_part=8)
        parts = sorted(self.folder.iterdir())
        write_model(self.path)
        with Engine(first) as engine:
            [reply] = engine.replies([("a", "bc")])
        self.assert_scored_as_alone([("a", "bc")], reply["results"])
        self.assertEqual(
            reply["model_digest"],
            digest(digest(*(hashlib.sha256(part.read_bytes()).digest() for part in parts)), digest()).hex(),
        )
        parts[1].unlink()
        self.assert_refused(first, "not found", "split-00002-of-00003.gguf: this part of the model is missing")

    def test_bad_files(self):
        good = write_model(self.path).read_bytes()
        for content, code, words in (
            (b"", "data loss", "not a valid GGUF file"),
            (good[:900], "data loss", "not a valid GGUF file"),
            (good[:-100], "data loss", "truncated"),
            (good.replace(b"llama", b"lemur"), "unsupported", "unknown model architecture: 'lemur'"),
            (good.replace(b"blk.1.ffn_up", b"blk.1.ffn_on"), "unsupported", "blk.1.ffn_up"),
        ):
            self.path.write_bytes(content)
            self.assert_refused(self.path, code, words)
        self.assert_refused(
            write_model(self.path, edit=lambda writer: writer.add_type("mmproj")), "unsupported", "vision projector"
        )
        self.assert_refused(
            write_model(self.path, edit=lambda writer: writer.add_uint32("llama.pooling_type", 1)),
            "unsupported",
            "embedding model",
        )

    def test_architectures_that_would_be_scored_wrongly_are_refused(self):
        for name, words in (("minimax-m3", "a whole KV cache"), ("cogvlm", "the wrong tokens")):
            path = write_model(self.path, edit=lambda writer, name=name: rename(writer, name))
            self.assert_refused(path, "unsupported", words)

    def test_an_unspecified_pooling_type_is_no_embedding_model(self):
        write_model(self.path, edit=lambda writer: writer.add_uint32("llama.pooling_type", 2**32 - 1))
        self.assertEqual(len(self.lines("score", self.path, [{"context": "a", "continuation": "b"}])), 1)

    def test_a_file_is_known_by_its_first_bytes(self):
        blob = write_model(self.path).rename(self.folder / "sha256-0123")
        self.assertEqual(json.loads(self.command("info", "--model", blob).stdout)["engine"], "llama")

    def test_the_check_of_a_card_computes_under_confinement(self):
        variables = os.environ | WITH_LLAMA | {"TMPDIR": str(self.folder)}
        done = subprocess.run([ENGINE + "-llama", "check-card"], env=variables, capture_output=True, check=False)
        self.assertEqual((done.returncode, done.stderr), (0, b""))
        self.assertEqual(list(self.folder.iterdir()), [])  # The guard holds stderr until it has cleaned up.

    def test_a_crash_is_reported(self):
        done = self.command(
            "info", "--model", write_model(self.path, edit=lambda writer: writer.add_expert_count(10**6))
        )
        self.assertRegex(done.stderr, "llama.cpp crashed|expert")
        self.assertIn(done.returncode, range(1, 10))

    def test_weights_that_are_not_finite_give_no_score(self):
        self.path.write_bytes(write_model(self.path).read_bytes()[:-64] + b"\xff" * 64)
        with Engine(self.path) as engine:
            self.assertIn("not finite", engine.replies([("a", "b")])[0]["message"])

    def test_a_model_that_does_not_fit(self):
        with Engine(write_model(self.path), {"MUSTER_ENGINE_MEMORY": "400000000"}) as engine:
            self.assertIn("smaller quantization", engine.ready["message"])

    def test_a_loaded_engine_is_confined(self):
        def filters(process):
            return int(Path(f"/proc/{process}/status").read_text().split("Seccomp_filters:")[1].split()[0])

        with Engine(write_model(self.path)) as engine:
            self.assertEqual(filters(engine.process.pid), filters("self") + 1)

    def test_the_engine_gets_no_credentials(self):
        names = ("MUSTER_TOKEN", "HF_TOKEN", "OPENAI_API_KEY", "AWS_SECRET_ACCESS_KEY", "PGPASSWORD")
        secrets = dict.fromkeys(names, "s3cret") | {"https_proxy": "a:s3cret@proxy", "DB": "postgresql://a:s3cret@db"}
        with Engine(write_model(self.path), secrets | {"HSA_OVERRIDE_GFX_VERSION": "10.3.0"}) as engine:
            self.assertEqual(engine.ready["type"], "ready")
            variables = Path(f"/proc/{engine.process.pid}/environ").read_bytes().split(b"\0")
        self.assertEqual([variable for variable in variables if b"s3cret" in variable], [])
        self.assertEqual(variables.count(b"HSA_OVERRIDE_GFX_VERSION=10.3.0"), 1)


if __name__ == "__main__":
    unittest.main()
