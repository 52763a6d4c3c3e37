"""Turns requests into token sequences, with the rules of lm-eval's `hf` backend (docs/reference/scoring.md)."""

import functools
import hashlib
from dataclasses import dataclass, field, replace
from typing import Any

from muster.engine.base.errors import Code, EngineError
from muster.engine.base.requests import CheckLimits, Decoding, Ending, Generate, ImageFile, Loglikelihood, Rolling
from muster.engine.scoring.sequences import Sequence, Tokens


@dataclass(frozen=True, eq=False)
class PromptImages:
    """`tokens` and `parts` are what images/processor.py made of a prompt. The last image ends before index `end`."""

    files: tuple[ImageFile, ...]
    parts: tuple[Any, ...]
    tokens: Tokens
    end: int

    @functools.cached_property
    def digests(self) -> tuple[str, ...]:
        return tuple(file.digest for file in self.files)

    @functools.cached_property
    def key(self) -> int:
        """Identifies the prompt up to `end`. It is negative, unlike any token."""
        return -1 - int(hashlib.sha256(repr((self.digests, self.tokens[: self.end])).encode()).hexdigest(), 16)


@dataclass(frozen=True, eq=False)
class Prompt:
    """One segment to generate. `tokens` ends with `prefix`, and `stops` includes the text of the end token."""

    tokens: Tokens
    stops: tuple[str, ...]
    max_new_tokens: int
    decoding: Decoding | None
    drafts: tuple[Tokens, ...]
    is_cut: bool = False  # The start of the context did not fit.
    prefix: Tokens = ()  # Generated in earlier segments.
    max_gen_toks: int | None = None  # For all segments together, if there can be several.
    has_byte_limit: bool = True
    last_ending: Ending = "limit"  # The ending after `max_new_tokens`.
    check: CheckLimits = field(default_factory=CheckLimits)
    images: PromptImages | None = None

    @functools.cached_property
    def keys(self) -> Tokens:
        """`tokens` for comparing prompts and finding their states. Different images have the same tokens."""
        return (self.images.key, *self.tokens[1:]) if self.images else self.tokens

    def within(self, room: int) -> "Prompt":
        """Ends the text once its input has `room` tokens. It stays too long if its tokens or a draft exceed that."""
        left = room - len(self.tokens) + 1
        can_end = left > self.max_new_tokens or (left == self.max_new_tokens and self.last_ending != "segment")
        if can_end or left < max([1, *map(len, self.drafts)]):
            return self
        return replace(self, max_new_tokens=left, last_ending="room")


def _room_for_prompt(request: Generate, length: int, max_length: int) -> int:
    if request.fit_context and length >= max_length:
        raise EngineError(
            Code.UNSUPPORTED,
            f"the prompt has {length} tokens and leaves no room for an answer in the model's context of {max_length}; "
            "use fewer examples (--num_fewshot) or a larger max_length",
        )
    if not request.fit_context and request.max_gen_toks >= max_length:
        raise EngineError(
            Code.UNSUPPORTED,
            f"max_gen_toks is {request.max_gen_toks}; it must be less than {max_length}, the model's length; "
            "lower it with --gen_kwargs max_gen_toks=N",
        )
    if request.images and not request.fit_context and length + request.max_gen_toks > max_length:
        raise EngineError(
            Code.UNSUPPORTED,
            f"the prompt has {length} tokens with its images, and leaves no room for {request.max_gen_toks} more in "
            f"the model's context of {max_length}; lower the processor's image size or max_gen_toks",
        )
    return length if request.fit_context else max_length - request.max_gen_toks


