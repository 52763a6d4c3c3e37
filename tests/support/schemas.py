"""Holds JSON output against docs/schemas, so that those files describe every key.

This is stricter than JSON Schema, which lets an object have further keys. It does not follow references to
docs/openapi.json, which the website's tests check.
"""

import json
from collections.abc import Iterator
from typing import Any

from tests.support.programs import ROOT

Schema = dict[str, Any]

TYPES: dict[str, tuple[type, ...]] = {
    "array": (list,),
    "boolean": (bool,),
    "integer": (int,),
    "null": (type(None),),
    "number": (int, float),
    "object": (dict,),
    "string": (str,),
}


def _problems(value: Any, schema: Schema, definitions: dict[str, Schema], path: str) -> Iterator[str]:
    if reference := schema.get("$ref"):
        if reference.startswith("#"):
            yield from _problems(value, definitions[reference.removeprefix("#/$defs/")], definitions, path)
        return
    names = schema["type"] if isinstance(schema["type"], list) else [schema["type"]]
    if not any(type(value) in TYPES[name] for name in names) or value not in schema.get("enum", [value]):
        yield f"{path} must not be {value!r}"
    elif isinstance(value, list) and "items" in schema:
        for index, item in enumerate(value):
            yield from _problems(item, schema["items"], definitions, f"{path}[{index}]")
    elif isinstance(value, dict) and schema.keys() & {"properties", "additionalProperties"}:
        for key, item in value.items():
            if described := schema.get("properties", {}).get(key, schema.get("additionalProperties")):
                yield from _problems(item, described, definitions, f"{path}.{key}")
            else:
                yield f"{path}.{key} is not described"


def described(name: str, document: Any) -> Any:
    """Returns the document. Raises an AssertionError unless docs/schemas/NAME.json describes it."""
    schema = json.loads((ROOT / f"docs/schemas/{name}.json").read_text())
    if problems := list(_problems(document, schema, schema.get("$defs", {}), "")):
        raise AssertionError(f"docs/schemas/{name}.json: " + "; ".join(problems))
    return document
