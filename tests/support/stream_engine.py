#!/usr/bin/env python3
"""A stand-in for the transformers engine whose one-token answer spells its prompt's checksum.

It refuses a prompt with "IMPOSSIBLE". It holds back one with "SLOW", and only that one, while the file `hold` is in
the folder $MUSTER_STAND_IN. The files `loads` and `items` there get a line for each load and each item received.
"""

import os
import select
import socket
import sys
from pathlib import Path
from typing import Any

import formula_engine  # A worker starts this file as a script, which can import only from its own folder.
from stand_in_engine import receive, send

FOLDER = Path(os.environ["MUSTER_STAND_IN"])
READY = {"type": "ready", "engine": "transformers", "device": "cpu", "numeric_class": "formula", "parameters": 1}


def note(name: str) -> None:
    with (FOLDER / name).open("a") as log:
        log.write(f"{os.getpid()}\n")


def result_of(request: Any) -> Any:
    result = formula_engine.result_of(request)
    if not isinstance(result, dict):
        return result
    return result | {"text": str(formula_engine.checksum(request["context"])), "ending": "end_token"}


def reply_to(item: dict[str, Any]) -> dict[str, Any]:
    if "IMPOSSIBLE" in str(item["requests"]):
        return {"type": "failed", "id": item["id"], "code": "unsupported", "message": "the model refuses this prompt"}
    results = [result_of(request) for request in item["requests"]]
    return {"type": "scores", "id": item["id"], "model_digest": "0" * 64, "results": results}


def serve(worker: socket.socket) -> None:
    queue: list[dict[str, Any]] = []
    while True:
        if select.select([worker], [], [], 0.1 if queue else None)[0]:
            message = receive(worker)
            if message["type"] == "load":
                note("loads")
                send(worker, {**READY, "id": message["id"], "kinds": ["loglikelihood", "rolling", "generate"]})
            queue = [item for item in queue if item["id"] not in message.get("ids", [])]
            for item in message.get("items", []):
                note("items")
                queue.append(item)
        for item in list(queue):
            if "SLOW" in str(item["requests"]) and (FOLDER / "hold").exists():
                send(worker, {"type": "progress", "id": item["id"]})
            else:
                queue.remove(item)
                send(worker, reply_to(item))


if __name__ == "__main__":
    serve(socket.socket(fileno=int(sys.argv[sys.argv.index("--fd") + 1])))
