"""Measures how much faster more machines make a job, beside Dask with the same sleeping tasks.

Efficiency is the shortest possible time for two votes on all working machines, divided by the time of `muster run`.
Dask gets two independent tasks per item on a running cluster. It compares and stores nothing.
The jobs that generate text are in bench/batches/cases.py, and the pools with one strong machine in bench/lopsided.py.
Far machines, shared weights and long queues are in bench/far.py, and machines that leave in bench/churn.py.
The cases `ssh` and `ray` are in bench/clusters.py. They need root, and run only if they are named.
"""

import argparse
import contextlib
import logging
import os
import subprocess
import sys
import time
from dataclasses import dataclass

from tests.support.processes import Pool, free_port
from tests.support.programs import BIN, DATASETS, NEOX
from tests.support.sleeping import FAILS, HANGS, SleepingPool
from tests.support.status import metrics

from . import churn, far, lopsided
from .batches import cases as batches

FAST, NORMAL, SLOW = 0.025, 0.1, 0.4  # Seconds per item.
VOTES = 2
CLUSTERS = ["ssh", "ray"]
MAX_DASK_WORKERS_PER_CORE = 16  # Even an idle worker process takes about 3% of a core.


@dataclass(frozen=True)
class Case:
    machines: list[float]
    is_lab: bool = False  # `muster up` and its join line; otherwise each machine has its own owner.
    volunteer: float | str | None = None  # One more machine, which the shortest time does not count.
    is_adaptive: bool = False

    def items(self, seconds: float) -> int:
        return round(seconds * sum(1 / each for each in self.machines) / self.votes())

    def votes(self) -> int:
        return 1 if self.is_adaptive else VOTES


CASES = {
    "lab-4": Case([NORMAL] * 4, is_lab=True),
    "lab-8": Case([NORMAL] * 8, is_lab=True),
    "owners-4": Case([NORMAL] * 4),
    "owners-16": Case([NORMAL] * 16),
    "owners-64": Case([NORMAL] * 64),
    "mixed": Case([FAST] * 2 + [NORMAL] * 4 + [SLOW] * 2),
    "auto-16": Case([NORMAL] * 16, is_adaptive=True),
    "lab-4+slow": Case([NORMAL] * 4, is_lab=True, volunteer=3),
    "lab-4+hangs": Case([NORMAL] * 4, is_lab=True, volunteer=HANGS),
    "lab-4+fails": Case([NORMAL] * 4, is_lab=True, volunteer=FAILS),
}


def time_muster(case: Case, items: int, bin_dir: str) -> float:
    with contextlib.closing(SleepingPool(bin_dir)) as pool:
        if case.is_lab:
            token = pool.up(case.machines[0])
            for seconds in case.machines[1:]:
                pool.add(seconds, token)
        else:
            pool.serve(*(["--redundancy", "auto"] if case.is_adaptive else []))
            for number, seconds in enumerate(case.machines):
                pool.add(seconds, pool.token(f"owner-{number}"))
        pool.server.wait_for("copies 2 of 2")
        if case.volunteer:
            pool.add(case.volunteer, pool.token("volunteer"))
        if case.is_adaptive:  # Each machine must first agree on 200 items.
            pool.run_job(110 * len(case.machines), "--redundancy", "2")
        return float(pool.run_job(items).seconds)


def time_dask(case: Case, items: int) -> float | None:
    """None where Dask's default settings do not finish: a machine hangs or fails, or the host has too few cores."""
    import distributed

    if case.volunteer in (HANGS, FAILS) or len(case.machines) > MAX_DASK_WORKERS_PER_CORE * (os.cpu_count() or 1):
        return None
    machines = case.machines + ([case.volunteer] if case.volunteer else [])

    def sleep(_: int) -> None:
        time.sleep(machines[distributed.get_worker().name])

    settings = {"host": "127.0.0.1", "dashboard_address": None, "memory_limit": 0, "silence_logs": logging.CRITICAL}
    with (
        distributed.LocalCluster(n_workers=len(machines), threads_per_worker=1, **settings) as cluster,
        distributed.Client(cluster) as client,
    ):
        start = time.monotonic()
        client.gather(client.map(sleep, range(case.votes() * items)))
        return time.monotonic() - start


