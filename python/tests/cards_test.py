"""The engine's GPU code, run on a CPU with stand-in cards and injected faults."""

import json
from dataclasses import replace
from types import SimpleNamespace

import pytest
import safetensors.torch
import tiny
import torch
import transformers
from transformers.integrations import accelerate

from muster.engine import cli, self_check
from muster.engine import engine as engine_module
from muster.engine.base.cgroups import free_memory
from muster.engine.base.errors import Code, EngineError
from muster.engine.base.options import Options
from muster.engine.base.requests import Decoding, Generate, Loglikelihood
from muster.engine.generation import batch, continuation, sampling
from muster.engine.model import cards, description, devices, weights
from muster.engine.scoring import network

GB = 10**9
ITEMS = [[Loglikelihood("One, two,", " three")], [Generate("One", (), 4, Decoding())]]


@pytest.fixture
def as_gpu(monkeypatch):
    """The engine takes the CPU for a GPU."""
    load = engine_module.load_model
    monkeypatch.setattr(engine_module, "load_model", lambda *arguments: replace(load(*arguments), device="cuda"))


@pytest.fixture
def four_cards(monkeypatch):
    """An old card, a full one, and two with 20 and 22 GB free."""

    def try_kernel(device):
        if device.index in (0, 1):
            raise RuntimeError(["CUDA error: no kernel image\nAdvice", "CUDA error: out of memory"][device.index])

    def properties(index):
        sizes = {"total_memory": 24 * GB, "is_integrated": 0}
        return SimpleNamespace(name=f"Card {index}", major=6 + index, minor=1, uuid=index, **sizes)

    monkeypatch.setattr(cards, "try_kernel", try_kernel)
    monkeypatch.setattr(torch.cuda, "is_available", lambda: True)
    monkeypatch.setattr(torch.cuda, "device_count", lambda: 4)
    monkeypatch.setattr(torch.cuda, "get_device_properties", properties)
    monkeypatch.setattr(torch.cuda, "mem_get_info", lambda device: ((16 + 2 * device.index) * GB, 24 * GB))


def test_old_and_full_cards_are_named_and_skipped(four_cards, capsys):
    assert cli.run(["cards"]) == 0
    problems = [card["problem"] for card in json.loads(capsys.readouterr().out)["cards"]]
    assert problems == ["CUDA error: no kernel image (compute capability 6.1)", "its memory is full", "", ""]
    assert devices.gpu_placement(10 * GB, devices.free_gpu_bytes()) == {"device_map": {"": 3}}
    assert list(devices.gpu_placement(30 * GB, devices.free_gpu_bytes())["max_memory"]) == [2, 3]


@pytest.mark.parametrize("free_gb", [(60, 30), (30, 60), (48, 48), (24, 24, 24, 24), (73, 3), (11,) * 8])
@pytest.mark.parametrize("method", [None, "compressed-tensors"])
def test_a_model_is_spread_in_proportion_to_the_room(free_gb, method, llama, monkeypatch):
    sizes = {"hidden_size": 5120, "intermediate_size": 25600, "num_hidden_layers": 64, "num_attention_heads": 64}
    config = transformers.Qwen3Config(num_key_value_heads=8, **sizes)  # Qwen3-32B
    with torch.device("meta"):
        model = transformers.AutoModelForCausalLM.from_config(config, dtype=torch.bfloat16)
    config.quantization_config = method and {"quant_method": method}
    counts = {"parameters": model.num_parameters(), "block_parameters": description.largest_block(model)}
    described = replace(description.describe(Options(model=llama, dtype="bfloat16")), config=config, **counts)
    monkeypatch.setattr(accelerate, "get_max_memory", dict)
    placement = weights.placement_for(described, [free * GB for free in free_gb])
    assert isinstance(placement["device_map"], dict) == bool(method)
    places = accelerate._get_device_map(model, placement["device_map"], placement.get("max_memory"), None)
    assert set(places.values()) <= set(range(len(free_gb)))
    part_bytes, _ = accelerate.compute_module_sizes(model)
    for card, free in enumerate(free_gb):
        used = sum(part_bytes[name] for name, place in places.items() if place == card) / GB
        assert used < min(free - 0.75, 65.5 * free / sum(free_gb) + 3)


