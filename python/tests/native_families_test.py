"""The native engine gives transformers' scores and model digest for a tiny random model of every family."""

import json
import os
import re
import subprocess
from pathlib import Path

import pytest
import safetensors.torch
import tiny
import torch
import transformers
from worker import Worker

from muster.engine.base.options import Options
from muster.engine.base.requests import Loglikelihood
from muster.engine.model.description import describe
from muster.engine.model.digest import model_digest

ENGINE = Path(os.environ.get("MUSTER_BIN", tiny.ROOT / "build/release/bin")) / "muster-engine"

# One token per byte. The inputs are shorter and longer than WINDOW, and one of them is exactly ORIGINAL long.
WINDOW, ORIGINAL = 11, 40
TEXT = "Q: Which river is longest? A: The Nile, by most counts. Q: Which sea is saltiest? A: The Dead Sea. Q: And now?"
REQUESTS = [
    Loglikelihood("Hi", " there"),
    *(Loglikelihood("x" + TEXT[: ORIGINAL - shorter] + "y", "es") for shorter in (3, 4, 5)),
    *(Loglikelihood(TEXT, choice) for choice in (" A", " A: Up and away", " Nowhere at all, if you ask the wind.")),
]

# No size is a multiple of 16. Fields that a case omits have the defaults of the family's class.
TOKENS = {"vocab_size": 267, "pad_token_id": 0, "bos_token_id": tiny.BEGIN, "eos_token_id": tiny.END}
SIZES = TOKENS | {"hidden_size": 60, "intermediate_size": 50, "num_hidden_layers": 2, "num_attention_heads": 6}
GROUPED = SIZES | {"num_key_value_heads": 2}
WIDE = GROUPED | {"head_dim": 14}
NEOX = SIZES | {"hidden_size": 72, "num_attention_heads": 3}
GPT2 = TOKENS | {"n_embd": 60, "n_layer": 2, "n_head": 6}
GEMMA = WIDE | {"sliding_window": WINDOW, "query_pre_attn_scalar": 9}
GEMMA3 = GEMMA | {"num_hidden_layers": 3, "sliding_window_pattern": 2}
OLMO3 = GROUPED | {"num_hidden_layers": 4, "sliding_window": WINDOW}
QWEN_MOE = WIDE | {"num_experts": 5, "num_experts_per_tok": 3, "moe_intermediate_size": 22}
QWEN35 = GROUPED | {"head_dim": 24, "num_hidden_layers": 4, "linear_key_head_dim": 10, "linear_value_head_dim": 18}
QWEN35 |= {"linear_num_key_heads": 2, "linear_num_value_heads": 6}

BIAS, TIED = {"attention_bias": True}, {"tie_word_embeddings": True}
WINDOWS = {"use_sliding_window": True, "sliding_window": WINDOW}
LINEAR = {"rope_type": "linear", "factor": 3.0}
LLAMA3 = {"rope_type": "llama3", "factor": 8.0, "low_freq_factor": 1.0, "high_freq_factor": 4.0}
LLAMA3 |= {"original_max_position_embeddings": 64}
YARN = {"rope_type": "yarn", "factor": 4.0, "original_max_position_embeddings": 200}
TUNED_YARN = YARN | {"beta_fast": 8, "beta_slow": 2, "truncate": False, "mscale": 2.0, "mscale_all_dim": 0.5}
LONG_ROPE = {"type": "longrope", "short_factor": [1.0, 1.2, 1.5], "long_factor": [1.5, 4.0, 9.0]}
MROPE = {"rope_type": "default", "rope_theta": 300.0, "partial_rotary_factor": 0.5, "mrope_section": [2, 2, 2]}
SIGLIP = {"hidden_size": 8, "intermediate_size": 8, "num_hidden_layers": 1, "num_attention_heads": 1, "image_size": 32}
QWEN_VISION = {"depth": 1, "hidden_size": 8, "intermediate_size": 8, "num_heads": 1, "out_hidden_size": 60}

