"""Prompts with images give the texts of transformers' own generation, and each image is encoded once."""

from dataclasses import replace

import peft
import pytest
import tiny
import tiny_vision
import torch
import transformers
from tiny_vision import ask, noise, option, reference

from muster.engine.base.errors import Code
from muster.engine.base.requests import Loglikelihood
from muster.engine.images import processor as processor_module
from muster.engine.images.vision import BATCHED_FAMILIES
from muster.engine.lease import Lease
from muster.engine.scoring import products

FIRST, SECOND, TALL = noise(1), noise(2), noise(3, 16, 40)
LONG = "Look closely, since this question is longer than the window of the attention layers: which is it?"


def load(family, directory, **options):
    made, processor, files = tiny_vision.save(family, directory)
    return made, processor, tiny.load(directory, processor=option(files), **options)


def assert_equal(answers, expected):
    for answer, (tokens, logprobs) in zip(answers, expected, strict=True):
        assert answer.token_ids == tokens
        assert answer.logprobs == pytest.approx(logprobs, abs=5e-5)


def count_calls(owner, name, monkeypatch):
    """Returns a list that grows with each call."""
    calls, original = [], getattr(owner, name)
    monkeypatch.setattr(owner, name, lambda *args, **kwargs: calls.append(args) or original(*args, **kwargs))
    return calls


def tower_calls(engine, monkeypatch):
    parts = ("visual", "vision_tower", "vision_model")
    tower = next(module for name, module in engine._network.base.named_modules() if name.endswith(parts))
    return count_calls(tower, "forward", monkeypatch)


def image_calls(engine, monkeypatch):
    """Those of the decoder, and those of the processor."""
    images = engine._vision.processor._processor.image_processor
    return count_calls(processor_module, "decode", monkeypatch), count_calls(images, "preprocess", monkeypatch)


@pytest.mark.parametrize("family", tiny_vision.FAMILIES)
def test_texts_equal_those_of_transformers(family, tmp_path, monkeypatch, capsys):
    made, processor, engine = load(family, tmp_path)
    requests = [
        ask(processor, "Q: @What is it?", FIRST),
        ask(processor, "Q: @What is it?", SECOND),  # The same tokens.
        ask(processor, "Q: @" + LONG, FIRST, count=9),
        ask(processor, "Text before it: @ A:", FIRST, count=4),
        ask(processor, "One @ two @ and again @ A:", TALL, SECOND, TALL),
        ask(processor, "It ends with @", SECOND, count=3),
        ask(processor, "No image at all", count=8),
    ]
    expected = [reference(made, processor, request) for request in requests]
    assert expected[0][1] != pytest.approx(expected[1][1], abs=1e-3)
    encodings, inputs = tower_calls(engine, monkeypatch), tiny.watch_inputs(engine)
    decodings, calls = image_calls(engine, monkeypatch)
    assert_equal(tiny.results(engine, requests), expected)
    # Another family's processor sees a prompt's images together, so it gets SECOND again beside TALL.
    assert (len(decodings), len(calls)) == (3 if family in BATCHED_FAMILIES else 4, 3)
    assert (max(map(len, inputs)) > 2) == (family in BATCHED_FAMILIES)

    for is_evicted in (False, True):
        if is_evicted:
            engine._texts.prefixes.clear()
        drafts = [replace(request, drafts=(tokens,)) for request, (tokens, _) in zip(requests, expected, strict=True)]
        checked = tiny.results(engine, drafts)
        assert_equal(checked, expected)
        assert {answer.draft for answer in checked} == {0}
    assert len(encodings) == 3

    engine._texts.prefixes.clear()
    engine._vision.features.clear()
    later = [replace(request, prefix=tokens[:2]) for request, (tokens, _) in zip(requests, expected, strict=True)]
    assert_equal(tiny.results(engine, later), [(tokens[2:], logprobs[2:]) for tokens, logprobs in expected])
    assert len(encodings) == 6
    assert "failed" not in capsys.readouterr().err and engine.note == ""


def test_every_batched_family_is_tested_and_one_other():
    assert set(tiny_vision.FAMILIES) == BATCHED_FAMILIES | {"llava_next"}


@pytest.fixture(scope="module")
def qwen(tmp_path_factory):
    directory = tmp_path_factory.mktemp("qwen")
    return directory, *tiny_vision.save("qwen3_5", directory)


