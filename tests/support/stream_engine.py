#!/usr/bin/env python3
"""A stand-in for the transformers engine whose one-token answer spells its prompt's checksum.

It refuses a prompt with "IMPOSSIBLE". It holds back one with "SLOW", and only that one, while the file `hold` is in
the folder $MUSTER_STAND_IN. The files `loads` and `items` there get a line for each load and each item received.
"""

import os
import time
from pathlib import Path
from typing import Any

import formula_engine  # A worker starts this file as a script, which can import only from its own folder.
from engine_loop import EngineLoop, Message

FOLDER = Path(os.environ["MUSTER_STAND_IN"])


def note(name: str) -> None:
    with (FOLDER / name).open("a") as log:
        log.write(f"{os.getpid()}\n")


def result_of(request: Any) -> Any:
    result = formula_engine.result_of(request)
    if not isinstance(result, dict):
        return result
    return result | {"text": str(formula_engine.checksum(request["context"])), "ending": "end_token"}


class StreamEngine(EngineLoop):
    def load(self, message: Message) -> None:
        note("loads")
        self.send_ready(message, "formula")

    def add(self, item: Message) -> None:
        note("items")
        super().add(item)
        self.due = 0

    def step(self) -> None:
        for item in list(self.queue.values()):
            if "SLOW" in str(item["requests"]) and (FOLDER / "hold").exists():
                self.send({"type": "progress", "id": item["id"]})
                continue
            del self.queue[item["id"]]
            if "IMPOSSIBLE" in str(item["requests"]):
                self.send_failure(item, "unsupported", "the model refuses this prompt")
            else:
                self.send_scores(item, [result_of(request) for request in item["requests"]])
        self.due = time.monotonic() + 0.1


if __name__ == "__main__":
    StreamEngine().serve()
