"""Plays the transformers engine with the replies of script.py: STEP_SECONDS MAX_TEXTS serve --fd N.

A step advances each text of the batch by one token. Checking a draft takes one step. It records loads and items.
"""

import select
import socket
import sys
import time
from typing import Any

from tests.serve import script
from tests.support.stand_in_engine import receive, send

_IDLE_SECONDS = 0.02
_PROGRESS_SECONDS = 0.2


class Engine:
    def __init__(self, worker: socket.socket, step_seconds: float, max_texts: int) -> None:
        self.worker, self.step_seconds, self.max_texts = worker, step_seconds, max_texts
        self.model = ""
        self.queue: list[dict[str, Any]] = []
        self.generated = 0

    def take(self, message: dict[str, Any]) -> None:
        if message["type"] == "load":
            self.model = message["model"]
            script.record("loads", self.model)
            ready = {"engine": "transformers", "device": "cpu", "numeric_class": "script", "max_texts": self.max_texts}
            kinds = ["loglikelihood", "rolling", "generate"]
            send(self.worker, {"type": "ready", "id": message["id"], "parameters": 1, "kinds": kinds, **ready})
        self.queue = [item for item in self.queue if item["id"] not in message.get("ids", [])]
        for item in message.get("items", []):
            (request,) = item["requests"]
            prompt, drafts = request["context"], request.get("drafts", [])
            script.record("work", prompt[-2000:])
            if "FAIL" in prompt:
                send(
                    self.worker, {"type": "failed", "id": item["id"], "code": "unsupported", "message": "told to fail"}
                )
                continue
            sample = request["noise_seed"] if request.get("do_sample") else None
            result = script.generate(self.model, prompt, sample, request["until"], request["max_gen_toks"])
            draft = drafts.index(result["token_ids"]) if result["token_ids"] in drafts else -1
            result |= {"logprobs": [-1.0] * result["tokens"], "loglikelihood": -1.0 * result["tokens"]}
            result |= {"draft": draft, "repairable": [], "is_greedy": True, "text_offset": 0}
            steps = result["tokens"] if draft < 0 and self.step_seconds else 1
            self.queue.append({"id": item["id"], "prompt": prompt, "result": result, "steps": steps})

    def step(self, reports_progress: bool) -> bool:
        """Returns whether any item has advanced. As in the native engine, checks need no place in the batch."""
        free = [item for item in self.queue if not script.is_held(item["prompt"])]
        texts = [item for item in free if item["result"]["draft"] < 0][: self.max_texts]
        self.generated += len(texts)
        load = {"running_texts": len(texts), "generated_tokens": self.generated}
        if reports_progress:
            send(self.worker, {"type": "progress", "id": self.queue[0]["id"], **load})
        for item in texts + [item for item in free if item["result"]["draft"] >= 0]:
            item["steps"] -= 1
            if not item["steps"]:
                self.queue.remove(item)
                scores = {"type": "scores", "id": item["id"], "model_digest": "0" * 64, "results": [item["result"]]}
                send(self.worker, scores | load)
        return bool(free)

    def serve(self) -> None:
        due = next_progress = 0.0
        while True:
            while not self.queue or select.select([self.worker], [], [], max(0, due - time.monotonic()))[0]:
                was_idle = not self.queue
                self.take(receive(self.worker))
                if was_idle:
                    due = time.monotonic() + self.step_seconds
            if reports_progress := time.monotonic() > next_progress:
                next_progress = time.monotonic() + _PROGRESS_SECONDS
            due += self.step_seconds if self.step(reports_progress) else _IDLE_SECONDS


if __name__ == "__main__":
    line = socket.socket(fileno=int(sys.argv[sys.argv.index("--fd") + 1]))
    Engine(line, float(sys.argv[1]), int(sys.argv[2])).serve()
