"""Measures `muster serve` beside closed jobs of `muster ask` on the same pool: latency, engine CPU and throughput.

The pools have two votes and no reuse, and their workers have loaded the model before a measurement.

One run on two cores of an AMD EPYC (Zen 3) gave these figures. Both ways gave the same texts.

    case         requests                                 endpoint             closed jobs
    latency      pythia-14m, one token each, in sequence  median 25 ms         181 ms
                 their CPU time outside the engines       25 ms                192 ms
                 32 of those at once                      0.23 s               0.20 s
    engine_cpu   SmolLM2-135M, 32 texts of 32 tokens      8.5 s of engine CPU  8.5 s
    throughput   64 clients, texts of 10 to 200 tokens,   2,813 tokens/s       2,872 tokens/s
                 eight sleeping engines with batches of 8
"""

import argparse
import contextlib
import json
import os
import random
import shutil
import statistics
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

from tests.serve.support import TEXT, Json, Served, ServePool, at_once
from tests.support.descendants import flags_of, processes_with
from tests.support.programs import MODELS, SMOL

PYTHIA = os.path.join(MODELS, "pythia-14m")


@dataclass(frozen=True)
class Cost:
    texts: list[str]
    seconds: float
    engine_cpu: float
    other_cpu: float  # Of the pool, the endpoint and `muster ask`, without the HTTP client.


def cpu_seconds(pool: ServePool) -> tuple[float, float]:
    """Of the pool's engines, and of its other processes."""
    ticks = [0, 0]
    for pid in processes_with(f"MUSTER_STAND_IN={pool.folder}"):
        with contextlib.suppress(OSError):
            fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
            ticks["--fd" not in flags_of(pid)] += int(fields[11]) + int(fields[12])
    ended = os.times()
    per_second = os.sysconf("SC_CLK_TCK")
    return ticks[0] / per_second, ticks[1] / per_second + ended.children_user + ended.children_system


def measure(pool: ServePool, work: Callable[[], list[str]]) -> Cost:
    before, start = cpu_seconds(pool), time.monotonic()
    texts = work()
    seconds, after = time.monotonic() - start, cpu_seconds(pool)
    return Cost(texts, seconds, after[0] - before[0], after[1] - before[1])


def closed_job(pool: ServePool, model: str, prompts: list[str], tokens: int) -> list[str]:
    request: Json = {"kind": "generate_until", "max_tokens": tokens, "do_sample": False}
    lines = (json.dumps({"task": "bench", "doc_id": 0, "requests": [request | {"context": one}]}) for one in prompts)
    done = pool.muster("ask", "--llm_name", model, "--force", typed="\n".join(lines))
    assert done.returncode == 0, done.stderr
    return [json.loads(line)["responses"][0]["text"] for line in done.stdout.splitlines()]


def requests(served: Served, prompts: list[str], tokens: int, clients: int) -> list[str]:
    body = {"max_tokens": tokens, "temperature": 0}
    return at_once(lambda prompt: served.post(TEXT, body | {"prompt": prompt}).text, prompts, clients)


@contextlib.contextmanager
def new_pool() -> Iterator[ServePool]:
    with contextlib.closing(ServePool()) as pool:
        pool.reuse = False
        yield pool


@contextlib.contextmanager
def warm_endpoint(pool: ServePool, model: str) -> Iterator[Served]:
    served = pool.serve([model]).ready()
    requests(served, numbered("Warm", 4 * len(pool.workers)), 1, 64)
    yield served
    served.stop()
    assert served.count(": job ") == 1, served.lines


def numbered(label: str, count: int) -> list[str]:
    return [f"{number}. {label}: the story of a village with {number + 2} houses begins" for number in range(count)]


def latency(_: argparse.Namespace) -> None:
    in_sequence, together = numbered("Alone", 100), numbered("Together", 32)
    times: list[float] = []

    def timed(ask: Callable[[list[str]], list[str]], prompts: list[str]) -> list[str]:
        times.clear()
        texts = []
        for prompt in prompts:
            start = time.monotonic()
            texts += ask([prompt])
            times.append(time.monotonic() - start)
        return texts

    def report(name: str, cost: Cost) -> None:
        median_ms, cpu_ms = 1000 * statistics.median(times), 1000 * cost.other_cpu / len(times)
        print(f"  {name}: median {median_ms:.0f} ms, {cpu_ms:.0f} ms of CPU each outside the engines", flush=True)

    with new_pool() as pool:
        pool.start_native(2)
        print("pythia-14m, one token")
        with warm_endpoint(pool, PYTHIA) as served:
            one = measure(pool, lambda: timed(lambda prompts: requests(served, prompts, 1, 1), in_sequence))
            report("100 requests in sequence", one)
            many = measure(pool, lambda: requests(served, together, 1, 32))
        jobs = measure(pool, lambda: timed(lambda prompts: closed_job(pool, PYTHIA, prompts, 1), in_sequence[:20]))
        report("20 closed jobs in sequence", jobs)
        job = measure(pool, lambda: closed_job(pool, PYTHIA, together, 1))
        assert (one.texts[:20], many.texts) == (jobs.texts, job.texts), "the texts differ"
        print(f"  32 requests at once: {many.seconds:.2f} s in one job; a closed job: {job.seconds:.2f} s", flush=True)


