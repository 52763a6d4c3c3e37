"""Pools whose machines are far away, share an uplink, or have a long queue.

Far is a round trip of 150 ms and 1 MB/s upstream, added by a relay on loopback. All engines sleep.

Results of one run:

    far-copy        Replacing a far storage node copies all of its 29 MB of records, and sends 1.00 bytes for each.
    queue-traffic   An uninvolved machine gets 65 bytes at the first submission, and 65 at the 100th.
"""

import contextlib
import dataclasses
import json
import math
import shutil
import sqlite3
import struct
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from tests.support.processes import Process, Run
from tests.support.programs import NEOX
from tests.support.relay import Lane, Relay
from tests.support.sleeping import HANGS, SleepingPool
from tests.support.waiting import eventually, until

from .batches import cases as batches

_FAST_BYTES_PER_S = 10e6
_RECORD_BYTES, _TEXT_TOKENS = 30e6, 4096
_MAX_COPY_S, _MAX_JOB_S = 120, 1800
_MODEL_COPY_S, _SHARED_ITEM_S = 3, 0.5
_SUBMISSIONS = 100


@contextlib.contextmanager
def _serving(bin_dir: str) -> Iterator[SleepingPool]:
    """A pool with only its server."""
    with contextlib.closing(SleepingPool(bin_dir)) as pool:
        pool.server = pool.start("server")
        pool.server.wait_for("serving on")
        yield pool


def _add_coordinator(pool: SleepingPool) -> None:
    pool.start("coordinator").wait_for("connected to the server")


def _add_worker(pool: SleepingPool, relay: Relay | None, seconds: float | str, *flags: str) -> Process:
    """Each has its own owner."""
    env = {**pool.engine(seconds), "MUSTER_TOKEN": pool.token(f"owner-{len(pool.engines)}")}
    port = relay.port if relay else None
    worker: Process = pool.start("worker", *flags, port=port, program=pool.with_stand_in, env=env, detailed=False)
    pool.server.wait_for("worker .* joined", len(pool.engines))
    return worker


def _finish(run: Run) -> None:
    code, _, complaints = run.end(_MAX_JOB_S)
    if code != 0:
        raise RuntimeError(f"muster run exited with {code}:\n{complaints[-2000:]}")


@dataclasses.dataclass
class Transfer:
    bytes: int = 0
    seconds: float = 0  # As if all bytes had come at the rate of those between 1% and 99%.


@contextlib.contextmanager
def _watching(lane: Lane) -> Iterator[Transfer]:
    """Its result is filled in at the end of the block."""
    samples, before, is_over = [], lane.bytes, threading.Event()

    def sample() -> None:
        while not is_over.wait(0.01):
            samples.append((time.monotonic(), lane.bytes - before))

    sampler, transfer = threading.Thread(target=sample), Transfer()
    sampler.start()
    try:
        yield transfer
    finally:
        is_over.set()
        sampler.join()
    transfer.bytes = samples[-1][1]
    first, last = (next(at for at, count in samples if count >= part * transfer.bytes) for part in (0.01, 0.99))
    transfer.seconds = (last - first) / 0.98


# ---- Replacing a storage node.


def _records(store: Process) -> dict[bytes, int]:
    """The size of each record, by its digest."""
    path = Path(vars(store)["state"], "records.db")
    with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True, timeout=10)) as database:
        return dict(database.execute("SELECT digest, length(bytes) FROM record"))


def _generate(pool: SleepingPool, texts: int) -> None:
    pool.jobs += 1
    path = Path(pool.path("prompts.jsonl"))
    rows = ({"question": f"Story {text} of job {pool.jobs}?", "answer": "seven"} for text in range(texts))
    path.write_text("".join(json.dumps(row) + "\n" for row in rows))
    _finish(pool.begin_run("--llm_name", NEOX, "--tasks", str(path), "--gen_kwargs", f"max_gen_toks={_TEXT_TOKENS}"))


