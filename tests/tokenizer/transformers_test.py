"""The native tokenizer encodes and decodes as transformers does.

MUSTER_TOKENIZER_PROBE names the program built from probe.cc. MUSTER_MODELS is the directory of the Hub models.
"""

import json
import os
import random
import subprocess
import sys
import tempfile
import unicodedata
import unittest
from pathlib import Path

sys.modules["torch"] = None  # Tokenizers do not need PyTorch, whose import takes seconds.

from transformers import AutoTokenizer, logging

from tests.tokenizer import trained
from tests.tokenizer.trained import BYTE_LEVEL_PIPELINES, SENTENCEPIECE_PIPELINES, added, step, tokenizer_json

ROOT = Path(__file__).resolve().parents[2]
MODELS = Path(os.environ.get("MUSTER_MODELS", ROOT / "build/models"))
SPECIAL = ["<s>", "</s>", "<unk>", "<bos>", "<eos>", "<mask>", "<|endoftext|>", "<|end|>", "<img>", "x y", "<é>"]
ODD = [
    " ",
    " ",
    "  ",
    "\t",
    "\r\n",
    "\0",
    "\x7f",
    "▁",
    "▁▁",
    "<0x41>",
    "e\u0301",
    "\u0301",
    "\u00a0",
    "\u3000",
    "\ufffd",
    "😀",
    "ß",
    "Ġ",
    "\U0001fae8",
    "\U0001e4d0",
    "\u1df6\u0323",
    "\u1100\u1161",
    "'S",
    "'\u017f",
    "1234567",
    "Z",
    " .",
    " n't",
]
PARTS = trained.WORDS + SPECIAL + ODD
MODEL_TYPES = [
    "llama",
    "mistral",
    "ministral",
    "mistral3",
    "mixtral",
    "phi3",
    "gemma",
    "gemma2",
    "gemma3",
    "gemma3_text",
    "gpt2",
    "gpt_neox",
    "olmo2",
    "olmo3",
    "smollm3",
    "qwen2",
    "qwen3",
    "qwen3_moe",
    "qwen3_5",
    "qwen3_5_text",
    "qwen3_5_moe",
    "qwen3_5_moe_text",
]
CLASSES = [
    None,
    "PreTrainedTokenizerFast",
    "TokenizersBackend",
    "LlamaTokenizer",
    "GemmaTokenizerFast",
    "GPT2Tokenizer",
    "GPTNeoXTokenizer",
    "Qwen2Tokenizer",
    "Qwen3_5Tokenizer",
]
LLAMA_TOKENS = [added("<unk>"), added("<s>"), added("</s>")]
NAMES = {"bos_token": "<s>", "eos_token": "</s>", "unk_token": "<unk>"}
CORRUPT = "clean_up_tokenization_spaces_for_bpe_even_though_it_will_corrupt_output"


def odd_texts(rng, count):
    """Includes one text of all parts."""
    mixed = ["".join(rng.choices(PARTS, k=rng.randrange(12))) for _ in range(count)]
    return ["", " ", "<s>", "<s> a", "</s>a b", "<|endoftext|> a", "".join(PARTS), " ".join(PARTS), *mixed]


def encodings(tokenizer, prefix, text):
    """Without special tokens, then by lm-eval's rules for scoring and for a prompt."""
    begins = [None if prefix is None else tokenizer.decode(prefix), tokenizer.bos_token]
    adds = [False] + [begin is None or not text.startswith(begin) for begin in begins]
    ids = {add: tokenizer.encode(text, add_special_tokens=add) for add in set(adds)}
    return [ids[add] for add in adds]


def llama2(model=None, **changes):
    model = model or trained.sentencepiece_model()
    return tokenizer_json(model, {**SENTENCEPIECE_PIPELINES["llama2"], **changes}, LLAMA_TOKENS, "<s>")


def llama3():
    return tokenizer_json(trained.byte_level_model(), BYTE_LEVEL_PIPELINES["llama3, smollm3"], LLAMA_TOKENS, "<s>")