F32, F16, BF16 = torch.float32, torch.float16, torch.bfloat16
# model_type, variant, the file's dtype and config.json. The variant "in memory" stores the weights under the names
# of transformers' modules instead of those of the Hub's checkpoints; experts are then stacked.
CASES = [
    ("llama", "plain", F32, SIZES),
    ("llama", "biases", F16, WIDE | BIAS | TIED | {"mlp_bias": True, "rms_norm_eps": 0.01}),
    ("llama", "linear", BF16, GROUPED | {"rope_scaling": LINEAR, "rope_theta": 500}),
    ("llama", "llama3", BF16, WIDE | {"rope_scaling": LLAMA3, "rope_theta": 500.0}),
    ("llama", "yarn", F32, WIDE | {"rope_scaling": YARN}),
    ("llama", "tuned yarn", F32, WIDE | {"rope_parameters": TUNED_YARN | {"rope_theta": 100.0}}),
    ("gpt_neox", "plain", F16, NEOX),
    ("gpt_neox", "serial", F32, NEOX | {"use_parallel_residual": False, "attention_bias": False, "rotary_pct": 1.0}),
    ("gpt_neox", "yarn", BF16, NEOX | {"rope_scaling": YARN, "rotary_pct": 0.5}),
    ("gpt2", "plain", F32, GPT2),
    ("gpt2", "unscaled", F16, GPT2 | {"n_inner": 50, "scale_attn_weights": False, "activation_function": "gelu"}),
    ("gpt2", "untied", BF16, GPT2 | {"tie_word_embeddings": False, "n_positions": 200}),
    ("qwen2", "plain", BF16, GROUPED | {"sliding_window": WINDOW, "max_window_layers": 0}),
    ("qwen2", "windows", F32, GROUPED | TIED | WINDOWS | {"max_window_layers": 1, "rope_scaling": YARN}),
    ("qwen3", "plain", BF16, WIDE | {"hidden_size": 62}),
    ("qwen3", "windows", F16, WIDE | BIAS | WINDOWS | {"layer_types": ["sliding_attention", "full_attention"]}),
    ("mistral", "plain", BF16, WIDE | {"sliding_window": None}),
    ("mistral", "windows", F32, GROUPED | {"sliding_window": WINDOW}),
    ("gemma2", "plain", BF16, GEMMA),
    ("gemma2", "low caps", F32, GEMMA | BIAS | {"attn_logit_softcapping": 1.5, "final_logit_softcapping": 2.0}),
    ("gemma2", "no caps", F16, GEMMA | {"attn_logit_softcapping": None, "final_logit_softcapping": None}),
    ("gemma3_text", "plain", BF16, GEMMA | {"num_hidden_layers": 6}),
    ("gemma3_text", "ropes", F32, GEMMA3 | {"rope_scaling": LINEAR, "rope_theta": 900, "rope_local_base_freq": 50}),
    ("gemma3_text", "caps", F16, GEMMA3 | {"attn_logit_softcapping": 1.5, "final_logit_softcapping": 2.0}),
    ("gemma3", "plain", BF16, {"text_config": GEMMA3 | {"final_logit_softcapping": 2.0}, "vision_config": SIGLIP}),
    ("gemma3", "untied", F32, {"text_config": GEMMA3, "vision_config": SIGLIP, "tie_word_embeddings": False}),
    ("gemma3", "in memory", F32, {"text_config": GEMMA3 | {"rope_scaling": LINEAR}, "vision_config": SIGLIP}),
    ("phi3", "windows", F16, GROUPED | {"sliding_window": WINDOW}),
    (
        "phi3",
        "longrope",
        BF16,
        GROUPED
        | {"rope_scaling": LONG_ROPE, "partial_rotary_factor": 0.6, "original_max_position_embeddings": ORIGINAL},
    ),
    ("olmo2", "plain", F32, SIZES),
    ("olmo2", "grouped", BF16, GROUPED | BIAS),
    ("olmo3", "plain", F16, OLMO3),
    ("olmo3", "yarn", BF16, OLMO3 | {"rope_scaling": YARN | {"attention_factor": 1.3}, "rope_theta": 700}),
    ("smollm3", "plain", BF16, GROUPED | {"num_hidden_layers": 4}),
    ("smollm3", "windows", F32, GROUPED | BIAS | WINDOWS | {"no_rope_layers": [0, 1], "mlp_bias": True}),
    ("qwen3_moe", "plain", BF16, QWEN_MOE | {"norm_topk_prob": True}),
    (
        "qwen3_moe",
        "dense layers",
        F32,
        QWEN_MOE | {"num_hidden_layers": 4, "decoder_sparse_step": 2, "mlp_only_layers": [1]},
    ),
    ("qwen3_moe", "in memory", F16, QWEN_MOE | WINDOWS),
    ("mixtral", "plain", BF16, GROUPED),
    ("mixtral", "in memory", F32, GROUPED | {"num_local_experts": 3, "sliding_window": WINDOW}),
    ("qwen3_5_text", "plain", F32, QWEN35),
    ("qwen3_5_text", "biases", F16, QWEN35 | BIAS | {"full_attention_interval": 2, "linear_conv_kernel_dim": 3}),
    ("qwen3_5", "plain", BF16, {"text_config": QWEN35 | {"rope_parameters": MROPE}, "vision_config": QWEN_VISION}),
    ("qwen3_5", "tied", F32, TIED | {"text_config": QWEN35 | TIED, "vision_config": QWEN_VISION}),
]


