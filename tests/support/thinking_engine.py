#!/usr/bin/env python3
"""Like formula_engine.py, but the samples of a prompt differ, and a text thinks if its request expects that."""

from typing import Any

import formula_engine  # A worker starts this file as a script, which can import only from its own folder.


def result_of(request: Any) -> Any:
    result = formula_engine.result_of(request)
    if not isinstance(result, dict):
        return result
    key = request["context"] + (str(request.get("noise_seed")) if request.get("do_sample") else "")
    text = formula_engine.generated(key)
    if not request.get("think_end"):
        return result | {"text": text}
    # It has an answer and stop strings, which must not count.
    thinking = "<think>Könnte be\n#### 18\n\nQuestion: or not?"
    if formula_engine.checksum(key) % 5 == 0:
        return result | {"text": thinking, "ending": "limit"}
    thinking += request["think_end"]
    return result | {"text": f"{thinking}\n\n{text}", "answer_offset": len(thinking.encode())}


if __name__ == "__main__":
    formula_engine.serve(result_of)
