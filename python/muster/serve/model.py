"""One served model: the path of a request from its prompt, through the pool, to its choices."""

import asyncio
import contextlib
import hashlib
import json
import string
from collections.abc import AsyncIterator
from dataclasses import dataclass

from muster.api.program import Event
from muster.serve.codec import Codec, Prepared
from muster.serve.codec_process import CodecProcess
from muster.serve.errors import ApiError
from muster.serve.messages import transcript
from muster.serve.parents import Parents
from muster.serve.repeats import Repeats
from muster.serve.replies import Choice, Completion
from muster.serve.request import Chat, Request, Text
from muster.serve.settings import Json, ModelSettings
from muster.serve.stream import AskStream
from muster.serve.summary import Summary
from muster.serve.terminal import say

MAX_WAITING_ITEMS = 4096

# By the `code` of a line `missing`. The others cannot succeed.
_TEMPORARY_STATUSES = {"quota": 429, "pool": 503}
_ID_ALPHABET = string.ascii_letters + string.digits
_ID_CHARACTERS = 9  # Mistral's templates accept no other length.


@dataclass(frozen=True)
class _Item:
    index: int
    outcome: asyncio.Future[Event]

    def has_failed(self) -> bool:
        return self.outcome.done() and self.outcome.result()["type"] == "missing"


@dataclass(frozen=True)
class _Sample:
    given: Chat | Text
    prepared: Prepared
    key: bytes
    repeat: int


class ServedModel:
    def __init__(self, settings: ModelSettings) -> None:
        self.name = settings.name
        self.context_tokens = 0
        self.stream = AskStream(settings)
        self.summary = Summary()
        self._codec = CodecProcess(settings)
        self._parents = Parents()
        self._repeats = Repeats[_Item](2 * MAX_WAITING_ITEMS)

    async def open(self) -> None:
        await self._codec.start()
        await self._codec.load(await self.stream.open())
        description = await self._codec.call(Codec.describe)
        self.context_tokens = description.context_tokens
        for note in description.notes:
            say(f"{self.name}: {note}")

    async def close(self) -> None:
        await self._codec.close()
        await self.stream.close()

    @contextlib.asynccontextmanager
    async def complete(self, request: Request) -> AsyncIterator["asyncio.Task[Completion]"]:
        """Yields once the pool has the items. The block sends the reply, or raises if the client did not get it."""
        prompts = [(given, await self._codec.call(Codec.prepare, given, request.settings)) for given in request.inputs]
        with contextlib.ExitStack() as claims:
            samples = []
            for given, prepared in prompts:
                key = hashlib.sha256(json.dumps(prepared.request, sort_keys=True).encode()).digest()
                repeats = claims.enter_context(self._repeats.claim(key, request.n, prepared.request["do_sample"]))
                samples += [_Sample(given, prepared, key, repeat) for repeat in repeats]
            items = self._send(samples)
            prompt_tokens = sum(prepared.prompt_tokens for _, prepared in prompts)
            completion = asyncio.create_task(self._collect(samples, items, prompt_tokens))
            try:
                yield completion
            finally:
                completion.cancel()
            for item, choice in zip(items, completion.result().choices, strict=True):
                self.summary.add(item.outcome.result(), choice.parsed.is_malformed)

    def _send(self, samples: list[_Sample]) -> list[_Item]:
        """A sample that an earlier attempt has sent keeps its item, unless that has failed."""
        known = self._repeats.items
        by_name = {(sample.key, sample.repeat): sample for sample in samples}
        new = [name for name in by_name if name not in known or known[name].has_failed()]
        if self.stream.waiting_items + len(new) > MAX_WAITING_ITEMS:
            message = (
                f"{self.stream.waiting_items} texts of {self.name} are waiting, and the limit is {MAX_WAITING_ITEMS}"
            )
            raise ApiError(f"{message}; try again later", code="rate_limit_exceeded", status=429)
        for name in new:
            sample = by_name[name]
            line: Json = {"requests": [sample.prepared.request | {"repeat": sample.repeat}]}
            if isinstance(sample.given, Chat):
                line["messages"] = sample.given.messages
            text = _text_of(sample.given)
            if (parent := self._parents.find(text)) is not None:
                line["parent"] = parent
            known[name] = _Item(*self.stream.send(line))
        return [known[sample.key, sample.repeat] for sample in samples]

    async def _collect(self, samples: list[_Sample], items: list[_Item], prompt_tokens: int) -> Completion:
        choices = [await self._choice(sample, item) for sample, item in zip(samples, items, strict=True)]
        return Completion(_derived_id(samples[0], "reply"), choices, prompt_tokens)

    async def _choice(self, sample: _Sample, item: _Item) -> Choice:
        event = await asyncio.shield(item.outcome)
        if event["type"] == "missing":
            status = _TEMPORARY_STATUSES.get(event["code"], 400)
            raise ApiError(f"the pool did not answer: {event['cause']}", code=event["code"], status=status)
        (response,) = event["responses"]
        parsed = await self._codec.call(Codec.read, sample.prepared.reading, response)
        call_ids = [_derived_id(sample, str(number)) for number in range(len(parsed.calls))]
        # The longer text tells the samples of one prompt apart, unless the client changes the reply.
        text = _text_of(sample.given)
        reply = {"role": "assistant", "content": parsed.content, "tool_calls": [{"id": one} for one in call_ids]}
        self._parents.add(text, item.index)
        self._parents.add(
            text + (transcript([reply]) if isinstance(sample.given, Chat) else parsed.content), item.index
        )
        return Choice(parsed, call_ids, response["ending"] == "limit", response["tokens"])


def _text_of(given: Chat | Text) -> str:
    return transcript(given.messages) if isinstance(given, Chat) else given.prompt


def _derived_id(sample: _Sample, purpose: str) -> str:
    """A call's id can enter the next prompt, so a repeated evaluation must get the same one."""
    digest = hashlib.sha256(sample.key + f"{sample.repeat} {purpose}".encode()).digest()
    return "".join(_ID_ALPHABET[byte % len(_ID_ALPHABET)] for byte in digest[:_ID_CHARACTERS])
