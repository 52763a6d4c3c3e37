"""How soon a lender has the machine back: the time from `muster machine pause` until the generating engine has gone.

A real pool on loopback writes 16 long stories on one worker at low priority. The time includes starting the command.
With --busy, that many other processes keep the processor busy during the pause.

With SmolLM2-135M-Instruct on two cores of an AMD EPYC (Zen 3), three pauses took a median of 0.05 s and at most
0.07 s. With --busy 4, they took a median of 0.12 s and at most 0.18 s.
"""

import argparse
import json
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

from tests.support.processes import Pool, Process
from tests.support.waiting import eventually

MAX_WAIT_S = 20
FREED_BYTES = 20_000_000


def proc_text(path: Path) -> str:
    try:
        return path.read_text()
    except OSError:  # The process or thread has ended.
        return ""


def engines_of(worker: Process) -> list[int]:
    lists = Path(f"/proc/{worker.process.pid}/task").glob("*/children")
    return [int(pid) for path in lists for pid in proc_text(path).split()]


def private_bytes(pid: int) -> int:
    lines = proc_text(Path(f"/proc/{pid}/status")).splitlines()
    return sum(int(line.split()[1]) * 1024 for line in lines if line.startswith("RssAnon:"))


def write_stories(path: Path) -> None:
    openings = (f"A novel in forty chapters.\n\nChapter {n}\n\nThe keeper of the lighthouse" for n in range(1, 17))
    rows = [{"question": opening, "answer": "end"} for opening in openings]
    path.write_text("".join(json.dumps(row) + "\n" for row in rows))


def seconds_until(is_done: Callable[[], bool], began: float) -> float:
    while not is_done():
        if time.monotonic() - began > MAX_WAIT_S:
            sys.exit(f"the engine still runs {MAX_WAIT_S} s after the pause")
        time.sleep(0.005)
    return time.monotonic() - began


def measure(pool: Pool, worker: Process, state: str, busy: int) -> tuple[float, float, int]:
    """Returns the seconds until the memory is free and until the process has gone, and the bytes that it held."""
    time.sleep(2)  # The batch is under way, and its cache has grown.
    (engine,) = engines_of(worker)
    held = private_bytes(engine)
    spin = f"import time\nend = time.time() + {MAX_WAIT_S}\nwhile time.time() < end: pass"
    spinners = [subprocess.Popen([sys.executable, "-c", spin]) for _ in range(busy)]
    try:
        began = time.monotonic()
        paused = pool.muster("machine", "pause", "--state_dir", state)
        if paused.returncode != 0:
            sys.exit(paused.stderr)
        freed = seconds_until(lambda: private_bytes(engine) < min(FREED_BYTES, held / 10), began)
        gone = seconds_until(lambda: not engines_of(worker), began)
    finally:
        for spinner in spinners:
            spinner.kill()
            spinner.wait()
    return freed, gone, held


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--model", default="HuggingFaceTB/SmolLM2-135M-Instruct")
    parser.add_argument("--repeats", type=int, default=3)
    parser.add_argument("--busy", type=int, default=0)
    options = parser.parse_args()
    pool = Pool(purpose="pause")
    try:
        pool.start_pool([])
        state, stories = pool.path("lender"), Path(pool.path("stories.jsonl"))
        worker = pool.start("worker", "--threads", "1", "--priority", "low", state=state)
        write_stories(stories)
        job = ["--tasks", str(stories), "--prompt", "{question}", "--redundancy", "1"]
        job += ["--gen_kwargs", '{"max_gen_toks": 2000, "until": []}']
        run = pool.begin_run("--llm_name", options.model, *job)

        def check_run() -> None:
            if not run.alive():
                sys.exit("the job has ended:\n" + "\n".join(run.lines))

        results, leases = [], 0
        for _ in range(options.repeats):
            worker.wait_for(r"lease \d+: ", leases + 1, seconds=600, check=check_run)
            results.append(measure(pool, worker, state, options.busy))
            leases = worker.count(r"lease \d+: ")
            eventually(lambda: pool.muster("machine", "resume", "--state_dir", state).returncode == 0, "no resume")
    finally:
        pool.close()
    freed, gone, held = zip(*results, strict=True)
    print(f"the engine held {statistics.median(held) / 1e6:.0f} MB of private memory")
    for what, times in (("its memory was free", freed), ("its process had gone", gone)):
        print(f"{what} after {statistics.median(times):.2f} s (at most {max(times):.2f} s in {len(times)} pauses)")


if __name__ == "__main__":
    main()
