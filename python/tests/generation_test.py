"""Generation for the pool: the choice of tokens, the stop rule, and the check of drafts."""

from dataclasses import replace

import numpy as np
import pytest
import tiny
import torch
import transformers

from muster.engine.base.errors import Code, EngineError
from muster.engine.base.requests import Decoding, Generate, parse_protocol_request
from muster.engine.generation import stop_rule
from muster.engine.generation.choice import Choice, gumbel_noise

GREEDY = Decoding()
SETTINGS = [
    GREEDY,
    Decoding(repetition_penalty=1.7),
    Decoding(temperature=1.0, noise_seed=5),
    Decoding(temperature=0.7, top_k=6, noise_seed=6),
    Decoding(temperature=1.5, top_p=0.6, noise_seed=7),
    Decoding(temperature=0.8, top_k=9, top_p=0.8, repetition_penalty=1.3, noise_seed=2**63 - 1),
    Decoding(temperature=0.9, min_p=0.2, noise_seed=8),
    Decoding(temperature=1.2, top_k=9, top_p=0.9, min_p=0.1, presence_penalty=1.5, frequency_penalty=-0.3),
]


@pytest.fixture(scope="module")
def made():
    return tiny.model("llama")


@pytest.fixture(scope="module")
def engine(made, tmp_path_factory):
    return tiny.load(tiny.save(made, tmp_path_factory.mktemp("llama")))


def ask(engine, decoding=GREEDY, drafts=(), until=(), count=12, context="Once upon a time"):
    return tiny.results(engine, [Generate(context, until, count, decoding, tuple(map(tuple, drafts)))])[0]


def count_passes(engine):
    passes = []
    return passes, engine._network.embeddings.register_forward_hook(lambda *_: passes.append(1))


def test_noise_is_split_mix_64():
    def output(state, index):
        value = (state + (index + 1) * 0x9E3779B97F4A7C15) % 2**64
        value = (value ^ value >> 30) * 0xBF58476D1CE4E5B9 % 2**64
        value = (value ^ value >> 27) * 0x94D049BB133111EB % 2**64
        return value ^ value >> 31

    assert output(0, 0) == 0xE220A8397B1DCDAF  # The generator's well-known first output.
    for seed, position, token in [(0, 0, 0), (2**63 - 1, 4095, 262143), (12345, 7, 99)]:
        uniform = ((output(output(seed, position), token) >> 12) + 0.5) / 2**52
        assert gumbel_noise(seed, position, [token])[0] == pytest.approx(-np.log(-np.log(uniform)), rel=1e-12)


@pytest.mark.parametrize("decoding", SETTINGS[2:])
def test_samples_follow_the_distribution_of_transformers(decoding):
    logits, seen, draws = np.random.default_rng(1).normal(0, 1.5, 14), [0, 3, 4, 9], 2500
    processors = [
        transformers.RepetitionPenaltyLogitsProcessor(float(decoding.repetition_penalty)),
        transformers.TemperatureLogitsWarper(decoding.temperature),
        transformers.TopKLogitsWarper(decoding.top_k or len(logits)),
        transformers.TopPLogitsWarper(decoding.top_p),
        transformers.MinPLogitsWarper(decoding.min_p),
    ]
    scores = transformers.LogitsProcessorList(processors)(torch.tensor([seen]), torch.tensor(logits)[None])
    expected = draws * scores[0].softmax(-1).numpy()
    counts = np.bincount([Choice(decoding, logits, at, seen).best() for at in range(draws)], minlength=len(logits))
    assert np.all(np.abs(counts - expected) <= 4.5 * np.sqrt(expected))


@pytest.mark.parametrize("decoding", SETTINGS)
def test_honest_choices_are_allowed_and_few_others(decoding):
    """The logits are coarse, as in 16 bits, so ties and tokens on a border are common."""
    random, tolerance, differing = np.random.default_rng(2), 0.1, 0
    for position in range(300):
        logits = random.normal(0, 1, 20).round(1)
        moved = logits + random.choice([-0.49, 0.49], 20) * tolerance
        own, other = Choice(decoding, logits, position, [1, 2]), Choice(decoding, moved, position, [1, 2])
        assert own.allows(other.best(), tolerance) and own.allows(own.best(), 0.0)
        differing += own.best() != other.best()
        untied = Choice(decoding, random.normal(0, 1, 20), position, [1, 2])
        assert [token for token in range(21) if untied.allows(token, 1e-9)] == [untied.best()]
    assert differing > 0


