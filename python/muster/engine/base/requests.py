"""The three kinds of request, and their results."""

import hashlib
import math
import sys
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Literal

from muster.engine.base.errors import Code, EngineError

KINDS = ("loglikelihood", "rolling", "generate")
_DEFAULT_MAX_GEN_TOKS = 256
_MAX_PENALTY = 2

Ending = Literal["end_token", "stop_string", "limit", "context", "segment", "room"]


@dataclass(frozen=True)
class Loglikelihood:
    context: str
    continuation: str
    lists_tokens: bool = False


@dataclass(frozen=True)
class Rolling:
    text: str


@dataclass(frozen=True)
class Decoding:
    """The settings of a generate request from the pool. A temperature of 0 means greedy decoding."""

    temperature: float = 0.0
    top_k: int = 0
    top_p: float = 1.0
    repetition_penalty: float = 1.0
    end_tokens: tuple[int, ...] = ()
    noise_seed: int = 0
    suppressed_tokens: tuple[int, ...] = ()
    min_p: float = 0.0
    presence_penalty: float = 0.0
    frequency_penalty: float = 0.0
    think_end: str | int | None = None  # A string or a token id.
    think_start: str = ""  # If it is set, only a text that begins with it thinks.
    plain_tokens: int = 0  # The limit of any other text. 0: none.

    @property
    def has_penalty(self) -> bool:
        return (self.repetition_penalty, self.presence_penalty, self.frequency_penalty) != (1, 0, 0)


@dataclass(frozen=True)
class CheckLimits:
    """The protocol's `check`. All but `block` are in tolerances. By default there is no budget and no repair."""

    block: int = 1
    base: float = math.inf
    per_token: float = 0.0
    refute: float = 1.0


@dataclass(frozen=True)
class ImageFile:
    """`digest` is the SHA-256 of `data`, in hex."""

    digest: str
    data: bytes = field(compare=False, repr=False)

    def __str__(self) -> str:
        return f"the image {self.digest[:12]}"


@dataclass(frozen=True)
class Generate:
    """With `decoding` the result is a PoolGeneration. Without it the model's generation config applies."""

    context: str
    until: tuple[str, ...]
    max_gen_toks: int
    decoding: Decoding | None = None
    drafts: tuple[tuple[int, ...], ...] = ()
    check: CheckLimits = field(default_factory=CheckLimits)
    prefix: tuple[int, ...] = ()
    segment_tokens: int = sys.maxsize
    fit_context: bool = False
    has_byte_limit: bool = True
    images: tuple[ImageFile, ...] = ()  # In the order of the context's placeholders.


@dataclass(frozen=True)
class Score:
    """`margin` is the distance, in logits, from changing `is_greedy`."""

    loglikelihood: float
    is_greedy: bool
    tokens: int
    margin: float


@dataclass(frozen=True)
class ListedScore:
    """The result of a request with `lists_tokens`."""

    score: Score
    token_lists: bytes


@dataclass(frozen=True)
class Generation:
    """`tokens` counts all generated tokens, including those of the stop string that `text` lacks."""

    text: str
    tokens: int


@dataclass(frozen=True)
class PoolGeneration:
    """docs/internals/engine-protocol.md defines the fields."""

    text: str
    tokens: int
    token_ids: tuple[int, ...]
    loglikelihood: float
    draft: int
    is_greedy: bool
    logprobs: tuple[float, ...] = field(compare=False)  # Comparing their sum is enough.
    ending: Ending
    text_offset: int
    answer_offset: int | None
    repairable: tuple[int, ...]


Request = Loglikelihood | Rolling | Generate
Result = Score | ListedScore | Generation | PoolGeneration


def to_protocol(result: Result) -> object:
    """A result of a `scores` message."""
    if isinstance(result, ListedScore):
        return [*vars(result.score).values(), result.token_lists]
    if isinstance(result, Score):
        return list(vars(result).values())
    fields = {name: value for name, value in vars(result).items() if value is not None}
    return {name: list(value) if isinstance(value, tuple) else value for name, value in fields.items()}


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


def parse_generate_request(value: object) -> Generate:
    """Reads {"context", "until", "max_gen_toks"}. `until` is a string or a list of strings."""
    fields = _as_fields(value)
    until = fields.get("until", [])
    stops = tuple(as_text(stop, "until") for stop in (until if isinstance(until, list) else [until]))
    budget = fields.get("max_gen_toks", _DEFAULT_MAX_GEN_TOKS)
    if type(budget) is not int or budget < 1:
        raise EngineError(Code.DATA_LOSS, "'max_gen_toks' must be a whole number of at least 1")
    return Generate(as_text(fields.get("context"), "context"), stops, budget)


def _number(
    fields: Mapping[str, object], name: str, default: float, high: float = sys.float_info.max, low: float = 0
) -> float:
    value = fields.get(name, default)
    if isinstance(value, bool) or not isinstance(value, int | float) or not low <= value <= high:
        raise EngineError(Code.DATA_LOSS, f"'{name}' must be a number from {low:g} to {high:g}")
    return float(value)


def _whole_number(fields: Mapping[str, object], name: str, default: int = 0, low: int = 0) -> int:
    value = fields.get(name, default)
    if type(value) is not int or not low <= value < 1 << 63:
        raise EngineError(Code.DATA_LOSS, f"'{name}' must be a whole number from {low} to 2^63 - 1")
    return value


