#!/usr/bin/env python3
"""A stand-in engine that replies as $MUSTER_STAND_IN/replies.json says.

That file maps a part of a prompt to its text. The part that occurs last in the prompt counts. A text that ends with
"..." reaches the token limit.
"""

import json
import os
from pathlib import Path
from typing import Any

import formula_engine  # A worker starts this file as a script, which can import only from its own folder.


def result_of(request: Any) -> Any:
    result = formula_engine.result_of(request)
    if not isinstance(result, dict):
        return result
    replies = json.loads(Path(os.environ["MUSTER_STAND_IN"], "replies.json").read_text())
    text = replies[max(replies, key=request["context"].rfind)]
    return result | {"text": text, "ending": "limit" if text.endswith("...") else "end_token"}


if __name__ == "__main__":
    formula_engine.serve(result_of)
