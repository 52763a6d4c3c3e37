"""Texts join and leave a batch, follow the memory, and still equal plain forward passes."""

import itertools
import random
from dataclasses import replace

import pytest
import tiny
import torch

from muster.engine.base.errors import Code
from muster.engine.base.requests import CheckLimits, Decoding, Generate, Loglikelihood
from muster.engine.base.throttle import Throttle
from muster.engine.lease import Lease
from muster.engine.model import devices

FAMILIES = {
    "llama": {},
    "gemma3_text": {"layer_types": ["sliding_attention", "full_attention"], "sliding_window": 24},
    "gpt_oss": {},
    "qwen3_5_text": {"layer_types": ["linear_attention", "full_attention"]},
}
EXAMPLES = "".join(f"{n} + {n} = {2 * n}; " for n in range(12))


@pytest.fixture(scope="module", params=FAMILIES)
def saved(request, tmp_path_factory):
    made = tiny.model(request.param, **FAMILIES[request.param])
    return made, tiny.save(made, tmp_path_factory.mktemp("model"))


@pytest.fixture
def family(saved, capsys):
    yield saved[0], tiny.load(saved[1])
    assert "failed" not in capsys.readouterr().err  # The fallbacks give right answers too.


def sample(context, count, seed=0, **fields):
    return Generate(context, (), count, Decoding(1.0, noise_seed=seed, suppressed_tokens=(tiny.END,)), **fields)


def checked_results(made, engine, requests):
    answers = tiny.results(engine, requests)
    for request, answer in zip(requests, answers, strict=True):
        tiny.assert_text_equals_plain(engine, made, request, answer)
    return answers


def computed(inputs):
    return sum(ids.numel() for ids in inputs)


def test_random_arrivals_and_withdrawals(family):
    (made, engine), chance = family, random.Random(3)
    inputs = tiny.watch_inputs(engine)
    lease, requests, answers, numbers = Lease({}), {}, {}, itertools.count()
    for step in range(100_000):
        if step < 90 and chance.random() < 0.15:
            contexts = [EXAMPLES[: chance.choice([0, 0, 40, 130])] + "x" * chance.randint(0, 8) for _ in range(3)]
            new = {next(numbers): sample(context, chance.choice([2, 5, 20, 70]), step) for context in contexts}
            if answers:
                item = chance.choice(list(answers))
                new[next(numbers)] = replace(requests[item], drafts=(answers[item].token_ids,))
            requests |= new
            lease.extend({item: [request] for item, request in new.items()})
        if not lease.is_finished and chance.random() < 0.07:
            item = chance.choice([item for item in requests if item not in answers])
            del requests[item]
            lease.withdraw([item])
        if step >= 90 and lease.is_finished:
            break
        answers |= {answer.item: answer.outcome[0] for answer in lease.step(engine)}
    assert answers.keys() == requests.keys()
    assert max(map(len, inputs)) > 4  # More than one lease has.
    for item, request in requests.items():
        tiny.assert_text_equals_plain(engine, made, request, answers[item])
        assert answers[item].draft == len(request.drafts) - 1


def test_samples_and_their_checks_compute_the_prompt_once(family):
    made, engine = family
    inputs = tiny.watch_inputs(engine)
    requests = [sample(EXAMPLES, 5, seed) for seed in range(8)]
    answers = checked_results(made, engine, requests[:4]) + checked_results(made, engine, requests[4:])
    assert computed(inputs) == len(EXAMPLES) + 8 * 5
    inputs.clear()
    drafts = [replace(request, drafts=(answer.token_ids,)) for request, answer in zip(requests, answers, strict=True)]
    assert {answer.draft for answer in checked_results(made, engine, drafts)} == {0}
    assert [ids.shape for ids in inputs] == [(8, 5)]


def test_checks_start_first_and_texts_in_order_of_arrival(llama):
    engine, check = tiny.load(llama), sample("check", 3)
    check = replace(check, drafts=(tiny.results(engine, [check])[0].token_ids,))
    engine._texts._capacity.rows.maximum = engine._texts._capacity.rows.value = 2
    lease, order, (_, before) = Lease({0: [sample("long", 30)], 1: [sample("first", 3)]}), [], engine.load()
    while engine.load()[0] < 2:
        lease.step(engine)
    for item, request in enumerate([sample("ab", 3), sample("withdrawn", 3), sample("a longer one", 3), check], 2):
        lease.extend({item: [request]})
        lease.step(engine)
    lease.withdraw([3])
    while not lease.is_finished:
        order += [answer.item for answer in lease.step(engine)]
    assert (order, engine.load()) == ([1, 5, 2, 4, 0], (0, before + 39))


