"""A step seldom waits for the device, and its shortcuts change no answer."""

import bisect
import itertools
import math
import random
import re
from dataclasses import replace
from typing import Any
from unittest import mock

import pytest
import tiny
import tokenizers
import torch
import transformers
from sampling_test import random_decoding

from muster.engine.base.requests import CheckLimits, Decoding, Generate
from muster.engine.generation import sampling, stop_rule
from muster.engine.generation.continuation import Continuation, advance
from muster.engine.generation.sampling import History
from muster.engine.generation.slack import relative_slacks
from muster.engine.generation.stop_rule import StopRule
from muster.engine.scoring.encoding import Prompt
from muster.vllm_engine.hooks.open_passes import OpenPasses
from muster.vllm_engine.hooks.readers import Pass, Reader, TextReader
from tests.support.step_meter import Meter, as_on_gpu, transformers_steps, vllm_steps

TOKENIZER = tiny.tokenizer()
NUCLEUS = Decoding(temperature=0.6, top_k=20, top_p=0.95, presence_penalty=1.5, suppressed_tokens=(tiny.END,))


@pytest.fixture(scope="module")
def engine(tmp_path_factory: pytest.TempPathFactory) -> Any:
    return tiny.load(tiny.save(tiny.model("llama"), tmp_path_factory.mktemp("llama")))


@pytest.mark.parametrize("measure", [transformers_steps, vllm_steps])
@pytest.mark.parametrize(("decoding", "waits"), [(Decoding(), 1), (Decoding(temperature=1), 2), (NUCLEUS, 1)])
def test_waits_per_step(engine: Any, measure: Any, decoding: Decoding, waits: int) -> None:
    def logits() -> torch.Tensor:
        return torch.randn(80, engine.vocabulary).index_fill_(1, torch.tensor([tiny.END]), -math.inf)

    torch.manual_seed(0)
    requests = [Generate("abc", ("Question:",), 20, replace(decoding, noise_seed=seed)) for seed in range(80)]
    assert [cost.waits for cost in measure(engine, requests, logits, 3, Meter())] == [waits] * 3


def tied_texts() -> tuple[list[Continuation], torch.Tensor, list[list[int]]]:
    """Two texts of four tokens, their logits at each step, and the plain rule's tokens. The first text's all tie."""
    logits = torch.stack([torch.zeros(len(TOKENIZER)), torch.randn(len(TOKENIZER), generator=torch.manual_seed(0))])
    decoding = Decoding(temperature=0.6, top_k=20, top_p=0.95, suppressed_tokens=(tiny.END,), noise_seed=5)
    rows = [Continuation(TOKENIZER, Prompt((9, 9), (), 4, decoding, ()), len(TOKENIZER)) for _ in logits]
    return rows, logits, [[History(decoding, (), [9] * at).reference(row).best() for at in range(4)] for row in logits]


def test_more_ties_than_candidates_change_no_token(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sampling, "_SPARE_CANDIDATES", 1)
    rows, logits, expected = tied_texts()
    with as_on_gpu():
        steps = [advance(rows, logits) for _ in range(4)]
    assert [row.tokens for row in rows] == expected == [list(text) for text in zip(*steps, strict=True)]
    assert [row._history.may_wait for row in rows] == [True, False]


def test_vllms_hooks_start_a_text_again_after_an_undecided_token(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sampling, "_SPARE_CANDIDATES", 1)
    (row, _), logits, (expected, _) = tied_texts()
    passes = OpenPasses()
    passes.add(7, TextReader(row))
    first = passes.take_events()

    def step(request: str, position: int, length: int = 1) -> int:
        passes.observe([(request, position, length)], logits[:1], lambda hidden: hidden)
        with as_on_gpu():
            return int(passes.force_tokens(logits[:1].clone()).argmax())

    step("7-0", 0, 2)
    step("7-0", 2)  # vLLM has queued this step with a wrong token.
    assert (passes.take_events(), passes.generated_tokens) == (first, 0)
    assert [step("7-1", 0, 2), step("7-1", 2), step("7-1", 3), step("7-1", 4)] == expected
    assert passes.take_events(finished=[7])[7].token_ids == tuple(expected)


@pytest.mark.parametrize(("decoding", "waits"), [(Decoding(suppressed_tokens=(tiny.END,)), 2), (NUCLEUS, 4)])
def test_waits_of_a_check_do_not_depend_on_the_differing_tokens(decoding: Decoding, waits: int) -> None:
    limits = CheckLimits(refute=2)
    row = Continuation(TOKENIZER, Prompt((9,), (), 50, decoding, ((40,) * 50,), check=limits), len(TOKENIZER), 100)
    logits = torch.randn(50, len(TOKENIZER), generator=torch.manual_seed(0))
    with as_on_gpu(), Meter() as meter:
        row.check(logits)
    assert (row.result().draft, row.result().is_greedy, meter.cost.waits) == (0, False, waits)