def test_later_questions_segments_and_checks_continue_from_the_images_state(qwen, monkeypatch):
    directory, made, processor, files = qwen
    engine = tiny.load(directory, processor=option(files))
    passes, decodings = (
        count_calls(engine._vision, "state", monkeypatch),
        count_calls(processor_module, "decode", monkeypatch),
    )
    first, second = ask(processor, "@Which?", FIRST), ask(processor, "@" + LONG, FIRST)
    tokens, logprobs = reference(made, processor, first)
    assert_equal(tiny.results(engine, [replace(first, segment_tokens=3)]), [(tokens[:3], logprobs[:3])])
    decoded = len(decodings)
    assert_equal(tiny.results(engine, [replace(first, prefix=tokens[:3])]), [(tokens[3:], logprobs[3:])])
    assert_equal(tiny.results(engine, [second]), [reference(made, processor, second)])
    assert tiny.results(engine, [replace(first, drafts=(tokens,))])[0].draft == 0
    assert (len(passes), len(decodings)) == (1, decoded)
    assert tiny.results(engine, [replace(first, images=(SECOND,), drafts=(tokens,))])[0].draft == -1


def test_without_room_for_states_texts_stay_equal(qwen, monkeypatch):
    directory, made, processor, files = qwen
    engine = tiny.load(directory, processor=option(files))
    engine._texts._capacity = replace(engine._texts._capacity, cache_bytes=lambda held: 1)
    encodings = tower_calls(engine, monkeypatch)
    requests = [ask(processor, text, image) for text in ("@Which?", "@Why?") for image in (FIRST, SECOND)]
    assert_equal(tiny.results(engine, requests), [reference(made, processor, request) for request in requests])
    assert len(encodings) == 2


def test_a_lease_processes_each_image_once_and_holds_few_pixels(qwen, monkeypatch):
    directory, _, processor, files = qwen
    items = [[ask(processor, text, noise(seed), count=3)] for text in ("@Which?", "@Why not?") for seed in range(5)]
    expected = tiny.answers(tiny.load(directory, processor=option(files)), items)
    monkeypatch.setattr(processor_module, "_AHEAD_BYTES", 1)
    engine, held = tiny.load(directory, processor=option(files)), []
    decodings, calls = image_calls(engine, monkeypatch)
    engine._network.base.model.visual.register_forward_pre_hook(lambda *_: held.append(len(decodings) - len(held)))
    assert tiny.answers(engine, items) == expected
    assert (len(decodings), len(calls), held) == (5, 5, [1] * 5)


def test_checks_pass_waiting_images_and_a_withdrawal_frees_pixels(qwen, monkeypatch):
    directory, _, processor, files = qwen
    monkeypatch.setattr(processor_module, "_AHEAD_BYTES", 1)
    engine = tiny.load(directory, processor=option(files))
    decodings, _ = image_calls(engine, monkeypatch)
    lease = Lease({seed: [ask(processor, "@?", noise(seed))] for seed in range(3)})
    lease.step(engine)
    assert not engine.has_room()
    lease.withdraw([seed for seed in range(3) if (noise(seed),) == decodings[0]])
    assert engine.has_room()
    lease.extend({3: [replace(ask(processor, "@?", TALL, count=1), drafts=((5,),))]})
    lease.step(engine)
    assert decodings[1:] == [(TALL,)]


@pytest.mark.parametrize("is_processor_short", [False, True])
def test_pixels_that_find_no_room_are_computed_again(is_processor_short, qwen, monkeypatch):
    directory, made, processor, files = qwen
    engine = tiny.load(directory, processor=option(files))
    decode = processor_module.decode

    def decode_alone(file):
        if engine._vision.processor._held:
            raise MemoryError
        return decode(file)

    monkeypatch.setattr(processor_module, *("decode", decode_alone) if is_processor_short else ("_MAX_HELD_BYTES", 0))
    _, calls = image_calls(engine, monkeypatch)
    request = ask(processor, "@ and @?", FIRST, TALL)
    assert_equal(tiny.results(engine, [request]), [reference(made, processor, request)])
    assert len(calls) == 4


@pytest.mark.parametrize("text", ["@Which?", "Without a batch: @"])
@pytest.mark.parametrize("running", [0, 1])
def test_a_full_gpu_frees_its_caches_and_fails_only_an_image_that_never_fits(text, running, qwen):
    directory, made, processor, files = qwen
    engine = tiny.load(directory, processor=option(files))
    engine.device = "cuda"
    tiny.results(engine, [ask(processor, "@?", FIRST)])
    tall_patches, shortages = 40, []

    def allocate(_, inputs):
        is_full = engine._vision.features.size_bytes or engine._texts.prefixes.size_bytes or engine._texts._active
        if is_full or len(inputs[0]) == tall_patches:
            shortages.append(len(inputs[0]))
            raise torch.OutOfMemoryError("CUDA out of memory")

    engine._network.base.model.visual.register_forward_pre_hook(allocate)
    others = [ask(processor, "No image", count=9)] * running
    fitting = [*others, ask(processor, text, SECOND)]
    assert_equal(tiny.results(engine, fitting), [reference(made, processor, request) for request in fitting])
    assert shortages

    *answers, failure = tiny.answers(engine, [[request] for request in (*fitting, ask(processor, text, TALL))])
    assert_equal([answer for (answer,) in answers], [reference(made, processor, request) for request in fitting])
    assert (failure.code, failure.cause) == (Code.UNSUPPORTED, "") and "max_pixels" in str(failure)
    assert 2 <= shortages.count(tall_patches) <= 3 and engine.batch_tokens.value == engine.batch_tokens.maximum


