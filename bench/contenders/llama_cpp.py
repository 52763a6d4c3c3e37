"""Times `llama-perplexity --hellaswag` on a float32 GGUF copy of SmolLM2, and generation in Q8_0."""

import json
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

import gguf
import torch
from safetensors.torch import load_file

from bench.contenders.cases import DEPS, Outcome, StepCase, Work


def find_program(name: str) -> str | None:
    return shutil.which(name, path=DEPS / "llama.cpp/bin") or shutil.which(name)


def add_settings(writer: gguf.GGUFWriter, config: dict[str, Any]) -> None:
    writer.add_file_type(gguf.LlamaFileType.ALL_F32)
    writer.add_block_count(config["num_hidden_layers"])
    writer.add_context_length(config["max_position_embeddings"])
    writer.add_embedding_length(config["hidden_size"])
    writer.add_feed_forward_length(config["intermediate_size"])
    writer.add_head_count(config["num_attention_heads"])
    writer.add_head_count_kv(config["num_key_value_heads"])
    writer.add_layer_norm_rms_eps(config["rms_norm_eps"])
    writer.add_rope_freq_base(config["rope_theta"])
    writer.add_bos_token_id(config["bos_token_id"])
    writer.add_eos_token_id(config["eos_token_id"])


def add_tokenizer(writer: gguf.GGUFWriter, tokenizer: dict[str, Any]) -> None:
    vocabulary = tokenizer["model"]["vocab"]
    tokens = sorted(vocabulary, key=vocabulary.get)
    special = {token["content"] for token in tokenizer["added_tokens"]}
    writer.add_tokenizer_model("gpt2")
    writer.add_tokenizer_pre("smollm")
    writer.add_token_list(tokens)
    writer.add_token_types([gguf.TokenType.CONTROL if token in special else gguf.TokenType.NORMAL for token in tokens])
    writer.add_token_merges(
        [pair if isinstance(pair, str) else " ".join(pair) for pair in tokenizer["model"]["merges"]]
    )
    writer.add_add_bos_token(False)


def interleave_halves(weight: torch.Tensor, head_size: int) -> torch.Tensor:
    """transformers rotates row i of a head with row i + head_size / 2, and llama.cpp rotates neighbouring rows."""
    rows = torch.arange(len(weight))
    within = rows % head_size
    return weight[rows - within + within // 2 + within % 2 * (head_size // 2)]


def write_gguf(model: Path, path: Path) -> None:
    config = json.loads((model / "config.json").read_text())
    writer = gguf.GGUFWriter(path, "llama")
    add_settings(writer, config)
    add_tokenizer(writer, json.loads((model / "tokenizer.json").read_text()))
    names = gguf.get_tensor_name_map(gguf.MODEL_ARCH.LLAMA, config["num_hidden_layers"])
    for name, weight in load_file(model / "model.safetensors").items():
        if name.endswith(("q_proj.weight", "k_proj.weight")):
            weight = interleave_halves(weight, config["hidden_size"] // config["num_attention_heads"])
        writer.add_tensor(str(names.get_name(name, try_suffixes=(".weight",))), weight.float().numpy())
    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.write_tensors_to_file()
    writer.close()


def output_of(command: list[str]) -> str:
    done = subprocess.run(command, capture_output=True, text=True, errors="replace", check=False)
    if done.returncode != 0:
        sys.exit(f"{command[0]} failed:\n{done.stderr[-2000:]}")
    return done.stdout


def write_q8_0(program: str, model: Path, path: Path) -> None:
    """Uses the llama-quantize beside `program`."""
    wide = path.with_suffix(".float32")
    write_gguf(model, wide)
    output_of([str(Path(program).with_name("llama-quantize")), str(wide), str(path), "Q8_0"])
    wide.unlink()


def generation_speed(program: str, model: Path, threads: int, case: StepCase, steps: int) -> float:
    """The tokens per second that llama-batched-bench reports. They exclude the prompts and the choice of tokens."""
    command = [program, "--model", str(model), "--threads", str(threads), "--output-format", "jsonl"]
    command += ["--ctx-size", str(case.texts * (case.context + steps))]
    output = output_of([*command, "-npp", str(case.context), "-ntg", str(steps), "-npl", str(case.texts)])
    return float(json.loads(next(line for line in output.splitlines() if line.startswith("{")))["speed_tg"])


def write_items(work: Work, path: Path) -> None:
    """Six lines per item: the context, the number of the right ending, and the endings without their first space."""
    lines = [
        line
        for item in work.items
        for line in (item.context, str(item.gold), *(text.removeprefix(" ") for text in item.continuations))
    ]
    path.write_text("\n".join(lines) + "\n")


def time_llama_cpp(program: str, work: Work) -> Outcome:
    """It prints no scores, only the accuracy by log-likelihood per token."""
    with tempfile.TemporaryDirectory() as folder:
        model, items = Path(folder, "model.gguf"), Path(folder, "items.txt")
        write_gguf(work.model, model)
        write_items(work, items)
        command = [program, "--model", str(model), "--file", str(items), "--threads", str(work.threads)]
        command += ["--no-warmup", "--hellaswag", "--hellaswag-tasks", str(len(work.items))]
        start = time.perf_counter()
        done = subprocess.run(command, capture_output=True, text=True, errors="replace", check=False)
        seconds = time.perf_counter() - start
    accuracy = re.search(rf"^{len(work.items)}\t\s*([\d.]+)", done.stdout, re.MULTILINE)
    if done.returncode != 0 or accuracy is None:
        sys.exit(f"llama-perplexity did not score all items:\n{done.stderr[-2000:]}")
    return Outcome(seconds, f"whole process; {float(accuracy[1]):.0f}% right")
