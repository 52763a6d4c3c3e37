"""Segments, thinking, the slack budget and the repair. Every request goes to both engines, which must agree."""

import itertools
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import tiny
import torch
from lm_eval.models.huggingface import HFLM
from native_engine_test import ENGINE, answers, generation, reference, results
from worker import Worker

from muster.engine.base.errors import EngineError
from muster.engine.base.requests import CheckLimits, Decoding
from muster.engine.generation import thinking
from muster.engine.generation.continuation import Continuation, advance
from muster.engine.scoring.encoding import Prompt

Fields = dict[str, Any]
SAMPLES = {"do_sample": True, "temperature": 2, "noise_seed": 4, "suppressed_tokens": [tiny.END]}
PENALTIES = {"repetition_penalty": 1.2, "presence_penalty": 0.5, "frequency_penalty": 0.3, "min_p": 0.01}
CHECK = {"block": 8, "base": 1, "per_token": 0.25, "refute": 2}
TOKENIZER = tiny.tokenizer()


def ids(text: str) -> list[int]:
    return list(TOKENIZER.encode(text, add_special_tokens=False))


class Engines:
    def __init__(self, native: Worker, directory: Path) -> None:
        self.native, self.ready, self.transformers = native, native.load(directory), tiny.load(directory)

    def ask(self, **fields: object) -> Fields:
        request = generation(**fields)
        result: Fields = results(self.native, [request])[0]
        assert [result] == reference(self.transformers, [request])
        return result

    def ask_in_segments(self, size: int, text: list[int] | None = None, **fields: object) -> Fields:
        """Joins the segments. With `text`, each has its part of that as a draft."""
        joined: Fields = {"token_ids": [], "logprobs": [], "text": "", "ending": "segment"}
        while joined["ending"] == "segment":
            done = joined["token_ids"]
            drafts = [text[len(done) : len(done) + size]] if text else []
            part = self.ask(prefix=done, segment_tokens=size, drafts=drafts, **fields)
            assert part["draft"] == len(drafts) - 1
            joined = {
                "token_ids": done + part["token_ids"],
                "logprobs": joined["logprobs"] + part["logprobs"],
                "text": joined["text"].encode()[: part["text_offset"]].decode() + part["text"],
                "ending": part["ending"],
                "answer_offset": part.get("answer_offset"),
            }
        return joined


@pytest.fixture(scope="module")
def engines(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Engines]:
    with Worker([ENGINE]) as native:
        yield Engines(native, tiny.save(tiny.model("llama"), tmp_path_factory.mktemp("random")))


@pytest.fixture(scope="module")
def constant(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Engines]:
    """Its logits never change. "0" is the best token, 1 to 3 have the slacks below, and the rest nearly tie."""
    made, tolerance = tiny.model("llama"), 1e-4
    with torch.no_grad():
        for parameter in made.parameters():
            parameter.zero_()
        made.model.embed_tokens.weight.fill_(1)
        made.model.norm.weight.fill_(1)
        made.lm_head.weight[:, 0] = -0.01 * tolerance
        made.lm_head.weight[ids("0123"), 0] = -tolerance * torch.tensor([0, 0.49, 1.5, 2.5])
    with Worker([ENGINE]) as native:
        both = Engines(native, tiny.save(made, tmp_path_factory.mktemp("constant")))
        assert both.ready["tolerance"] == both.transformers.tolerance() == tolerance
        yield both


def test_segments_give_the_undisturbed_text(engines: Engines) -> None:
    fields: Fields = SAMPLES | PENALTIES | {"max_gen_toks": 40}
    whole = engines.ask_in_segments(40, **fields)
    assert (len(whole["token_ids"]), whole["ending"]) == (40, "limit")
    assert engines.ask_in_segments(7, **fields) == whole
    assert engines.ask_in_segments(10, whole["token_ids"], **fields) == whole


