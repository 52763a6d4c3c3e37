#!/usr/bin/env python3
"""Like formula_engine.py, but a text runs to its token limit, and each segment spells its prompt's checksum."""

from typing import Any

import formula_engine
import stand_in_engine


def result_of(request: Any) -> Any:
    if isinstance(request, list) or request["kind"] != "generate":
        return formula_engine.result_of(request)
    result = stand_in_engine.result_of(request, -1.0)
    return result | {"text": str(formula_engine.checksum(request["context"])).ljust(result["tokens"])}


if __name__ == "__main__":
    formula_engine.serve(result_of)