@pytest.mark.parametrize("decoding", SETTINGS)
def test_a_draft_is_confirmed_in_one_pass(decoding, engine):
    first = ask(engine, decoding)
    assert (first.draft, first.tokens) == (-1, len(first.token_ids))
    engine.tolerance()
    passes, hook = count_passes(engine)
    with hook:
        second = ask(engine, decoding, [first.token_ids])
    assert len(passes) == 1
    assert second == replace(first, draft=0, loglikelihood=pytest.approx(first.loglikelihood, abs=1e-4))


def test_loglikelihood_is_that_of_the_plain_model(engine, made):
    answer = ask(engine, SETTINGS[-1])
    prompt = tiny.tokenizer().encode("Once upon a time")
    with torch.no_grad():
        rows = made(torch.tensor([[*prompt, *answer.token_ids]])).logits[0, len(prompt) - 1 : -1].log_softmax(-1)
    assert answer.loglikelihood == pytest.approx(rows[range(answer.tokens), answer.token_ids].sum().item(), abs=1e-4)


def test_bad_drafts_are_rejected_without_an_error(engine):
    right = ask(engine)
    ids = right.token_ids
    other_seed = ask(engine, SETTINGS[2]).token_ids
    wrong = [(), ids[:-1], (*ids, ids[0]), (*ids[:-1], ids[-1] ^ 1), (260, *ids[1:]), (-1,), (2**70,), other_seed]
    assert ask(engine, drafts=wrong) == right
    assert ask(engine, drafts=[*wrong, ids, ids]).draft == len(wrong)
    assert ask(engine, replace(SETTINGS[2], noise_seed=6), [other_seed]).draft == -1


def test_a_near_tie_is_accepted_either_way(engine, made, tmp_path):
    best = ask(engine, count=1).token_ids[0]
    twin = best ^ 1
    for deficit, accepted in ((2e-5, True), (1e-2, False)):
        copy = tiny.model("llama")
        with torch.no_grad():
            top = copy(torch.tensor([tiny.tokenizer().encode("Once upon a time")])).logits[0, -1, best]
            copy.lm_head.weight[twin] = copy.lm_head.weight[best] * (1 - deficit / top)
        answer = ask(tiny.load(tiny.save(copy, tmp_path / str(accepted))), drafts=[[twin]], count=1)
        assert (answer.draft, answer.token_ids) == ((0, (twin,)) if accepted else (-1, (best,)))
        assert answer.is_greedy != accepted


def test_generation_ends_by_each_rule_and_a_draft_must_too(engine, monkeypatch):
    decoding = SETTINGS[2]
    whole = ask(engine, decoding, count=40)
    decode = engine.description.tokenizer.decode
    end = next(at for at in range(3, 40) if decode(whole.token_ids[at]).isalnum())
    token, letter = whole.token_ids[end], decode(whole.token_ids[end])
    expected = whole.token_ids[: whole.token_ids.index(token) + 1]
    for rule in ({"until": (letter,)}, {"decoding": replace(decoding, end_tokens=(token,))}):
        arguments = {"decoding": decoding, "count": 40} | rule
        answer = ask(engine, drafts=[whole.token_ids], **arguments)
        assert (answer.token_ids, answer.draft) == (expected, -1)
        assert answer.text.endswith(letter)
        assert ask(engine, drafts=[expected], **arguments).draft == 0

    monkeypatch.setattr(stop_rule, "_MAX_TEXT_BYTES", 10)
    answer = ask(engine, decoding, [whole.token_ids], count=40)
    sizes = [len(decode(answer.token_ids[:count], skip_special_tokens=True).encode()) for count in (-1, None)]
    assert sizes[0] < 10 <= sizes[1] and answer.draft == -1
    assert 7 <= len(answer.text.encode()) <= 10
    assert ask(engine, decoding, [answer.token_ids], count=40).draft == 0


