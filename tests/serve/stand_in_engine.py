"""Plays the transformers engine with the replies of script.py: STEP_SECONDS MAX_TEXTS serve --fd N.

A step advances each text of the batch by one token. Checking a draft takes one step. It records loads and items.
"""

import sys
import time

from tests.serve import script
from tests.support.engine_loop import EngineLoop, Message

_IDLE_SECONDS = 0.02
_PROGRESS_SECONDS = 0.2


class Engine(EngineLoop):
    def __init__(self, step_seconds: float, max_texts: int) -> None:
        super().__init__()
        self.step_seconds, self.max_texts = step_seconds, max_texts
        self.model = ""
        self.generated = 0
        self.next_progress = 0.0

    def load(self, message: Message) -> None:
        self.model = message["model"]
        script.record("loads", self.model)
        self.send_ready(message, "script", max_texts=self.max_texts)

    def add(self, item: Message) -> None:
        (request,) = item["requests"]
        prompt, drafts = request["context"], request.get("drafts", [])
        script.record("work", prompt[-2000:])
        if "FAIL" in prompt:
            self.send_failure(item, "unsupported", "told to fail")
            return
        sample = request["noise_seed"] if request.get("do_sample") else None
        result = script.generate(
            self.model, prompt, sample, request["until"], request["max_gen_toks"], request.get("think_end", "")
        )
        draft = drafts.index(result["token_ids"]) if result["token_ids"] in drafts else -1
        result |= {"logprobs": [-1.0] * result["tokens"], "loglikelihood": -1.0 * result["tokens"]}
        result |= {"draft": draft, "repairable": [], "is_greedy": True, "text_offset": 0}
        steps = result["tokens"] if draft < 0 and self.step_seconds else 1
        super().add({"id": item["id"], "prompt": prompt, "result": result, "steps": steps})

    def on_busy(self) -> None:
        self.due = time.monotonic() + self.step_seconds

    def step(self) -> None:
        """As in the native engine, checks need no place in the batch."""
        free = [item for item in self.queue.values() if not script.is_held(item["prompt"])]
        texts = [item for item in free if item["result"]["draft"] < 0][: self.max_texts]
        self.generated += len(texts)
        load = {"running_texts": len(texts), "generated_tokens": self.generated}
        if time.monotonic() > self.next_progress:
            self.next_progress = time.monotonic() + _PROGRESS_SECONDS
            self.send({"type": "progress", "id": next(iter(self.queue)), **load})
        for item in texts + [item for item in free if item["result"]["draft"] >= 0]:
            item["steps"] -= 1
            if not item["steps"]:
                del self.queue[item["id"]]
                self.send_scores(item, [item["result"]], **load)
        self.due += self.step_seconds if free else _IDLE_SECONDS


if __name__ == "__main__":
    Engine(float(sys.argv[1]), int(sys.argv[2])).serve()