@pytest.mark.parametrize(
    ("marker", "text", "ending", "answer"),
    [
        ({}, "a€\n\n", "stop_string", None),
        ({"think_end": "</t>"}, "a\n\nb</t", "limit", None),
        ({"think_end": "</t>"}, "a\n\nb</s>", "end_token", None),
        ({"think_end": "</t>"}, "€\n\n</t>\n\n\n\n\n\n\n\n\nb\n\n", "stop_string", "\n" * 9 + "b\n\n"),
        ({"think_end": "</t>"}, "</t>a</t>!bcdefghi>!", "stop_string", "!bcdefghi>!"),
        ({"think_end": "◁▷"}, "a◁▷", "limit", ""),
        ({"think_end": "<unk>"}, "é\n\n<unk>\n\nb\n\n", "stop_string", "\n\nb\n\n"),
        ({"think_end_id": 0}, "a\n\n<pad>b<pad>\n\nc</s>", "end_token", "\n\nc"),
    ],
)
def test_thinking(
    constant: Engines, monkeypatch: pytest.MonkeyPatch, marker: Fields, text: str, ending: str, answer: str | None
) -> None:
    monkeypatch.setattr(thinking, "_SCAN_BLOCK", 2)
    for size in (1, 99):
        result = constant.ask_in_segments(size, ids(text), until=["\n\n", ">!"], max_gen_toks=len(ids(text)), **marker)
        assert (result["token_ids"], result["ending"]) == (ids(text), ending)
        assert result["text"] == TOKENIZER.decode(ids(text), skip_special_tokens=True)
        offset = result["answer_offset"]
        assert (None if offset is None else result["text"].encode()[offset:].decode()) == answer


@pytest.mark.parametrize(
    ("drafts", "text", "accepted", "repairable"),
    [
        (["111111001111"], "111111001111", 0, []),
        (["111111100000"], "000000000000", -1, []),  # The first block's budget is 3.
        (["000000002111"], "000000000000", -1, []),  # The last block's is 2.
        (["010002010001"], "010000000000", -1, [0]),
        (["110000000002"], "100000000000", -1, [0]),  # Its second token takes more than half of the budget so far.
        (["010000000002"], "010000000000", -1, [0]),  # The replaced token ends the text.
        (["010200000003"], "000000000000", -1, []),
        (["3" * 12, "001200000000", "120000000000"], "001000000000", -1, [1, 2]),
        (["120000000000", "000000000001"], "000000000001", 1, [0]),
    ],
)
def test_budget_and_repair(constant: Engines, drafts: list[str], text: str, accepted: int, repairable: object) -> None:
    for suppressed in ([], [0]):  # The native engine needs all logits only for the second.
        fields = {"max_gen_toks": 12, "check": CHECK, "suppressed_tokens": suppressed}
        result = constant.ask(drafts=[ids(draft) for draft in drafts], **fields)
        assert (result["text"], result["draft"], result["repairable"]) == (text, accepted, repairable)
        assert (result["is_greedy"], len(result["logprobs"])) == ("1" not in text, 12)


def test_a_repair_continues_with_the_penalties_and_noise_of_the_kept_tokens(engines: Engines) -> None:
    fields = SAMPLES | PENALTIES | {"prefix": ids("abb"), "max_gen_toks": 30, "check": {"refute": 1e9}}
    own = engines.ask(**fields)
    draft = own["token_ids"][:9] + own["token_ids"][:8:-1]
    assert engines.ask(drafts=[draft], **fields) == own | {"repairable": [0]}


def test_a_repair_replaces_the_token_even_if_a_decode_step_would_repeat_it() -> None:
    drafted, better = ids("01")
    prompt = Prompt((drafted,), (), 4, Decoding(), ((drafted,) * 4,), check=CheckLimits(refute=2))
    row = Continuation(TOKENIZER, prompt, len(TOKENIZER), tolerance=1)
    logits = torch.zeros(4, len(TOKENIZER))
    logits[:, drafted] = 5
    logits[2, better] = 6.5
    assert row.check(logits[:1])
    assert not row.check(logits[1:])
    while not row.has_ended:
        advance([row], logits[:1])
    result = row.result()
    assert (result.token_ids, result.repairable) == ((drafted, drafted, better, drafted), (0,))
    assert result.logprobs == pytest.approx(logits.log_softmax(1).amax(1).tolist(), abs=1e-5)


def test_an_exact_class_allows_no_slack(constant: Engines) -> None:
    own = constant.ready["numeric_class"]
    request = generation(max_gen_toks=2, drafts=[ids("01")], check=CHECK)
    same, other = results(constant.native, [request | {"draft_classes": [name]} for name in (own, own + "x")])
    assert (same["text"], same["repairable"]) == (("01", []) if own.startswith("approximate") else ("00", [0]))
    assert other["draft"] == 0