def test_the_generation_config_is_ignored_but_kept_for_the_command(engine, llama):
    expected = ask(engine)
    settings = {
        "repetition_penalty": 3.0,
        "eos_token_id": expected.token_ids[1],
        "suppress_tokens": [expected.token_ids[0]],
    }
    tiny.edit_json(llama / "generation_config.json", **settings)
    configured = tiny.load(llama)
    before = ask(configured, None)
    assert ask(configured) == expected
    assert ask(configured, None) == before != ask(engine, None)


def test_the_command_searches_the_beams_of_the_generation_config(engine, made, llama):
    tiny.edit_json(llama / "generation_config.json", num_beams=3)
    tokenizer = transformers.AutoTokenizer.from_pretrained(llama)
    ids = tokenizer("Once upon a time", return_tensors="pt").input_ids
    best = made.generate(ids, num_beams=3, do_sample=False, max_new_tokens=12)[0, ids.shape[1] :]
    assert ask(tiny.load(llama), None).text == tokenizer.decode(best, skip_special_tokens=True)
    assert ask(engine, None).text != tokenizer.decode(best, skip_special_tokens=True)


def test_a_batch_equals_its_single_requests(engine):
    requests = [Generate("ab" * (3 + 5 * at), ("a", "e", "0"), 20, decoding) for at, decoding in enumerate(SETTINGS)]
    together = [outcome[0] for outcome in tiny.answers(engine, [[request] for request in requests])]
    alone = [tiny.results(engine, [request])[0] for request in requests]
    assert [one.token_ids for one in together] == [one.token_ids for one in alone]
    assert len({one.tokens for one in together}) > 1


@pytest.mark.parametrize(
    ("model_type", "fields"),
    [
        ("gpt2", {}),
        ("mamba2", {"num_heads": 8}),
        ("gemma2", {"final_logit_softcapping": 2.0}),
        # One pass over the whole text would use other frequencies than generation does for its first tokens.
        ("llama", {"rope_parameters": {"rope_type": "dynamic", "factor": 8.0}, "max_position_embeddings": 80}),
    ],
)
def test_other_architectures_confirm_their_own_text(model_type, fields, tmp_path):
    engine = tiny.load(tiny.save(tiny.model(model_type, **fields), tmp_path), max_length=128)
    arguments = {"decoding": SETTINGS[3], "context": "A long way to go. " * 4, "count": 24}
    first = ask(engine, **arguments)
    second = ask(engine, drafts=[first.token_ids], **arguments)
    assert second == replace(first, draft=0, loglikelihood=pytest.approx(first.loglikelihood, abs=1e-3))


def test_every_generated_token_counts_as_progress(llama):
    ticks = []
    engine = tiny.Engine(tiny.Options(llama, device="cpu", threads=1), lambda: ticks.append(1))
    ticks.clear()
    assert ask(engine, count=30).tokens <= len(ticks)


def test_a_budget_of_the_models_length_is_the_users_fault(engine):
    with pytest.raises(EngineError, match="less than 512") as raised:
        ask(engine, count=512)
    assert raised.value.code is Code.UNSUPPORTED


def test_protocol_request():
    request = {"kind": "generate", "context": "a", "until": ["b"], "max_gen_toks": 3}
    settings = {
        "temperature": 2,
        "top_k": 4,
        "top_p": 0.5,
        "repetition_penalty": 1.5,
        "end_tokens": [7],
        "noise_seed": 8,
    }
    assert parse_protocol_request(request) == Generate("a", ("b",), 3, GREEDY)
    assert parse_protocol_request(request | settings).decoding == Decoding(repetition_penalty=1.5, end_tokens=(7,))
    sampled = parse_protocol_request(request | settings | {"do_sample": True, "drafts": [[1, 2], []]})
    assert (sampled.decoding, sampled.drafts) == (Decoding(2.0, 4, 0.5, 1.5, (7,), 8), ((1, 2), ()))
    for name, value in [
        ("do_sample", 1),
        ("temperature", float("nan")),
        ("top_k", -1),
        ("top_p", 1.5),
        ("repetition_penalty", 0),
        ("end_tokens", ["a"]),
        ("noise_seed", 2**63),
        ("drafts", [1]),
    ]:
        with pytest.raises(EngineError, match=name.removesuffix("s")):
            parse_protocol_request(request | {"do_sample": True, name: value})