def random_files(rng):
    """Added tokens and their names, in files that contradict each other."""

    def some_tokens():
        flags = ("lstrip", "rstrip", "normalized", "special")
        return [added(text, **{flag: rng.random() < 0.4 for flag in flags}) for text in SPECIAL]

    model, pipelines = rng.choice(
        [(trained.sentencepiece_model(), SENTENCEPIECE_PIPELINES), (trained.byte_level_model(), BYTE_LEVEL_PIPELINES)]
    )
    settings = tokenizer_json(model, rng.choice(list(pipelines.values())), some_tokens(), rng.choice([None, "<s>"]))
    choices = {
        "tokenizer_class": CLASSES,
        "legacy": [True, False, None],
        "add_prefix_space": [True, False],
        "add_bos_token": [True, False],
        "add_eos_token": [True],
        "bos_token": [None, "<s>", "<é>", {"__type": "AddedToken", **added("<s>", lstrip=True)}],
        "eos_token": ["</s>", "<|end|>", "fox"],
        "unk_token": ["<unk>"],
        "pad_token": [None, "<mask>", "new"],
        "image_token": ["<img>"],
        "extra_special_tokens": [{}, {"audio_token": "<|end|>"}, ["x y"]],
        "additional_special_tokens": [["<é>", "lazy"]],
        "model_specific_special_tokens": [{"video_token": "<eos>"}],
        "clean_up_tokenization_spaces": [True],
        "added_tokens_decoder": [
            {str(old["id"]): new for old, new in zip(settings["added_tokens"], some_tokens(), strict=True)}
        ],
    }
    config = {key: rng.choice(values) for key, values in choices.items() if rng.random() < 0.5}
    names = rng.choice(
        [{}, {"bos_token": added("<bos>", rstrip=True)}, {"eos_token": None}, {"additional_special_tokens": ["<img>"]}]
    )
    return {"settings": settings, "config": config, "model_type": rng.choice(MODEL_TYPES), "special_tokens_map": names}


