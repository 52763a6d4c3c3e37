"""Compares the llama engine with llama.cpp's own programs on the same libraries, and with the native engine."""

import json
import os
import statistics
import subprocess
import tempfile
from dataclasses import replace
from pathlib import Path

from bench.contenders import llama_cpp
from bench.contenders.cases import DEPS, NARROW, SMOL, STEP_CASES, Case, StepCase, Work, multiple_choice_items
from bench.contenders.comparison import show
from bench.contenders.engines import read_lines, write_lines
from bench.contenders.native_steps import distinct_prompts, native_steps
from bench.contenders.random_llama import Llama, write_model

MODEL = DEPS / "smol-1.7b-gguf/Q4_K_M.gguf"
END_TOKEN = 2
LIMIT_ROUNDS, SHORT_STEPS = 5, 12


def usage_of(command: list[str], folder: Path) -> tuple[float, float]:
    """The CPU seconds and the peak resident gigabytes of a whole process."""
    llama_cpp.output_of(["time", "--format=%U %S %M", f"--output={folder / 'usage'}", *command])
    user, system, kibibytes = map(float, (folder / "usage").read_text().split())
    return user + system, kibibytes * 1024 / 1e9


def engine_command(action: str, bin_directory: Path, model: Path, threads: int, folder: Path) -> list[str]:
    files = [f"--model={model}", f"--requests={folder / 'requests'}", f"--output={folder / 'output'}"]
    return [str(bin_directory / "muster-engine"), action, "--device=cpu", f"--threads={threads}", *files]


def compare_hellaswag(bin_directory: Path, threads: int, items: int, folder: Path) -> None:
    work = Work(bin_directory, MODEL, threads, multiple_choice_items(bin_directory, Case(SMOL, "tinyHellaswag", items)))
    write_lines(folder / "requests", ({"context": context, "continuation": text} for context, text in work.pairs()))
    ours = usage_of(engine_command("score", bin_directory, MODEL, threads, folder), folder)
    theirs = usage_of(llama_cpp.hellaswag_command(work, MODEL, folder), folder)
    for name, (seconds, gigabytes) in (("llama engine", ours), ("llama-perplexity", theirs)):
        show(f"  {name:18}{seconds:7.1f} CPU s{gigabytes:7.2f} GB")
    show(f"  it takes {ours[0] / theirs[0]:.2f} times the CPU time and {ours[1] / theirs[1]:.2f} times the memory")


def random_gguf(shape: Llama, folder: Path) -> Path:
    write_model(shape, folder)
    llama_cpp.write_gguf(folder, folder / "BF16.gguf", "bf16")
    llama_cpp.quantize(folder / "BF16.gguf", folder / "Q4_K_M.gguf", "Q4_K_M")
    return folder / "Q4_K_M.gguf"


def compare_generation(bin_directory: Path, threads: int, case: StepCase, model: Path) -> None:
    prompts, ours, theirs = distinct_prompts(case.texts, case.context), [], []
    with native_steps(bin_directory, model, threads, END_TOKEN) as engine:
        engine.generate(prompts, 1)
        for _ in range(case.rounds):
            ours.append(case.texts / engine.seconds_per_step(prompts, case.steps))
            theirs.append(llama_cpp.generation_speed(model, threads, case))
    for label, speeds in (("llama engine", ours), ("llama-batched-bench", theirs)):
        show(f"  {label:20}{statistics.median(speeds):7.1f} tokens/s  rounds: {min(speeds):.1f} to {max(speeds):.1f}")
    show(f"  the engine has {statistics.median(ours) / statistics.median(theirs):.0%} of the speed")


def compare_limits(bin_directory: Path, threads: int, folder: Path) -> None:
    """Sampled replies end at a common syllable, so a higher limit should cost nothing."""
    command = engine_command("generate", bin_directory, random_gguf(NARROW, folder), threads, folder)
    seconds: dict[int, list[float]] = {256: [], 32_768: []}
    tokens = {}
    requests = [{"context": prompt, "noise_seed": seed} for seed, prompt in enumerate(distinct_prompts(16, 8))]
    for _ in range(LIMIT_ROUNDS):
        for limit, rounds in seconds.items():
            settings = {"until": ["ter"], "max_gen_toks": limit, "do_sample": True}
            write_lines(folder / "requests", (request | settings for request in requests))
            rounds.append(usage_of(command, folder)[0])
            tokens[limit] = sum(answer["tokens"] for answer in read_lines(folder / "output"))
    for limit, rounds in seconds.items():
        show(f"  limit of {limit:<9,}{statistics.median(rounds):7.1f} CPU s for {tokens[limit]} tokens")
    low, high = map(statistics.median, seconds.values())
    show(f"  the high limit takes {high / low:.2f} times the CPU time")


def compare_computed_tokens(bin_directory: Path, threads: int, items: int, folder: Path) -> None:
    """The count does not depend on the weights, so a tiny model with SmolLM2's tokenizer stands in."""
    write_model(Llama(64, 64, 1, 1, 1), folder)
    llama_cpp.write_gguf(folder, folder / "model.gguf", "q8_0")
    flags = ["mmlu", "--num_fewshot=5", f"--limit={items}", f"--data_dir={DEPS / 'datasets'}"]
    (folder / "requests").write_text(llama_cpp.output_of([str(bin_directory / "muster"), "requests", *flags]))
    for name, model in (("native", folder), ("llama engine", folder / "model.gguf")):
        command = engine_command("score", bin_directory, model, threads, folder)
        done = subprocess.run([*command, "--stats"], capture_output=True, check=True)
        counts = json.loads(done.stderr.splitlines()[-1])
        show(f"  {name:18}{counts['computed_tokens']:9,} tokens for {counts['requests']:,} requests")


def run(name: str, bin_directory: Path, threads: int, items: int) -> None:
    os.environ["MUSTER_LLAMA_LIBRARY"] = str(llama_cpp.TOOLS)
    show(f"{name}: load average {os.getloadavg()[0]:.1f}")
    with tempfile.TemporaryDirectory(prefix="muster-bench-") as folder:
        if name == "gguf-hellaswag":
            compare_hellaswag(bin_directory, threads, items, Path(folder))
        elif name == "gguf-limit":
            compare_limits(bin_directory, threads, Path(folder))
        elif name == "gguf-mmlu":
            compare_computed_tokens(bin_directory, threads, items, Path(folder))
        elif name == "gguf-long-texts":
            case = STEP_CASES["long-texts"]
            compare_generation(bin_directory, threads, case, random_gguf(case.model, Path(folder)))
        else:
            case = replace(STEP_CASES[name.removeprefix("gguf-")], steps=SHORT_STEPS)
            compare_generation(bin_directory, threads, case, MODEL)