@pytest.mark.parametrize(("dtype", "group"), [(torch.float32, 64), (torch.float32, 3), (torch.bfloat16, 2)])
def test_the_slack_equals_the_plain_rules(dtype: torch.dtype, group: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sampling, "_GROUP", group)
    monkeypatch.setattr(sampling, "_CPU_BLOCK", 4 * 3 * 90)
    source, found = random.Random(group), set()
    shares = [*(step / 64 for step in range(1, 65)), 2.5, math.inf]
    torch.manual_seed(0)
    for _ in range(120):
        decoding, tolerance = replace(random_decoding(source), noise_seed=5), source.choice([0.05, 0.77, 3.1])
        steps = [History(decoding, [1, 2, 95], source.choices(range(90), k=row)) for row in range(5)]
        logits = (source.choice([0.5, 3, 9]) * torch.randn(5, 90)).to(dtype)
        tokens = [int(row.argsort(descending=True)[source.choice([0, 1, 2, 6, 30])]) for row in logits]
        slacks = relative_slacks(steps, logits.clone(), tokens, tolerance, 2.5)
        for step, row, token, slack in zip(steps, logits, tokens, slacks, strict=True):
            allows = step.reference(row).allows
            first = bisect.bisect_left(shares, True, hi=65, key=lambda one: allows(token, one * tolerance))
            assert slack == shares[first], (decoding, tolerance)
        found.update(slacks)
    assert len(found) > 30


def word_tokenizer(names: list[str], decoder: Any, **settings: object) -> Any:
    made = tokenizers.Tokenizer(tokenizers.models.WordLevel({name: n for n, name in enumerate(["?", *names])}, "?"))
    made.decoder = decoder
    return transformers.PreTrainedTokenizerFast(tokenizer_object=made, eos_token="</s>", **settings)


def test_skipping_the_decoder_changes_no_ending(monkeypatch: pytest.MonkeyPatch) -> None:
    parts, source, endings = tokenizers.decoders, random.Random(0), set()
    llama = parts.Sequence([parts.Replace("_", " "), parts.ByteFallback(), parts.Fuse(), parts.Strip(" ", 1, 0)])
    for tokenizer in (
        word_tokenizer(["a", "b", "_a", "_", "<", "/t>", "<0x0A>", "<0xC3>", "<0xA9>", *"cdefg"], llama),
        word_tokenizer(["a", "##b", "b", ".", "'", "n't", "\n", "<", "##/t>", *"cdefg"], parts.WordPiece()),
        word_tokenizer(["a", "Ġb", "ab", "Ċ", "ĊĊ", "Ã", "©", "</", "t>Ċ", "t>a", *"cdefg"], parts.ByteLevel()),
    ):
        for _ in range(300):
            stops = tuple(source.sample(["\n\n", "ab", "a b", "é", "a.", "an", " a", "\na", "</s>"], 2))
            text = source.choices(range(1, len(tokenizer) - 1), k=50)
            decoding = Decoding(think_end=source.choice([None, "</t>", "cd", 2]))
            prefix = tuple(text[: source.choice([0, 10])])
            prompt = Prompt((1, *prefix), stops, 40, decoding, (), prefix=prefix)
            fast = StopRule(tokenizer, prompt)
            with monkeypatch.context() as patch:
                patch.setattr(stop_rule, "pattern", lambda _: re.compile(""))
                plain = StopRule(tokenizer, prompt)
            for token in itertools.takewhile(lambda _: not plain.ending, text[10:]):  # noqa: B023
                fast.append(token)
                plain.append(token)
                assert fast.ending == plain.ending, (prompt, text)
            assert fast.text() == plain.text()
            endings.add(fast.ending)
    assert endings == {"stop_string", "limit"}


def test_known_tokens_are_not_decoded(monkeypatch: pytest.MonkeyPatch) -> None:
    text = TOKENIZER.encode("Question 1: a question.", add_special_tokens=False)
    rule = StopRule(TOKENIZER, Prompt((1,), ("Question:",), 99, Decoding(), ()))
    for token in text:
        rule.append(token)
    monkeypatch.setattr(TOKENIZER, "decode", None)
    for token in text:
        rule.append(token)
    assert rule.ending is None


def test_vllms_hooks_ignore_the_rest_of_an_earlier_pass() -> None:
    passes, reader = OpenPasses(), mock.Mock(Reader)
    reader.next_pass.return_value, reader.read.return_value = Pass((9,) * 8, first_read=0), False
    passes.add(7, reader)
    for span, reads in ((("7-0-a", 0, 4), 1), (("7-0-a", 4, 4), 1), (("7-1-b", 0, 4), 2)):
        passes.take_events()
        passes.observe([span], torch.zeros(4, 1), lambda hidden: hidden)
        assert reader.read.call_count == reads


def test_vllms_hooks_repeat_a_token_that_a_preemption_lost() -> None:
    passes = OpenPasses()
    passes.add(7, TextReader(Continuation(TOKENIZER, Prompt((9, 9), (), 2, Decoding(), ()), len(TOKENIZER))))
    passes.take_events()

    def step(position: int, length: int, best: int) -> int:
        logits = torch.eye(len(TOKENIZER))[best : best + 1]
        passes.observe([("7-0", position, length)], logits, lambda hidden: hidden)
        return int(passes.force_tokens(logits).argmax())

    assert [step(0, 2, 50), step(0, 2, 51), step(2, 1, 52)] == [50, 50, 52]
    assert passes.take_events() == {}
    assert passes.take_events(finished=[7])[7].token_ids == (50, 52)
