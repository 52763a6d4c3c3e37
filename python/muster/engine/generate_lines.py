"""The lines of `muster-engine generate` that have decoding settings of their own."""

import string
from dataclasses import fields, replace

from transformers import GenerationConfig

from muster.engine.base.errors import Code, EngineError
from muster.engine.base.options import Options
from muster.engine.base.requests import (
    Decoding,
    Generate,
    Generation,
    PoolGeneration,
    Request,
    Result,
    parse_decoding,
    parse_generate_request,
)
from muster.engine.model.description import describe

_SETTINGS = {"do_sample", "think_end_id", *(field.name for field in fields(Decoding))}


class LineParser:
    """Such a line takes only the end tokens and the repetition penalty from the model, unless it sets them."""

    def __init__(self, options: Options) -> None:
        self._options = options
        self._defaults: dict[str, object] = {}

    def __call__(self, line: object) -> Generate:
        if isinstance(line, dict) and line.get("images"):
            raise EngineError(Code.UNSUPPORTED, "the request has images, which only 'muster run' can supply")
        request = replace(parse_generate_request(line), has_byte_limit=False)
        if not isinstance(line, dict) or _SETTINGS.isdisjoint(line):
            return request
        self._defaults = self._defaults or _model_defaults(self._options)
        return replace(request, decoding=parse_decoding(self._defaults | line))


def to_line(request: Request, result: Result) -> Result:
    """Removes the thinking from such a line's text, and cuts it at the stop strings."""
    if not isinstance(request, Generate) or not isinstance(result, PoolGeneration):
        return result
    text = result.text
    is_plain = request.decoding and request.decoding.think_start and result.answer_offset == 0
    if request.decoding and request.decoding.think_end is not None and not is_plain:
        answer = b"" if result.answer_offset is None else text.encode()[result.answer_offset :]
        text = answer.decode().lstrip(string.whitespace)
    for stop in filter(None, request.until):
        text = text.partition(stop)[0]
    return Generation(text, result.tokens)


def _model_defaults(options: Options) -> dict[str, object]:
    try:
        config = GenerationConfig.from_pretrained(options.model, subfolder=options.subfolder or "")
    except OSError:
        config = GenerationConfig.from_model_config(describe(options).config)
    ends = config.eos_token_id
    return {
        "end_tokens": [ends] if isinstance(ends, int) else ends or [],
        "repetition_penalty": config.repetition_penalty or 1,
    }
