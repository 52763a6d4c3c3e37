"""Uploads of many small images: their time over a slow link, and the server's CPU time as they pile up.

The pool has no computing worker. A time lasts from the start of `muster run --detach` until the coordinator has read
every image, so it includes Python's rendering of the prompts. The CPU time covers the upload and that reading.

On two busy cores, 300 images of 3 kB took 1.7 s. A round trip of 100 ms made that 2.9 s for the client, and 2.7 s for
the coordinator. The server needed 0.42 ms for each of the first 4,000 images, and 0.45 ms for each after 20,000.
"""

import argparse
import json
import os
import subprocess
import sys
import time
from pathlib import Path

from tests.support.pictures import png
from tests.support.processes import Pool, Process
from tests.support.programs import ROOT, WITH_LM_EVAL
from tests.support.waiting import eventually

ROUND_TRIP_S = 0.1
SIDE = 32  # A file then has 3 kB.


class Uploads:
    def __init__(self, pool: Pool) -> None:
        self._pool, self._model, self._images = pool, pool.path("model"), 0
        save = "import sys, tiny; tiny.save_vision_model(sys.argv[1])"
        subprocess.run([sys.executable, "-c", save, self._model], cwd=ROOT / "python/tests", check=True)

    def seconds_for(self, count: int, port: int | None = None) -> float:
        """Uploads that many new images."""
        folder = Path(self._pool.path(f"from-{self._images}"))
        folder.mkdir()
        seeds, self._images = range(self._images, self._images + count), self._images + count
        for seed in seeds:
            (folder / f"{seed}.png").write_bytes(png(seed, SIDE))
        (folder / "own.csv").write_text("image,question,answer\n" + "".join(f"{seed}.png,What?,it\n" for seed in seeds))
        words = ["--tasks", str(folder / "own.csv"), "--image_column", "image", "--detach", "--json"]
        began = time.monotonic()
        done = self._pool.muster("run", self._model, *words, env=self._pool.address(port) | WITH_LM_EVAL, seconds=900)
        if done.returncode != 0:
            sys.exit(done.stderr)
        job = json.loads(done.stdout.splitlines()[0])["job"]
        eventually(lambda: self._is_read(job), "the coordinator has not read the images", seconds=120)
        seconds = time.monotonic() - began
        self._pool.muster("cancel", job)
        return seconds

    def _is_read(self, job: str) -> bool:
        return any(job[:8] in line and "items" in line for line in self._pool.coordinator.lines)


def cpu_seconds(process: Process) -> float:
    fields = Path(f"/proc/{process.process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--far", type=int, default=300, help="images over the slow link")
    parser.add_argument("--pile", type=int, default=20_000, help="images before the last measurement")
    options = parser.parse_args()
    pool = Pool(purpose="uploads")
    try:
        pool.start_pool([["--role", "storage"]], coordinator=False)
        clients, coordinators = pool.relay(), pool.relay()
        pool.coordinator = pool.start("coordinator", port=coordinators.port)
        pool.server.wait_for("coordinator .* joined")
        uploads = Uploads(pool)
        uploads.seconds_for(1)
        for name, far in (("no delay", ()), ("a far client", (clients,)), ("a far coordinator", (coordinators,))):
            for relay in (clients, coordinators):
                relay.delay = ROUND_TRIP_S / 2 if relay in far else 0
            print(f"{options.far} images, {name}: {uploads.seconds_for(options.far, clients.port):.1f} s", flush=True)
        coordinators.delay, sample = 0, options.pile // 5
        for name, count in (("the first", sample), ("the next", options.pile - sample), ("the last", sample)):
            before = cpu_seconds(pool.server)
            uploads.seconds_for(count)
            each_ms = (cpu_seconds(pool.server) - before) / count * 1000
            print(f"{name} {count} images: {each_ms:.3f} ms of the server's CPU time each", flush=True)
    finally:
        pool.close()


if __name__ == "__main__":
    main()