class AgainstTransformers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        logging.set_verbosity_error()
        probe = subprocess.Popen(
            [os.environ["MUSTER_TOKENIZER_PROBE"]], stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8"
        )
        cls.probe = cls.enterClassContext(probe)
        cls.directory = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))

    def write(self, settings, config, model_type="llama", special_tokens_map=None):
        files = {
            "tokenizer": settings,
            "tokenizer_config": config,
            "config": {"model_type": model_type},
            "special_tokens_map": special_tokens_map or {},
        }
        for name, content in files.items():
            (self.directory / f"{name}.json").write_text(json.dumps(content))
        return self.directory

    def ask(self, directory, texts=(), ids=()):
        print(json.dumps({"directory": str(directory), "texts": texts, "ids": ids}), file=self.probe.stdin, flush=True)
        return json.loads(self.probe.stdout.readline())

    def compare(self, directory, count=40, more_texts=()):
        rng = random.Random(2)
        tokenizer = AutoTokenizer.from_pretrained(directory)
        end = tokenizer.eos_token_id
        prefix = end if tokenizer.bos_token_id is None else tokenizer.bos_token_id
        texts = [*odd_texts(rng, count), *more_texts]
        encoded = [encodings(tokenizer, prefix, text) for text in texts]
        # Whole texts, texts that are cut inside characters, added and unknown ids, and random bytes.
        rows = (
            [ids[1] for ids in encoded]
            + [ids[0][1:-1] for ids in encoded]
            + [[*range(len(tokenizer) - 30, len(tokenizer) + 3)]]
        )
        rows += [
            rng.choices(range(rng.choice([260, len(tokenizer) + 9])), k=rng.randrange(9)) for _ in range(3 * count)
        ]
        answer = self.ask(directory, texts, rows)
        self.assertNotIn("error", answer)
        self.assertEqual([answer["prefix"], answer["end"]], [-1 if token is None else token for token in (prefix, end)])
        for text, found, expected in zip(texts, answer["encoded"], encoded, strict=True):
            self.assertTrue(found == expected, f"{text!a:.300}: {found!s:.300}, expected {expected!s:.300}")
        for ids, found in zip(rows, answer["decoded"], strict=True):
            self.assertEqual(
                found, [tokenizer.decode(ids, skip_special_tokens=skip) for skip in (False, True)], ids[:50]
            )

    def test_hub_models(self):
        for directory in (
            MODELS / "pythia-14m",
            MODELS / "SmolLM2-135M-Instruct",
            ROOT / "build/deps/transformers-models/gpt2",
        ):
            with self.subTest(directory.name):
                self.compare(directory, 300)

    def test_sentencepiece_pipelines(self):
        whole = trained.sentencepiece_model()
        some_bytes = {text.replace("<0x9", "<none"): token for text, token in whole["vocab"].items()}
        models = {
            "whole": whole,
            "across words": trained.sentencepiece_model(across_words=True),
            "no fallback": trained.sentencepiece_model(byte_fallback=False),
            "some bytes": {**whole, "vocab": some_bytes},
            "not fused": {**whole, "vocab": some_bytes, "fuse_unk": False},
            "ignore_merges": {**whole, "ignore_merges": True},
            "no unknown token": {**whole, "vocab": some_bytes, "unk_token": None},
        }
        for name, pipeline in SENTENCEPIECE_PIPELINES.items():
            for kind, model in models.items():
                with self.subTest(pipeline=name, model=kind):
                    settings = tokenizer_json(model, pipeline, [*LLAMA_TOKENS, added("<|end|>", rstrip=True)], "<s>")
                    self.compare(self.write(settings, NAMES), more_texts=trained.corpus()[:5])

    def test_byte_level_pipelines(self):
        for name, pipeline in BYTE_LEVEL_PIPELINES.items():
            for ignore in (False, True):
                with self.subTest(name, ignore_merges=ignore):
                    model = {**trained.byte_level_model(), "ignore_merges": ignore}
                    self.compare(self.write(tokenizer_json(model, pipeline, LLAMA_TOKENS, "<s>"), NAMES), 200)

    def test_class_of_each_model_type(self):
        for model_type in MODEL_TYPES:
            for name in CLASSES:
                for settings in (llama2(), llama3()) if name == "LlamaTokenizer" else (llama3(),):
                    with self.subTest(model_type, tokenizer_class=name):
                        self.compare(self.write(settings, {"tokenizer_class": name, "unk_token": "a"}, model_type), 2)

    def test_added_and_special_tokens(self):
        for seed in range(200):
            files = random_files(random.Random(seed))
            files["config"]["unk_token"] = "a"  # GemmaTokenizer requires one that is in the vocabulary.
            with self.subTest(seed=seed):
                self.compare(self.write(**files), 10)

    def test_long_text_without_spaces(self):
        text = "".join(trained.corpus()).replace(" ", "") * 10
        self.compare(self.write(llama2(), NAMES), 0, [text, " " * 20000])

    def test_nfc_of_every_mark_and_composition(self):
        characters = [chr(point) for point in range(sys.maxunicode + 1)]
        marks = [one for one in characters if unicodedata.combining(one)] + ["\U00010efd", "\U0001e08f", "\U0001e4ec"]
        texts = [f"a{mark}\u0334 a\u0345{mark}\u0301" for mark in marks]
        texts += [
            unicodedata.normalize("NFD", one)
            for one in characters
            if unicodedata.decomposition(one)[:1] not in ("", "<")
        ]
        self.compare(self.write(llama3(), {}, "qwen2"), 0, texts)

    def test_refusals_name_the_setting(self):
        replace, first = trained.replace(" ", "_"), trained.metaspace("first", False)
        cases = {
            "Precompiled": (llama2(normalizer=step("Precompiled", precompiled_charsmap="")), {}),
            "Replace.pattern": (llama2(normalizer={**replace, "pattern": {"Regex": " +"}}), {}),
            "Replace.content": (llama2(normalizer={**replace, "content": "_" * 17}), {}),
            "a second normalizer": (llama2(normalizer=step("Sequence", normalizers=[replace, replace])), {}),
            "first with a normalizer": (llama2(pre_tokenizer=first), {}),
            "Metaspace.replacement": (llama2(pre_tokenizer={**first, "replacement": "ab"}), {}),
            "Metaspace.add_prefix_space": (llama2(pre_tokenizer={**first, "add_prefix_space": False}), {}),
            "model.unk_token": (llama2({**trained.sentencepiece_model(), "unk_token": "<absent>"}), {}),
            "Unigram": (llama2({**trained.sentencepiece_model(), "type": "Unigram"}), {}),
            "CodeLlamaTokenizer": (llama2(), {"tokenizer_class": "CodeLlamaTokenizer"}),
            "legacy": (llama2(), {"tokenizer_class": "LlamaTokenizer", "legacy": "no"}),
            "bos_token": (llama2(), {"bos_token": ""}),
            "fix_mistral_regex": (llama3(), {"fix_mistral_regex": True}, "mistral"),
            "model_type": (llama3(), {}, "bloom"),
        }
        for words, files in cases.items():
            with self.subTest(words):
                answer = self.ask(self.write(*files))
                self.assertIn(words, answer["error"])
                self.assertTrue(answer["unsupported"])

    def test_encoding_works_where_decoding_does_not(self):
        expected = self.ask(self.write(llama3(), NAMES), ["a fox"])["encoded"]
        cases = {
            "CTC": ({**llama3(), "decoder": step("CTC", pad_token="a", word_delimiter_token="b", cleanup=True)}, NAMES),
            "Strip.stop": ({**llama3(), "decoder": step("Strip", content=" ", start=0, stop=1)}, NAMES),
            CORRUPT: (llama3(), {**NAMES, "clean_up_tokenization_spaces": True, CORRUPT: True}),
        }
        for words, files in cases.items():
            with self.subTest(words):
                answer = self.ask(self.write(*files), ["a fox"])
                self.assertEqual(answer["encoded"], expected)
                self.assertIn(words, answer["decoded"]["error"])


if __name__ == "__main__":
    unittest.main()
