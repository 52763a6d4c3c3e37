"""How fast and how faithfully muster asks a server. It fails only if an item fails or a result differs.

./dev bench served [--cases rate,limit,kill,parity] [--items N]
"""

import argparse
import contextlib
import json
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path

from tests.served import real_servers
from tests.served.mock_server import Chat, MockServer, Reply, error, whole
from tests.served.parity import ask_lm_eval, gsm8k_by_both
from tests.served.support import environment_in, sum_of, write_sums
from tests.support.programs import MUSTER
from tests.support.waiting import eventually

CONCURRENT, LATENCY_S, ALLOWED_PER_S = 64, 0.5, 20


class SlowModel:
    """Answers after `latency_s`, and records when its first request came and its last reply left."""

    def __init__(self, latency_s: float, is_allowed: Callable[[], bool] = lambda: True) -> None:
        self._latency_s, self._is_allowed = latency_s, is_allowed
        self.first = self.last = 0.0

    def __call__(self, chat: Chat) -> Reply:
        self.first = self.first or time.monotonic()
        if not self._is_allowed():
            return error(429, "Rate limit reached", {"Retry-After": "1"})
        time.sleep(self._latency_s)
        self.last = time.monotonic()
        return whole(chat, sum_of(chat))


class WindowLimit:
    """Allows a number of requests in each second. What a second leaves unused is lost."""

    def __init__(self) -> None:
        self._lock, self._second, self._used = threading.Lock(), 0, 0

    def __call__(self) -> bool:
        with self._lock:
            if (second := int(time.monotonic())) != self._second:
                self._second, self._used = second, 0
            self._used += 1
            return self._used <= ALLOWED_PER_S


def start(folder: Path, server: MockServer, requests: int) -> subprocess.Popen[str]:
    write_sums(folder / "sums.jsonl", requests)
    model = ["--model", "local-chat-completions", "-a", f"model=mock,base_url={server.url},num_concurrent={CONCURRENT}"]
    command = [MUSTER, "run", *model, "--tasks", "sums.jsonl", "--json"]
    with (folder / "output").open("w") as output:
        return subprocess.Popen(
            command, cwd=folder, env=environment_in(folder), stdout=output, stderr=subprocess.DEVNULL, text=True
        )


def run(folder: Path, server: MockServer, requests: int) -> float:
    """The seconds of the whole command."""
    began = time.monotonic()
    assert start(folder, server, requests).wait() == 0, "the run failed"
    results = json.loads((folder / "output").read_text().splitlines()[-1])["results"]
    assert results["results"]["sums"]["muster_acc,number"] == 1, "an answer is wrong"
    return time.monotonic() - began


def rate(folder: Path, _items: int) -> None:
    requests = 2000
    ideal_s = requests * LATENCY_S / CONCURRENT
    with contextlib.closing(MockServer(model := SlowModel(LATENCY_S))) as server:
        whole_s = run(folder, server, requests)
    own_s = model.last - model.first
    with contextlib.closing(MockServer(model := SlowModel(LATENCY_S))) as server:
        ask_lm_eval(folder, "rate", server.url, requests, CONCURRENT)
    their_s = model.last - model.first
    print(f"rate: {requests} requests of {LATENCY_S} s, {CONCURRENT} at once, from the first request to the last reply")
    print(f"  muster   {own_s:.1f} s, {ideal_s / own_s:.0%} of the ideal rate; the whole command took {whole_s:.1f} s")
    print(f"  lm-eval  {their_s:.1f} s, {ideal_s / their_s:.0%}")


def limit(folder: Path, _items: int) -> None:
    requests = 500
    print(f"limit: {requests} requests, of which the server allows {ALLOWED_PER_S} in each second")
    for latency_s in (0.01, LATENCY_S):
        with contextlib.closing(MockServer(model := SlowModel(latency_s, WindowLimit()))) as server:
            run(folder, server, requests)
        share = requests / (model.last - model.first) / ALLOWED_PER_S
        refused = len(server.chats) - requests
        print(f"  replies after {latency_s} s: {share:.0%} of that rate, {refused} requests refused, no failed item")


def kill(folder: Path, _items: int) -> None:
    requests = 640
    with contextlib.closing(MockServer(SlowModel(LATENCY_S))) as server:
        with start(folder, server, requests) as process:
            try:
                eventually(lambda: len(server.chats) > requests // 2, "the run does not advance")
            finally:
                process.kill()
        run(folder, server, requests)
    print(f"kill: {len(server.chats) - requests} requests were repeated, with up to {CONCURRENT} in flight")


def parity(folder: Path, items: int) -> None:
    for backend in ("local-chat-completions", "local-completions"):
        parity_of(folder, items, backend)


def parity_of(folder: Path, items: int, backend: str) -> None:
    # The second client would find its prompts in the cache, which changes the rounding.
    with real_servers.llama_server(context=4096, more_flags=["--no-cache-prompt"]) as url:
        own, theirs = gsm8k_by_both(folder, url, items, "max_gen_toks=64", backend)
    print(f"parity: {items} gsm8k items on llama-server with {backend}, under both filters")
    for key in ("prompt", "text", "exact_match"):
        equal = sum(one[key] == other[key] for one, other in zip(own, theirs, strict=True))
        print(f"  {key}: {equal} of {len(own)} equal lm-eval's")
        assert equal == len(own), f"{key} differs"


def main() -> None:
    cases = {case.__name__: case for case in (rate, limit, kill, parity)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--cases", default=",".join(cases))
    parser.add_argument("--items", type=int, default=20)
    arguments = parser.parse_args()
    for name in arguments.cases.split(","):
        with tempfile.TemporaryDirectory() as folder:
            cases[name](Path(folder), arguments.items)


if __name__ == "__main__":
    main()