def test_a_text_can_fill_the_context(engines: Engines) -> None:
    result = engines.ask_in_segments(3, None, context="x" * 505, fit_context=True, max_gen_toks=2**62, **SAMPLES)
    assert (len(result["token_ids"]), result["ending"]) == (6, "context")


@pytest.mark.parametrize(
    ("fields", "code", "message"),
    [
        ({"context": "x" * 511, "fit_context": True}, "unsupported", "512 tokens and leaves no room"),
        ({"max_gen_toks": 512}, "unsupported", "--gen_kwargs"),
        ({"prefix": [260]}, "data loss", "vocabulary"),
        ({"prefix": [-1]}, "data loss", "prefix"),
        ({"prefix": [5] * 16}, "data loss", "prefix"),
        ({"segment_tokens": 0}, "data loss", "segment_tokens"),
        ({"check": {"block": 0}}, "data loss", "block"),
        ({"do_sample": True, "min_p": 1.1}, "data loss", "min_p"),
        ({"presence_penalty": -3}, "data loss", "presence_penalty"),
        ({"think_end": 5}, "data loss", "think_end"),
    ],
)
def test_bad_requests(engines: Engines, fields: Fields, code: str, message: str) -> None:
    (failure,) = answers(engines.native, [generation(**fields)])
    with pytest.raises(EngineError, match=message) as raised:
        reference(engines.transformers, [generation(**fields)])
    assert failure["code"] == raised.value.code.value == code and message in failure["message"]


@pytest.mark.parametrize("context", ["<s><unk>user\nHi</s>\n<unk>model\n", "<unk>user\nHi</s>\n<unk>model\n"])
def test_chat_prompts_have_the_tokens_of_lm_eval(engines: Engines, context: str) -> None:
    (expected,), _ = HFLM(tiny.model("llama"), tokenizer=tiny.tokenizer(), device="cpu").tok_batch_encode([context])
    assert expected[:2].tolist() == [tiny.BEGIN, TOKENIZER.unk_token_id]
    with torch.no_grad():
        best = tiny.model("llama")(expected[None]).logits[0, -1].log_softmax(-1).max().item()
    assert engines.ask(context=context, max_gen_toks=1)["logprobs"] == [pytest.approx(best, abs=1e-5)]


@pytest.mark.parametrize("model_type", ["llama", "qwen3_5_text"])
def test_the_native_engine_computes_each_token_once(model_type: str, tmp_path: Path) -> None:
    """Only the prompt's last token is computed again, for the logits of a sample that starts later."""
    fields = {"layer_types": ["linear_attention", "full_attention"]} if model_type != "llama" else {}
    tiny.save(tiny.model(model_type, max_position_embeddings=2048, **fields), tmp_path)
    with Worker([ENGINE]) as native:
        native.load(tmp_path)
        request = generation(context="x" * 199, max_gen_toks=5, **SAMPLES)
        for seeds in ([0], [1], range(2, 8)):
            last = answers(native, [request | {"noise_seed": seed} for seed in seeds])[-1]
        assert last["computed_tokens"] <= 200 + 8 * 5

        request |= PENALTIES | {"max_gen_toks": 1200, "segment_tokens": 1100}
        (whole,) = results(native, [request | {"segment_tokens": 1200}])
        for checks, (begin, end) in itertools.product((False, True), ((0, 1100), (1100, 1200))):
            if not begin:
                native.load(tmp_path)
            segment = {"prefix": whole["token_ids"][:begin], "drafts": [whole["token_ids"][begin:end]] * checks}
            (answer,) = answers(native, [request | segment])
            assert answer["computed_tokens"] == 199 + end
            assert answer["results"][0]["logprobs"] == whole["logprobs"][begin:end]


@pytest.mark.parametrize(
    ("room", "ending", "drafts", "expected"),
    [
        (14, "segment", (), (4, "segment")),
        (13, "limit", (), (4, "limit")),
        (13, "segment", (), (4, "room")),  # No further segment could start.
        (10, "limit", (), (1, "room")),
        (11, "limit", ((1, 2),), (2, "room")),
        (11, "limit", ((1, 2, 3),), (4, "limit")),  # The engine refuses these two.
        (9, "limit", (), (4, "limit")),
    ],
)
def test_a_text_may_use_all_room(room: int, ending: Any, drafts: Any, expected: tuple[int, str]) -> None:
    fitted = Prompt((1,) * 10, (), 4, None, drafts, last_ending=ending).within(room)
    assert (fitted.max_new_tokens, fitted.last_ending) == expected
