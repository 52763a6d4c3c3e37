"""Work is shared, memory is bounded, and failures of a batch are contained."""

import contextlib
import dataclasses
import random

import pytest
import tiny
import torch
import transformers

from muster.engine.base.errors import Code
from muster.engine.base.requests import Generate, Loglikelihood, Rolling
from muster.engine.scoring import network, products
from muster.engine.scoring.prefix_cache import PrefixCache

EXAMPLES = "".join(f"{n} + {n} = {2 * n}; " for n in range(20))
HYBRID = ("qwen3_5_text", {"layer_types": ["linear_attention", "full_attention"]})


def item(question):
    return [Loglikelihood(f"{EXAMPLES}{question} =", choice) for choice in (" ten", " eleven", " many")]


@pytest.mark.parametrize(("model_type", "fields"), [("llama", {}), ("mistral", {}), HYBRID])
def test_prefixes_are_computed_once_across_leases(model_type, fields, tmp_path):
    engine = tiny.load(tiny.save(tiny.model(model_type, **fields), tmp_path))
    tiny.answers(engine, [[Loglikelihood("warm up " * 20, c) for c in (" the", " checks")]])
    inputs = tiny.watch_inputs(engine)
    tiny.answers(engine, [item("5 + 5"), item("7 + 4")])
    assert len(EXAMPLES) < sum(ids.numel() for ids in inputs) < 1.5 * len(EXAMPLES)
    inputs.clear()
    tiny.answers(engine, [item("9 + 9")])
    assert sum(ids.numel() for ids in inputs) < 0.25 * len(EXAMPLES)


def test_head_sees_only_scored_positions_in_blocks(llama, monkeypatch):
    engine, rows = tiny.load(llama), []
    monkeypatch.setattr(engine._network, "_max_logits", 4 * 260)
    engine._network.model.lm_head.register_forward_hook(lambda module, inputs, output: rows.append(output.shape[1]))
    tiny.assert_equals_plain(engine, tiny.model("llama"), [Loglikelihood(EXAMPLES + "=", "0123456789")])
    assert rows == [4, 4, 2]
    inputs = tiny.watch_inputs(engine)
    tiny.assert_equals_plain(engine, tiny.model("llama"), [Loglikelihood("=", EXAMPLES)])
    assert len(inputs) == 1


@pytest.mark.parametrize(("model_type", "fields"), [("gpt2", {"n_positions": 160}), ("mistral", {}), HYBRID])
def test_random_overlapping_requests(model_type, fields, tmp_path):
    made, chance = tiny.model(model_type, **fields), random.Random(1)
    engine = tiny.load(tiny.save(made, tmp_path))
    pieces = ["a", "b", "ab" * 9, "c" * 35, "dab" * 12]
    for tokens in (7, 33, 100, 384):
        tiny.set_pass_size(engine, tokens)
        texts = ["".join(chance.choices(pieces, k=chance.randint(2, 4))) for _ in range(16)]
        cuts = [chance.choice([len(text) - 1, chance.randint(1, len(text) - 1)]) for text in texts]
        requests = [Loglikelihood(text[:cut], text[cut:]) for text, cut in zip(texts, cuts, strict=True)]
        tiny.assert_equals_plain(engine, made, requests)


def test_fault_beyond_the_window_is_found_before_it_changes_a_score(tmp_path, monkeypatch):
    made = tiny.model("mistral")
    engine = tiny.load(tiny.save(made, tmp_path))
    layer = transformers.cache_utils.DynamicSlidingWindowLayer
    update = layer.update

    def forget_when_full(self, *arguments, **keywords):
        states = update(self, *arguments, **keywords)
        if self.cumulative_length > self.sliding_window:
            self.values = torch.zeros_like(self.values)
        return states

    monkeypatch.setattr(layer, "update", forget_when_full)
    assert engine._probe.allows_fork
    tiny.assert_equals_plain(engine, made, item("1 + 2"))


def test_prefix_cache_evicts_the_least_recently_used():
    cache = PrefixCache(max_bytes=100, can_cut=True)
    cache.add((1, 2, 3), "a", 40)
    cache.add((4, 5, 6), "b", 40)
    assert cache.find((1, 2, 9)) == (2, "a")
    cache.add((7, 8), "c", 40)
    cache.add((9,), "too large", 101)
    assert [cache.find(tokens)[1] for tokens in ((1,), (4,), (7,), (9,))] == ["a", None, "c", None]