def test_segments_continue_from_the_cache_in_bounded_passes(family, saved):
    made, generator = family
    checker, prefix = tiny.load(saved[1]), ()
    watched = [tiny.watch_inputs(engine) for engine in (generator, checker)]
    for engine in (generator, checker):
        tiny.set_pass_size(engine, 16)
    for _ in range(3):
        request = sample(EXAMPLES, 60, prefix=prefix, segment_tokens=20)
        (answer,) = checked_results(made, generator, [request])
        assert checked_results(made, checker, [replace(request, drafts=(answer.token_ids,))])[0].draft == 0
        prefix += answer.token_ids
    assert generator._texts.prefixes.find(generator.tasks(request)[0].tokens[:-2])[0] == len(EXAMPLES)
    for inputs in watched:
        assert (computed(inputs), max(ids.numel() for ids in inputs) <= 16) == (len(EXAMPLES) + 60, True)


def test_generation_continues_after_a_repair(family):
    made, engine = family
    request = sample(EXAMPLES, 12, check=CheckLimits(refute=1e9))
    right = tiny.results(engine, [request])[0].token_ids
    wrong = (*right[:8], right[8] ^ 1, *right[9:])
    inputs = tiny.watch_inputs(engine)
    (answer,) = checked_results(made, engine, [replace(request, drafts=(wrong,))])
    assert (answer.token_ids, answer.repairable) == (right, (0,))
    assert len(inputs) < 8


def test_scoring_takes_few_passes(family):
    (made, engine), chance = family, random.Random(1)
    tiny.set_pass_size(engine, 2048)

    def text(low, high):
        return "".join(chance.choices("abcdefgh", k=chance.randint(low, high)))

    requests = [Loglikelihood(context, text(5, 40)) for _ in range(32) for context in [text(20, 80)] * 4]
    inputs = tiny.watch_inputs(engine)
    scores = tiny.results(engine, requests)
    assert len(inputs) <= 10
    for request, score in list(zip(requests, scores, strict=True))[::7]:
        expected = tiny.plain_score(made, engine.description.tokenizer.encode, request)[0]
        assert score.loglikelihood == pytest.approx(expected, abs=2e-3)


def test_batch_follows_the_free_memory(llama, monkeypatch):
    made, engine = tiny.model("llama"), tiny.load(llama)
    inputs = tiny.watch_inputs(engine)
    monkeypatch.setattr(devices, "_MAX_CPU_CACHE_BYTES", 4 * engine._probe.footprint(140))
    checked_results(made, engine, [sample("abc", 170, seed) for seed in range(3)] + [sample("ab", 3)])
    steps = [len(ids) for ids in inputs if ids.shape[1] == 1]
    assert (max(steps), steps[140], steps[165]) == (3, 3, 2)


def test_batch_shrinks_in_a_shortage_and_recovers(family):
    made, engine = family

    def allocate(*_):
        if 4 < len(inputs) < 12 and len(inputs[-1]) > 2:
            raise torch.OutOfMemoryError("CUDA out of memory")

    inputs = tiny.watch_inputs(engine)
    engine._network.model.model.layers[1].register_forward_pre_hook(allocate)  # Half of the cache has advanced.
    checked_results(made, engine, [sample("abc", 40, seed) for seed in range(8)])
    sizes = [len(ids) for ids in inputs]
    assert (sizes[2], sizes[10], max(sizes[12:])) == (8, 2, 8)


def test_a_lasting_shortage_is_retried_seldom():
    throttle, failures = Throttle(1, 64), 0
    for _ in range(2000):
        failures += throttle.value > 16 and throttle.shrink()
        throttle.record_success()
    assert 3 < failures < 12


@pytest.mark.parametrize("error", [torch.OutOfMemoryError("CUDA out of memory"), IndexError("no such position"), None])
def test_failure_in_a_batch_fails_only_its_text(error, llama):
    engine, tilde = tiny.load(llama), tiny.tokenizer().convert_tokens_to_ids("~")

    def fail_on_tilde(ids):
        if error and (ids == tilde).any():
            raise error

    tiny.watch_inputs(engine, fail_on_tilde)
    engine._network.embeddings.weight.data[tilde] = float("nan")
    engine._texts._capacity.rows.value = 2  # So that the last text takes over a row.
    requests = [sample(context, 6) for context in (EXAMPLES, "a" * 100 + "~bc", "d")]
    good, bad, also_good = tiny.answers(engine, [[request] for request in requests])
    assert bad.code is Code.FAILED
    for request, (answer,) in zip(requests[::2], (good, also_good), strict=True):
        tiny.assert_text_equals_plain(engine, tiny.model("llama"), request, answer)


def test_a_setting_that_only_transformers_has_still_applies(llama):
    made, prompt = tiny.model("llama"), torch.tensor([tiny.tokenizer().encode("abc")])
    banned = [int(made.generate(prompt, max_new_tokens=1)[0, -1])]
    tiny.edit_json(llama / "generation_config.json", begin_suppress_tokens=banned)
    expected = made.generate(prompt, max_new_tokens=9, begin_suppress_tokens=banned)[0, prompt.shape[1] :]
    (answer,) = tiny.results(tiny.load(llama), [Generate("abc", (), 9)])
    assert answer.text == tiny.tokenizer().decode(expected, skip_special_tokens=True)
