"""A machine with GPUs whose engines only sleep. The same module is the program of both GPU engines."""

import collections
import itertools
import json
import os
import re
import select
import shlex
import subprocess
import sys
import time
import zlib
from pathlib import Path
from typing import Any, TypedDict

from tests.support.engine_loop import EngineLoop, Message
from tests.support.stand_in_driver import NAME, make_driver

BATCH_TEXTS = 16  # A card advances this many texts by one token per step.
FREE_BYTES = 8_000_000_000
TOKENS_PER_STEP = 128  # Of a text whose prompt names its length, as in "think for 9000 tokens".
KERNEL_BYTES = 60_000_000  # What vLLM compiles for each model.


class Card(TypedDict, total=False):
    free_bytes: int
    problem: str
    failing_engines: list[str]  # Their self-check fails.
    hangs: bool  # Its load never ends.
    room_tokens: int  # Its part of the KV cache.
    waits_for: int  # It computes only once this many copies of its engine have received items.
    fault: str  # At an item: "lost" also fails later loads, "memory" does not, and "memory once" does not recur.


class StandInCards:
    """The cards of the workers that are started with `env`. A step scores one item."""

    def __init__(self, folder: str, cards: list[Card], step_seconds: float = 0) -> None:
        self.folder = Path(folder)
        self.folder.mkdir()
        make_driver(folder, version=12040)
        self.set_cards(cards)
        self.env = {"LD_LIBRARY_PATH": folder, "CUDA_VISIBLE_DEVICES": ",".join(map(str, range(len(cards))))}
        for engine in ("transformers", "vllm"):
            root = Path(__file__).resolve().parents[2]
            command = ["env", f"PYTHONPATH={root}", sys.executable, "-m", __name__, folder, engine, str(step_seconds)]
            program = self.folder / engine
            program.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
            program.chmod(0o755)
            self.env[f"MUSTER_{engine.upper()}_ENGINE"] = str(program)

    def set_cards(self, cards: list[Card]) -> None:
        (self.folder / "new").write_text(json.dumps(cards))
        (self.folder / "new").replace(self.folder / "cards")

    def take_work(self) -> dict[str, list[str]]:
        """The prompts that were answered since the last call, by engine and cards, as in "vllm 0,1"."""
        work = collections.defaultdict(list)
        with (self.folder / "work").open("a+") as log:
            log.seek(0)
            for place, prompt in map(json.loads, log):
                work[place].append(prompt)
            log.truncate(0)
        return work


def items_text(count: int, generates: bool = False, per_prompt: int = 1, max_tokens: int = 32) -> str:
    """Input for `muster ask`."""
    lines = []
    for number in range(count):
        request: Message = {"context": f"{number // per_prompt:05} is a number. " * 20}
        if generates:
            request |= {"kind": "generate_until", "max_tokens": max_tokens}
        else:
            request |= {"kind": "loglikelihood", "continuation": str(number)}
        lines.append(json.dumps({"task": "cards", "doc_id": number, "requests": [request]}) + "\n")
    return "".join(lines)


