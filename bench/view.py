"""How soon `muster view` shows its first page: view.py [RUNS]. The store holds copies of one real run."""

import json
import sqlite3
import statistics
import subprocess
import sys
import time
import urllib.request
from contextlib import closing
from pathlib import Path

from tests.support.processes import Pool, Process
from tests.support.programs import NEOX, ROOT
from tests.support.system_programs import NODE

TRIES = 5


def copy_run(store: Path, copies: int) -> None:
    """Repeats each row of the only run under other job ids. A row's message is hexadecimal, and has the id too."""
    with closing(sqlite3.connect(store)) as database, database:
        (job,) = database.execute("SELECT job FROM jobs").fetchone()
        for (table,) in database.execute("SELECT name FROM sqlite_master WHERE type = 'table'").fetchall():
            columns = [column[1] for column in database.execute(f"PRAGMA table_info({table})")]
            if not {"job", "run"} <= set(columns):
                continue
            rows = database.execute(f"SELECT * FROM {table}").fetchall()
            insert = f"INSERT OR IGNORE INTO {table} VALUES ({', '.join('?' * len(columns))})"
            for number in range(copies):
                database.executemany(insert, ([with_id(cell, job, f"{number:016x}") for cell in row] for row in rows))


def with_id(cell: object, old: str, new: str) -> object:
    if not isinstance(cell, str):
        return cell
    return new if cell == old else cell.replace(old.encode().hex(), new.encode().hex())


def report(what: str, seconds: list[float]) -> None:
    print(f"{what}: median {statistics.median(seconds):.2f} s, {min(seconds):.2f} to {max(seconds):.2f} s", flush=True)


def measure(pool: Pool, runs: int) -> None:
    done = pool.muster("run", "--local", "--llm_name", NEOX, "--tasks", "tinyHellaswag", "--name", "copy")
    if done.returncode != 0:
        sys.exit(done.stderr)
    (store,) = Path(pool.path("state")).rglob("runs*.db")
    copy_run(store, runs - 1)
    starts: list[float] = []
    pages: list[float] = []
    for _ in range(TRIES):
        view = Process([pool.program, "view", "--no_browser"], env=pool.environment)
        pool.daemons.append(view)
        view.wait_until(lambda started=view: started.printed, "no link was printed")
        starts.append(time.monotonic() - view.began)
        command = [NODE, "test/first_page.ts", view.printed[0]]
        pages.append(float(subprocess.run(command, cwd=ROOT / "site", check=True, stdout=subprocess.PIPE).stdout))
        with urllib.request.urlopen(view.printed[0] + "api/v1/pool") as reply:
            stored = json.load(reply)["jobs"]["done"]
        view.stop()
    print(f"{stored} stored runs")
    report("from the command to its link", starts)
    report("from opening the link to the listed runs, in Chromium", pages)
    report("both", [start + page for start, page in zip(starts, pages, strict=True)])


def main() -> None:
    pool = Pool(purpose="bench")
    try:
        measure(pool, int(sys.argv[1]) if len(sys.argv) > 1 else 1000)
    finally:
        pool.close()


if __name__ == "__main__":
    main()