def _flag(fields: Mapping[str, object], name: str) -> bool:
    value = fields.get(name, False)
    if not isinstance(value, bool):
        raise EngineError(Code.DATA_LOSS, f"'{name}' must be true or false")
    return value


def _token_ids(value: object, name: str) -> tuple[int, ...]:
    if not isinstance(value, list) or any(type(token) is not int for token in value):
        raise EngineError(Code.DATA_LOSS, f"'{name}' must be a list of token ids")
    return tuple(value)


def _parse_think_end(fields: Mapping[str, object]) -> str | int | None:
    text = as_text(fields.get("think_end", ""), "think_end")
    return _whole_number(fields, "think_end_id") if "think_end_id" in fields else text or None


def _parse_check(fields: object) -> CheckLimits:
    if not isinstance(fields, dict):
        raise EngineError(Code.DATA_LOSS, "'check' must be an object")
    return CheckLimits(
        _whole_number(fields, "block", 1, low=1),
        _number(fields, "base", math.inf, high=math.inf),
        _number(fields, "per_token", 0),
        _number(fields, "refute", 1, low=1),
    )


def parse_decoding(fields: Mapping[str, object]) -> Decoding:
    penalty = _number(fields, "repetition_penalty", 1)
    if not penalty:
        raise EngineError(Code.DATA_LOSS, "'repetition_penalty' must be above 0")
    greedy = Decoding(
        repetition_penalty=penalty,
        end_tokens=_token_ids(fields.get("end_tokens", []), "end_tokens"),
        suppressed_tokens=_token_ids(fields.get("suppressed_tokens", []), "suppressed_tokens"),
        presence_penalty=_number(fields, "presence_penalty", 0, _MAX_PENALTY, -_MAX_PENALTY),
        frequency_penalty=_number(fields, "frequency_penalty", 0, _MAX_PENALTY, -_MAX_PENALTY),
        think_end=_parse_think_end(fields),
        think_start=as_text(fields.get("think_start", ""), "think_start"),
        plain_tokens=_whole_number(fields, "plain_tokens"),
    )
    if not _flag(fields, "do_sample"):
        return greedy
    return replace(
        greedy,
        temperature=_number(fields, "temperature", 1),
        top_k=_whole_number(fields, "top_k"),
        top_p=_number(fields, "top_p", 1, high=1),
        min_p=_number(fields, "min_p", 0, high=1),
        noise_seed=_whole_number(fields, "noise_seed"),
    )


def _parse_images(digests: object, files: object) -> tuple[ImageFile, ...]:
    if not isinstance(digests, list):
        raise EngineError(Code.DATA_LOSS, "'images' must be a list of digests")
    images = []
    for value in digests:
        digest = as_text(value, "an image's digest")
        data = files.get(digest) if isinstance(files, dict) else None
        images.append(image := ImageFile(digest, data if isinstance(data, bytes) else b""))
        if not isinstance(data, bytes):
            raise EngineError(Code.DATA_LOSS, f"{image} did not come with its item")
        if hashlib.sha256(data).hexdigest() != digest:
            raise EngineError(Code.DATA_LOSS, f"the bytes of {image} do not match its digest")
    return tuple(images)


def _parse_pool_generate_request(fields: Mapping[str, object], images: object) -> Generate:
    drafts = fields.get("drafts", [])
    if not isinstance(drafts, list):
        raise EngineError(Code.DATA_LOSS, "'drafts' must be a list")
    # `draft_classes` does not matter here, because no class of this engine is exact.
    return replace(
        parse_generate_request(fields),
        decoding=parse_decoding(fields),
        drafts=tuple(_token_ids(draft, "a draft") for draft in drafts),
        check=_parse_check(fields.get("check", {})),
        prefix=_token_ids(fields.get("prefix", []), "prefix"),
        segment_tokens=_whole_number(fields, "segment_tokens", sys.maxsize, low=1),
        fit_context=_flag(fields, "fit_context"),
        images=_parse_images(fields.get("images", []), images),
    )


def parse_protocol_request(value: object, images: object = None) -> Request:
    """Reads a request of a `score` message. `images` is that message's field."""
    match value:
        case [context, continuation]:
            return Loglikelihood(as_text(context, "context"), as_text(continuation, "continuation"))
        case {"kind": "loglikelihood", "context": context, "continuation": continuation}:
            lists_tokens = _flag(_as_fields(value), "lists_tokens")
            return Loglikelihood(as_text(context, "context"), as_text(continuation, "continuation"), lists_tokens)
        case {"kind": "rolling", "text": text}:
            return Rolling(as_text(text, "text"))
        case {"kind": "generate"}:
            return _parse_pool_generate_request(_as_fields(value), images)
    raise EngineError(Code.DATA_LOSS, "a request must be [context, continuation], or of kind rolling or generate")


def parse_protocol_requests(values: list[object], images: object = None) -> list[Request]:
    """Reads the requests of one item. A null context is that of the previous pair."""
    requests: list[Request] = []
    context: str | None = None
    for value in values:
        match value:
            case [None, continuation]:
                request = parse_protocol_request([context, continuation])
            case _:
                request = parse_protocol_request(value, images)
        if isinstance(request, Loglikelihood):
            context = request.context
        requests.append(request)
    return requests