class Replacement:
    """Two storage nodes with 30 MB of records of about so many runs, and a spare one. They are near until set_far()."""

    def __init__(self, pool: SleepingPool, runs: int) -> None:
        self.pool, self.relays = pool, [pool.relay() for _ in range(3)]
        _add_coordinator(pool)
        self.lost, self.source = (_add_worker(pool, relay, 0, "--role", "storage") for relay in self.relays[:2])
        pool.server.wait_for("copies 2 of 2")
        self.joiner = _add_worker(pool, self.relays[2], 0, "--role", "storage")
        for _ in range(2):
            _add_worker(pool, None, 0, "--role", "compute")
        _generate(pool, 10)
        texts = round(10 * _RECORD_BYTES / sum(_records(self.source).values())) - 10
        for _ in range(runs):
            _generate(pool, texts // runs)

    def set_far(self, up_bytes_per_s: float, down_bytes_per_s: float | None = None) -> None:
        for relay in self.relays:
            relay.make_far(up_bytes_per_s, down_bytes_per_s)

    def replace(self, meanwhile: Callable[[], Any] = lambda: None) -> tuple[int, int, Transfer]:
        """The bytes of records that there were, those that the joiner got, and what the source sent."""
        records, lane = _records(self.source), self.relays[1].up
        with _watching(lane) as transfer:
            before = lane.bytes
            self.lost.kill()
            eventually(lambda: lane.bytes > before + 500_000, "nothing is copied")
            meanwhile()
            until(lambda: self.pool.ask("status")["copies"] == 2, _MAX_COPY_S, every_s=1)
        copied = records.keys() & _records(self.joiner).keys()
        return sum(records.values()), sum(records[digest] for digest in copied), transfer


def far_copy(bin_dir: str, _seconds: float) -> str:
    with _serving(bin_dir) as pool:
        replacement = Replacement(pool, runs=35)
        replacement.set_far(1e6)
        times = [pool.run_job(10).seconds]
        total, copied, sent = replacement.replace(lambda: times.append(pool.run_job(10).seconds))
    return (
        f"{copied / total:.0%} of {total / 1e6:.0f} MB of records copied, with {sent.bytes / max(copied, 1):.2f} bytes "
        f"sent for each; a job of 10 items took {times[1]:.1f} s meanwhile, and {times[0]:.1f} s before"
    )


def far_feed(bin_dir: str, _seconds: float) -> str:
    with _serving(bin_dir) as pool:
        replacement = Replacement(pool, runs=1)
        replacement.set_far(_FAST_BYTES_PER_S, _FAST_BYTES_PER_S)
        total, copied, sent = replacement.replace()
    share = copied / sent.seconds / _FAST_BYTES_PER_S
    return f"{copied / 1e6:.0f} of one run's {total / 1e6:.0f} MB copied at {share:.0%} of 10 MB/s"


# ---- Shared weights.


def _write_model(folder: Path, padding_bytes: int = 0) -> int:
    """The test model with 28 MB of zeros as weights, and an unused tensor. Returns the size of its files."""
    shutil.copytree(NEOX, folder, ignore=shutil.ignore_patterns("*.safetensors"))
    with Path(NEOX, "model.safetensors").open("rb") as file:
        original = json.loads(file.read(struct.unpack("<Q", file.read(8))[0]))
    shapes = {name: tensor["shape"] for name, tensor in original.items() if "shape" in tensor}
    tensors, end = {}, 0
    for name, shape in (shapes | {"padding": [1 + padding_bytes // 2]}).items():
        begin, end = end, end + 2 * math.prod(shape)
        tensors[name] = {"dtype": "F16", "shape": shape, "data_offsets": [begin, end]}
    header = json.dumps(tensors).encode()
    header += b" " * (-len(header) % 8)
    (folder / "model.safetensors").write_bytes(struct.pack("<Q", len(header)) + header + bytes(end))
    return sum(path.stat().st_size for path in folder.iterdir())


def _time_shared_job(pool: SleepingPool, model: Path, items: int, *flags: str) -> float:
    """The coordinator starts only when the directory is gone, or the workers would read that."""
    run = pool.begin_job(items, "--share_weights", *flags, models=(str(model),))
    run.wait_for("job .* accepted")
    shutil.rmtree(model)
    _add_coordinator(pool)
    start = time.monotonic()
    _finish(run)
    return time.monotonic() - start


def far_download(bin_dir: str, _seconds: float) -> str:
    with _serving(bin_dir) as pool:
        model, relay = Path(pool.path("checkpoint")), pool.relay().make_far(1e6, _FAST_BYTES_PER_S)
        size = _write_model(model, padding_bytes=70_000_000)
        for _ in range(2):
            _add_worker(pool, None, 0, "--role", "storage")
        _add_worker(pool, relay, 0, "--role", "compute")
        with _watching(relay.down) as transfer:
            _time_shared_job(pool, model, 1, "--redundancy", "1")
    share = size / transfer.seconds / _FAST_BYTES_PER_S
    return f"{size / 1e6:.0f} MB of shared weights downloaded at {share:.0%} of 10 MB/s"


def _time_sharing(bin_dir: str, machines: int, seconds: float) -> tuple[float, float]:
    """The job's time, and the copies of the model that the server sent."""
    with _serving(bin_dir) as pool:
        model, uplink = Path(pool.path("checkpoint")), pool.relay()
        size = _write_model(model)
        uplink.down.bytes_per_s = size / _MODEL_COPY_S
        for _ in range(machines):
            _add_worker(pool, uplink, _SHARED_ITEM_S)
        pool.server.wait_for("copies 2 of 2")
        return _time_shared_job(pool, model, round(seconds / _SHARED_ITEM_S)), uplink.down.bytes / size


def _compare_sharing(bin_dir: str, seconds: float) -> str:
    (few, _), (many, copies) = (_time_sharing(bin_dir, machines, seconds) for machines in (2, 20))
    return (
        f"{seconds:.0f} s of work for 2 machines, whose model takes {_MODEL_COPY_S} s to copy: {few:.1f} s on 2 and "
        f"{many:.1f} s on 20 ({many / few:.2f} times as long, {copies:.1f} copies sent)"
    )


# ---- A long queue.


def queue_traffic(bin_dir: str, _seconds: float) -> str:
    """Each figure covers a submission and the 3 s after it, so it includes a few heartbeats."""
    with _serving(bin_dir) as pool:
        _add_coordinator(pool)
        for _ in range(2):
            _add_worker(pool, None, HANGS)
        pool.server.wait_for("copies 2 of 2")
        relay = pool.relay()
        _add_worker(pool, relay, 0, "--role", "storage")
        time.sleep(1)
        received = []
        for number in range(1, _SUBMISSIONS + 1):
            if number == _SUBMISSIONS:
                time.sleep(1)
            before, run = relay.down.bytes, pool.begin_job(2)
            run.wait_for("job .* accepted")
            run.kill()
            if number in (1, _SUBMISSIONS):
                time.sleep(3)
                received.append(relay.down.bytes - before)
    first, last = received
    return f"an uninvolved machine gets {first} bytes at submission 1, and {last} at 100 ({last / first:.1f} times)"


# ---- Far against near.


def _scoring_efficiency(bin_dir: str, seconds: float, is_far: bool) -> float:
    machines, item_s, votes = 8, 0.2, 2
    with _serving(bin_dir) as pool:
        _add_coordinator(pool)
        for _ in range(machines):
            _add_worker(pool, pool.relay().make_far() if is_far else None, item_s)
        pool.server.wait_for("copies 2 of 2")
        return seconds / float(pool.run_job(round(seconds * machines / item_s / votes)).seconds)


def far_scoring(bin_dir: str, seconds: float) -> str:
    near, far = (_scoring_efficiency(bin_dir, 3 * seconds, is_far) for is_far in (False, True))
    return f"8 machines score for {3 * seconds:.0f} s: {near:.1%} efficient near, and {far:.1%} far"


def far_generation(bin_dir: str, seconds: float) -> str:
    documents_per_second = 18  # Roughly. It only sizes the job.
    case = dataclasses.replace(batches.CASES["medium"], documents=round(3 * seconds * documents_per_second))
    speeds = []
    for is_far in (False, True):
        ours, lengths = batches.time_pool(case, bin_dir, is_far=is_far)
        speeds.append(batches.time_shards(case, lengths) / ours)
    near, far = speeds
    return f"2 machines generate {case.documents} texts at {near:.1%} of the shards' speed near, and {far:.1%} far"


# Each takes the folder of the programs and --seconds, and returns its line.
CASES: dict[str, Callable[[str, float], str]] = {
    "far-copy": far_copy,
    "far-feed": far_feed,
    "far-download": far_download,
    "shared-short": _compare_sharing,
    "shared-long": lambda bin_dir, seconds: _compare_sharing(bin_dir, 10 * seconds),
    "queue-traffic": queue_traffic,
    "far-scoring": far_scoring,
    "far-generation": far_generation,
}