class Encoder:
    """Wraps a transformers tokenizer. A request that cannot be encoded raises an EngineError."""

    def __init__(self, tokenizer: Any, add_bos_token: bool | None, prefix_token_id: int | None = None) -> None:
        self._tokenizer = tokenizer
        self._add_special_tokens = add_bos_token is not False
        begin, end = tokenizer.bos_token_id, tokenizer.eos_token_id
        self._prefix: int | None = end if begin is None else begin
        if prefix_token_id is not None:
            if prefix_token_id >= len(tokenizer):
                message = f"prefix_token_id is {prefix_token_id}, but the tokenizer has only {len(tokenizer)} tokens"
                raise EngineError(Code.UNSUPPORTED, message)
            self._prefix = prefix_token_id
        self._prefix_text: str | None = None if self._prefix is None else tokenizer.decode(self._prefix)
        self._last_context: tuple[str, Tokens] | None = None  # The choices of an item have the same one.

    def encode(self, text: str) -> Tokens:
        """Adds the tokenizer's special tokens, unless the text starts with the begin (else end) token."""
        return self._encode(text, self._prefix_text)

    def loglikelihood(self, request: Loglikelihood, max_length: int) -> Sequence:
        context, continuation = self._encode_pair(request)
        if not request.continuation and not continuation:
            raise EngineError(Code.UNSUPPORTED, "the continuation is empty")
        if not continuation:
            raise EngineError(
                Code.UNSUPPORTED, "the continuation adds no token: it merges into the last one of its context"
            )
        if not context:
            raise EngineError(Code.UNSUPPORTED, "the context is white space only and has no tokens")
        if len(continuation) > max_length:
            raise EngineError(
                Code.UNSUPPORTED,
                f"the continuation has {len(continuation)} tokens, but the model's length is {max_length}",
            )
        tokens = (context + continuation)[:-1]
        return Sequence(tokens[-max_length:], continuation, len(tokens) > max_length, request.lists_tokens)

    def rolling(self, request: Rolling, max_length: int) -> list[Sequence]:
        """Windows that predict each token once. The last one reaches back for a full context."""
        text = (self._prefix_token(), *self.encode(request.text))
        windows = []
        for begin in range(1, len(text), max_length):
            end = min(begin + max_length, len(text))
            windows.append(Sequence(text[max(0, end - 1 - max_length) : end - 1], text[begin:end]))
        return windows

    def prompt(self, request: Generate, max_length: int, images: PromptImages | None = None) -> Prompt:
        """`images` has the tokens of a request with images. Such a prompt is never cut."""
        if request.images and not images:
            raise EngineError(Code.UNSUPPORTED, "the request has images, but its job lacks the model option processor")
        tokens = images.tokens if images else self._encode(request.context, self._tokenizer.bos_token)
        tokens = tokens or (self._prefix_token(),)
        kept = tokens[-_room_for_prompt(request, len(tokens), max_length) :]
        limits: dict[Ending, int] = {
            "limit": request.max_gen_toks - len(request.prefix),
            "context": max_length - len(kept) - len(request.prefix),
            "segment": request.segment_tokens,
        }
        ending = min(limits, key=limits.__getitem__)
        if limits[ending] < 1 or min(request.prefix, default=0) < 0:
            raise EngineError(Code.DATA_LOSS, "'prefix' must have known tokens and leave room for another")
        end = self._tokenizer.eos_token_id
        stops = request.until if end is None else (*request.until, self._tokenizer.decode(end))
        stops = tuple(stop for stop in stops if stop)
        return Prompt(
            kept + request.prefix,
            stops,
            limits[ending],
            request.decoding,
            request.drafts,
            is_cut=len(kept) < len(tokens),
            prefix=request.prefix,
            max_gen_toks=request.max_gen_toks,
            has_byte_limit=request.has_byte_limit,
            last_ending=ending,
            check=request.check,
            images=images,
        )

    def adds_special_tokens(self, prompt: str) -> bool:
        return self._adds(prompt, self._tokenizer.bos_token)

    def _adds(self, text: str, begin_text: str | None) -> bool:
        return self._add_special_tokens and not (begin_text is not None and text.startswith(begin_text))

    def _encode(self, text: str, begin_text: str | None) -> Tokens:
        return tuple(self._tokenizer.encode(text, add_special_tokens=self._adds(text, begin_text)))

    def _encode_pair(self, request: Loglikelihood) -> tuple[Tokens, Tokens]:
        if not request.context:
            prefix = (self._prefix_token(),)
            tokens = tuple(self._tokenizer.encode(request.continuation, add_special_tokens=False))
            return prefix, tokens[1:] if tokens[:1] == prefix else tokens
        if self._last_context is None or self._last_context[0] != request.context:
            self._last_context = (request.context, self.encode(request.context.rstrip()))
        context = self._last_context[1]
        return context, self.encode(request.context + request.continuation)[len(context) :]

    def _prefix_token(self) -> int:
        if self._prefix is None:
            raise EngineError(
                Code.UNSUPPORTED, "an empty context needs a begin or end token, and the tokenizer names neither"
            )
        return self._prefix
