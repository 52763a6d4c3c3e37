"""Validates values against a client's JSON Schema, within limits on size and time. Nothing is fetched."""

import contextlib
import functools
import json
from collections.abc import Iterator
from typing import Any

from muster.serve.formats.arguments import TYPE_NAMES
from muster.serve.inputs.errors import ApiError
from muster.serve.inputs.settings import Json
from muster.tasks import process

MAX_SCHEMA_BYTES = 128 << 10
MAX_CPU_SECONDS = 2.0

_MAX_MESSAGE_CHARACTERS = 200
_DATA_KEYWORDS = ("const", "default", "enum", "examples", "dependentRequired")
_NAMING_KEYWORDS = ("properties", "patternProperties", "$defs", "definitions", "dependentSchemas", "dependencies")


def check_schemas(schemas: list[Json], param: str) -> None:
    """Raises an ApiError that names `param`."""
    with _bounded(param):
        for schema in schemas:
            _validator(json.dumps(schema)).is_valid({})  # It finds a schema that only refers to itself.


def find_misfit(value: object, schema: Json, param: str) -> str:
    """Empty if the value fits. Raises an ApiError if the schema is at fault."""
    with _bounded(param):
        error = next(_validator(json.dumps(schema)).iter_errors(value), None)
    return f"{error.json_path}: {error.message}"[:_MAX_MESSAGE_CHARACTERS] if error else ""


@contextlib.contextmanager
def _bounded(param: str) -> Iterator[None]:
    import jsonschema  # The import must not count as the schema's time.

    try:
        with process.cpu_limit(MAX_CPU_SECONDS):
            yield
        return
    except process.OutOfTime:
        problem = f"it needs more than {MAX_CPU_SECONDS:g} s; simplify it and its patterns"
    except RecursionError:
        problem = "it refers to itself without end"
    except jsonschema.SchemaError as error:
        problem = f"{error.json_path}: {error.message}"
    except Exception as error:
        problem = str(error)
    except BaseException as error:
        # A limit that is reached within jsonschema's Rust code arrives as this class, which cannot be imported.
        if type(error).__name__ != "PanicException":
            raise
        problem = "it refers to itself without end, or needs too much time"
    raise ApiError(f"the schema in '{param}' cannot be used: {problem[:_MAX_MESSAGE_CHARACTERS]}", param)


@functools.lru_cache(256)
def _validator(text: str) -> Any:
    import jsonschema
    import referencing

    if len(text) > MAX_SCHEMA_BYTES:
        raise ValueError(f"it is larger than {MAX_SCHEMA_BYTES >> 10} KiB")
    schema = _standard(json.loads(text))
    kind = jsonschema.validators.validator_for(schema, jsonschema.Draft202012Validator)
    kind.check_schema(schema)
    return kind(schema, registry=referencing.Registry())  # The default registry would download references.


def _standard(schema: Any) -> Any:
    """Replaces type names such as `int` and OpenAPI's `nullable`, and refuses references to other documents."""
    if isinstance(schema, list):
        return [_standard(part) for part in schema]
    if not isinstance(schema, dict):
        return schema
    result: Json = {}
    for key, value in schema.items():
        if key in ("$ref", "$dynamicRef") and not str(value).startswith("#"):
            raise ValueError(f"a {key} must begin with #, because muster fetches nothing")
        if key == "type" and isinstance(value, str):
            name = TYPE_NAMES.get(value.lower(), value)
            result |= {} if name == "any" else {key: sorted({name, "null"}) if schema.get("nullable") else name}
        elif key in _NAMING_KEYWORDS and isinstance(value, dict):
            result[key] = {name: _standard(part) for name, part in value.items()}
        else:
            result[key] = value if key in _DATA_KEYWORDS else _standard(value)
    return result
