#!/usr/bin/env python3
"""Times lm-eval's hf backend, the transformers engine and the native engine on the same requests, on the CPU.

lm-eval and the transformers engine are timed from the first request to the last score, tokenizing included.
Both engines are also timed as whole processes. Exits with 1 if the scores differ or a speed target is missed.
"""

import argparse
import importlib
import json
import os
import random
import socket
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any, BinaryIO

import cbor2

ROOT = Path(__file__).resolve().parents[1]
BUNDLE = ROOT / "build/deps/bundle"
CHOICES = 4  # Requests per item, in both tasks.
FEW_SHOT_SEED = 1234

Item = list[tuple[str, str]]


@dataclass(frozen=True)
class Case:
    """`target` is the least speed of the transformers engine, as a multiple of lm-eval's best."""

    model: str
    task: str
    items: int
    shots: int = 0
    target: float = 1.0


CASES = {
    "pythia-mmlu": Case("pythia-14m", "tinyMMLU", 100),
    "pythia-hellaswag": Case("pythia-14m", "tinyHellaswag", 200),
    "smol-mmlu": Case("SmolLM2-135M-Instruct", "tinyMMLU", 100, target=1.8),
    "smol-hellaswag": Case("SmolLM2-135M-Instruct", "tinyHellaswag", 100),
    "smol-hellaswag-10": Case("SmolLM2-135M-Instruct", "tinyHellaswag", 8, shots=10, target=1.8),
}


def read_items(bin_directory: Path, case: Case) -> list[Item]:
    """A task has 100 items. Further ones get a numbered context, so that no program can reuse an answer."""
    output = subprocess.check_output([bin_directory / "muster", "requests", case.task])
    pairs = [(line["context"], line["continuation"]) for line in map(json.loads, output.splitlines())]
    task = [pairs[begin : begin + CHOICES] for begin in range(0, len(pairs), CHOICES)]
    gold = [json.loads(line)["gold"] for line in (BUNDLE / f"{case.task}.jsonl").read_bytes().splitlines()]
    chance = random.Random(FEW_SHOT_SEED)
    items = []
    for number in range(case.items):
        index = number % len(task)
        examples = chance.sample([other for other in range(len(task)) if other != index], case.shots)
        prefix = "".join("".join(task[other][gold[other]]) + "\n\n" for other in examples)
        prefix = prefix if number == index else f"{number}. {prefix}"
        items.append([(prefix + context, continuation) for context, continuation in task[index]])
    return items


def time_lm_eval(model: Path, items: list[Item], batch_size: int) -> tuple[float, list[float]]:
    # Imported here, because PyTorch reads OMP_NUM_THREADS when it is loaded.
    instance = importlib.import_module("lm_eval.api.instance").Instance
    huggingface = importlib.import_module("lm_eval.models.huggingface")
    backend = huggingface.HFLM(str(model), device="cpu", dtype="float32", batch_size=batch_size)
    backend.loglikelihood([instance("loglikelihood", {}, ("Warm", " up"), 0)], disable_tqdm=True)
    requests = [instance("loglikelihood", {}, pair, 0) for item in items for pair in item]
    start = time.perf_counter()
    scores = backend.loglikelihood(requests, disable_tqdm=True)
    return time.perf_counter() - start, [score for score, _ in scores]


def send(connection: socket.socket, **message: object) -> None:
    body = cbor2.dumps(message)
    connection.sendall(len(body).to_bytes(4, "big") + body)


def receive(stream: BinaryIO) -> Any:
    while True:
        message = cbor2.loads(stream.read(int.from_bytes(stream.read(4), "big")))
        if message["type"] == "failed":
            sys.exit(f"the transformers engine failed: {message['message']}")
        if message["type"] != "progress":
            return message


def time_transformers(model: Path, items: list[Item], threads: int) -> tuple[float, float, float, list[list[Any]]]:
    """Returns the seconds for scoring and for the whole process, the engine's tolerance, and its results."""
    ours, theirs = socket.socketpair()
    command = [sys.executable, "-m", "muster.engine", "serve", "--fd", str(theirs.fileno())]
    start = time.perf_counter()
    process = subprocess.Popen(command, pass_fds=[theirs.fileno()], cwd=ROOT / "python")
    theirs.close()
    with process, ours, ours.makefile("rb") as stream:
        send(ours, type="load", id=0, model=str(model.resolve()), device="cpu", dtype="float32", threads=threads)
        tolerance = receive(stream)["tolerance"]
        loaded = time.perf_counter()
        send(ours, type="score", items=[{"id": number, "requests": item} for number, item in enumerate(items)])
        answers = sorted((receive(stream) for _ in items), key=lambda answer: answer["id"])
        end = time.perf_counter()
    return end - loaded, end - start, tolerance, [result for answer in answers for result in answer["results"]]