def write_model(directory, config, dtype, in_memory):
    """Returns the text of config.json as transformers writes it, with every default."""
    (directory / "config.json").write_text(json.dumps(config))
    auto_class = (
        transformers.AutoModelForImageTextToText if "text_config" in config else transformers.AutoModelForCausalLM
    )
    made = tiny.from_config(transformers.AutoConfig.from_pretrained(directory), auto_class)
    tiny.save(made.to(dtype), directory, save_original_format=not in_memory)
    weights = directory / "model.safetensors"
    safetensors.torch.save_file(safetensors.torch.load_file(weights) | {"old.inv_freq": torch.ones(3)}, weights)
    written = (directory / "config.json").read_text()
    (directory / "config.json").write_text(json.dumps(config))
    return written


def native(command, directory, *flags):
    done = subprocess.run(
        [ENGINE, command, "--engine", "native", "--model", directory, *flags],
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


def native_scores(directory):
    requests, output = directory / "requests.jsonl", directory / "scores.jsonl"
    lines = (json.dumps({"context": one.context, "continuation": one.continuation}) + "\n" for one in REQUESTS)
    requests.write_text("".join(lines))
    native("score", directory, "--requests", requests, "--output", output, "--threads", "1")
    return [json.loads(line) for line in output.read_text().splitlines()]


@pytest.fixture(scope="module")
def worker():
    with Worker([ENGINE]) as one:
        yield one


@pytest.mark.parametrize(("model_type", "variant", "dtype", "fields"), CASES, ids=[f"{c[0]}-{c[1]}" for c in CASES])
def test_equals_transformers(model_type, variant, dtype, fields, tmp_path, worker):
    written = write_model(tmp_path, {"model_type": model_type} | fields, dtype, in_memory=variant == "in memory")
    options = Options(tmp_path)
    description = describe(options)
    # The default implementation of experts needs sizes that are multiples of 4.
    reference, report = description.auto_class.from_pretrained(
        tmp_path, dtype=F32, experts_implementation="eager", output_loading_info=True
    )
    assert not report["missing_keys"]

    scores = native_scores(tmp_path)
    for request, score in zip(REQUESTS, scores, strict=True):
        loglikelihood, greedy, tokens, _ = tiny.plain_score(reference, description.tokenizer.encode, request)
        assert (score["is_greedy"], score["tokens"]) == (greedy, tokens), request
        assert abs(score["loglikelihood"] - loglikelihood) <= 1e-4 * (1 + tokens), request

    ready = worker.load(tmp_path)
    assert (ready["engine"], ready["note"]) == ("native", "")
    worker.score({1: [["a", "b"]]})
    assert worker.answer()["model_digest"] == model_digest(options, description, threads=1)

    info = json.loads(native("info", tmp_path))
    text_parameters = (p for name, p in reference.named_parameters() if not re.search("vision|multi_modal", name))
    assert info["parameters"] == sum(parameter.numel() for parameter in text_parameters)
    assert info["max_length"] == description.max_length

    (tmp_path / "config.json").write_text(written)
    assert native_scores(tmp_path) == scores


def test_the_docs_list_the_families_that_are_tested():
    """A unit test in src/engine/families compares the same table with the engine's list."""
    section = (tiny.ROOT / "docs/reference/models.md").read_text().split("### Native families")[1].split("\n#")[0]
    cells = re.findall(r"^\| (`.*?) \|", section, re.MULTILINE)
    assert set(re.findall(r"`(\w+)`", " ".join(cells[1:]))) == {case[0] for case in CASES}
