"""Jobs that generate text, and their speed against fixed shards on the same engines.

The pool is real processes with default flags, and is timed from the first step of any engine to the last answer.
The shards get one vote, and the same texts divided by document. Their time is the sum of their steps, so it has no
latency. A job with two votes is also timed with `--redundancy trusted`, under which these workers answer alone.
"""

import contextlib
import json
import shlex
import sys
from dataclasses import dataclass
from pathlib import Path

from bench.full_size.words import invent
from tests.support.processes import Pool
from tests.support.programs import NEOX, ROOT
from tests.support.stand_in_driver import make_driver

from .batch import Batch, Work
from .engine import BYTES_PER_TOKEN

_STEP, _SHORT_STEP = 0.04, 0.004  # The two longest jobs would take over 20 minutes with steps of 40 ms.
_MAX_SECONDS = 1800
TextLengths = dict[int, dict[int, int]]  # By document and sample.


@dataclass(frozen=True)
class Case:
    documents: int
    median_tokens: int
    max_tokens: int
    step_seconds: list[float]  # Of each worker.
    votes: int
    cards: int = 1  # Of each worker.
    samples: int = 1
    prompt_tokens: int = 150


CASES = {
    "gsm8k": Case(1319, 100, 256, [_STEP] * 4, votes=2, prompt_tokens=1100),
    "gsm8k-1": Case(1319, 100, 256, [_STEP] * 4, votes=1, prompt_tokens=1100),
    "triviaqa": Case(17_944, 4, 256, [_STEP] * 4, votes=2),
    "medium": Case(2048, 400, 2048, [_STEP] * 2, votes=2),
    "medium-cards": Case(2048, 400, 2048, [_STEP], votes=1, cards=8),
    "gpqa": Case(99, 6000, 32_768, [_SHORT_STEP] * 2, votes=2, samples=8),
    "aime": Case(30, 22_000, 32_768, [_SHORT_STEP] * 4, votes=2, samples=6),
    "one-slow": Case(8000, 100, 256, [_STEP] * 3 + [4 * _STEP], votes=1),
}


def start_worker(pool: Pool, case: Case, number: int, env: dict[str, str], is_far: bool = False) -> None:
    settings = [pool.folder, str(case.cards), str(case.step_seconds[number]), str(case.median_tokens)]
    command = shlex.join([sys.executable, "-m", "bench.batches.engine", *settings])
    program = Path(pool.path(f"engine-{number}"))
    program.write_text(f'#!/bin/sh\ncd {shlex.quote(str(ROOT))} && exec {command} "$@"\n')
    program.chmod(0o755)
    environment = {
        "LD_LIBRARY_PATH": pool.folder,
        "CUDA_VISIBLE_DEVICES": ",".join(map(str, range(case.cards))),
        "MUSTER_VLLM_ENGINE": str(program),
        "MUSTER_TRANSFORMERS_ENGINE": str(program),
        "OPENBLAS_NUM_THREADS": "1",
    }
    port = pool.relay().make_far().port if is_far else None
    pool.start("worker", port=port, env=environment | env).wait_for("connected to the server")


def write_questions(path: Path, case: Case) -> None:
    size = round(case.prompt_tokens * BYTES_PER_TOKEN)
    with path.open("w") as file:
        for number in range(case.documents):
            file.write(json.dumps({"question": f"#{number} {invent(size, number)}", "answer": "seven"}) + "\n")


def _read_logs(folder: str) -> tuple[float, TextLengths]:
    times = []
    lengths: TextLengths = {}
    for log in Path(folder).glob("engine-*.log"):
        for kind, at, *fields in map(str.split, log.read_text().splitlines()):
            times.append(float(at))
            if kind == "answer":
                document, sample, tokens = map(int, fields)
                samples = lengths.setdefault(document, {})
                samples[sample] = max(tokens, samples.get(sample, 0))
    return max(times) - min(times), lengths


def time_pool(case: Case, bin_dir: str, redundancy: str = "", is_far: bool = False) -> tuple[float, TextLengths]:
    with contextlib.closing(Pool(bin_dir, purpose="batches")) as pool:
        make_driver(pool.folder, version=12040)
        pool.start_pool([])
        for number in range(len(case.step_seconds)):
            start_worker(pool, case, number, {}, is_far)
        questions = Path(pool.path("questions.jsonl"))
        write_questions(questions, case)
        settings = f"max_gen_toks={case.max_tokens}" + (",do_sample=true,temperature=0.6" if case.samples > 1 else "")
        votes = redundancy or str(case.votes)
        flags = ["--gen_kwargs", settings, "--redundancy", votes, "--repeats", str(case.samples)]
        code, _, complaints = pool.begin_run("--llm_name", NEOX, "--tasks", str(questions), *flags).end(_MAX_SECONDS)
        if code != 0:
            raise RuntimeError(f"muster run exited with {code}:\n{complaints[-2000:]}")
        seconds, lengths = _read_logs(pool.folder)
    if sum(map(len, lengths.values())) != case.documents * case.samples:
        raise RuntimeError("the engines did not log every text")
    return seconds, lengths


def time_shards(case: Case, lengths: TextLengths) -> float:
    steps = [seconds for seconds in case.step_seconds for _ in range(case.cards)]
    times = []
    for shard, step_seconds in enumerate(steps):
        batch = Batch(step_seconds)
        for document in range(shard, case.documents, len(steps)):
            for sample, (_, tokens) in enumerate(sorted(lengths[document].items())):
                batch.add(Work(0, case.prompt_tokens if sample == 0 else 0, tokens))
        seconds = 0.0
        while batch:
            seconds += batch.step()[0]
        times.append(seconds)
    return max(times)


def print_cases(names: list[str], bin_dir: str) -> None:
    times = f"{'Time':>8} {'Shards':>8} {'Speed':>6} {'Trusted':>8} {'Speed':>6}"
    print(f"{'Generation':12} {'Texts':>6} {'Engines':>7} {'Votes':>5} {times}")
    for name in names:
        case = CASES[name]
        ours, lengths = time_pool(case, bin_dir)
        theirs = time_shards(case, lengths)
        size = f"{case.documents * case.samples:6} {len(case.step_seconds) * case.cards:7} {case.votes:5}"
        line = f"{name:12} {size} {ours:6.1f} s {theirs:6.1f} s {theirs / ours:6.0%}"
        if case.votes > 1:
            alone, lengths = time_pool(case, bin_dir, redundancy="trusted")
            line += f" {alone:6.1f} s {time_shards(case, lengths) / alone:6.0%}"
        print(line, flush=True)
