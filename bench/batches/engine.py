"""A stand-in for the vLLM engine that sleeps through the steps of a Batch.

Its arguments are a folder for logs, the number of cards, the seconds of a step and the texts' median length.
"""

import json
import os
import select
import socket
import sys
import time
from pathlib import Path
from typing import Any, TextIO

import cbor2

from bench.full_size.engine import generate
from tests.support.stand_in_driver import NAME

from .batch import MAX_TEXTS, Batch, Work

BYTES_PER_TOKEN = 4.2
_PROGRESS_SECONDS = 0.5
Message = dict[str, Any]


class _Engine:
    def __init__(self, worker: socket.socket, log: TextIO, step_seconds: float, median_tokens: int) -> None:
        self.worker, self.log, self.median_tokens = worker, log, median_tokens
        self.batch = Batch(step_seconds)
        self.results: dict[int, tuple[Message, Message]] = {}  # The request and its result, by id.
        self.cached_prompts: set[str] = set()
        self.cached_tokens: dict[tuple[str, int], int] = {}  # Of each sample, after the prompt.

    def send(self, message: Message) -> None:
        load = {"running_texts": self.batch.running_texts, "generated_tokens": self.batch.generated_tokens}
        body = cbor2.dumps(message | load)
        self.worker.sendall(len(body).to_bytes(4, "big") + body)

    def receive(self) -> None:
        header = self.worker.recv(4, socket.MSG_WAITALL)
        if len(header) < 4:
            sys.exit()
        message = cbor2.loads(self.worker.recv(int.from_bytes(header, "big"), socket.MSG_WAITALL))
        if message["type"] == "load":
            self.send({"type": "ready", "id": 0, "numeric_class": "approximate-invented", "max_texts": MAX_TEXTS})
        if message["type"] == "withdraw":
            self.batch.withdraw(message["ids"])
            for item_id in message["ids"]:
                self.results.pop(item_id, None)
        for item in message.get("items", []):
            self.add(item["id"], item["requests"][0])

    def add(self, item_id: int, request: Message) -> None:
        result = generate(request, self.median_tokens)
        self.results[item_id] = request, result
        prompt, prefix = request["context"], len(request.get("prefix", []))
        read = 0 if prompt in self.cached_prompts else round(len(prompt) / BYTES_PER_TOKEN)
        read += max(0, prefix - self.cached_tokens.get((prompt, request["noise_seed"]), 0))
        self.cached_prompts.add(prompt)
        is_check = result["draft"] >= 0
        self.batch.add(Work(item_id, read + result["tokens"], 0) if is_check else Work(item_id, read, result["tokens"]))

    def answer(self, item_id: int) -> None:
        request, result = self.results.pop(item_id)
        self.send({"type": "scores", "id": item_id, "model_digest": "0" * 64, "results": [result]})
        tokens = len(request.get("prefix", [])) + result["tokens"]
        self.cached_tokens[request["context"], request["noise_seed"]] = tokens
        document = request["context"].partition("#")[2].split()[0]
        self.log.write(f"answer {time.monotonic()} {document} {request['noise_seed']} {tokens}\n")

    def serve(self) -> None:
        while True:
            while not self.batch:
                self.log.flush()
                self.receive()
            self.log.write(f"start {time.monotonic()}\n")
            self.run_batch()

    # The steps keep their schedule when a sleep ends late, but never take work that arrived after their start.
    def run_batch(self) -> None:
        due = reported = time.monotonic()
        while self.batch:
            seconds, finished = self.batch.step()
            due += seconds
            is_on_time = due > time.monotonic()
            time.sleep(max(0, due - time.monotonic()))
            for item_id in finished:
                self.answer(item_id)
            if due - reported >= _PROGRESS_SECONDS and self.results:
                reported = due
                self.send({"type": "progress", "id": next(iter(self.results))})
            while is_on_time and select.select([self.worker], [], [], 0)[0]:
                self.receive()


def main() -> None:
    folder, cards, step_seconds, median_tokens, command, *flags = sys.argv[1:]
    if command != "serve":
        print(json.dumps({"runtime": "stand-in", "cards": [{"name": NAME, "free_bytes": 80 << 30}] * int(cards)}))
        return
    worker = socket.socket(fileno=int(flags[flags.index("--fd") + 1]))
    with Path(folder, f"engine-{os.getpid()}.log").open("w") as log:
        _Engine(worker, log, float(step_seconds), int(median_tokens)).serve()


if __name__ == "__main__":
    main()
