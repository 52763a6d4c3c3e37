"""The native engine gives the transformers engine's answers, and each accepts the other's drafts."""

import dataclasses
import gzip
import json
import os
import subprocess
from pathlib import Path

import pytest
import tiny
import torch
import transformers
from worker import Worker

from muster.engine import commands
from muster.engine.base.errors import EngineError
from muster.engine.base.requests import Score, parse_generate_request, parse_protocol_request, to_protocol

ENGINE = Path(os.environ.get("MUSTER_BIN", tiny.ROOT / "build/release/bin")) / "muster-engine"
SAMPLES = {"do_sample": True}
SETTINGS = [
    {},
    {"repetition_penalty": 1.7},
    {"temperature": 5, "top_k": 3},  # Without do_sample, they have no effect.
    SAMPLES | {"noise_seed": 5},
    SAMPLES | {"temperature": 0.7, "top_k": 6, "noise_seed": 6},
    SAMPLES | {"temperature": 1.5, "top_p": 0.6, "noise_seed": 7},
    SAMPLES | {"temperature": 0.8, "top_k": 9, "top_p": 0.8, "repetition_penalty": 1.3, "noise_seed": 2**63 - 1},
    SAMPLES | {"until": ["a", "e", "0", "\ufffd\ufffd"], "max_gen_toks": 60},
    SAMPLES | {"end_tokens": [*range(100, 130), 2**40], "noise_seed": 1},
    {"suppressed_tokens": [*range(200), 2**40]},
    SAMPLES | {"suppressed_tokens": [*range(255)], "top_k": 9, "top_p": 0.8},
    {"presence_penalty": -1.5, "frequency_penalty": 0.4},
    SAMPLES | {"temperature": 0.6, "min_p": 0.3, "top_p": 0.9},
    SAMPLES | {"top_k": 20, "top_p": 0.95, "min_p": 0.4, "presence_penalty": 1.5, "repetition_penalty": 1.1},
    {"context": ""},
    {"context": "<s>" + "It is cut from the left. " * 30},
]


def generation(**fields):
    return {"kind": "generate", "context": "Once upon a time", "until": [], "max_gen_toks": 16} | fields


@pytest.fixture(scope="module")
def native():
    with Worker([ENGINE]) as worker:
        yield worker


def answers(worker, requests):
    """Sends one item per request."""
    worker.score({number: [request] for number, request in enumerate(requests)})
    return sorted((worker.answer() for _ in requests), key=lambda answer: answer["id"])


def results(worker, requests):
    return [answer.get("results", [answer])[0] for answer in answers(worker, requests)]


def reference(engine, requests):
    """The transformers engine's results in the protocol's form, with room for rounding."""
    expected = []
    for result in tiny.results(engine, [parse_protocol_request(request) for request in requests]):
        value = pytest.approx(result.loglikelihood, abs=1e-4 * (1 + result.tokens))
        if isinstance(result, Score):
            expected.append([value, result.is_greedy, result.tokens, pytest.approx(result.margin, abs=1e-3)])
        else:
            logprobs = pytest.approx(list(result.logprobs), abs=2e-4)
            expected.append(to_protocol(result) | {"loglikelihood": value, "logprobs": logprobs})
    return expected


def with_drafts(requests, earlier):
    return [request | {"drafts": [one["token_ids"]]} for request, one in zip(requests, earlier, strict=True)]


def test_scores_and_whole_texts(native, llama):
    ready, engine = native.load(llama), tiny.load(llama)
    assert (ready["engine"], ready["kinds"]) == ("native", ["loglikelihood", "rolling", "generate"])
    texts = ["", "a", "<s>b", "x" * 511, "y" * 512, " ".join(map(str, range(400)))]
    requests = [{"kind": "rolling", "text": text} for text in texts] + [["One ", "two"], ["", "three"]]
    assert results(native, requests) == reference(engine, requests)
    assert answers(native, requests[:1])[0]["model_digest"] == engine.digest()


@pytest.mark.parametrize("shift", [0, 1])
def test_generations_are_equal_and_confirm_each_other(native, tmp_path, shift):
    """The native engine subtracts what all rows of the head share. A repetition penalty must still see it."""
    made = tiny.model("llama")
    with torch.no_grad():
        made.lm_head.weight += shift
    native.load(tiny.save(made, tmp_path))
    engine, requests = tiny.load(tmp_path), [generation(**fields) for fields in SETTINGS]
    ours, theirs = results(native, requests), reference(engine, requests)
    assert ours == theirs
    assert ours[0] == ours[2] and ours[7]["tokens"] < 60 and ours[8]["tokens"] < 16
    # The log-likelihood of a checked draft has the same bits as that of the generated text.
    assert results(native, with_drafts(requests, theirs)) == [one | {"draft": 0} for one in ours]
    assert reference(engine, with_drafts(requests, ours)) == [one | {"draft": 0} for one in ours]


