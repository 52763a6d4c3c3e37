"""Both engines report, in the same words, what may make a score wrong."""

import json

import gguf
import peft
import pytest
import safetensors.torch
import tiny
import torch
from native_engine_test import ENGINE, answers, generation, results
from worker import Worker

from muster.engine import cli
from muster.engine.base.errors import EngineError
from muster.engine.base.requests import Loglikelihood, parse_protocol_request, parse_protocol_requests
from muster.engine.lease import Lease

MODULE = "model.layers.0.mlp.up_proj"


@pytest.fixture(scope="module")
def native():
    with Worker([ENGINE]) as worker:
        yield worker


def store(directory, tensors):
    path = directory / "model.safetensors"
    safetensors.torch.save_file(safetensors.torch.load(path.read_bytes()) | tensors, path, {"format": "pt"})


def common_note(native, directory):
    note = native.load(directory)["note"]
    assert tiny.load(directory).note == note
    return note


@pytest.mark.parametrize("name", [f"{MODULE}.bias", f"{MODULE}.weight_scale", "model.layers.1.self_attn.q_norm.weight"])
def test_an_unused_tensor_is_named(name, native, llama):
    store(llama, {name: torch.ones(1)})
    assert f"{name} are unused" in common_note(native, llama)


@pytest.mark.parametrize("family", ["llama", "gpt_neox", "gpt2", "mixtral"])
def test_unused_layers_are_named(family, native, tmp_path):
    tiny.save(tiny.model(family), tmp_path)
    assert common_note(native, tmp_path) == ""
    tiny.edit_json(tmp_path / "config.json", **{"n_layer" if family == "gpt2" else "num_hidden_layers": 1})
    assert ".1." in common_note(native, tmp_path)


def test_buffers_vision_towers_and_draft_heads_need_no_note(native, llama):
    names = ["model.layers.0.self_attn.rotary_emb.inv_freq", "vision_tower.a.weight", "mtp.fc.weight", "h.0.attn.bias"]
    store(llama, {name: torch.ones(1) for name in names})
    assert common_note(native, llama) == ""


@pytest.mark.parametrize("pickled", [False, True])
@pytest.mark.parametrize("dtype", [torch.float8_e4m3fn, torch.int8])
def test_weights_that_nothing_dequantizes_are_refused(dtype, pickled, llama):
    store(llama, {f"{MODULE}.weight": torch.ones(48, 32).to(dtype), f"{MODULE}.weight_scale": torch.ones(1)})
    if pickled:
        torch.save(safetensors.torch.load_file(llama / "model.safetensors"), llama / "pytorch_model.bin")
        (llama / "model.safetensors").unlink()
    with pytest.raises(EngineError, match=f"{MODULE}.weight is quantized"):
        tiny.load(llama)


def test_8_bit_floats_without_scales_are_the_weights(llama):
    made = tiny.model("llama")
    made.get_submodule(MODULE).weight.data.fill_(0.5)
    store(llama, {f"{MODULE}.weight": torch.full((48, 32), 0.5).to(torch.float8_e4m3fn)})
    tiny.assert_equals_plain(tiny.load(llama), made, [Loglikelihood("a", " b")])


def test_parts_of_an_adapter_that_have_no_effect(llama, tmp_path):
    lora, larger = tmp_path / "lora", tiny.tokenizer()
    peft.get_peft_model(tiny.model("llama"), peft.LoraConfig(target_modules=["q_proj", "up_proj"])).save_pretrained(
        lora
    )
    assert tiny.load(llama, peft=lora).note == ""
    tiny.edit_json(lora / "adapter_config.json", target_modules=["q_proj"], use_future=True)
    larger.add_tokens(["<new>"])
    larger.save_pretrained(lora)
    note = tiny.load(llama, peft=lora, tokenizer=lora).note
    for part in (f"{MODULE}.lora_A.weight are unused", "ignores use_future", "random embeddings"):
        assert part in note


def test_rope_factors_of_a_gguf_file_are_unused(tmp_path, monkeypatch):
    made, write_header = tiny.model("qwen2", vocab_size=261), gguf.GGUFWriter.write_header_to_file
    tiny.write_gguf(made, tmp_path / "plain.gguf")
    assert tiny.load(tmp_path, gguf_file="plain.gguf").note == ""

    def add_factors(writer):
        writer.add_tensor("rope_freqs.weight", torch.full((4,), 8.0).numpy())
        write_header(writer)

    monkeypatch.setattr(gguf.GGUFWriter, "write_header_to_file", add_factors)
    tiny.write_gguf(made, tmp_path / "scaled.gguf")
    assert "rope_freqs.weight are unused" in tiny.load(tmp_path, gguf_file="scaled.gguf").note


