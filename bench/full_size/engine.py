"""A stand-in engine that answers at once, so that it outruns the pool. Its texts have log-normal lengths.

Its first argument is a folder. It reads settings.json there for each lease, and logs its work to work.txt.
"""

import json
import socket
import sys
import zlib
from pathlib import Path
from typing import Any

import cbor2
import numpy as np

from .words import decode, draw_tokens

_SPREAD = 0.5
_READY = {"type": "ready", "engine": "transformers", "device": "cpu", "numeric_class": "invented", "parameters": 1}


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


def main() -> None:
    folder = Path(sys.argv[1])
    worker = socket.socket(fileno=int(sys.argv[sys.argv.index("--fd") + 1]))

    def send(message: dict[str, Any]) -> None:
        body = cbor2.dumps(message)
        worker.sendall(len(body).to_bytes(4, "big") + body)

    with worker.makefile("rb") as frames, (folder / "work.txt").open("a", buffering=1) as log:
        while header := frames.read(4):
            message = cbor2.loads(frames.read(int.from_bytes(header, "big")))
            settings = json.loads((folder / "settings.json").read_text())
            if message["type"] == "load":
                log.write("loads 1\n")
                send(_READY | {"id": message["id"], "kinds": ["loglikelihood", "generate"], "max_texts": 256})
            for item in message.get("items", []):
                reply = answer(item["requests"], settings)
                for result in reply.get("results", []):
                    if isinstance(result, dict) and result["draft"] < 0:
                        log.write(f"tokens {result['tokens']}\ntexts {int(result['ending'] != 'segment')}\n")
                send(reply | {"id": item["id"]})


if __name__ == "__main__" and "--fd" in sys.argv:
    main()