@pytest.mark.parametrize("fields", [SETTINGS[0], SETTINGS[6]])
def test_bad_drafts_are_rejected_without_an_error(native, llama, fields):
    native.load(llama)
    right, other = results(native, [generation(**fields), generation(**SAMPLES, noise_seed=9)])
    ids = right["token_ids"]
    wrong = [[], ids[:-1], [*ids, ids[0]], [*ids[:-1], ids[-1] ^ 1], other["token_ids"]]
    wrong += [[token, *ids[1:]] for token in (260, -1, 2**32 + ids[0])]
    requests = [generation(**fields, drafts=drafts) for drafts in (wrong, [*wrong, ids, ids])]
    assert results(native, requests) == [right, right | {"draft": len(wrong)}]


def test_a_near_tie_is_accepted_either_way(native, tmp_path):
    for deficit, accepted in ((2e-5, True), (1e-2, False)):
        made = tiny.model("llama")
        with torch.no_grad():
            top, best = made(torch.tensor([tiny.tokenizer().encode("Once upon a time")])).logits[0, -1].max(0)
            twin = int(best) ^ 1
            made.lm_head.weight[twin] = made.lm_head.weight[best] * (1 - deficit / top)
        native.load(tiny.save(made, tmp_path / str(accepted)))
        (one,) = results(native, [generation(max_gen_toks=1, drafts=[[twin]])])
        expected = (0, [twin], False) if accepted else (-1, [int(best)], True)
        assert (one["draft"], one["token_ids"], one["is_greedy"]) == expected


def test_a_draft_that_crosses_the_border_of_long_rope(native, tmp_path):
    rope = {"rope_type": "longrope", "short_factor": [1.0] * 4, "long_factor": [1.0, 3.0, 9.0, 27.0]}
    made = tiny.model("phi3", rope_parameters=rope, original_max_position_embeddings=24)
    assert native.load(tiny.save(made, tmp_path))["type"] == "ready"
    requests = [generation(context="x" * length, **fields) for length in (8, 9, 16, 23, 24) for fields in SETTINGS[:2]]
    ours = results(native, requests)
    assert ours == reference(tiny.load(tmp_path), requests)
    assert results(native, with_drafts(requests, ours)) == [one | {"draft": 0} for one in ours]


def test_only_the_item_that_meets_a_nan_fails(native, llama, tmp_path):
    good = [["a common start", " and more"], generation(context="a common start"), {"kind": "rolling", "text": "a c"}]
    native.load(llama)
    expected = results(native, good)
    made, (poison,) = tiny.model("llama"), tiny.tokenizer().encode("~", add_special_tokens=False)
    assert poison not in expected[1]["token_ids"]
    with torch.no_grad():
        made.model.embed_tokens.weight[poison] = torch.nan
    native.load(tiny.save(made, tmp_path / "poisoned"))
    bad = [["a common~start", "!"], generation(context="a common start~"), generation(context="a~", **SAMPLES)]
    for _ in range(2):
        found = results(native, [*bad, *good, good[1] | {"drafts": [[poison] * 16]}])
        assert [(one["code"], "not finite" in one["message"]) for one in found[:3]] == [("failed", True)] * 3
        assert found[3:] == [*expected, expected[1]]


def test_invalid_settings_fail_their_item(native, llama):
    native.load(llama)
    invalid = {"do_sample": 1, "temperature": -1, "top_k": 2**63, "top_p": 1.5, "repetition_penalty": 0, "until": [1]}
    invalid |= {"end_tokens": ["a"], "noise_seed": -1, "drafts": 1, "max_gen_toks": 0}
    failures = answers(native, [generation(**SAMPLES | {name: value}) for name, value in invalid.items()])
    for name, failure in zip(invalid, failures, strict=True):
        assert failure["code"] == "data loss" and name in failure["message"]
    too_long, unknown = answers(native, [generation(max_gen_toks=512), ["a"]])
    assert (too_long["code"], unknown["code"]) == ("unsupported", "data loss")
    assert native.load(llama, kv_cache_bytes=-1)["code"] == "invalid argument"


def test_the_generate_command_follows_the_generation_config(llama, tmp_path):
    lines = [{"context": "Once" * count, "until": ["e", "ab"], "max_gen_toks": 30} for count in range(1, 7)]
    (tmp_path / "in").write_text("".join(json.dumps(line) + "\n" for line in lines))
    command = [ENGINE, "generate", "--engine", "native", "--model", llama, "--requests", tmp_path / "in"]
    command += ["--output", "/dev/stdout"]
    outputs = []
    for settings in ({}, {"repetition_penalty": 1.5}, {"eos_token_id": list(range(100, 130))}):
        tiny.edit_json(llama / "generation_config.json", **settings)
        outputs.append(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)
        expected = tiny.results(tiny.load(llama), [parse_generate_request(line) for line in lines])
        assert [json.loads(line) for line in outputs[-1].splitlines()] == [dataclasses.asdict(one) for one in expected]
    assert len(set(outputs)) == 3
    for name in ("no_repeat_ngram_size", "num_beams"):
        (llama / "generation_config.json").write_text(json.dumps({name: 2}))
        refused = subprocess.run(command, capture_output=True, text=True, check=False)
        assert refused.returncode == 78 and name in refused.stderr


