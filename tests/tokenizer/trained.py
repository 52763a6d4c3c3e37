"""Trains small tokenizers and gives them the pipelines that published models have in tokenizer.json."""

import functools
import io
import itertools
import json
import random

import sentencepiece
from tokenizers import Tokenizer, models, pre_tokenizers, trainers
from transformers.tokenization_utils_base import generate_merges

WORDS = [
    "the",
    "The",
    "quick",
    "brown",
    "fox",
    "it's",
    "we'll",
    "THEY'VE",
    "over",
    "lazy",
    "dogs",
    "answer",
    "is",
    "a",
    "I",
    "12",
    "345",
    "2024",
    "naïve",
    "café",
    "日本語",
    "नमस्ते",
    ".",
    ",",
    "?",
    "</",
    ">",
    "  ",
    "    ",
    "\n",
    "\n\n",
]
MARK = "▁"


def corpus():
    rng = random.Random(1)
    return ["".join(rng.choice(WORDS) + rng.choice(["", " ", " "]) for _ in range(20)) for _ in range(200)]


def bpe(vocabulary, merges, **settings):
    return {"type": "BPE", "vocab": vocabulary, "merges": merges, **settings}


@functools.cache
def sentencepiece_model(byte_fallback=True, across_words=False):
    """With `across_words`, tokens contain spaces, so a text cannot be merged word by word."""
    proto = io.BytesIO()
    sentencepiece.SentencePieceTrainer.train(
        sentence_iterator=iter(corpus()),
        model_writer=proto,
        model_type="bpe",
        vocab_size=500,
        minloglevel=2,
        byte_fallback=byte_fallback,
        split_by_whitespace=not across_words,
        normalization_rule_name="identity",
        remove_extra_whitespaces=False,
        allow_whitespace_only_pieces=True,
        num_threads=1,
    )
    model = sentencepiece.SentencePieceProcessor(model_proto=proto.getvalue())
    vocabulary = {model.id_to_piece(token): token for token in range(len(model))}
    scores = {piece: model.get_score(token) for piece, token in vocabulary.items()}
    merges = [list(pair) for pair in generate_merges(vocabulary, scores)]
    return bpe(vocabulary, merges, unk_token="<unk>", fuse_unk=True, byte_fallback=byte_fallback)


@functools.cache
def byte_level_model():
    tokenizer = Tokenizer(models.BPE())
    tokenizer.pre_tokenizer = pre_tokenizers.ByteLevel(add_prefix_space=False, use_regex=False)
    alphabet = pre_tokenizers.ByteLevel.alphabet()
    tokenizer.train_from_iterator(
        corpus(), trainers.BpeTrainer(vocab_size=500, initial_alphabet=alphabet, show_progress=False)
    )
    return json.loads(tokenizer.to_str())["model"]


def step(kind, **settings):
    return {"type": kind, **settings}


def replace(old, new):
    return step("Replace", pattern={"String": old}, content=new)


def split(pattern, behavior="Isolated", invert=False):
    return step("Split", pattern=pattern, behavior=behavior, invert=invert)


def byte_level(use_regex):
    return step("ByteLevel", add_prefix_space=False, trim_offsets=True, use_regex=use_regex)


def metaspace(scheme, splits):
    return step("Metaspace", replacement=MARK, prepend_scheme=scheme, split=splits)


def added(content, **flags):
    return {
        "content": content,
        "single_word": False,
        "lstrip": False,
        "rstrip": False,
        "normalized": False,
        "special": True,
        **flags,
    }


def tokenizer_json(model, pipeline, tokens, begin=None):
    """`begin` is the token that the post-processor puts before a text."""
    new_ids = itertools.count(len(model["vocab"]))
    ids = {
        one["content"]: model["vocab"][one["content"]] if one["content"] in model["vocab"] else next(new_ids)
        for one in tokens
    }
    template = None
    if begin:
        single = [{"SpecialToken": {"id": begin, "type_id": 0}}, {"Sequence": {"id": "A", "type_id": 0}}]
        special = {begin: {"id": begin, "ids": [ids[begin]], "tokens": [begin]}}
        template = step("TemplateProcessing", single=single, pair=single, special_tokens=special)
    return {
        "version": "1.0",
        "added_tokens": [{"id": ids[one["content"]], **one} for one in tokens],
        "normalizer": None,
        "pre_tokenizer": None,
        "decoder": None,
        "post_processor": template,
        **pipeline,
        "model": model,
    }


FROM_PIECES = [replace(MARK, " "), step("ByteFallback"), step("Fuse")]
LLAMA_DECODER = step("Sequence", decoders=[*FROM_PIECES, step("Strip", content=" ", start=1, stop=0)])
SENTENCEPIECE_PIPELINES = {
    "llama2": {
        "normalizer": step("Sequence", normalizers=[step("Prepend", prepend=MARK), replace(" ", MARK)]),
        "decoder": LLAMA_DECODER,
    },
    "mistral": {"pre_tokenizer": metaspace("first", False), "decoder": LLAMA_DECODER},
    "gemma": {
        "normalizer": replace(" ", MARK),
        "pre_tokenizer": split({"String": " "}, "MergedWithPrevious"),
        "decoder": step("Sequence", decoders=FROM_PIECES),
    },
    "digits, then spaces": {
        "normalizer": step("NFC"),
        "pre_tokenizer": step(
            "Sequence", pretokenizers=[step("Digits", individual_digits=True), metaspace("always", True)]
        ),
    },
    "older Metaspace": {
        "pre_tokenizer": step("Metaspace", replacement=MARK, add_prefix_space=True),
        "decoder": step("ByteFallback"),
    },
    **{
        f"Metaspace {scheme} {splits}": {
            "pre_tokenizer": metaspace(scheme, splits),
            "decoder": metaspace(scheme, splits),
        }
        for scheme in ("always", "first", "never")
        for splits in (False, True)
    },
}

CL100K = (
    r"(?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\r\n\p{L}\p{N}]?\p{L}+|\p{N}{1,3}"
    r"| ?[^\s\p{L}\p{N}]+[\r\n]*|\s*[\r\n]+|\s+(?!\S)|\s+"
)
TEKKEN = (
    r"[^\r\n\p{L}\p{N}]?[\p{Lu}\p{Lt}\p{Lm}\p{Lo}\p{M}]*[\p{Ll}\p{Lm}\p{Lo}\p{M}]+"
    r"|[^\r\n\p{L}\p{N}]?[\p{Lu}\p{Lt}\p{Lm}\p{Lo}\p{M}]+[\p{Ll}\p{Lm}\p{Lo}\p{M}]*"
    r"|\p{N}| ?[^\s\p{L}\p{N}]+[\r\n/]*|\s*[\r\n]+|\s+(?!\S)|\s+"
)


def split_then_bytes(*arguments):
    return {
        "pre_tokenizer": step("Sequence", pretokenizers=[split(*arguments), byte_level(False)]),
        "decoder": byte_level(True),
    }


BYTE_LEVEL_PIPELINES = {
    "gpt2": {"pre_tokenizer": byte_level(True), "decoder": byte_level(True)},
    "llama3, smollm3": split_then_bytes({"Regex": CL100K}),
    "olmo2, phi4": split_then_bytes({"Regex": CL100K}, "Removed", True),
    "mistral nemo": split_then_bytes({"Regex": TEKKEN}),
}
