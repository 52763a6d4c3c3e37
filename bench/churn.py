"""Pools whose machines all leave, with a separate server and coordinator and default flags. All engines sleep."""

import contextlib
import itertools
import logging
import os
import random
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator

from tests.support.sleeping import SleepingPool

_ITEM_S, _VOTES = 0.1, 2
_MACHINES, _LOAD_S, _LIFE_S = 6, 5, (20, 60)
_MAX_JOB_S = 3600

# Starts a machine for an owner, given the Unix time at which it has loaded the model. Returns what kills it.
Start = Callable[[int, float], Callable[[], object]]


@contextlib.contextmanager
def _renting(start: Start) -> Iterator[Callable[[], float]]:
    """Keeps six machines running, with the same lives each time. Gives the seconds in which they could work so far."""
    spans: list[tuple[float, float]] = []
    is_over, starting = threading.Event(), threading.Lock()

    def rent(owner: int) -> None:
        lives = random.Random(owner)
        while not is_over.is_set():
            with starting:
                now = time.time()
                kill, end = start(owner, now + _LOAD_S), now + lives.uniform(*_LIFE_S)
            spans.append((now + _LOAD_S, end))
            is_over.wait(end - time.time())
            kill()

    threads = [threading.Thread(target=rent, args=(owner,)) for owner in range(_MACHINES)]
    for thread in threads:
        thread.start()
    try:
        yield lambda: sum(max(0, min(end, time.time()) - ready) for ready, end in spans)
    finally:
        is_over.set()
        for thread in threads:
            thread.join()


def _useful_in_muster(bin_dir: str, items: int) -> float:
    with contextlib.closing(SleepingPool(bin_dir)) as pool:
        pool.serve()
        tokens = [pool.token(f"owner-{owner}") for owner in range(_MACHINES)]

        def start(owner: int, ready: float) -> Callable[[], object]:
            env = {**pool.engine(_ITEM_S), "MUSTER_TOKEN": tokens[owner]}
            loads = pool.engines[-1].loads
            loads.close()
            threading.Timer(ready - time.time(), loads.open).start()
            kill: Callable[[], object] = pool.start("worker", program=pool.with_stand_in, env=env, detailed=False).kill
            return kill

        run = pool.begin_job(items)
        with _renting(start) as working_seconds:
            code, _, complaints = run.end(_MAX_JOB_S)
            if code != 0:
                raise RuntimeError(f"muster run exited with {code}:\n{complaints[-2000:]}")
            return _VOTES * items * _ITEM_S / working_seconds()


def _useful_in_dask(items: int) -> float:
    """Its client takes each result as it comes, so a worker that dies loses none."""
    import distributed

    def sleep(_: int) -> None:
        time.sleep(max(0, float(os.environ["READY"]) - time.time()) + _ITEM_S)

    settings = {"host": "127.0.0.1", "dashboard_address": None, "silence_logs": logging.CRITICAL}
    with distributed.LocalCluster(n_workers=0, **settings) as cluster, distributed.Client(cluster) as client:

        def start(_: int, ready: float) -> Callable[[], object]:
            command = [sys.executable, "-m", "distributed.cli.dask_worker", cluster.scheduler_address]
            command += ["--host", "127.0.0.1", "--no-nanny", "--no-dashboard", "--nthreads", "1"]
            worker = subprocess.Popen(command, env={**os.environ, "READY": str(ready)}, stderr=subprocess.DEVNULL)

            def kill() -> None:
                worker.kill()
                worker.wait()

            return kill

        done = distributed.as_completed(client.map(sleep, range(_VOTES * items)))
        with _renting(start) as working_seconds:
            for future in done:
                future.release()
            return _VOTES * items * _ITEM_S / working_seconds()


def spot(bin_dir: str, seconds: float, with_dask: bool) -> str:
    """Useful work is the time for two votes on each item, divided by the time in which machines had the model."""
    items = round(6 * seconds * _MACHINES / _ITEM_S / _VOTES)
    peer = f"; Dask {_useful_in_dask(items):.1%}" if with_dask else ""
    return f"{items} items on machines that live 20 to 60 s: {_useful_in_muster(bin_dir, items):.1%} useful work{peer}"


def night(bin_dir: str, seconds: float, _: bool) -> str:
    """The workers shut down during another researcher's long job, and the time runs from when they have gone."""
    with contextlib.closing(SleepingPool(bin_dir)) as pool:
        pool.serve()
        owners = (pool.token(f"owner-{number}") for number in itertools.count())
        workers = [pool.add(_ITEM_S, next(owners)) for _ in range(4)]
        other = {"MUSTER_TOKEN": pool.token("other", "--role", "researcher"), "XDG_CONFIG_HOME": pool.path("other")}
        pool.begin_job(round(100 * seconds / _ITEM_S), env=other)
        time.sleep(3 * seconds)
        for worker in workers:
            worker.send_signal(signal.SIGTERM)
        for worker in workers:
            worker.wait(60)
        began = time.monotonic()
        for _worker in workers:
            pool.add(_ITEM_S, next(owners))
        pool.run_job(4)
        return f"a job of four items ends {time.monotonic() - began:.1f} s after all workers have left"


# Each takes the folder of the programs, --seconds and whether to run Dask, and returns its line.
CASES: dict[str, Callable[[str, float, bool], str]] = {"spot": spot, "night": night}
