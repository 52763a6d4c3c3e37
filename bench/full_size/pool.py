"""A pool of real processes on loopback and SQLite, with stand-in engines, lm-eval and a stand-in Hub."""

import collections
import contextlib
import json
import os
import shlex
import sqlite3
import sys
import time
from pathlib import Path
from typing import Any

import pyarrow.parquet

from tests.support.byte_model import write_byte_model
from tests.support.fake_hub import FakeHub
from tests.support.processes import Pool, Process, Run
from tests.support.programs import DATASETS, ROOT, WITH_LM_EVAL

MODEL = "lab/chat"
WORKERS = 4
_TEMPLATE = "{% for m in messages %}### {{ m.role }}\n{{ m.content }}\n{% endfor %}### assistant\n"
_LONGEST_JOB_S = 3600


def peak_megabytes(daemon: Process) -> float:
    """The peak of resident memory, including the mapped pages of temporary files."""
    status = Path(f"/proc/{daemon.process.pid}/status").read_text()
    return int(status.partition("VmHWM:")[2].split()[0]) * 1024 / 1e6


def cpu_seconds(daemon: Process) -> float:
    """Without its children, which are engines and lm-eval."""
    fields = Path(f"/proc/{daemon.process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def finish(run: Run, expected_code: int = 0) -> None:
    code, _, complaints = run.end(_LONGEST_JOB_S)
    if code != expected_code:
        raise RuntimeError(f"muster run exited with {code}:\n{complaints[-2000:]}")


class InventedPool:
    def __init__(self, bin_dir: str) -> None:
        self.pool, self.hub = Pool(bin_dir, purpose="full-size"), FakeHub()
        self.pool.reuse = self.pool.default_shots = True
        self.folder = Path(self.pool.folder)
        (self.folder / "data").mkdir()
        for owner in Path(DATASETS).iterdir():
            (self.folder / "data" / owner.name).symlink_to(owner)
        self.hub.others[MODEL] = {path.name: path.read_bytes() for path in Path(self.checkpoint(0)).iterdir()}
        engine = self.folder / "engine"
        command = shlex.join([sys.executable, "-m", "bench.full_size.engine", str(self.folder)])
        engine.write_text(f'#!/bin/sh\ncd {shlex.quote(str(ROOT))} && exec {command} "$@"\n')
        engine.chmod(0o755)
        self.configure_engines(median_tokens=1)
        self.pool.environment |= WITH_LM_EVAL | {
            "MUSTER_TRANSFORMERS_ENGINE": str(engine),
            "MUSTER_DATA_DIR": str(self.folder / "data"),
            "HF_ENDPOINT": self.hub.url,
            "HF_HOME": str(self.folder / "hf"),
            "HF_HUB_CACHE": str(self.folder / "hub"),
            "HF_TOKEN": "",
            "XDG_CACHE_HOME": str(ROOT / "build/cache"),
        }

    def __enter__(self) -> "InventedPool":
        with contextlib.ExitStack() as on_failure:
            on_failure.callback(self.__exit__)
            self.pool.start_pool([["--engine", "transformers"]] * WORKERS)
            self.server: Process = self.pool.server
            self.coordinator: Process = self.pool.coordinator
            self.server.wait_for("copies 2 of 2")
            on_failure.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self.pool.close()
        self.hub.stop()

    def configure_engines(self, median_tokens: int, fails_on: str = "") -> None:
        (self.folder / "settings.json").write_text(json.dumps({"median_tokens": median_tokens, "fails_on": fails_on}))

    def checkpoint(self, step: int) -> str:
        """A model folder whose digest differs for each step."""
        folder = write_byte_model(self.folder / f"checkpoint-{step}", context=65_536 + step)
        Path(folder, "chat_template.jinja").write_text(_TEMPLATE)
        return folder

    def write_split(self, name: str, rows: list[dict[str, Any]]) -> None:
        path = self.folder / "data" / f"{name}.parquet"
        path.parent.mkdir(parents=True, exist_ok=True)
        pyarrow.parquet.write_table(pyarrow.Table.from_pylist(rows), path)

    def write_questions(self, questions: list[str]) -> str:
        path = self.folder / "questions.jsonl"
        path.write_text("".join(json.dumps({"question": text, "answer": "seven"}) + "\n" for text in questions))
        return str(path)

    def begin(self, *flags: str, models: tuple[str, ...] = (MODEL,)) -> Run:
        run: Run = self.pool.begin_run("--llm_name", *models, *flags)
        return run

    def replace_coordinator(self, bytes_per_second: float = 0) -> None:
        def throttle(_connection: object, _upwards: bool, piece: bytes) -> None:
            time.sleep(len(piece) / bytes_per_second)

        self.coordinator.kill()
        port = self.pool.relay(throttle).port if bytes_per_second else None
        self.coordinator = self.pool.start("coordinator", port=port)
        self.coordinator.wait_for("connected to the server")

    def work(self) -> collections.Counter[str]:
        """The engines' `loads`, and the `texts` and `tokens` that they generated. Checks do not count."""
        done: collections.Counter[str] = collections.Counter()
        log = self.folder / "work.txt"
        for line in log.read_text().split("\n")[:-1] if log.exists() else []:
            name, count = line.split()
            done[name] += int(count)
        return done

    def logged(self, pattern: str) -> int:
        return sum(daemon.count(pattern) for daemon in self.pool.daemons)

    def database_bytes(self) -> int:
        (path,) = self.folder.glob("server-*/*.db")
        with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as database:
            query = "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size"
            return int(database.execute(query).fetchone()[0])

    def cpu_seconds(self) -> float:
        return sum(cpu_seconds(daemon) for daemon in self.pool.daemons if daemon.alive())

    def describe(self, run: Run) -> str:
        expired, granted = self.logged("its items will be reassigned"), self.logged(r"lease \d+ to ")
        return (
            f"{run.seconds:.0f} s; {expired} of {granted} leases expired; peak memory: "
            f"server {peak_megabytes(self.server):.0f} MB, coordinator {peak_megabytes(self.coordinator):.0f} MB"
        )