def test_a_long_pass_on_a_gpu_repeats_grouped_heads(monkeypatch):
    monkeypatch.setattr(products, "_MAX_QUADRATIC", 4)
    query, key, value = (torch.randn(1, heads, 5, 8) for heads in (6, 2, 2))
    attend = torch.nn.functional.scaled_dot_product_attention
    repeats = count_calls(torch.Tensor, "repeat_interleave", monkeypatch)
    with products.linear_memory_attention(torch.device("cuda"), 5):
        output = attend(query, key, value, is_causal=True, enable_gqa=True)
    assert len(repeats) == 2
    assert torch.allclose(output, attend(query, key, value, is_causal=True, enable_gqa=True), atol=1e-6)


def test_answers_arrive_between_images_and_the_tower_reports_progress(qwen, monkeypatch):
    directory, _, processor, files = qwen
    ticks, ticks_in_tower = [], []
    engine = tiny.Engine(tiny.Options(directory, "cpu", threads=1, processor=option(files)), lambda: ticks.append(1))
    tower = engine._network.base.model.visual
    tower.register_forward_pre_hook(lambda *_: ticks.clear())
    tower.register_forward_hook(lambda *_: ticks_in_tower.append(len(ticks)))
    lease = Lease({seed: [ask(processor, LONG * 4 + "@?", noise(seed), count=5)] for seed in range(4)})
    while not lease.step(engine):
        pass
    assert ticks_in_tower == [len(tower.blocks)]


@pytest.mark.skipif(not products._has_onednn(), reason="needs oneDNN")
def test_products_of_onednn_equal_plain_ones(qwen, monkeypatch):
    monkeypatch.setattr(products, "_MIN_WEIGHTS", 0)
    monkeypatch.setattr(products, "_MAX_SCORES", 0)
    attentions = count_calls(products, "_attention", monkeypatch)
    directory, made, processor, files = qwen
    engine = tiny.load(directory, processor=option(files, max_pixels=2048))
    request = ask(processor, "@" + LONG, noise(4, 48, 40))
    expected = reference(made, processor, request, size={"shortest_edge": 256, "longest_edge": 2048})
    assert_equal(tiny.results(engine, [request]), [expected])
    assert [query.shape[2] for query, _, _ in attentions] == [120, 120]


def test_adapter_changes_the_text_as_in_peft(qwen, tmp_path):
    directory, made, processor, files = qwen
    request = ask(processor, "@Which?", FIRST)
    torch.manual_seed(0)
    settings = peft.LoraConfig(target_modules=["q_proj", "qkv", "up_proj"], init_lora_weights=False)
    adapted = peft.get_peft_model(type(made).from_pretrained(directory), settings).eval()
    adapted.save_pretrained(tmp_path)
    expected = reference(adapted, processor, request)
    assert expected != reference(made, processor, request)
    engine = tiny.load(directory, processor=option(files), peft=tmp_path)
    assert_equal(tiny.results(engine, [request]), [expected])


def test_adapter_of_the_class_for_text_applies_too(qwen, tmp_path):
    directory, _, _, files = qwen
    settings = peft.LoraConfig(target_modules=["q_proj", "up_proj"], init_lora_weights=False)
    adapted = peft.get_peft_model(transformers.AutoModelForCausalLM.from_pretrained(directory), settings).eval()
    adapted.save_pretrained(tmp_path)
    engine = tiny.load(directory, processor=option(files), peft=tmp_path)
    tiny.assert_equals_plain(engine, adapted, [Loglikelihood(LONG, " this one")])


def test_option_changes_neither_the_digest_nor_scores_of_text(qwen):
    directory, made, _, files = qwen
    engine = tiny.load(directory, processor=option(files))
    assert engine.digest() == tiny.load(directory).digest()
    tiny.assert_equals_plain(engine, made, [Loglikelihood(LONG, choice) for choice in (" this", " that one")])


def test_prompt_gets_one_begin_token(qwen):
    directory, _, processor, files = qwen
    engine = tiny.load(directory, processor=option(files))
    plain, begun = (engine.tasks(ask(processor, text, FIRST))[0].tokens for text in ("@?", "<s>@?"))
    assert plain == begun and plain.count(tiny.BEGIN) == 1


def test_argument_overrides_the_processors_own_default(tmp_path):
    made, processor, files = tiny_vision.save("gemma3", tmp_path)
    arguments = {"do_pan_and_scan": True, "pan_and_scan_min_crop_size": 8}
    engine = tiny.load(tmp_path, processor=option(files, **arguments))
    request = ask(processor, "@ and @?", TALL, FIRST)
    expected = reference(made, processor, request, **arguments)
    assert expected != reference(made, processor, request)
    assert_equal(tiny.results(engine, [request]), [expected])
