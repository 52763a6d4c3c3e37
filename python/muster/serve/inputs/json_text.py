"""Reads JSON from clients and models."""

import json
from typing import Any

from muster.serve.inputs.errors import ApiError

# A call's arguments are nested in a line of `muster ask`, which allows 64 levels.
MAX_DEPTH = 48


def parse_json(text: bytes | str, param: str | None = None) -> Any:
    """The result passes `check_json`. `param` names the text; None is the body of the request."""
    try:
        value = json.loads(text)
        check_json(value)
    except (ValueError, RecursionError) as error:
        subject = f"'{param}'" if param else "the body"
        raise ApiError(f"{subject} is not valid JSON: {error}", param, "invalid_json") from None
    return value


def check_json(value: object) -> None:
    """Raises ValueError for what Python reads but other programs do not: NaN, half a surrogate pair, deep nesting."""
    level = [value]
    for _ in range(MAX_DEPTH):
        containers = (one.values() if isinstance(one, dict) else one for one in level if isinstance(one, dict | list))
        if not (level := [child for container in containers for child in container]):
            json.dumps(value, ensure_ascii=False, allow_nan=False).encode()
            return
    raise ValueError(f"it has more than {MAX_DEPTH} levels")
