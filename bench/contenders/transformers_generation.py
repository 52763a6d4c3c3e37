"""Times generation in the transformers engine and in lm-eval at its best batch size, in float32 and without loading.

The prompts are gsm8k questions without examples, so there is no prefix to share. Texts end at a stop string.
With one thread the times are CPU seconds, which other programs disturb less.
"""

import contextlib
import math
import os
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Generator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pyarrow.parquet
import torch
import transformers

from bench.contenders.cases import DEPS, ROOT, SMOL, Item, Work
from bench.contenders.engines import lease, receive, send
from bench.contenders.lm_eval_backend import LmEval

ITEMS, MAX_TOKENS = 32, 64
BATCH_SIZES = (32, 16, 8, 4, 2, 1)
WARM_UP = "Warm up. " * 30
NEAR_TIE = 1e-3  # In logits.
SHAPE = {
    "hidden_size": 256,
    "intermediate_size": 1024,
    "num_attention_heads": 4,
    "num_key_value_heads": 1,
    "head_dim": 64,
    "tie_word_embeddings": False,  # A random model with a tied head repeats one token.
    "initializer_range": 0.05,
}
RANDOM_MODELS: dict[str, dict[str, Any]] = {
    "gemma3-generate": {"model_type": "gemma3_text", "num_hidden_layers": 6, "sliding_window": 64},
    "qwen3.5-generate": {
        "model_type": "qwen3_5_text",
        "num_hidden_layers": 4,
        "linear_num_key_heads": 4,
        "linear_num_value_heads": 4,
        "linear_key_head_dim": 64,
        "linear_value_head_dim": 64,
    },
}


def run(name: str, bin_directory: Path, models: Path, threads: int) -> bool:
    """Prints the case's figures. Returns whether the texts agree."""
    path = DEPS / "datasets/openai/gsm8k/main/test-00000-of-00001.parquet"
    questions = pyarrow.parquet.read_table(path)["question"][:ITEMS].to_pylist()
    items = [Item(f"Question: {question}\nAnswer: Let's think step by step. First,") for question in questions]
    smol = (models / SMOL).resolve()
    if name not in RANDOM_MODELS:
        return compare(name, Work(bin_directory, smol, threads, items, ("\n",), MAX_TOKENS), rounds=1)
    with tempfile.TemporaryDirectory() as folder:
        save_random_model(RANDOM_MODELS[name], smol, folder)
        # A random model seldom ends a line. No special token has this letter; lm-eval's batches run past those.
        return compare(name, Work(bin_directory, Path(folder), threads, items, ("z",), MAX_TOKENS), rounds=3)


def save_random_model(fields: dict[str, Any], tokenizer_directory: Path, folder: str) -> None:
    tokenizer = transformers.AutoTokenizer.from_pretrained(tokenizer_directory)
    special = {name: getattr(tokenizer, name) for name in ("bos_token_id", "eos_token_id", "pad_token_id")}
    config = transformers.AutoConfig.for_model(**fields, **SHAPE, **special, vocab_size=len(tokenizer))
    torch.manual_seed(0)
    transformers.AutoModelForCausalLM.from_config(config).save_pretrained(folder)
    tokenizer.save_pretrained(folder)


def clock(work: Work, process: int | str = "self") -> float:
    if work.threads > 1:
        return time.perf_counter()
    user, system = Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()[11:13]
    return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")


def engine_runs(work: Work) -> Generator[tuple[float, list[Any]], None, None]:
    """Yields the seconds and results of one run after another. Each loads the model again, so no prompt is cached."""
    ours, theirs = socket.socketpair()
    command = [sys.executable, "-m", "muster.engine", "serve", "--fd", str(theirs.fileno())]
    process = subprocess.Popen(command, pass_fds=[theirs.fileno()], cwd=ROOT / "python")
    theirs.close()
    with process, ours, ours.makefile("rb") as stream:
        while True:
            send(ours, type="load", id=0, model=str(work.model), device="cpu", dtype="float32", threads=work.threads)
            receive(stream)
            send(ours, type="score", items=lease(replace(work, items=[Item(WARM_UP)], max_gen_toks=2)))
            receive(stream)
            start = clock(work, process.pid)
            send(ours, type="score", items=lease(work))
            answers = sorted((receive(stream) for _ in work.items), key=lambda answer: answer["id"])
            yield clock(work, process.pid) - start, [answer["results"][0] for answer in answers]


def compare(name: str, work: Work, rounds: int) -> bool:
    """The two take turns, and the fastest run of each counts. lm-eval's batch shrinks until that is slower."""
    contexts, peer = [item.context for item in work.items], LmEval(work)
    peer.generate([WARM_UP], 1, max_gen_toks=2)
    own = math.inf
    seconds: dict[int, float] = {}
    with contextlib.closing(engine_runs(work)) as runs:
        for _ in range(rounds):
            elapsed, answers = next(runs)
            own = min(own, elapsed)
            for size in [min(seconds, key=seconds.__getitem__)] if seconds else BATCH_SIZES:
                start = clock(work)
                texts = peer.generate(contexts, size)[1]
                seconds[size] = min(seconds.get(size, math.inf), clock(work) - start)
                if seconds[size] > min(seconds.values()):
                    break

    pairs = zip(contexts, (work.cut(answer["text"]) for answer in answers), texts, strict=True)
    gaps = [peer.gap_at_first_difference(context, one, other) for context, one, other in pairs if one != other]
    speedup = min(seconds.values()) / own
    passed = max(gaps, default=0) <= NEAR_TIE
    listed = ", ".join(f"{value:.1f} s at {size}" for size, value in seconds.items())
    tokens = sum(answer["tokens"] for answer in answers)
    print(
        f"{name}: {tokens} tokens; transformers engine {own:.1f} s; lm-eval {listed}\n"
        f"  {speedup:.2f} times as fast, {len(gaps)} of {len(texts)} texts differ{'' if passed else ': FAILED'}",
        flush=True,
    )
    return passed
