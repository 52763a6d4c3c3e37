"""Runs a job on honest workers that compute differently, and on one that swaps the two best choices.

Reports the measured tolerance, the largest difference between honest answers, and who was charged. Exits with 1
if an honest worker was charged, or if the swapper was not charged where the gap exceeds the tolerance.
Then does the same for long generated texts (text_agreement.py), and for a GGUF file (gguf_agreement.py).

The case `choices` has 200 items and three honest workers, which differ in engine, attention implementation, instruction
set and threads. It gave:

    model                    honest votes charged   largest honest difference / tolerance   swapped votes charged
    pythia-14m, float32      0 of 411               0.24                                    161 of 161
    SmolLM2-135M, bfloat16   0 of 463               0.68                                    93 of 170

The second row adds `--model SmolLM2-135M-Instruct --dtype bfloat16 --tasks arc_easy`. Its tolerance was 0.36, and 84
items had their two best choices within it.
"""
import argparse
import json
import os
import shutil
import sys
import time
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

from tests.support.processes import Pool, free_port
from tests.support.programs import ENGINE, MODELS, MUSTER, WITH_TRANSFORMERS
from tests.support.stand_in_engine import StandInEngine

DATA_SETS = os.path.join(os.path.dirname(MODELS), "deps/datasets")
SWAPPER = "swapper"
HONEST = {
    "native": (["--engine", "native", "--threads", "1"], {}),
    "sdpa": (["--engine", "transformers", "--threads", "1"], {"MUSTER_ATTENTION": "sdpa"}),
    "eager": (["--engine", "transformers", "--threads", "2"],
              {"MUSTER_ATTENTION": "eager", "ATEN_CPU_CAPABILITY": "default"}),
}


def start_workers(pool: Any) -> dict[str, str]:
    """The name of each worker, by its machine id. Each has an owner of that name."""
    pool.server = pool.start("server", "--quarantine_after", "0")
    pool.server.wait_for("serving on")
    for _ in range(2):
        pool.start("worker", "--role", "storage")
    for name, (flags, env) in HONEST.items():
        pool.start("worker", "--role", "compute", "--owner", name, *flags, env={**WITH_TRANSFORMERS, **env})
    os.mkdir(pool.path("bin"))
    program = shutil.copy(MUSTER, pool.path("bin"))
    StandInEngine.install(pool.path("bin"))
    swapper = StandInEngine(pool.path("stand-in"), real=ENGINE)
    swapper.swap_best_choices()
    pool.start("worker", "--role", "compute", "--owner", SWAPPER, "--threads", "1", program=program, env=swapper.env)
    pool.start("coordinator", "--data_dir", DATA_SETS)
    pool.server.wait_for(" joined", len(HONEST) + 4)
    machines = json.loads(pool.muster("status", "--json").stdout)["machines"]
    return {machine["machine"]: machine["owner"] for machine in machines}


def get(url: str) -> Any:
    """The JSON at a URL. Retries for a minute while the website is starting or limits the request rate."""
    deadline = time.monotonic() + 60
    while True:
        try:
            with urllib.request.urlopen(url) as reply:
                return json.load(reply)
        except urllib.error.HTTPError as error:
            if error.code not in (429, 503) or time.monotonic() > deadline:
                raise
            time.sleep(0.5)


def votes_of(pool: Any, job: str, tasks: str, items: int) -> list[dict[str, Any]]:
    """All votes of the job, from the website's API."""
    pool.muster("publish", "--scores", job)
    address = f"127.0.0.1:{free_port()}"
    database = os.path.join(pool.server.state, "server.db")
    pool.start("website", "--listen", address, "--database", database).wait_for(address)
    return [vote for task in tasks.split(",") for item in range(items)
            for vote in get(f"http://{address}/api/v1/jobs/{job}/runs/1/items/{task}/{item}")["votes"]]


def run_choices(options: argparse.Namespace) -> bool:
    model, dtype = options.model or "pythia-14m", options.dtype or "float32"
    pool = Pool(purpose="agreement")
    try:
        names = start_workers(pool)
        done = pool.muster("run", "--model_args", f"pretrained={MODELS}/{model},dtype={dtype}",
                           "--tasks", options.tasks, "--num_fewshot", "0", "--limit", str(options.items),
                           "--quorum_wait", "120", seconds=3600)
        print(done.stdout if done.returncode == 0 else done.stderr)
        if done.returncode != 0:
            return False
        job = json.loads(pool.muster("jobs", "--json").stdout.splitlines()[0])["job"]
        votes = votes_of(pool, job, options.tasks, options.items)
    finally:
        pool.close()
    failed = False
    for name in (*HONEST, SWAPPER):
        own = [vote for vote in votes if names[vote["machine"]] == name]
        charged = sum(vote["charged"] for vote in own)
        compared = [vote for vote in own if vote["allowed"] is not None]
        beyond = sum(vote["difference"] > vote["allowed"] for vote in compared)
        share = max((vote["difference"] / vote["allowed"] for vote in compared), default=0)
        print(f"{name}: {len(own)} votes, {beyond} beyond the tolerance, {charged} charged; "
              f"the largest difference is {share:.2f} of the tolerance")
        failed |= charged > 0 if name != SWAPPER else any(
            vote["difference"] > 2 * vote["allowed"] and not vote["charged"] for vote in compared)
    return not failed


def run_texts(options: argparse.Namespace) -> bool:
    from bench import text_agreement  # It changes the environment, which the pool must not inherit.

    model = Path(MODELS, options.model or "SmolLM2-135M-Instruct")
    return text_agreement.run(model, options.dtype or "bfloat16", options.texts, options.tokens, options.generators)


def run_gguf(options: argparse.Namespace) -> bool:
    from bench import gguf_agreement

    return gguf_agreement.run(options.items, options.texts)


def main() -> int:
    parts = {"choices": run_choices, "texts": run_texts, "gguf": run_gguf}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", nargs="?", choices=parts, help="default: all")
    parser.add_argument("--model", help="a folder in build/models; default: pythia-14m, and SmolLM2 for texts")
    parser.add_argument("--dtype", help="default: float32, and bfloat16 for texts")
    parser.add_argument("--tasks", default="tinyMMLU,tinyHellaswag", help="multiple-choice tasks, run with 0 shots")
    parser.add_argument("--items", type=int, default=100, help="of each task")
    parser.add_argument("--texts", type=int, default=20, help="honest texts to generate")
    parser.add_argument("--tokens", type=int, default=1024, help="of each text")
    parser.add_argument("--generators", nargs="+", choices=HONEST, default=[*HONEST], help="run only their texts")
    options = parser.parse_args()
    if min(options.items, options.texts, options.tokens) < 1:
        parser.error("--items, --texts and --tokens must be at least 1")
    passed = [run(options) for name, run in parts.items() if options.part in (None, name)]
    return int(not all(passed))


if __name__ == "__main__":
    sys.exit(main())
