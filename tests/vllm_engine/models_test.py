"""A pretrained model, other families, tokenizers and quantized checkpoints."""

from pathlib import Path
from typing import Any

import pytest
import safetensors.torch
import tiny
import torch

from muster.engine.scoring.probe import PROBE_TEXT
from tests.vllm_engine.engines import PYTHIA, STORY, Engine, Vllm, assert_same, generation, varied_generations

Tensors = dict[str, torch.Tensor]
GROUP = 128
FORMATS: dict[str, dict[str, object]] = {
    "awq": {"bits": 4, "group_size": GROUP, "zero_point": True, "version": "gemm"},
    "gptq": {"bits": 4, "group_size": GROUP, "sym": True, "desc_act": False},
    "fp8": {"activation_scheme": "dynamic", "weight_block_size": [GROUP, GROUP]},
    "modelopt": {"quant_algo": "NVFP4", "group_size": 16, "ignore": ["lm_head"], "producer": {"name": "modelopt"}},
}


def test_sampled_tokens_equal_the_native_engines_except_at_near_ties(vllm: Vllm, native: Engine) -> None:
    vllm.start(PYTHIA)
    native.start(PYTHIA)
    requests = varied_generations(32, 64)
    ours, theirs = ([result["token_ids"] for result in engine.results(requests)] for engine in (vllm, native))
    equal = sum(one == other for one, other in zip(ours, theirs, strict=True))
    print(f"{equal} of {len(ours)} texts with {sum(map(len, ours))} tokens are equal; {vllm.ready['tolerance']=}")
    assert equal >= 28
    for checker, drafts in ((native, ours), (vllm, theirs)):
        checks = [request | {"drafts": [draft]} for request, draft in zip(requests, drafts, strict=True)]
        assert [result["draft"] for result in checker.results(checks)] == [0] * len(requests)


def test_the_text_part_of_a_multimodal_model(vllm: Vllm, tmp_path: Path) -> None:
    text = tiny.config("gemma3_text", head_dim=32, layer_types=["sliding_attention", "full_attention"])
    vision = tiny.config("siglip_vision_model", image_size=32, vision_use_head=False)
    tiny.save(tiny.model("gemma3", text_config=text, vision_config=vision, mm_tokens_per_image=4), tmp_path)
    vllm.start(tmp_path)
    with Engine() as transformers:
        transformers.start(tmp_path)
        assert_same(vllm, transformers, [[STORY * 2, STORY], generation()])


def test_the_reference_has_gemma_2s_attention_cap(vllm: Vllm, tmp_path: Path) -> None:
    tiny.save(tiny.model("gemma2", head_dim=32, query_pre_attn_scalar=1, attn_logit_softcapping=0.5), tmp_path)
    vllm.start(tmp_path)


def test_mistral(vllm: Vllm, native: Engine, tmp_path: Path) -> None:
    """It has a window, and a tokenizer file that only a package of vLLM's environment would read."""
    tiny.save(tiny.model("mistral", head_dim=32), tmp_path)
    (tmp_path / "tekken.json").write_text("{}")
    vllm.start(tmp_path)
    native.start(tmp_path)
    assert_same(vllm, native, [[STORY * 2, STORY], generation()])


def test_a_byte_level_vocabulary_that_declares_the_llama_tokenizer(vllm: Vllm, llama: Path) -> None:
    tiny.edit_json(llama / "tokenizer_config.json", tokenizer_class="LlamaTokenizerFast")
    vllm.start(llama)
    assert vllm.results([["Once", " upon a time"]])[0][2] == len(" upon a time")


@pytest.fixture(scope="module")
def trained() -> Any:
    """The self-check refuses a quantized model that only guesses."""
    torch.manual_seed(0)
    sizes = {"hidden_size": GROUP, "intermediate_size": GROUP, "head_dim": 32, "num_key_value_heads": 4}
    model, tokens = tiny.model("llama", **sizes), torch.tensor([tiny.tokenizer().encode(PROBE_TEXT[:320])])
    optimizer = torch.optim.Adam(model.parameters(), 0.003)
    for _ in range(15):
        optimizer.zero_grad()
        model(tokens, labels=tokens).loss.backward()
        optimizer.step()
    return model.bfloat16()


def pack(levels: torch.Tensor, order: tuple[int, ...] = tuple(range(8))) -> torch.Tensor:
    return (levels.long().reshape(len(levels), -1, 8)[..., order] << torch.arange(0, 32, 4)).sum(-1).int()


def quantize_nvfp4(weight: torch.Tensor) -> tuple[Tensors, torch.Tensor]:
    """4-bit floats, with an 8-bit scale for each 16 of them."""
    magnitudes = torch.tensor([0, 0.5, 1, 1.5, 2, 3, 4, 6])
    values, groups, unit = torch.cat([magnitudes, -magnitudes]), weight.float().unflatten(1, (-1, 16)), 2**-8
    stored = (groups.abs().amax(2) / 6 / unit).to(torch.float8_e4m3fn)
    scales = stored.float()[..., None] * unit
    codes = ((groups / scales)[..., None] - values).abs().argmin(3)
    tensors = {"weight": (codes[..., ::2] | codes[..., 1::2] << 4).flatten(1).byte(), "weight_scale": stored}
    tensors |= {"weight_scale_2": torch.tensor(unit), "input_scale": torch.tensor(2**-4)}
    return tensors, (values[codes] * scales).flatten(1)


