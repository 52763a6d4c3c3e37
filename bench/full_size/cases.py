"""Runs jobs of the real size on invented rows, and prints what they cost the pool.

`./dev bench large --cases aime --scale 0.25` runs lm-eval's AIME task with SQLite, four workers and two votes. Stand-in
engines return 30 x 16 texts with about 12 M tokens, which have 4.2 bytes each and compress 2.6 times. The coordinator
is killed halfway. One run on two cores of an AMD EPYC (Zen 3) gave:

    Texts generated again            9 of 480
    Peak memory of the server        80 MB
    Peak memory of the coordinator   343 MB, with the mapped pages of temporary files but without lm-eval's process
    Database size                    2.8 bytes per token

The coordinator keeps each item's state and votes in memory, so its size grows with the number of items. Short texts
take more database bytes per token, because each item also has votes and index entries. PostgreSQL takes more than
SQLite.
"""

import argparse
import subprocess
import sys
import time
import zlib
from collections.abc import Iterator
from pathlib import Path

from tests.support.programs import BIN, MODELS, NEOX

from .pool import WORKERS, InventedPool, finish, peak_megabytes
from .words import invent

_SAMPLED_CHAT = ("--apply_chat_template", "--gen_kwargs", "do_sample=True,temperature=0.6")
_SUBJECTS = (
    "biology", "business", "chemistry", "computer science", "economics", "engineering", "health",
    "history", "law", "math", "other", "philosophy", "physics", "psychology",
)  # fmt: skip


def aime(bin_dir: str, scale: float) -> Iterator[str]:
    problems, repeats = 30, max(2, round(64 * scale))
    with InventedPool(bin_dir) as pool:
        pool.configure_engines(median_tokens=22_000)
        rows = [{"Problem": invent(630, i), "Answer": i} for i in range(problems)]
        pool.write_split("Maxwell-Jia/AIME_2024/train", rows)
        empty = pool.database_bytes()
        run = pool.begin("--tasks", "aime24", "--repeats", str(repeats), *_SAMPLED_CHAT)
        deadline = time.monotonic() + 3600
        while run.alive() and pool.work()["texts"] < problems * repeats / 2 and time.monotonic() < deadline:
            time.sleep(0.5)
        yield f"the first coordinator is killed halfway, with a peak of {peak_megabytes(pool.coordinator):.0f} MB"
        pool.replace_coordinator()
        finish(run)
        work, sample = pool.work(), invent(92_400, 0).encode()
        yield f"{problems} x {repeats} texts: {pool.describe(run)}"
        yield f"the engines generated {work['texts']} texts and {work['tokens'] / 1e6:.1f} M tokens"
        stored, ratio = (pool.database_bytes() - empty) / work["tokens"], len(sample) / len(zlib.compress(sample))
        yield f"{stored:.1f} database bytes per token, for text that compresses {ratio:.1f} times"


def mmlu_pro(bin_dir: str, scale: float) -> Iterator[str]:
    def row(i: int) -> dict[str, object]:
        return {
            "question": invent(250, i),
            "options": [invent(35, i, option) for option in range(1, 11)],
            "answer": "ABCDEFGHIJ"[i % 10],
            "cot_content": invent(400, i, 11),
            "category": _SUBJECTS[i % len(_SUBJECTS)],
        }

    documents = max(len(_SUBJECTS), round(12_032 * scale))
    with InventedPool(bin_dir) as pool:
        pool.configure_engines(median_tokens=100)
        pool.write_split("TIGER-Lab/MMLU-Pro/validation", [row(i) for i in range(70)])
        pool.write_split("TIGER-Lab/MMLU-Pro/test", [row(70 + i) for i in range(documents)])
        finish(run := pool.begin("--tasks", "mmlu_pro", "--repeats", "16", *_SAMPLED_CHAT))
        yield f"{documents} x 16 texts: {pool.describe(run)}"


def waiting(bin_dir: str, scale: float) -> Iterator[str]:
    def peak_until_first_result(checkpoints: int) -> float:
        with InventedPool(bin_dir) as pool:
            models = tuple(pool.checkpoint(1 + step) for step in range(checkpoints))
            pool.begin("--tasks", "hellaswag,mmlu", "--num_fewshot", "5", models=models)
            pool.server.wait_for(r"job \w+ accepted", checkpoints, seconds=600)
            pool.server.wait_for(r"job \w+ is done", seconds=600)
            return peak_megabytes(pool.coordinator)

    few, many = WORKERS, max(WORKERS + 2, round(100 * scale))
    low, high = peak_until_first_result(few), peak_until_first_result(many)
    yield f"the coordinator's peak is {low:.0f} MB with {few} checkpoints, and {high:.0f} MB with {many}"
    yield f"{(high - low) / (many - few):.1f} MB for each further checkpoint"


