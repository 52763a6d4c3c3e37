"""Measures the efficiency of `muster run --slurm 4` on a real one-node Slurm, with engines that sleep.

Efficiency is the shortest possible time for two votes per item, divided by the time from the start of the first
worker to the end of the command. It requires root and Debian's Slurm packages.
"""

import argparse
import contextlib
import sys
import time
from pathlib import Path

from tests.slurm.cluster import slurm_cluster
from tests.support.fake_hub import FakeHub
from tests.support.sleeping import SleepingPool
from tests.support.waiting import eventually

WORKERS, VOTES, SECONDS_PER_ITEM = 4, 2, 0.1


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--items", type=int, default=1200)
    items = parser.parse_args().items
    with slurm_cluster(), contextlib.closing(SleepingPool()) as pool, contextlib.ExitStack() as stack:
        pool.program = pool.with_stand_in
        pool.environment |= pool.engine(SECONDS_PER_ITEM)
        hub = FakeHub()
        stack.callback(hub.stop)
        pool.environment |= {"HF_ENDPOINT": hub.url, "HF_HUB_CACHE": pool.path("hub"), "HF_HUB_OFFLINE": ""}
        run = pool.begin_job(items, "--slurm", str(WORKERS), "--no_keep", models=["lab/tiny"])
        runs = Path(pool.path("state", "muster", "local-runs"))
        eventually(lambda: any(log.stat().st_size for log in runs.glob("*/worker/*/log")), "no worker has started")
        started = time.monotonic()
        code, _, notes = run.end()
        seconds = time.monotonic() - started
    if code != 0:
        sys.exit(notes)
    ideal = items * VOTES * SECONDS_PER_ITEM / WORKERS
    print(f"{items} items on {WORKERS} workers: {started - run.began:.1f} s until the first worker started")
    print(f"then {seconds:.1f} s, ideally {ideal:.1f} s: efficiency {ideal / seconds:.0%}")


if __name__ == "__main__":
    main()
