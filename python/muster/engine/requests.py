"""The three kinds of request, and their results."""

from collections.abc import Mapping
from dataclasses import dataclass

from muster.engine.errors import Code, EngineError

KINDS = ("loglikelihood", "rolling", "generate")
_DEFAULT_MAX_GEN_TOKS = 256


@dataclass(frozen=True)
class Loglikelihood:
    context: str
    continuation: str


@dataclass(frozen=True)
class Rolling:
    text: str


@dataclass(frozen=True)
class Generate:
    context: str
    until: tuple[str, ...]
    max_gen_toks: int


@dataclass(frozen=True)
class Score:
    """`margin` is the distance, in logits, from changing `is_greedy`."""

    loglikelihood: float
    is_greedy: bool
    tokens: int
    margin: float


@dataclass(frozen=True)
class Generation:
    """`tokens` counts all generated tokens, including those of the stop string that `text` lacks."""

    text: str
    tokens: int


Request = Loglikelihood | Rolling | Generate
Result = Score | Generation


def as_text(value: object, name: str) -> str:
    if not isinstance(value, str):
        raise EngineError(Code.DATA_LOSS, f"'{name}' must be a string")
    try:
        value.encode()
    except UnicodeEncodeError:
        raise EngineError(Code.DATA_LOSS, f"'{name}' is not valid Unicode") from None
    return value


def _as_fields(value: object) -> Mapping[str, object]:
    if not isinstance(value, dict):
        raise EngineError(Code.DATA_LOSS, "a request must be an object")
    return value


def parse_score_request(value: object) -> Request:
    """Reads {"context", "continuation"} or {"text"}."""
    fields = _as_fields(value)
    if "text" in fields and "context" not in fields and "continuation" not in fields:
        return Rolling(as_text(fields["text"], "text"))
    return Loglikelihood(as_text(fields.get("context"), "context"), as_text(fields.get("continuation"), "continuation"))


def parse_generate_request(value: object) -> Request:
    """Reads {"context", "until", "max_gen_toks"}. `until` is a string or a list of strings."""
    fields = _as_fields(value)
    until = fields.get("until", [])
    stops = tuple(as_text(stop, "until") for stop in (until if isinstance(until, list) else [until]))
    budget = fields.get("max_gen_toks", _DEFAULT_MAX_GEN_TOKS)
    if type(budget) is not int or budget < 1:
        raise EngineError(Code.DATA_LOSS, "'max_gen_toks' must be a whole number of at least 1")
    return Generate(as_text(fields.get("context"), "context"), stops, budget)


def parse_protocol_request(value: object) -> Request:
    """Reads a request of a `score` message."""
    match value:
        case [context, continuation]:
            return Loglikelihood(as_text(context, "context"), as_text(continuation, "continuation"))
        case {"kind": "rolling", "text": text}:
            return Rolling(as_text(text, "text"))
        case {"kind": "generate"}:
            return parse_generate_request(value)
    raise EngineError(Code.DATA_LOSS, "a request must be [context, continuation], or of kind rolling or generate")