def sweep(bin_dir: str, scale: float) -> Iterator[str]:
    with InventedPool(bin_dir) as pool:
        models = tuple(pool.checkpoint(1 + step) for step in range(max(2 * WORKERS, round(100 * scale))))
        finish(run := pool.begin("--tasks", "arc_challenge", models=models))
        yield f"{len(models)} checkpoints, {pool.work()['loads']} model loads: {pool.describe(run)}"


def scaling(bin_dir: str, scale: float) -> Iterator[str]:
    def cost(texts: int, median_tokens: int) -> float:
        with InventedPool(bin_dir) as pool:
            pool.configure_engines(median_tokens)
            questions = pool.write_questions([invent(630, i) for i in range(max(1, round(texts * scale)))])
            before = pool.cpu_seconds()
            finish(pool.begin("--tasks", questions, "--gen_kwargs", "max_gen_toks=32768"))
            return pool.cpu_seconds() - before

    for what, small, large in (("items", (2000, 100), (20_000, 100)), ("tokens", (200, 2000), (200, 20_000))):
        low, high = cost(*small), cost(*large)
        yield f"ten times the {what} take {high / low:.1f} times the CPU time ({low:.1f} s and {high:.1f} s)"


def backlog(bin_dir: str, scale: float) -> Iterator[str]:
    with InventedPool(bin_dir) as pool:
        pool.replace_coordinator(bytes_per_second=1e6)
        pool.configure_engines(median_tokens=4000)
        questions = pool.write_questions([invent(630, i) for i in range(max(1, round(400 * scale)))])
        finish(run := pool.begin("--tasks", questions, "--gen_kwargs", "max_gen_toks=32768"))
        yield f"with 1 MB/s to the coordinator: {pool.describe(run)}"


def failure(bin_dir: str, _: float) -> Iterator[str]:
    with InventedPool(bin_dir) as pool:
        questions = [invent(630, i) for i in range(250)]
        command = ("--tasks", pool.write_questions(questions), "--redundancy", "1")
        pool.configure_engines(median_tokens=100, fails_on=questions[125])
        finish(pool.begin(*command), expected_code=1)
        before = pool.work()["texts"]
        pool.configure_engines(median_tokens=100)
        finish(pool.begin(*command))
        yield f"after 1 of 250 texts failed, the same command generates {pool.work()['texts'] - before}"


def prompts(bin_dir: str, scale: float) -> Iterator[str]:
    count = max(2, round(50 * scale))
    with InventedPool(bin_dir) as pool:
        finish(run := pool.begin("--tasks", pool.write_questions([invent(4 << 20, i) for i in range(count)])))
        yield f"{count} prompts of 4 MiB: {pool.describe(run)}"


def stalls(bin_dir: str, scale: float) -> Iterator[str]:
    python = Path(MODELS).parent / "deps/tools/bin/python"
    command = [str(python), "-m", "bench.large", bin_dir, NEOX, "--items", str(round(56_000 * min(1, scale)))]
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True)
    yield from done.stdout.splitlines()
    if done.returncode != 0:
        raise RuntimeError("a check of bench/large.py failed")


def main() -> int:
    functions = failure, sweep, waiting, prompts, backlog, scaling, aime, mmlu_pro, stalls
    cases = {function.__name__: function for function in functions}
    parser = argparse.ArgumentParser(
        prog="./dev bench large", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--cases", type=lambda text: text.split(","), default=list(cases), help=", ".join(cases))
    parser.add_argument("--scale", type=float, default=1, help="the fraction of the real size")
    parser.add_argument("--bin", default=BIN, help="the folder of the programs, such as an earlier release's")
    args = parser.parse_args()
    if not set(args.cases) <= set(cases):
        parser.error("--cases must be among " + ", ".join(cases))
    code = 0
    for name in args.cases:
        try:
            for line in cases[name](args.bin, args.scale):
                print(f"{name:9} {line}", flush=True)
        except RuntimeError as error:
            print(f"{name:9} {error}", flush=True)
            code = 1
    return code


if __name__ == "__main__":
    sys.exit(main())