def computed_tokens(workers: int, limit: int, bin_dir: str) -> float:
    """The tokens that real engines compute for 5-shot mmlu, per vote."""
    votes = min(workers, VOTES)
    with contextlib.closing(Pool(bin_dir, purpose="prefixes")) as pool:
        ports = [free_port() for _ in range(workers)]
        pool.start_pool([["--status_port", str(port)] for port in ports], env={"MUSTER_DATA_DIR": DATASETS})
        job = ["--tasks", "mmlu", "--num_fewshot", "5", "--limit", str(limit), "--redundancy", str(votes)]
        done = pool.muster("run", "--llm_name", NEOX, *job)
        assert done.returncode == 0, done.stderr
        return sum(metrics(port)["muster_computed_tokens_total"] for port in ports) / votes


def main() -> None:
    names = [*CASES, *batches.CASES, *lopsided.CASES, *far.CASES, *churn.CASES, "simulated", "prefixes"]
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--cases", type=lambda text: text.split(","), default=names, help=", ".join(names + CLUSTERS))
    parser.add_argument("--seconds", type=float, default=20, help="the work per machine")
    parser.add_argument("--limit", type=int, default=10, help="the items per mmlu subject")
    parser.add_argument("--bin", default=BIN, help="the folder of the programs")
    parser.add_argument("--no_dask", action="store_true")
    args = parser.parse_args()
    if not set(args.cases) <= {*names, *CLUSTERS}:
        parser.error("--cases must be among " + ", ".join(names + CLUSTERS))

    if CASES.keys() & args.cases:
        print(f"{'Pool':12} {'Items':>6} {'Time':>8} {'Efficiency':>10} {'Dask':>6}  Speed against its fastest machine")
    for name in filter(CASES.get, args.cases):
        case = CASES[name]
        items = case.items(args.seconds)
        took = time_muster(case, items, args.bin)
        peer = None if args.no_dask else time_dask(case, items)
        ours, speed = args.seconds / took, items * min(case.machines) / took
        shown = f"{args.seconds / peer:.1%}" if peer else "-"
        print(f"{name:12} {items:6} {took:6.1f} s {ours:10.1%} {shown:>6}  {speed:.1f}", flush=True)
    if generating := [name for name in args.cases if name in batches.CASES]:
        batches.print_cases(generating, args.bin)
    if uneven := [name for name in args.cases if name in lopsided.CASES]:
        lopsided.print_cases(uneven, args.seconds, args.bin)
    for name in filter(far.CASES.get, args.cases):
        print(f"{name}: {far.CASES[name](args.bin, args.seconds)}", flush=True)
    for name in filter(churn.CASES.get, args.cases):
        print(f"{name}: {churn.CASES[name](args.bin, args.seconds, not args.no_dask)}", flush=True)
    for kind in filter(CLUSTERS.count, args.cases):  # A process of its own, because it leaves this network.
        subprocess.run([sys.executable, "-m", "bench.clusters", kind, "--bin", args.bin], check=True)
    if "simulated" in args.cases:
        # Exit code 1 is the simulator's verdict on the efficiency, which the test sim.scaling checks.
        if subprocess.call([os.path.join(args.bin, "muster"), "sim", "--scale", "1000"]) not in (0, 1):
            sys.exit("the simulator failed")
    if "prefixes" in args.cases:
        ratio = computed_tokens(8, args.limit, args.bin) / computed_tokens(1, args.limit, args.bin)
        print(f"5-shot mmlu: 8 workers compute {ratio:.3f} times the tokens of two single engines")


if __name__ == "__main__":
    main()