def test_copies_between_cards_are_checked_in_both_directions(monkeypatch):
    def copy(tensor, target):
        moved = tensor * ((getattr(tensor, "card", None), target.index) != (2, 1))
        moved.card = target.index
        return moved

    monkeypatch.setattr(torch.Tensor, "to", copy)
    gpus = [torch.device("cuda", index) for index in range(3)]
    self_check.check_copies(gpus[:2])
    with pytest.raises(EngineError, match="copies from cuda:2 to cuda:1 are corrupt"):
        self_check.check_copies(gpus)


def test_falling_back_to_the_cpu_gives_a_note(llama, monkeypatch):
    monkeypatch.setattr(devices, "has_gpu", lambda: True)
    monkeypatch.setattr(cards, "list_cards", lambda: {"problem": "", "cards": [{"name": "T4", "problem": "too old"}]})
    assert tiny.load(llama, device="auto").note == "computing on the CPU: T4: too old"


def test_cache_follows_the_fullest_card(four_cards, monkeypatch):
    monkeypatch.setattr(torch.cuda, "mem_get_info", lambda device: ((3 + 5 * device.index) * GB, 24 * GB))
    monkeypatch.setattr(torch.cuda, "memory_reserved", lambda _: 11 * GB)
    monkeypatch.setattr(torch.cuda, "memory_allocated", lambda _: 10 * GB)
    assert devices.cache_bytes([torch.device("cuda", 0), torch.device("cuda", 1)], held=2 * GB) == 7 * GB


def test_free_memory_obeys_a_parent_cgroup(tmp_path):
    (tmp_path / "self").mkdir()
    (tmp_path / "meminfo").write_text("MemFree: 1 kB\nMemAvailable:   9 kB\n")
    assert free_memory(tmp_path, tmp_path) == 9216
    (tmp_path / "self/cgroup").write_text("0::/job\n")
    (tmp_path / "memory.max").write_text("5000\n")
    (tmp_path / "memory.stat").write_text("anon 1000\nfile 3000\nfile_mapped 500\nanon_thp 7\n")
    assert free_memory(tmp_path, tmp_path) == 3500


@pytest.mark.parametrize(
    ("model_type", "options"),
    [
        ("llama", {"max_length": 5}),
        ("llama", {"dtype": "float16", "max_length": 16}),
        ("gpt_oss", {"dtype": "bfloat16"}),
        ("qwen3_5_text", {"dtype": "bfloat16"}),
        ("bert", {}),
    ],
)
def test_a_sound_device_passes_the_self_check(model_type, options, as_gpu, tmp_path, tokenizer_directory):
    fields = {"layer_types": ["linear_attention", "full_attention"]} if model_type == "qwen3_5_text" else {}
    tiny.model(model_type, **fields).save_pretrained(tmp_path)
    engine = tiny.load(tmp_path, tokenizer=tokenizer_directory, **options)
    assert "-cuda-" in engine.numeric_class
    assert ("dtype=bfloat16 is faster" in engine.note) == ("dtype" not in options)
    assert engine.capacity()[0] == (1 if model_type == "bert" or "max_length" in options else 256)


@pytest.mark.parametrize(
    ("owner", "name", "fault", "message"),
    [
        (torch.nn.functional, "linear", lambda f, x, *rest: f(x if x.itemsize == 8 else x * 1.001, *rest), "products"),
        (torch.nn.functional, "silu", lambda f, x: f(x) + torch.randn_like(x), "identical passes"),
        (network, "token_scores", lambda f, logits, *rest: f(logits * 1.01, *rest), "scores differ"),
        (sampling, "gumbel_noise", lambda f, steps, tokens: f(steps, tokens + 1), "sampling chooses"),
        (batch, "advance", lambda f, rows, logits: f(rows, logits.flip(0)), "of generated tokens differ"),
        (continuation, "choose", lambda f, steps, logits: f(steps[::-1], logits), r"\d generated tokens differ"),
        (continuation.Continuation, "check", lambda f, row, logits: f(row, logits.flip(0)), "rejects its own"),
    ],
    ids=["products", "noisy kernel", "scores", "noise", "rows", "settings", "drafts"],
)
def test_a_faulty_device_fails_the_load(owner, name, fault, message, as_gpu, llama, monkeypatch):
    sound = getattr(owner, name)
    monkeypatch.setattr(owner, name, lambda *arguments: fault(sound, *arguments))
    with pytest.raises(EngineError, match=f"^the self-check failed: .*{message}") as failure:
        tiny.load(llama)
    assert failure.value.code is Code.FAILED


