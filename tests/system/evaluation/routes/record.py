"""Masks what varies between runs, and compares a route's output with its record."""

import difflib
import json
import re
from collections.abc import Iterator
from typing import Any

from tests.support.released import hashed

# Of these, only the type is kept.
_VARYING_KEY = re.compile(
    r"(\w+_)?at_ms|date|seconds|total_evaluation_time_seconds"
    r"|timeline|reasons"  # When the machines were busy, and how often the job waited.
    r"|event|request"  # Random ids.
)
_VARYING_TEXT = {r"127\.0\.0\.1:\d+": "ADDRESS", r"\d{4}-\d\d-\d\dT[\d.-]*\d": "TIME"}


def masked(value: Any, names: dict[str, str]) -> Any:
    """`names` maps further texts, such as paths and machine ids, to their placeholders."""
    if isinstance(value, dict):
        return {
            masked(key, names): f"any {type(inner).__name__}" if _VARYING_KEY.fullmatch(key) else masked(inner, names)
            for key, inner in value.items()
        }
    if isinstance(value, list):
        return [masked(inner, names) for inner in value]
    if isinstance(value, str):
        for text, placeholder in names.items():
            value = value.replace(text, placeholder)
        for pattern, placeholder in _VARYING_TEXT.items():
            value = re.sub(pattern, placeholder, value)
    return value


def without_definitions(value: Any) -> Any:
    """Hashes lm-eval's templates and every text with its description of MMLU, to keep them out of the repository."""
    if isinstance(value, dict):
        return {key: without_definitions(inner) for key, inner in value.items()}
    if isinstance(value, list):
        return [without_definitions(inner) for inner in value]
    return hashed(value) if isinstance(value, str) and ("{{" in value or "(with answers)" in value) else value


def differences(old: Any, new: Any, where: str = "") -> Iterator[str]:
    """`new` may have more keys. Types and the order of the old keys count, because they decide the bytes."""
    if isinstance(old, dict) and isinstance(new, dict):
        kept = [key for key in old if key in new]
        yield from (f"{where}/{key}: missing" for key in old if key not in new)
        if (order := [key for key in new if key in old]) != kept:
            yield f"{where}: the keys were ordered {kept}, now {order}"
        for key in kept:
            yield from differences(old[key], new[key], f"{where}/{key}")
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, pair in enumerate(zip(old, new, strict=True)):
            yield from differences(*pair, f"{where}/{index}")
    elif json.dumps(old) != json.dumps(new):
        changes = list(difflib.unified_diff(_lines(old), _lines(new), n=0, lineterm=""))[3:23]
        yield "\n    ".join([f"{where}:", *changes])


def _lines(value: Any) -> list[str]:
    return list(map(repr, value.split("\n"))) if isinstance(value, str) else json.dumps(value, indent=1).split("\n")