def test_out_of_memory_halves_the_batch_until_memory_returns(llama):
    def allocate(ids):
        if is_short and ids.numel() > 50:
            torch.empty(1 << 60, dtype=torch.uint8)

    engine = tiny.load(llama)
    is_short = True
    inputs = tiny.watch_inputs(engine, allocate)
    tiny.assert_equals_plain(engine, tiny.model("llama"), item("5 + 5"))
    assert engine.batch_tokens.value == 48
    is_short = False
    for number in range(25):
        tiny.results(engine, [Loglikelihood(f"{number}{EXAMPLES}=", "?")])
    assert inputs[-1].numel() > len(EXAMPLES)


@pytest.mark.parametrize("error", [torch.OutOfMemoryError("CUDA out of memory"), IndexError("no such position")])
def test_failure_in_a_batch_fails_only_its_item(error, llama):
    def fail_on_tilde(ids):
        if (ids == tiny.tokenizer().convert_tokens_to_ids("~")).any():
            raise error

    engine = tiny.load(llama)
    tiny.watch_inputs(engine, fail_on_tilde)
    good, bad, also_good = tiny.answers(engine, [[Loglikelihood(context, "!")] for context in "a~c"])
    assert bad.code is Code.FAILED
    assert [good[0].tokens, also_good[0].tokens] == [1, 1]
    assert (engine.scorer.packs, engine.batch_tokens.value) == (True, 384)


def test_nan_does_not_spread_to_other_items(llama):
    engine = tiny.load(llama)
    engine._network.embeddings.weight.data[tiny.tokenizer().convert_tokens_to_ids("~")] = float("nan")
    good, bad = tiny.answers(engine, [[Loglikelihood(EXAMPLES + end, "!")] for end in "a~"])
    assert "not finite" in str(bad)
    assert good[0].tokens == 1


def test_greedy_continuation_has_its_smallest_lead_as_margin(tmp_path):
    made = tiny.model("llama")
    letters = tiny.tokenizer().convert_tokens_to_ids(list("abcdef"))
    made.lm_head.weight.data[letters] *= 30  # So that the greedy continuation is text.
    engine = tiny.load(tiny.save(made, tmp_path))
    request = Loglikelihood("Go", tiny.results(engine, [Generate("Go", (), 6)])[0].text)
    assert tiny.results(engine, [request])[0].is_greedy
    tiny.assert_equals_plain(engine, made, [request])


def test_batched_generation_equals_single(llama):
    engine = tiny.load(llama)
    requests = [Generate(EXAMPLES[:length], tuple("abcdefghijklmnopqrstuvwxyz"), 30) for length in (1, 9, 40, 41)]
    inputs = tiny.watch_inputs(engine)
    together = tiny.results(engine, requests)
    assert max(map(len, inputs)) > 2
    assert together == [tiny.results(engine, [request])[0] for request in requests]
    assert len({generation.tokens for generation in together}) > 1


def test_products_with_few_rows_equal_plain_ones(tmp_path, monkeypatch):
    monkeypatch.setattr(products, "_MIN_WEIGHTS", 0)
    monkeypatch.setattr(products, "_MIN_SWAPPED_FEATURES", 0)
    made = tiny.model("llama", attention_bias=True)
    engine = tiny.load(tiny.save(made, tmp_path))
    for length in (3, 20):
        tiny.assert_equals_plain(engine, made, [Loglikelihood("=", EXAMPLES[:length])])


def test_empty_rolling_text(llama):
    assert dataclasses.astuple(tiny.results(tiny.load(llama, add_bos_token=False), [Rolling("")])[0]) == (0, True, 0, 0)


@pytest.mark.parametrize("dtype", ["bfloat16", "float16"])
@pytest.mark.parametrize(("model_type", "fields"), [("gpt2", {}), ("mixtral", {}), HYBRID])
def test_16_bits_stay_within_the_tolerance(model_type, fields, dtype, tmp_path, monkeypatch):
    monkeypatch.setattr(products, "_MAX_BLOCK_ELEMENTS", 1000)
    tiny.save(tiny.model(model_type, **fields), tmp_path)
    engine = tiny.load(tmp_path, dtype=dtype)
    assert engine._network.dtype == getattr(torch, dtype)
    tolerance, ours = engine.tolerance(), tiny.results(engine, item("5 + 5"))
    assert tolerance < 1
    monkeypatch.setattr(network, "fast_products", lambda *_: contextlib.nullcontext())
    for other in (tiny.load(tmp_path, dtype=dtype), tiny.load(tmp_path)):
        for one, two in zip(ours, tiny.results(other, item("5 + 5")), strict=True):
            assert abs(one.loglikelihood - two.loglikelihood) <= tolerance * (1 + one.tokens)
