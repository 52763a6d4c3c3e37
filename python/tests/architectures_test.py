"""Tiny random models of many architectures give the scores and texts of a plain forward pass."""

from dataclasses import replace

import pytest
import tiny
import transformers

from muster.engine.base.requests import Decoding, Generate, Loglikelihood
from muster.engine.scoring.probe import FORKS_IN_16_BITS

EXAMPLES = "Q: Which river is longest? A: The Nile, by most counts. Q: Which sea is saltiest? A: The Dead Sea. Q: "
SHORT = "Tell me which way the little boat went:"
# Two leases. The first has contexts within the window and beyond it; the second continues their prefixes.
LEASES = [
    [Loglikelihood(SHORT, choice) for choice in (" north", " not far at all", " nowhere")]
    + [Loglikelihood(EXAMPLES + "Where does the wind go when it stops? A:", c) for c in (" Home.", " Up and away", "?")]
    + [Loglikelihood(EXAMPLES + "Two and two? A: =", choice) for choice in "45"]
    + [Loglikelihood("Hi", " there")],
    [Loglikelihood(EXAMPLES + "Who is it? A:", " Me"), Loglikelihood(SHORT + " it", " sank")],
]
# One text crosses the window, one starts beyond it, and they end at different steps.
TEXTS = [
    Generate(context, (), count, Decoding(temperature=1.0, noise_seed=count))
    for context, count in ((EXAMPLES, 5), (EXAMPLES[: tiny.WINDOW - 4], 9), ("Hi", 7))
]
UNBATCHED = {"minimax", "recurrent_gemma", "rwkv"}  # They do not keep their state in transformers' standard cache.

MIXED = {"layer_types": ["sliding_attention", "full_attention"]}
LINEAR = {"layer_types": ["linear_attention", "full_attention"]}
LATENT = {"num_key_value_heads": 4}
LONG_ROPE = {"rope_type": "longrope", "short_factor": [1.0] * 4, "long_factor": [4.0] * 4}
# model_type, how work must be shared (a tree, forks of the cache, or not at all), and changes to the configuration.
CASES = [
    # Dense attention.
    ("apertus", "tree", {"max_position_embeddings": 65536}),  # Its default RoPE scaling assumes this length.
    ("arcee", "tree", {}),
    ("biogpt", "tree", {}),
    ("bloom", "fork", {}),
    ("codegen", "tree", {}),
    ("cohere", "tree", {}),
    ("falcon", "tree", {}),
    ("falcon", "fork", {"alibi": True}),
    ("gemma", "tree", {}),
    ("glm4", "tree", {}),
    ("gpt2", "tree", {}),
    ("gpt_bigcode", "tree", {}),
    ("gpt_neox", "tree", {}),
    ("gptj", "tree", {}),
    ("granite", "tree", {"logits_scaling": 3.0}),
    ("llama", "tree", {}),
    ("mpt", "fork", {}),
    ("nemotron", "tree", {}),
    ("olmo", "tree", {}),
    ("olmo2", "tree", {}),
    ("opt", "tree", {}),
    ("phi", "tree", {}),
    ("qwen2", "tree", {}),
    ("qwen3", "tree", {}),
    ("smollm3", "tree", {}),
    ("stablelm", "tree", {}),
    ("xglm", "tree", {}),
    # Frequencies that depend on the input's length.
    ("phi3", "tree", {"rope_parameters": LONG_ROPE, "original_max_position_embeddings": 112, "sliding_window": None}),
    # Sliding windows.
    ("cohere2", "tree", MIXED),
    ("exaone4", "tree", MIXED),
    ("gemma2", "tree", {"final_logit_softcapping": 2.0}),
    ("gemma3_text", "tree", MIXED),
    ("gemma4_text", "tree", MIXED),
    ("gpt_neo", "tree", {"attention_types": [[["global", "local"], 1]]}),
    ("mistral", "tree", {}),
    ("mistral", "fork", {"sliding_window": 8}),
    ("olmo3", "tree", MIXED),
    ("starcoder2", "tree", {}),
    # Mixtures of experts.
    ("deepseek_v2", "tree", LATENT),
    ("deepseek_v3", "tree", LATENT),
    ("glm4_moe", "tree", {}),
    ("gpt_oss", "tree", {}),
    ("granitemoe", "tree", {}),
    ("llama4_text", "tree", {"no_rope_layers": [1, 0], "floor_scale": 64}),
    ("minimax_m2", "tree", {}),
    ("mixtral", "tree", {}),
    ("olmoe", "tree", {}),
    ("qwen2_moe", "tree", {}),
    ("qwen3_moe", "tree", {}),
    # State-space, convolutional and recurrent layers.
    ("bamba", "fork", {"attn_layer_indices": [1]}),
    ("falcon_h1", "fork", {"mamba_d_ssm": 32}),
    ("falcon_mamba", "none", {}),
    ("granitemoehybrid", "fork", LINEAR),
    ("jamba", "none", {"attn_layer_period": 2, "attn_layer_offset": 1}),
    ("lfm2", "fork", {"layer_types": ["conv", "full_attention"]}),
    ("mamba", "none", {}),
    ("mamba2", "fork", {"num_heads": 8}),
    ("nemotron_h", "fork", {"layers_block_type": ["mamba", "attention", "moe"], "mamba_num_heads": 4}),
    ("recurrent_gemma", "none", {"block_types": ["recurrent", "attention"]}),
    ("rwkv", "fork", {}),
    # Linear attention.
    ("minimax", "none", LINEAR | {"block_size": 16}),
    ("qwen3_5_moe_text", "fork", LINEAR),
    ("qwen3_5_text", "fork", LINEAR),
    ("qwen3_next", "fork", LINEAR),
]


