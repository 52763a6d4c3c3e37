"""Runs llama.cpp's own programs, which `./dev bench engine` compiles for this processor."""

import json
import re
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from bench.contenders.cases import DEPS, Outcome, StepCase, Work

TOOLS = DEPS / "llama-tools"


def output_of(command: list[str]) -> str:
    done = subprocess.run(command, capture_output=True, text=True, errors="replace", check=False)
    if done.returncode != 0:
        sys.exit(f"{command[0]} failed:\n{done.stderr[-2000:]}")
    return done.stdout


def write_gguf(model: Path, path: Path, dtype: str) -> None:
    converter = DEPS / "llama-source/convert_hf_to_gguf.py"
    output_of([sys.executable, str(converter), str(model), f"--outtype={dtype}", f"--outfile={path}"])


def quantize(source: Path, target: Path, name: str) -> None:
    output_of([str(TOOLS / "llama-quantize"), str(source), str(target), name])


def generation_speed(model: Path, threads: int, case: StepCase) -> float:
    """The tokens per second that llama-batched-bench reports. They exclude the prompts and the choice of tokens.

    To save time, it computes one prompt and copies it into each text's own cache.
    """
    command = [str(TOOLS / "llama-batched-bench"), "--model", str(model), "--threads", str(threads)]
    command += ["--output-format", "jsonl", "--ctx-size", str(case.texts * (case.context + case.steps))]
    output = output_of([*command, "-pps", "-npp", str(case.context), "-ntg", str(case.steps), "-npl", str(case.texts)])
    return float(json.loads(next(line for line in output.splitlines() if line.startswith("{")))["speed_tg"])


def write_items(work: Work, path: Path) -> None:
    """Six lines per item: the context, the number of the right ending, and the endings without their first space."""
    lines = [
        line
        for item in work.items
        for line in (item.context, str(item.gold), *(text.removeprefix(" ") for text in item.continuations))
    ]
    path.write_text("\n".join(lines) + "\n")


def hellaswag_command(work: Work, model: Path, folder: Path) -> list[str]:
    write_items(work, folder / "items.txt")
    command = [str(TOOLS / "llama-perplexity"), "--model", str(model), "--file", str(folder / "items.txt")]
    command += ["--threads", str(work.threads), "--no-warmup", "--hellaswag"]
    return [*command, "--hellaswag-tasks", str(len(work.items))]


def time_llama_cpp(work: Work) -> Outcome:
    """It prints no scores, only the accuracy by log-likelihood per token."""
    with tempfile.TemporaryDirectory() as folder:
        command = hellaswag_command(work, DEPS / "smol-gguf/F32.gguf", Path(folder))
        start = time.perf_counter()
        done = subprocess.run(command, capture_output=True, text=True, errors="replace", check=False)
        seconds = time.perf_counter() - start
    accuracy = re.search(rf"^{len(work.items)}\t\s*([\d.]+)", done.stdout, re.MULTILINE)
    if done.returncode != 0 or accuracy is None:
        sys.exit(f"llama-perplexity did not score all items:\n{done.stderr[-2000:]}")
    return Outcome(seconds, f"whole process; {float(accuracy[1]):.0f}% right")
