"""Times muster's own contenders: the native engine, a pool with that engine, and the transformers engine."""

import json
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Any, BinaryIO

import cbor2

from bench.contenders.cases import ROOT, Outcome, Work
from tests.support.processes import Pool

POOL_TIMEOUT_S = 3600


def write_lines(path: Path, lines: Iterable[object]) -> None:
    path.write_text("".join(json.dumps(line) + "\n" for line in lines))


def read_lines(path: Path) -> list[Any]:
    return [json.loads(line) for line in path.read_bytes().splitlines()]


def time_native(work: Work) -> Outcome:
    with tempfile.TemporaryDirectory() as folder:
        requests, output = Path(folder, "requests"), Path(folder, "output")
        if work.generates:
            write_lines(requests, ({"context": item.context, **work.generation_settings()} for item in work.items))
        else:
            write_lines(requests, ({"context": context, "continuation": text} for context, text in work.pairs()))
        command = [str(work.bin / "muster-engine"), "generate" if work.generates else "score", "--engine=native"]
        command += [f"--model={work.model}", f"--requests={requests}", f"--output={output}"]
        start = time.perf_counter()
        subprocess.run([*command, "--device=cpu", f"--threads={work.threads}"], check=True)
        seconds, answers = time.perf_counter() - start, read_lines(output)
    if work.generates:
        return Outcome(seconds, "whole process", texts=tuple(work.cut(answer["text"]) for answer in answers))
    return Outcome(seconds, "whole process", scores=tuple(answer["loglikelihood"] for answer in answers))


def write_benchmark_file(work: Work, path: Path) -> None:
    """The pool scores a choice after one space, which each continuation starts with."""
    if work.generates:
        write_lines(path, ({"context": item.context, "target": "0"} for item in work.items))
        path.with_suffix(".task.json").write_text(json.dumps(work.generation_settings()))
        return
    rows = (
        {"context": item.context, "choices": [text.removeprefix(" ") for text in item.continuations], "gold": item.gold}
        for item in work.items
    )
    write_lines(path, rows)
    path.with_suffix(".task.json").write_text(json.dumps({"gold_format": "index0"}))


def run_job(pool: Any, *flags: str) -> None:
    done = pool.muster("run", *flags, seconds=POOL_TIMEOUT_S)
    if done.returncode != 0:
        sys.exit(f"the pool's job failed: {done.stderr}")


def time_pool(work: Work) -> Outcome:
    """Times `muster run` on a running pool, whose one computing worker has not loaded the model yet."""
    pool = Pool(work.bin, purpose="bench")
    pool.environment["XDG_CACHE_HOME"] = pool.path("cache")  # No digest of the model's files is remembered yet.
    try:
        benchmark, results = Path(pool.path("items.jsonl")), Path(pool.path("results"))
        write_benchmark_file(work, benchmark)
        pool.start_pool([["--role", "storage"]] * 2)
        pool.start("worker", "--role", "compute", "--engine", "native", "--threads", str(work.threads))
        pool.server.wait_for("worker .* joined", 3)
        pool.server.wait_for("holds a copy", 2)
        job = ["--llm_name", str(work.model), "--tasks", str(benchmark), "--redundancy", "1"]
        start = time.perf_counter()
        run_job(pool, *job)
        seconds = time.perf_counter() - start
        run_job(pool, *job, "--output_path", str(results), "--log_samples")  # Returns the finished job's answers.
        samples = sorted(read_lines(next(results.glob("*/samples_*"))), key=lambda sample: sample["doc_id"])
    finally:
        pool.close()
    answers, note = [answer[0] for sample in samples for answer in sample["resps"]], "muster run, one vote"
    if work.generates:
        return Outcome(seconds, note, texts=tuple(map(work.cut, answers)))
    return Outcome(seconds, note, scores=tuple(float(score) for score, _ in answers))


def send(connection: socket.socket, **message: object) -> None:
    body = cbor2.dumps(message)
    connection.sendall(len(body).to_bytes(4, "big") + body)


def receive(stream: BinaryIO) -> Any:
    while True:
        message = cbor2.loads(stream.read(int.from_bytes(stream.read(4), "big")))
        if message["type"] == "failed":
            sys.exit(f"the engine failed: {message['message']}")
        if message["type"] != "progress":
            return message


def lease(work: Work) -> list[dict[str, object]]:
    def requests(context: str, continuations: tuple[str, ...]) -> list[object]:
        if work.generates:
            return [{"kind": "generate", "context": context, **work.generation_settings()}]
        return [(context, continuation) for continuation in continuations]

    return [{"id": at, "requests": requests(item.context, item.continuations)} for at, item in enumerate(work.items)]


def time_transformers(work: Work) -> Outcome:
    """Like lm-eval, this engine is timed from the first request to the last answer."""
    ours, theirs = socket.socketpair()
    command = [sys.executable, "-m", "muster.engine", "serve", "--fd", str(theirs.fileno())]
    start = time.perf_counter()
    process = subprocess.Popen(command, pass_fds=[theirs.fileno()], cwd=ROOT / "python")
    theirs.close()
    with process, ours, ours.makefile("rb") as stream:
        send(ours, type="load", id=0, model=str(work.model), device="cpu", dtype="float32", threads=work.threads)
        receive(stream)
        loaded = time.perf_counter()
        send(ours, type="score", items=lease(work))
        answers = sorted((receive(stream) for _ in work.items), key=lambda answer: answer["id"])
        end = time.perf_counter()
    results = [result for answer in answers for result in answer["results"]]
    note = f"without loading; {end - start:.1f} s with it"
    if work.generates:
        return Outcome(end - loaded, note, texts=tuple(work.cut(result["text"]) for result in results))
    return Outcome(end - loaded, note, scores=tuple(result[0] for result in results))
