"""Plays `muster ask --stream` with the replies of script.py, and records its arguments and its input lines."""

import json
import os
import sys
import threading
import time
from pathlib import Path
from typing import Any

from tests.serve import script

_output = threading.Lock()


def emit(**event: Any) -> None:
    with _output:
        print(json.dumps(event), flush=True)


def answer(model: str, index: int, request: dict[str, Any]) -> None:
    prompt = request["context"]
    if "FAIL" in prompt:
        return emit(type="missing", index=index, code=prompt.split("FAIL ")[1].split()[0], cause="it was told to fail")
    if "CRASH" in prompt:
        print("muster: the job was cancelled", file=sys.stderr, flush=True)
        os._exit(1)
    sample = (request["seed"], request["repeat"]) if request["do_sample"] else None
    response = script.generate(
        model, prompt, sample, request["until"], request["max_tokens"], request.get("think_end_token", "")
    )
    emit(type="answer", index=index, responses=[response], votes=2, reused=False)


def release(model: str, held: list[tuple[int, dict[str, Any]]]) -> None:
    while True:
        while held and not script.is_held(held[0][1]["context"]):
            answer(model, *held.pop(0))
        time.sleep(0.02)


def main() -> None:
    script.record("arguments", sys.argv[1:])
    model = next(word for word in sys.argv if word.startswith("--llm_name=")).partition("=")[2]
    if not os.path.isdir(model):
        print(f"muster: there is no model {model}", file=sys.stderr)
        sys.exit(78)
    settings = os.path.join(model, "generation_config.json")
    generation = json.loads(Path(settings).read_text()) if os.path.exists(settings) else {}
    pin = {"name": os.path.basename(model), "commit": "0" * 64, "path": model, "generation": generation}
    if "--model_args=add_bos_token=False" in sys.argv:
        pin["add_bos_token"] = False
    emit(type="accepted", job="0123456789abcdef", run=1, page="https://pool.example/jobs/0123456789abcdef", model=pin)
    held: list[tuple[int, dict[str, Any]]] = []
    threading.Thread(target=release, args=(model, held), daemon=True).start()
    for index, line in enumerate(map(json.loads, sys.stdin.buffer)):
        (request,) = line["requests"]
        script.record("lines", line | {"index": index})
        if script.is_held(request["context"]):
            emit(type="progress", reason=f"{len(held) + 1} replies are held for a second vote")
            held.append((index, request))
        else:
            answer(model, index, request)


if __name__ == "__main__":
    main()
