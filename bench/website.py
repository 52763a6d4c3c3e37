"""What the website holds with 12,500 models in PostgreSQL: website.py [MODELS [STREAMS]]. Reads of the leaderboard a second (wrk,
on the same cores), live streams and how late their events come, how long each kind of answer takes, and the website's memory.
Before that, the CPU time of the viewer's first page with 1,000 and 10,000 runs."""
import itertools
import json
import os
import selectors
import socket
import subprocess
import sys
import time
import urllib.request

from bench import first_page
from bench.machines import cpu_s, memory_mib
from tests.support.postgres import Postgres
from tests.support.processes import Pool, free_port
from tests.support.programs import BIN
from tests.support.waiting import until

BOARD = "/api/v1/leaderboard?task=mmlu"
READ_S = 10
TRIES = 20
STREAMS_OF_AN_ADDRESS = 32  # The website has no more of one without a session.


class Site:
    def __init__(self, pool, database):
        self.port = free_port()
        self.process = pool.start("website", "--listen", f"127.0.0.1:{self.port}", "--database", database,
                                  "--trusted_proxy", "127.0.0.1")
        self.process.wait_for("the website is at")
        self.readers = itertools.cycle(f"192.0.2.{number}" for number in range(1, 255))

    def get(self, path, **fields):
        """The body and the headers. Each time for another reader: one alone is not answered as often as this asks."""
        fields["X-Forwarded-For"] = next(self.readers)
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}{path}", headers=fields)
        with urllib.request.urlopen(request, timeout=60) as reply:
            begin, self.began_s = reply.read(1), time.monotonic()
            return begin + reply.read(), reply.headers

    def spent(self, words, begin):
        """Of this process alone, since `begin` was measured."""
        at, used = begin
        share = (cpu_s(self.process.process.pid) - used) / (time.monotonic() - at)
        print(f"  {words}: {share:.2f} of a core, {memory_mib(self.process.process.pid):.0f} MB", flush=True)

    def now(self):
        return time.monotonic(), cpu_s(self.process.process.pid)


def read_board(site, words, *flags):
    begin = site.now()
    done = subprocess.run(["wrk", "-t1", "-c32", f"-d{READ_S}s", "--latency", "-H", "Accept-Encoding: gzip", *flags,
                           f"http://127.0.0.1:{site.port}{BOARD}"], check=True, capture_output=True, text=True)
    for line in done.stdout.splitlines():
        if any(word in line for word in ("Requests/sec", "99%", "Non-2xx", "Socket errors")):
            print(f"{words}: {line.strip()}", flush=True)
    site.spent("the website", begin)


def time_answers(site, job, other):
    """The longest of so many tries each. Both jobs have one run, with 14,042 items of mmlu."""
    run = f"/api/v1/jobs/{job}/runs/1"
    compared = f"/api/v1/compare?a={job}.1&b={other}.1&task=mmlu"
    for path in (f"{run}/marks?task=mmlu", f"{run}/items/mmlu", f"{run}/items/mmlu?from=13900", f"{run}/items/mmlu?only=disagreed",
                 f"{run}/items/mmlu/14041", f"{run}/cite", compared, compared + "&only=only_a",
                 BOARD, BOARD + "&q=model-77&limit=200", "/api/v1/leaderboard", "/api/v1/leaderboard.csv", "/api/v1/leaderboard.json",
                 "/api/v1/jobs", "/api/v1/jobs?q=model-77&limit=200",
                 f"/api/v1/jobs/{job}", run, "/api/v1/models/organisation-1/model-98", "/api/v1/pool",
                 "/api/v1/machines", "/"):
        time_answer(site, path)
    for path in ("/api/v1/leaderboard.csv", "/api/v1/leaderboard.json"):
        time_answer(site, path, "gzip")  # As a browser gets it.