def check(made, directory, tokenizer_directory):
    made.save_pretrained(directory)
    engine = tiny.load(directory, tokenizer=tokenizer_directory)
    tiny.set_pass_size(engine, 48)
    for requests in LEASES:
        tiny.assert_equals_plain(engine, made, requests)
    return engine


def check_texts(engine, made):
    answers = tiny.results(engine, TEXTS)
    drafts = [replace(request, drafts=(answer.token_ids,)) for request, answer in zip(TEXTS, answers, strict=True)]
    for request, answer, checked in zip(TEXTS, answers, tiny.results(engine, drafts), strict=True):
        tiny.assert_text_equals_plain(engine, made, request, answer)
        assert (checked.draft, checked.logprobs) == (0, pytest.approx(answer.logprobs, abs=1e-3))


def sharing(engine):
    return "tree" if engine.scorer.packs else "fork" if engine._probe.allows_fork else "none"


@pytest.mark.parametrize(("model_type", "expected", "fields"), CASES, ids=[f"{c[0]}-{c[1]}" for c in CASES])
def test_equals_plain_pass(model_type, expected, fields, tmp_path, tokenizer_directory, capsys):
    made = tiny.model(model_type, **fields)
    engine = check(made, tmp_path, tokenizer_directory)
    if model_type != "minimax":  # With a linear first layer, transformers' own generate() differs from a plain pass.
        check_texts(engine, made)
    assert (engine._probe.footprint is None) == (model_type in UNBATCHED)
    assert "failed" not in capsys.readouterr().err
    assert sharing(engine) == expected
    assert engine.note == ""


def test_forks_in_16_bits_are_those_tested_here():
    assert FORKS_IN_16_BITS == {model_type for model_type, expected, _ in CASES if expected == "fork"}


@pytest.mark.parametrize(
    ("wrapper", "text", "fields", "vision"),
    [("gemma3", "gemma3_text", MIXED, "siglip_vision_model"), ("mistral3", "mistral", {}, "pixtral")],
)
def test_multimodal_wrapper(wrapper, text, fields, vision, tmp_path, tokenizer_directory):
    config = transformers.CONFIG_MAPPING[wrapper](
        text_config=tiny.config(text, **fields), vision_config=tiny.config(vision, image_size=32, patch_size=2)
    )
    made = tiny.from_config(config, transformers.AutoModelForImageTextToText)
    engine = check(made, tmp_path, tokenizer_directory)
    check_texts(engine, made)
    assert engine._probe.footprint
    assert engine.description.max_length == 512


def test_model_that_is_not_causal_shares_nothing_and_has_a_note(tmp_path, tokenizer_directory):
    engine = check(tiny.model("bert"), tmp_path, tokenizer_directory)
    assert sharing(engine) == "none"
    assert "later tokens" in engine.note