def time_native(bin_directory: Path, model: Path, items: list[Item], threads: int) -> tuple[float, list[float]]:
    with tempfile.NamedTemporaryFile("w") as requests:
        for context, continuation in (pair for item in items for pair in item):
            print(json.dumps({"context": context, "continuation": continuation}), file=requests, flush=True)
        command = [str(bin_directory / "muster-engine"), "score", "--model", str(model), "--requests", requests.name]
        start = time.perf_counter()
        output = subprocess.check_output([*command, "--output=/dev/stdout", "--device=cpu", f"--threads={threads}"])
        return time.perf_counter() - start, [json.loads(line)["loglikelihood"] for line in output.splitlines()]


def run_case(name: str, case: Case, arguments: argparse.Namespace) -> bool:
    model, items = arguments.models / case.model, read_items(arguments.bin, case)
    print(f"{name}: {case.items} items, {arguments.threads} threads, load average {os.getloadavg()[0]:.1f}")
    scoring, whole, tolerance, results = time_transformers(model, items, arguments.threads)
    print(
        f"  {'transformers engine':24}{scoring:7.1f} s scoring, {whole:.1f} s whole process; tolerance {tolerance:.1e}"
    )
    differences = []

    def report(label: str, what: str, seconds: float, scores: list[float]) -> float:
        differences.append(max(abs(a - ours[0]) / (1 + ours[2]) for a, ours in zip(scores, results, strict=True)))
        print(f"  {label:24}{seconds:7.1f} s {what}; largest difference {differences[-1]:.1e} per (1 + tokens)")
        return seconds

    if not arguments.no_native:
        report("native engine", "whole process", *time_native(arguments.bin, model, items, arguments.threads))
    times = [report(f"lm-eval, batch {n}", "scoring", *time_lm_eval(model, items, n)) for n in arguments.batch_sizes]
    # The targets are for whole cases: a few tinyMMLU items have no examples in common.
    target = case.target if case == CASES[name] else 0
    if times:
        verdict = f"target {target}" if target else "no target at this item count"
        print(
            f"  {min(times) / scoring:.2f} times as fast as lm-eval ({verdict}), load average {os.getloadavg()[0]:.1f}"
        )
    return max(differences, default=0) <= tolerance and (not times or min(times) / scoring >= target)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("bin", type=Path, help="Directory of muster and muster-engine")
    parser.add_argument("models", type=Path, help="Directory of the models")
    parser.add_argument("--cases", type=lambda text: text.split(","), default=list(CASES), help=",".join(CASES))
    parser.add_argument(
        "--batch_sizes",
        type=lambda text: [int(size) for size in text.split(",") if size],
        default=[1, 4, 16],
        help="lm-eval's batch sizes; empty to skip it [1,4,16]",
    )
    parser.add_argument("--items", type=int, help="Items per case [the case's own number]")
    parser.add_argument("--threads", type=int, default=len(os.sched_getaffinity(0)), help="Threads [all cores]")
    parser.add_argument("--no_native", action="store_true", help="Skip the native engine")
    arguments = parser.parse_args()
    if unknown := set(arguments.cases) - set(CASES):
        parser.error(f"unknown case {min(unknown)}; choose from {', '.join(CASES)}")
    return arguments


def main() -> int:
    arguments = parse_arguments()
    os.environ.update(OMP_NUM_THREADS=str(arguments.threads), HF_HUB_OFFLINE="1", HF_HUB_DISABLE_PROGRESS_BARS="1")
    passed = []
    for name in arguments.cases:
        case = CASES[name]
        case = Case(case.model, case.task, arguments.items or case.items, case.shots, case.target)
        passed.append(run_case(name, case, arguments))
    print(f"{sum(passed)} passed, {len(passed) - sum(passed)} failed")
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
