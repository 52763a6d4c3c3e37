#!/usr/bin/env python3
"""A stand-in engine for judges, which appends each request to $MUSTER_STAND_IN/requests.jsonl.

judge.json in that folder may have `reply`, a constant one, and `thinking`, which precedes it and needs 100 tokens.
Otherwise a response is accepted if it equals the reference or names the Seine. Any other prompt gets "Lyon".
"""

import json
import os
from pathlib import Path
from typing import Any

import formula_engine  # A worker starts this file as a script, which can import only from its own folder.


def field(prompt: str, label: str) -> str:
    return prompt.rpartition(f"\n{label}: ")[2].partition("\n")[0]


def result_of(request: Any) -> Any:
    folder, prompt = Path(os.environ["MUSTER_STAND_IN"]), request["context"]
    result = formula_engine.result_of(request) | {"ending": "end_token"}
    if "\nResponse:" not in prompt:
        return result | {"text": "Lyon"}
    with (folder / "requests.jsonl").open("a") as log:
        log.write(json.dumps(request) + "\n")
    script = json.loads((folder / "judge.json").read_text())
    response = field(prompt, "Response")
    reply = script.get("reply", "Yes." if response == field(prompt, "Reference") or "Seine" in response else "No.")
    thinking = script.get("thinking", "")
    if thinking and request["max_gen_toks"] < 100:
        return result | {"text": thinking[:10], "ending": "limit"}
    is_awaited = thinking and request.get("think_end")
    return result | {"text": thinking + reply} | ({"answer_offset": len(thinking)} if is_awaited else {})


if __name__ == "__main__":
    formula_engine.serve(result_of)