@pytest.mark.parametrize(
    ("error", "message"),
    [
        (RuntimeError("CUDA error: unknown error\nAdvice"), "the GPU has stopped working: CUDA error: unknown error"),
        (torch.OutOfMemoryError("CUDA out of memory"), "the GPU is out of memory even for one request"),
    ],
)
def test_a_lost_or_full_card_is_a_gpu_fault(error, message, as_gpu, llama, monkeypatch):
    def fail(*_):
        raise error

    engine = tiny.load(llama)
    monkeypatch.setattr(cards, "try_kernel", fail)
    with engine._network.embeddings.register_forward_pre_hook(fail):
        assert [(str(one), one.cause) for one in tiny.answers(engine, ITEMS)] == [(message, "gpu fault")] * 2
    assert [outcome[0].tokens for outcome in tiny.answers(engine, ITEMS)] == [6, 4]


def test_fp8_is_unpacked_even_on_a_card_that_has_it(llama, monkeypatch):
    made, stored = tiny.model("llama"), {}
    for name, weight in made.state_dict().items():
        stored[name] = weight
        if name.endswith("proj.weight"):
            stored[name] = (4 * weight).to(torch.float8_e4m3fn)
            stored[name + "_scale_inv"] = torch.full([size // 16 for size in weight.shape], 0.25)
            weight.copy_(stored[name].float() / 4)
    safetensors.torch.save_file(stored, llama / "model.safetensors")
    tiny.edit_json(llama / "config.json", quantization_config={"quant_method": "fp8", "weight_block_size": [16, 16]})
    card = SimpleNamespace(is_available=lambda: True, get_device_capability=lambda: (9, 0))
    with_card = SimpleNamespace(**vars(torch) | {"cuda": card})
    monkeypatch.setattr("transformers.quantizers.quantizer_finegrained_fp8.torch", with_card)
    engine = tiny.load(llama)
    tiny.assert_equals_plain(engine, made, ITEMS[0])
    assert engine.description.weight_bytes == sum(one.nbytes for one in engine._network.model.parameters())


@pytest.mark.parametrize(("dtype", "tolerance"), [("float32", 1e-4), ("bfloat16", 0.1), ("float16", 0.1)])
def test_mxfp4_is_sized_as_it_is_loaded(dtype, tolerance, tmp_path):
    made, stored = tiny.model("gpt_oss", intermediate_size=32), {}
    values = torch.tensor([0, 0.5, 1, 1.5, 2, 3, 4, 6])
    for name, weight in made.state_dict().items():
        if not name.endswith("_proj"):
            stored[name] = weight
            continue
        codes = torch.randint(16, weight.mT.shape)
        weight.copy_(torch.cat([values, -values])[codes].mT / 16)
        stored[name + "_blocks"] = (codes[..., ::2] + 16 * codes[..., 1::2]).to(torch.uint8)[:, :, None]
        stored[name + "_scales"] = torch.full((*codes.shape[:2], 1), 127 - 4, dtype=torch.uint8)
    safetensors.torch.save_file(stored, tiny.save(made, tmp_path) / "model.safetensors")
    tiny.edit_json(tmp_path / "config.json", quantization_config={"quant_method": "mxfp4"})
    engine = tiny.load(tmp_path, dtype=dtype)
    tiny.assert_equals_plain(engine, made, ITEMS[0], tolerance)
    loaded = sum(one.nbytes for one in engine._network.model.parameters())
    assert engine.description.weight_bytes == pytest.approx(loaded, rel=0.01)