def test_an_unknown_rope_setting(llama):
    tiny.edit_json(llama / "config.json", rope_parameters={"rope_type": "default", "rope_theta": 1e4, "factr": 2})
    assert "factr" in tiny.load(llama).note


def test_an_old_mistral_tokenizer(native, tmp_path):
    tiny.save(tiny.model("mistral"), tmp_path)
    tiny.edit_json(tmp_path / "config.json", transformers_version="4.50.0")
    model = json.loads((tmp_path / "tokenizer.json").read_text())["model"]
    model["vocab"] |= {f"w{number}": number for number in range(260, 100_001)}
    tiny.edit_json(tmp_path / "tokenizer.json", model=model)
    assert "fix_mistral_regex" in common_note(native, tmp_path)


def test_both_engines_hash_an_input_alike(native, llama):
    requests = [["ab", "cd"], ["ab", "ce"], {"kind": "rolling", "text": "a" * 600}, generation(context="xy")]
    native.load(llama)
    expected = [answer["input_hash"] for answer in answers(native, requests)]
    engine, hashes = tiny.load(llama), {}
    lease = Lease({item: [parse_protocol_request(request)] for item, request in enumerate(requests)})
    while not lease.is_finished:
        hashes |= {answer.item: answer.input_hash for answer in lease.step(engine)}
    assert hashes == dict(enumerate(expected))
    assert len(set(expected)) == len(requests)


def test_a_prompt_is_cut_from_one_token_too_many(native, llama):
    # The model has 512 positions. The tokenizer adds one token, and each letter is another.
    requests = [["a" * 511, "b"], ["a" * 512, "b"], {"kind": "rolling", "text": "a" * 600}]
    requests += [generation(context="a" * length, max_gen_toks=2) for length in (509, 510)]
    native.load(llama)
    assert [answer["cut_to"] for answer in answers(native, requests)] == [0, 512, 0, 0, 512]
    engine, cut = tiny.load(llama), set()
    lease = Lease({item: [parse_protocol_request(request)] for item, request in enumerate(requests)})
    while not lease.is_finished:
        cut |= {answer.item for answer in lease.step(engine) if answer.is_cut}
    assert cut == {1, 4}


def test_a_null_context_is_that_of_the_previous_pair() -> None:
    parsed = parse_protocol_requests([["a", "1"], [None, "2"], ["b", "3"], [None, "4"]])
    assert parsed == [Loglikelihood(*pair) for pair in ("a1", "a2", "b3", "b4")]


def test_suppressed_tokens_give_the_text_of_transformers(native, llama):
    native.load(llama)
    (free,) = results(native, [generation()])
    banned = [*free["token_ids"], tiny.END]
    prompt = torch.tensor([tiny.tokenizer().encode(generation()["context"])])
    expected = tiny.model("llama").generate(prompt, max_new_tokens=16, do_sample=False, suppress_tokens=banned)
    (answer,) = results(native, [generation(suppressed_tokens=banned, drafts=[free["token_ids"]])])
    assert (answer["token_ids"], answer["draft"]) == (expected[0, -16:].tolist(), -1)


@pytest.mark.parametrize("has_config", [False, True])
def test_a_separate_tokenizer_gives_one_digest_and_score(has_config, native, llama, tokenizer_directory, tmp_path):
    other = tiny.save(tiny.model("gpt_neox"), tmp_path / "other") if has_config else tokenizer_directory
    (llama / "tokenizer.json").unlink()
    native.load(llama, tokenizer=str(other))
    (answer,), engine = answers(native, [["a", " b"]]), tiny.load(llama, tokenizer=other)
    (score,) = tiny.results(engine, [Loglikelihood("a", " b")])
    assert answer["model_digest"] == engine.digest()
    assert answer["results"][0][0] == pytest.approx(score.loglikelihood, abs=3e-4)


def test_installed_packages(capsys):
    assert cli.run(["installed", "huggingface-hub", "no-such-package"]) == 0
    assert json.loads(capsys.readouterr().out) == {"huggingface-hub": True, "no-such-package": False}
