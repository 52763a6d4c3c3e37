"""The CPU time that `muster view` takes for its first page, with 1,000 and with 10,000 kept runs."""

import json
import subprocess
import tempfile
import urllib.request
from pathlib import Path
from typing import Any

from bench.machines import cpu_s
from tests.support.processes import Process
from tests.support.programs import BIN

LOADS = 40


def load_first_page(link: str) -> None:
    """Makes the requests of site/src/pages/Experiments.svelte."""

    def get(path: str) -> Any:
        with urllib.request.urlopen(f"{link}api/v1/{path}", timeout=60) as reply:
            return json.load(reply)

    get("session")
    get("experiments")
    (latest,) = get("experiments?limit=1")["items"]
    experiment = get(f"experiments/{latest['id']}?verdict=leading")
    runs = ",".join(f"{run['job']}.{run['run']}" for row in experiment["rows"] for run in row["runs"])
    get(f"ranking?runs={runs}&task={experiment['columns'][0]['task']}&verdict=leading")


def used_ms(view: Process) -> float:
    return float(1000 * cpu_s(view.process.pid))  # type: ignore[no-untyped-call]


def first_page_ms(runs: int) -> float:
    with tempfile.TemporaryDirectory() as state:
        store = Path(state, "muster", "runs", "runs.db")
        store.parent.mkdir(parents=True)
        subprocess.run([Path(BIN, "bench_board"), store, str(runs)], check=True)
        view = Process([str(Path(BIN, "muster")), "view", "--no_browser"], env={"XDG_STATE_HOME": state})
        try:
            view.wait_until(lambda: view.printed, "no link was printed")
            link = view.printed[0]
            load_first_page(link)
            before = used_ms(view)
            for _ in range(LOADS):
                load_first_page(link)
            return (used_ms(view) - before) / LOADS
        finally:
            view.stop()


def main() -> None:
    few, many = first_page_ms(1000), first_page_ms(10_000)
    print(
        f"the viewer's first page: {few:.1f} ms of CPU with 1,000 runs, {many:.1f} ms with 10,000, "
        f"which is {many / few:.2f} times as much",
        flush=True,
    )


if __name__ == "__main__":
    main()
