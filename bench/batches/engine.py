"""A stand-in for the vLLM engine that sleeps through the steps of a Batch.

Its arguments are a folder for logs, the number of cards, the seconds of a step and the texts' median length.
"""

import json
import os
import sys
import time
from pathlib import Path
from typing import Any, TextIO

import cbor2

from bench.full_size.engine import generate
from tests.support.engine_loop import EngineLoop, Message
from tests.support.stand_in_driver import NAME

from .batch import MAX_TEXTS, Batch, Work

BYTES_PER_TOKEN = 4.2
_PROGRESS_SECONDS = 0.5


class _Engine(EngineLoop):
    def __init__(self, log: TextIO, step_seconds: float, median_tokens: int) -> None:
        super().__init__(cbor2.dumps, cbor2.loads)
        self.log, self.median_tokens = log, median_tokens
        self.reported, self.is_on_time = 0.0, False
        self.batch = Batch(step_seconds)
        self.cached_prompts: set[str] = set()
        self.cached_tokens: dict[tuple[str, int], int] = {}  # Of each sample, after the prompt.

    def send(self, message: Message) -> None:
        load = {"running_texts": self.batch.running_texts, "generated_tokens": self.batch.generated_tokens}
        super().send(message | load)

    def receive(self) -> Any:
        if not self.queue:
            self.log.flush()
        return super().receive()

    def load(self, message: Message) -> None:
        self.send(
            {"type": "ready", "id": message["id"], "numeric_class": "approximate-invented", "max_texts": MAX_TEXTS}
        )

    def withdraw(self, ids: list[int]) -> None:
        self.batch.withdraw(ids)
        super().withdraw(ids)

    def add(self, item: Message) -> None:
        item_id, request = item["id"], item["requests"][0]
        result = generate(request, self.median_tokens)
        super().add(item | {"result": result})
        prompt, prefix = request["context"], len(request.get("prefix", []))
        read = 0 if prompt in self.cached_prompts else round(len(prompt) / BYTES_PER_TOKEN)
        read += max(0, prefix - self.cached_tokens.get((prompt, request["noise_seed"]), 0))
        self.cached_prompts.add(prompt)
        is_check = result["draft"] >= 0
        self.batch.add(Work(item_id, read + result["tokens"], 0) if is_check else Work(item_id, read, result["tokens"]))

    def answer(self, item: Message) -> None:
        request, result = item["requests"][0], item["result"]
        self.send_scores(item, [result])
        tokens = len(request.get("prefix", [])) + result["tokens"]
        self.cached_tokens[request["context"], request["noise_seed"]] = tokens
        document = request["context"].partition("#")[2].split()[0]
        self.log.write(f"answer {time.monotonic()} {document} {request['noise_seed']} {tokens}\n")

    def on_busy(self) -> None:
        self.due = self.reported = time.monotonic()
        self.is_on_time = False
        self.log.write(f"start {self.due}\n")

    # The steps keep their schedule when a sleep ends late, but never take work that arrived after their start.
    def has_message(self) -> bool:
        return self.is_on_time and super().has_message()

    def step(self) -> None:
        seconds, finished = self.batch.step()
        self.due += seconds
        self.is_on_time = self.due > time.monotonic()
        time.sleep(max(0, self.due - time.monotonic()))
        for item_id in finished:
            self.answer(self.queue.pop(item_id))
        if self.due - self.reported >= _PROGRESS_SECONDS and self.queue:
            self.reported = self.due
            self.send({"type": "progress", "id": next(iter(self.queue))})


def main() -> None:
    folder, cards, step_seconds, median_tokens, command = sys.argv[1:6]
    if command != "serve":
        print(json.dumps({"runtime": "stand-in", "cards": [{"name": NAME, "free_bytes": 80 << 30}] * int(cards)}))
        return
    with Path(folder, f"engine-{os.getpid()}.log").open("w") as log:
        _Engine(log, float(step_seconds), int(median_tokens)).serve()


if __name__ == "__main__":
    main()