def time_answer(site, path, encoding="identity"):
    longest = longest_begin = 0.0
    for number in range(TRIES):
        began = time.monotonic()
        site.get(path + (f"&q={number}" if path == BOARD else ""),  # Another question each time: none is answered already.
                 **{"Accept-Encoding": encoding})
        longest = max(longest, time.monotonic() - began)
        longest_begin = max(longest_begin, site.began_s - began)
    print(f"{1000 * longest_begin:7.1f} ms until it begins, {1000 * longest:7.1f} ms in all  "
          f"{path}{'' if encoding == 'identity' else ', packed'}", flush=True)


class Streams:
    """Pages that are open: sockets that read events, from an address of loopback each few."""

    def __init__(self, port, count):
        self.selector, self.heard = selectors.DefaultSelector(), {}
        for number in range(count):
            source = f"127.0.1.{1 + number // STREAMS_OF_AN_ADDRESS}"
            stream = socket.create_connection(("127.0.0.1", port), timeout=30, source_address=(source, 0))
            stream.sendall(b"GET /api/v1/events?topics=pool HTTP/1.1\r\nHost: muster\r\n\r\n")
            stream.setblocking(False)
            self.selector.register(stream, selectors.EVENT_READ)
            self.heard[stream] = []

    def listen(self, seconds):
        """When each hears of the pool, and how many are cut off."""
        ends, lost = time.monotonic() + seconds, 0
        while time.monotonic() < ends:
            for key, _ in self.selector.select(0.5):
                piece = key.fileobj.recv(1 << 16)
                if not piece:
                    lost += 1
                    self.selector.unregister(key.fileobj)
                if b"event: pool" in piece:
                    self.heard[key.fileobj].append(time.monotonic())
        return lost

    def report(self, pool, seconds):
        pool.start("worker", "--role", "storage")  # Of a pool in which nothing happens nothing is told.
        lost = self.listen(seconds)
        fewest = min(len(times) for times in self.heard.values())
        firsts = [times[-1] for times in self.heard.values() if times]
        print(f"{len(self.heard)} streams for {seconds} s: {lost} cut off, {fewest} events of the pool at least, the last one "
              f"with all within {1000 * (max(firsts) - min(firsts)):.0f} ms", flush=True)

    def close(self):
        for stream in self.heard:
            stream.close()


def measure(pool, postgres, models, streams):
    began = time.monotonic()
    subprocess.run([os.path.join(BIN, "bench_board"), postgres.url(), str(models)], check=True)
    print(f"{models} models in PostgreSQL after {time.monotonic() - began:.1f} s", flush=True)
    server = pool.start("server", "--database", postgres.url())
    server.wait_for("serving on")
    began, site = time.monotonic(), Site(pool, postgres.url())

    def is_read():
        body, headers = site.get(BOARD)
        site.tag = headers["ETag"]
        return json.loads(body)["models"] == models
    if not until(is_read, 120, every_s=0.2):
        sys.exit("bench website: the board was not read")
    print(f"the board is read after {time.monotonic() - began:.1f} s", flush=True)
    time_answers(site, *(entry["job"] for entry in json.loads(site.get("/api/v1/jobs?limit=2")[0])["items"]))
    read_board(site, "whole answers")
    read_board(site, "by who has it already (304)", "-H", f"If-None-Match: {site.tag}")
    pages = Streams(site.port, streams)
    try:
        begin = site.now()
        pages.report(pool, READ_S)
        site.spent(f"the website with {streams} streams", begin)
        begin = site.now()
        reader = subprocess.Popen(["wrk", "-t1", "-c32", f"-d{READ_S}s", "-H", "Accept-Encoding: gzip",
                                   f"http://127.0.0.1:{site.port}{BOARD}"], stdout=subprocess.PIPE, text=True)
        pages.report(pool, READ_S)
        print("beside them:", [line.strip() for line in reader.communicate()[0].splitlines() if "Requests/sec" in line][0])
        site.spent("the website with both", begin)
    finally:
        pages.close()


def main():
    models = int(sys.argv[1]) if len(sys.argv) > 1 else 12500
    streams = int(sys.argv[2]) if len(sys.argv) > 2 else 500
    first_page.main()
    pool, postgres = Pool(purpose="bench"), Postgres()
    try:
        measure(pool, postgres, models, streams)
    finally:
        pool.close()
        postgres.close()


if __name__ == "__main__":
    main()