def engine_cpu(_: argparse.Namespace) -> None:
    prompts = numbered("Story", 32)
    # Each side has new engines, whose caches lack the prompts.
    with new_pool() as pool:
        pool.start_native(2)
        closed_job(pool, SMOL, numbered("Warm", 16), 1)
        job = measure(pool, lambda: closed_job(pool, SMOL, prompts, 32))
    with new_pool() as pool:
        pool.start_native(2)
        with warm_endpoint(pool, SMOL) as served:
            open_job = measure(pool, lambda: requests(served, prompts, 32, 32))
    assert open_job.texts == job.texts, "the texts differ"
    print(
        f"SmolLM2-135M, 32 texts of 32 tokens at once: the same texts, with {open_job.engine_cpu:.1f} s of engine CPU; "
        f"a closed job: {job.engine_cpu:.1f} s; ratio {open_job.engine_cpu / job.engine_cpu:.2f}",
        flush=True,
    )


def throughput(options: argparse.Namespace) -> None:
    generator = random.Random(1)
    prompts = [f"{number} LENGTH({generator.randint(10, 200)})" for number in range(options.items)]
    with new_pool() as pool:
        pool.start_scripted(8, options.step, options.batch)
        model = pool.model()
        closed_job(pool, model, numbered("Warm", 256), 1)
        job = measure(pool, lambda: closed_job(pool, model, prompts, 256))
        with warm_endpoint(pool, model) as served:
            open_job = measure(pool, lambda: requests(served, prompts, 256, 64))
    assert open_job.texts == job.texts, "the texts differ"
    tokens = sum(map(len, job.texts))
    print(
        f"8 sleeping engines with batches of {options.batch}, {len(prompts)} texts of 10 to 200 tokens: 64 clients get "
        f"{tokens / open_job.seconds:.0f} tokens/s; a closed job: {tokens / job.seconds:.0f}; "
        f"{job.seconds / open_job.seconds:.0%}"
    )


def two_models(_: argparse.Namespace) -> None:
    def turns(served: Served, names: list[str], label: str) -> list[str]:
        prompts = zip(names, numbered(label, len(names)), strict=True)
        return [
            served.post(TEXT, {"model": name, "prompt": text, "max_tokens": 16, "temperature": 0}).text
            for name, text in prompts
        ]

    def cost_of(names: list[str]) -> Cost:
        with new_pool() as pool:
            for name in set(names):
                config = Path(shutil.copytree(SMOL, pool.path(name)), "config.json")
                config.chmod(0o644)
                config.write_text(json.dumps(json.loads(config.read_text()) | {"_name_or_path": name}))
            served = pool.serve([pool.path(name) for name in set(names)], "--local", "--no_keep").ready()
            turns(served, names, "Warm")
            before = set(processes_with(f"MUSTER_STAND_IN={pool.folder}"))
            cost = measure(pool, lambda: turns(served, names * 4, "Turn"))
            assert before == set(processes_with(f"MUSTER_STAND_IN={pool.folder}")), "an engine was restarted"
            return cost

    one, two = cost_of(["chat", "chat"]), cost_of(["chat", "user"])
    assert one.texts == two.texts, "the texts differ"
    print(
        f"SmolLM2-135M under --local, 8 turns of 16 tokens: two models take {two.engine_cpu:.1f} s of engine CPU in "
        f"{two.seconds:.1f} s; one model: {one.engine_cpu:.1f} s in {one.seconds:.1f} s; "
        f"ratio {two.engine_cpu / one.engine_cpu:.2f}"
    )


CASES = {"latency": latency, "engine_cpu": engine_cpu, "throughput": throughput, "two_models": two_models}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--cases", default=",".join(CASES), help="Some of " + ", ".join(CASES))
    parser.add_argument("--items", type=int, default=640, help="The texts of the case throughput")
    parser.add_argument("--batch", type=int, default=8, help="The texts that a sleeping engine generates at once")
    parser.add_argument("--step", type=float, default=0.02, help="Its seconds for one token of each of them")
    options = parser.parse_args()
    for name in options.cases.split(","):
        CASES[name](options)


if __name__ == "__main__":
    main()
