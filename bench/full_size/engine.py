"""A stand-in engine that answers at once, so that it outruns the pool. Its texts have log-normal lengths.

Its first argument is a folder. It reads settings.json there for each lease, and logs its work to work.txt.
"""

import json
import sys
import zlib
from pathlib import Path
from typing import Any, TextIO

import cbor2
import numpy as np

from tests.support.engine_loop import EngineLoop, Message

from .words import decode, draw_tokens

_SPREAD = 0.5


def generate(request: dict[str, Any], median_tokens: int) -> dict[str, Any]:
    seed = zlib.crc32(request["context"].encode()), request.get("noise_seed", 0)
    limit, prefix, drafts = request["max_gen_toks"], request.get("prefix", []), request.get("drafts", [])
    length = min(limit, max(1, round(median_tokens * np.random.default_rng(seed).lognormal(0, _SPREAD))))
    count = min(length - len(prefix), request.get("segment_tokens") or limit)
    tokens = draw_tokens(count, *seed, len(prefix))
    return {
        "token_ids": tokens,
        "tokens": count,
        "text": decode(tokens),
        "text_offset": len(decode(prefix)),
        "logprobs": [-(token % 64) / 32 for token in tokens],
        "loglikelihood": -float(count),
        "ending": "segment" if len(prefix) + count < length else "limit" if length == limit else "end_token",
        "draft": drafts.index(tokens) if tokens in drafts else -1,
        "is_greedy": True,
    }


def answer(requests: list[Any], settings: dict[str, Any]) -> dict[str, Any]:
    results: list[Any]
    if isinstance(requests[0], list):
        results = [[-1 - zlib.crc32("".join(request).encode()) % 9973 / 1000, False, 1, 1.0] for request in requests]
    elif settings["fails_on"] and settings["fails_on"] in requests[0]["context"]:
        return {"type": "failed", "code": "unsupported", "message": "the stand-in refuses this prompt"}
    else:
        results = [generate(requests[0], settings["median_tokens"])]
    return {"type": "scores", "model_digest": "0" * 64, "results": results}


class _Engine(EngineLoop):
    def __init__(self, folder: Path, log: TextIO) -> None:
        super().__init__(cbor2.dumps, cbor2.loads)
        self.folder, self.log = folder, log
        self.settings: dict[str, Any] = {}

    def receive(self) -> Any:
        message = super().receive()
        self.settings = json.loads((self.folder / "settings.json").read_text())
        return message

    def load(self, message: Message) -> None:
        self.log.write("loads 1\n")
        self.send_ready(message, "invented", kinds=["loglikelihood", "generate"], max_texts=256)

    def add(self, item: Message) -> None:
        reply = answer(item["requests"], self.settings)
        for result in reply.get("results", []):
            if isinstance(result, dict) and result["draft"] < 0:
                self.log.write(f"tokens {result['tokens']}\ntexts {int(result['ending'] != 'segment')}\n")
        self.send(reply | {"id": item["id"]})


def main() -> None:
    folder = Path(sys.argv[1])
    with (folder / "work.txt").open("a", buffering=1) as log:
        _Engine(folder, log).serve()


if __name__ == "__main__" and "--fd" in sys.argv:
    main()