def quantize(weight: torch.Tensor, method: str) -> tuple[Tensors, torch.Tensor]:
    """The stored tensors of a layer with one group, and the weight that they represent."""
    if method == "modelopt":
        return quantize_nvfp4(weight)
    if method == "fp8":
        scale = weight.abs().max().float().reshape(1, 1) / 448
        stored = (weight / scale).to(torch.float8_e4m3fn)
        return {"weight": stored, "weight_scale_inv": scale}, stored.float() * scale
    scales = weight.abs().amax(1, keepdim=True) / 7
    levels, zeros = (weight / scales).round() + 8, torch.full((1, GROUP), 8)
    if method == "awq":
        tensors = {"qweight": pack(levels.T, (0, 2, 4, 6, 1, 3, 5, 7)), "qzeros": pack(zeros)}
    else:
        tensors = {"qweight": pack(levels).T, "qzeros": pack(zeros - 1), "g_idx": torch.zeros(GROUP).int()}
    return tensors | {"scales": scales.T}, (levels - 8) * scales


def save_quantized(model: Any, method: str, folder: Path) -> tuple[Path, Path]:
    """Returns the quantized checkpoint, and an ordinary one with the same values."""
    packed, plain = model.state_dict(), model.state_dict()
    for name in [name for name in plain if name.endswith("_proj.weight")]:
        tensors, plain[name] = quantize(packed.pop(name), method)
        packed |= {name.removesuffix("weight") + part: tensor.contiguous() for part, tensor in tensors.items()}
    for name, tensors in (("packed", packed), ("plain", plain)):
        safetensors.torch.save_file(tensors, tiny.save(model, folder / name) / "model.safetensors")
    tiny.edit_json(folder / "packed/config.json", quantization_config={"quant_method": method} | FORMATS[method])
    return folder / "packed", folder / "plain"


@pytest.mark.parametrize("method", FORMATS)
def test_quantized_checkpoints(vllm: Vllm, native: Engine, trained: Any, tmp_path: Path, method: str) -> None:
    packed, plain = save_quantized(trained, method, tmp_path)
    assert "use dtype=bfloat16" in vllm.load(packed, dtype="float32")["message"]
    vllm.start(packed, dtype="bfloat16")
    assert ("not compared with transformers" in vllm.ready["note"]) == (method != "fp8")
    assert ("16-bit activations" in vllm.ready["note"]) == (method == "modelopt")
    assert vllm.ready["memory_bytes"] == (packed / "model.safetensors").stat().st_size + (1 << 30)
    assert 0.01 < vllm.ready["tolerance"] < 1
    native.start(plain)
    requests = [[STORY[:end], STORY[end]] for end in (5, 17, 40, 90)]
    found, expected = ([result[0] for result in engine.results(requests)] for engine in (vllm, native))
    assert found == pytest.approx(expected, abs=2 * vllm.ready["tolerance"])  # It applies per 1 + tokens.


@pytest.mark.parametrize(("method", "words"), [("fp8", "differ from transformers'"), ("awq", "rounding noise")])
def test_a_noisy_kernel_is_refused(vllm: Vllm, trained: Any, tmp_path: Path, method: str, words: str) -> None:
    packed, _ = save_quantized(trained, method, tmp_path)
    (vllm.controls / "noise").touch()
    assert words in vllm.load(packed, dtype="bfloat16")["message"]


def test_a_checkpoint_cannot_choose_an_fp8_cache(vllm: Vllm, trained: Any, tmp_path: Path) -> None:
    packed, _ = save_quantized(trained, "fp8", tmp_path)
    settings = FORMATS["fp8"] | {"quant_method": "fp8", "kv_cache_scheme": {"type": "float", "num_bits": 8}}
    tiny.edit_json(packed / "config.json", quantization_config=settings)
    vllm.start(packed, dtype="bfloat16")
    assert vllm.take_records("cache_dtypes")[-1] == "bfloat16"


def test_damaged_quantized_checkpoints(vllm: Vllm, trained: Any, tmp_path: Path) -> None:
    packed, _ = save_quantized(trained, "awq", tmp_path)
    tensors = safetensors.torch.load((packed / "model.safetensors").read_bytes())
    scrambled = {name: tensor.flip(0) if "qweight" in name else tensor for name, tensor in tensors.items()}
    del tensors["model.layers.1.mlp.down_proj.scales"]
    for damaged, words in ((scrambled, "hardly better than chance"), (tensors, "down_proj.scales")):
        safetensors.torch.save_file(damaged, packed / "model.safetensors")
        assert words in vllm.load(packed, dtype="bfloat16")["message"]