def _steps(item: Message) -> int:
    request = item["requests"][0]
    if "planned" in item:
        return int(1 + item["planned"][0] // TOKENS_PER_STEP)
    return 1 if isinstance(request, list) else 8 + zlib.crc32(request["context"].encode()) % 24


def _input_tokens(request: Message) -> int:
    return len(request["context"].split()) + len(request.get("prefix", []))


def _plan(request: Message, room: int, max_length: int) -> tuple[int, str] | None:
    """The tokens and the ending of the next segment, if the prompt names the text's length."""
    if not (named := re.search(r"think for (\d+) tokens", request["context"])):
        return None
    earlier = len(request.get("prefix", []))
    used = _input_tokens(request)
    limits = {
        "end_token": int(named[1]) - earlier,
        "limit": request["max_gen_toks"] - earlier,
        "context": (max_length or sys.maxsize) - used,
        "room": (room or sys.maxsize) + 1 - used,
        "segment": request.get("segment_tokens", sys.maxsize),
    }
    ending = min(limits, key=limits.__getitem__)
    return max(0, limits[ending]), ending


def _result(item: Message) -> Any:
    request = item["requests"][0]
    if isinstance(request, list):
        return [-1.0, False, 1, 1.0]
    earlier = len(request.get("prefix", []))
    pauses = request["max_gen_toks"] - earlier > request.get("segment_tokens", sys.maxsize)
    usual = (request["segment_tokens"], "segment") if pauses else (_steps(item), "end_token")
    count, ending = item.get("planned", usual)
    text = {"text": "a" * count, "text_offset": earlier, "token_ids": [7] * count, "ending": ending}
    return text | {"logprobs": [-1.0] * count, "loglikelihood": -1.0 * count}


class _Engine(EngineLoop):
    def __init__(self, folder: Path, name: str, step_seconds: float) -> None:
        super().__init__()
        self.generated = self.max_length = 0
        self.folder, self.name, self.step_seconds = folder, name, step_seconds
        self.visible = os.environ.get("CUDA_VISIBLE_DEVICES", "0")
        cards: list[Card] = json.loads((folder / "cards").read_text())
        self.cards = [cards[int(number)] for number in self.visible.split(",")]
        self.room = sum(card.get("room_tokens", 0) for card in self.cards)
        self.fault = self.cards[0].get("fault")
        self.fault_marker = folder / f"fault-{self.visible}"

    def list_cards(self) -> Message:
        return {"runtime": "stand-in", "cards": [{"name": NAME, "free_bytes": FREE_BYTES, **c} for c in self.cards]}

    def load(self, message: Message) -> None:
        device, self.max_length = message["device"], message.get("max_length", 0)
        failed = {"type": "failed", "id": 0, "code": "failed"}
        if device == "cpu":
            self.visible, self.fault = "cpu", None
        elif self.name in self.cards[0].get("failing_engines", []):
            self.send(failed | {"message": f"the self-check failed in {Path.home()}/lib"})
            sys.exit()
        elif self.fault == "lost" and self.fault_marker.exists():
            self.send(failed | {"message": "no such device"})
            sys.exit()
        elif self.cards[0].get("hangs"):
            self.fault_marker.touch()
            self.receive()
        if self.name == "vllm" and (cache := os.environ.get("MUSTER_ENGINE_CACHE")):
            (kernels := Path(cache, os.urandom(16).hex(), "compiled")).mkdir(parents=True)
            with (kernels / "kernels").open("wb") as file:
                file.truncate(KERNEL_BYTES)
        if self.name == "vllm":  # The real one has children too.
            child = subprocess.Popen(["sleep", "100"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            (self.folder / "grandchild").write_text(str(child.pid))
        numeric_class = f"approximate-{self.name}-{device}"
        sizes = {"room_tokens": self.room, "cache_tokens": self.room, "max_texts": BATCH_TEXTS}
        self.send({"type": "ready", "id": 0, "numeric_class": numeric_class, **sizes})
        (self.folder / f"ready-{self.visible}").touch()
        select.select([self.worker], [], [])
        (self.folder / f"busy-{self.name}-{self.visible}").touch()
        while len(list(self.folder.glob(f"busy-{self.name}-*"))) < self.cards[0].get("waits_for", 0):
            time.sleep(0.02)
        if self.fault and not (self.fault == "memory once" and self.fault_marker.exists()):
            item = self.receive()["items"][0]
            self.fault_marker.touch()
            words = "the card is lost" if self.fault == "lost" else "out of memory"
            self.send(failed | {"id": item["id"], "cause": "gpu fault", "message": words})
            sys.exit()

    def add(self, item: Message) -> None:
        request = item["requests"][0]
        if isinstance(request, dict) and (planned := _plan(request, self.room, self.max_length)):
            item = item | {"planned": planned}
        super().add(item | {"left": _steps(item)})

    def on_busy(self) -> None:
        self.due = time.monotonic()

    def step(self) -> None:
        self.due += self.step_seconds
        time.sleep(max(0, self.due - time.monotonic()))
        batch = list(itertools.islice(self.queue.values(), BATCH_TEXTS))
        running = 0 if isinstance(batch[0]["requests"][0], list) else len(batch)
        self.generated += running
        for item in batch[: running or 1]:
            item["left"] -= 1
            if item["left"] > 0:
                continue
            del self.queue[item["id"]]
            request = item["requests"][0]
            if self.room and _input_tokens(request) > self.room:
                self.send_failure(item, "failed", "no room", cause="cache too small")
                continue
            prompt = request[0] if isinstance(request, list) else request["context"]
            with (self.folder / "work").open("a") as log:
                log.write(json.dumps([f"{self.name} {self.visible}", prompt]) + "\n")
            results = [_result(item)] * len(item["requests"])
            self.send_scores(item, results, running_texts=running, generated_tokens=self.generated)


def main() -> None:
    folder, name, step_seconds, command, *flags = sys.argv[1:]
    engine = _Engine(Path(folder), name, float(step_seconds))
    if command == "serve":
        engine.serve()
    else:
        seen = {"visible": engine.visible, "order": os.environ.get("CUDA_DEVICE_ORDER"), "flags": flags}
        print(json.dumps(engine.list_cards() if command == "cards" else seen))


if __name__ == "__main__":
    main()
