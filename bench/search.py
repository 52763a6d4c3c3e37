"""Measures how long the website takes to filter one task with many generated answers.

The rare cause and the rare words occur only in the last item. The website keeps no text between requests.

On two cores of an AMD EPYC (Zen 3), filtering 100,000 answers of 600 bytes in SQLite took 0.02 s by verdict, 0.16 s
by a rare cause, and 0.4 s by a rare or absent word.
"""

import argparse
import json
import os
import statistics
import subprocess
import sys
import time
import urllib.parse
import urllib.request

from tests.support.processes import Pool, free_port
from tests.support.programs import BIN

ITEMS = "/api/v1/jobs/00000000000000aa/runs/1/items/gsm8k"
# The name, the query, and what matches: many items, the last, or none.
CASES = (
    ("by verdict", {"only": "wrong"}, "many"),
    ("by a common cause", {"only": "wrong_answer"}, "many"),
    ("by a rare cause", {"only": "no_answer"}, "last"),
    ("by a common word", {"q": "e"}, "many"),
    ("by a rare word of a prompt", {"q": "quokka"}, "last"),
    ("by a rare word of an answer", {"q": "zyzzyva"}, "last"),
    ("by verdict and a rare word", {"only": "wrong", "q": "zyzzyva"}, "last"),
    ("by cause and an absent word", {"only": "wrong_answer", "q": "nowhere at all"}, "none"),
)


def first_rows(url: str, query: dict[str, str], reader: str) -> tuple[list[int], int]:
    """Follows the cursor until there are rows, as the page does. Returns their numbers and the count of requests."""
    requests = 0
    while True:
        requests += 1
        request = urllib.request.Request(f"{url}?{urllib.parse.urlencode(query)}", headers={"X-Forwarded-For": reader})
        with urllib.request.urlopen(request, timeout=600) as reply:
            page = json.load(reply)
        if page["items"] or page["next"] is None:
            return [item["number"] for item in page["items"]], requests
        query = query | {"cursor": page["next"]}


def measure(pool: Pool, options: argparse.Namespace) -> None:
    database, port = pool.path("samples.db"), free_port()
    sizes = (options.samples, options.prompt_bytes, options.answer_bytes)
    subprocess.run([os.path.join(BIN, "bench_samples"), database, *map(str, sizes)], check=True)
    print("{:,} samples, prompts of {:,} bytes, answers of {:,} bytes, SQLite".format(*sizes), flush=True)
    pool.start("server", "--database", database).wait_for("serving on")
    flags = ("--listen", f"127.0.0.1:{port}", "--database", database, "--trusted_proxy", "127.0.0.1")
    pool.start("website", *flags).wait_for("the website is at")
    for index, (name, query, expected) in enumerate(CASES, 1):
        seconds = []
        for _ in range(options.repeats):
            began = time.monotonic()
            numbers, requests = first_rows(f"http://127.0.0.1:{port}{ITEMS}", query, f"192.0.2.{index}")
            seconds.append(time.monotonic() - began)
        is_right = {"many": len(numbers) > 1, "last": numbers == [options.samples - 1], "none": not numbers}[expected]
        if not is_right:
            sys.exit(f"bench search: filtering {name} gave the items {numbers}")
        times = f"first {seconds[0]:.3f} s, median {statistics.median(seconds):.3f} s"
        print(f"{name:<30} {times}, rows: {len(numbers)}, requests: {requests}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--samples", type=int, default=100_000)
    parser.add_argument("--prompt_bytes", type=int, default=300)
    parser.add_argument("--answer_bytes", type=int, default=600)
    parser.add_argument("--repeats", type=int, default=3)
    options = parser.parse_args()
    pool = Pool(purpose="bench")
    try:
        measure(pool, options)
    finally:
        pool.close()


if __name__ == "__main__":
    main()