def test_the_generate_command_takes_settings_from_its_lines(llama, tmp_path):
    tiny.edit_json(llama / "generation_config.json", repetition_penalty=1.5, eos_token_id=[100, 101])
    letters = {"suppressed_tokens": [*range(68), *range(72, 260)], "until": ["a"]}  # Leaves a to d.
    thinking = [SAMPLES | letters | {"think_end": marker, "max_gen_toks": 60} for marker in ("c", "x")]
    (tmp_path / "in").write_text("".join(json.dumps(generation(**one)) + "\n" for one in [*SETTINGS, *thinking]))
    command = [ENGINE, "generate", "--engine", "native", "--model", llama, "--requests", tmp_path / "in"]
    subprocess.run([*command, "--output", tmp_path / "native"], check=True)
    commands.generate(tiny.Options(llama, device="cpu", threads=1), tmp_path / "in", tmp_path / "other")
    ours, theirs = ([*map(json.loads, (tmp_path / name).read_bytes().splitlines())] for name in ("native", "other"))
    assert ours == theirs and ours[0] != ours[3]
    assert set(ours[-2]["text"]) <= set("bd") and ours[-2]["tokens"] < 60 and ours[-1] == {"text": "", "tokens": 60}


def plain_float32_scores(directory, pairs):
    tokenizer = transformers.AutoTokenizer.from_pretrained(directory)
    model = transformers.AutoModelForCausalLM.from_pretrained(directory, dtype=torch.float32).eval()
    for context, continuation in pairs:
        tokens, first = torch.tensor(tokenizer.encode(context + continuation)), len(tokenizer.encode(context))
        with torch.no_grad():
            logits = model(tokens[None, :-1], logits_to_keep=len(tokens) - first).logits[0]
        yield logits.log_softmax(-1).gather(1, tokens[first:, None]).sum().item()


@pytest.mark.parametrize(("name", "items"), [("pythia-14m", 5), ("pythia-70m", 2)])
def test_pythia_is_no_further_from_float64_than_transformers(native, name, items):
    command = [ENGINE.with_name("muster"), "requests", "tinyHellaswag", f"--limit={items}"]
    lines = subprocess.run(command, check=True, capture_output=True).stdout.splitlines()
    pairs = [[request["context"], request["continuation"]] for request in map(json.loads, lines)]
    with gzip.open(tiny.ROOT / f"tests/data/parity_{name}.jsonl.gz") as file:
        rows = [row for row in map(json.loads, file) if row["task"] == "tinyHellaswag"][:items]
    float64 = [score for row in rows for score in row["scores"][:4]]

    def largest_error(scores):
        return max(abs(got - exact) / (1 + tokens) for got, (exact, _, tokens) in zip(scores, float64, strict=True))

    native.load(tiny.MODELS / name)
    ours = largest_error(result[0] for result in results(native, pairs))
    theirs = largest_error(plain_float32_scores(tiny.MODELS / name, pairs))
    print(f"{name}: largest error per (1 + tokens): native {ours:.1e}, transformers {theirs:.1e}")
    assert ours <= theirs < 1e-2


@pytest.mark.parametrize(
    ("model_type", "options"),
    [
        ("llama", {"add_bos_token": False}),
        ("llama", {"add_bos_token": True, "max_length": 24}),
        ("llama", {"max_length": 1}),
        ("gpt_neox", {"max_length": 600}),  # Beyond the model's 512 positions.
        ("gpt2", {"max_length": 600}),
    ],
)
def test_model_options_give_the_answers_of_transformers(model_type, options, native, tmp_path):
    directory = tiny.save(tiny.model(model_type), tmp_path)
    engine = tiny.load(directory, **options)
    assert native.load(directory, **options)["engine"] == "native"
    contexts = ("", "A short one", "<s>It has its own", "It is long. " * 45, "It is longer. " * 50)
    requests = [generation(context=context) for context in contexts]
    requests += [{"kind": "rolling", "text": context + "!"} for context in contexts]
    requests += [[context, "!"] for context in contexts]
    for request, answer in zip(requests, answers(native, requests), strict=True):
        try:
            expected = reference(engine, [request])
        except EngineError as refusal:
            assert str(refusal) in answer["message"]
        else:
            assert answer["results"] == expected
