"""One served model: the path of a request from its prompt, through the pool, to its choices."""

import asyncio
import contextlib
import hashlib
import json
import re
import secrets
import string
from collections.abc import AsyncIterator
from dataclasses import dataclass, replace
from typing import Any

from muster.api.program import Event
from muster.serve.codec import Codec, Prepared
from muster.serve.codec_process import CodecProcess
from muster.serve.formats.parsing import Parsed
from muster.serve.inputs.errors import ApiError, FatalError
from muster.serve.inputs.images import with_markers
from muster.serve.inputs.messages import transcript
from muster.serve.inputs.request import Chat, Request, Text
from muster.serve.inputs.settings import Json, ModelSettings
from muster.serve.parents import Parents
from muster.serve.repeats import Repeats, Sample
from muster.serve.replies import Choice, Completion
from muster.serve.sample_ledger import SampleLedger
from muster.serve.stream import AskStream
from muster.serve.summary import Summary
from muster.serve.terminal import say

MAX_WAITING_ITEMS = 4096
MAX_ATTEMPTS = 4  # For a sampled reply that must be a call or fit a schema.

# By the `code` of a line `missing`. The others cannot succeed.
_TEMPORARY_STATUSES = {"quota": 429, "pool": 503}
_ID_ALPHABET = string.ascii_letters + string.digits
_ID_CHARACTERS = 9  # Mistral's templates accept no other length.
_MAX_WARNINGS = 20
_OWN_BOS = re.compile(r"--model_args=\W*add_bos_token\b")  # A pin does not show the value None.


@dataclass(frozen=True)
class _Item:
    index: int
    outcome: asyncio.Future[Event]

    def has_failed(self) -> bool:
        return self.outcome.done() and self.outcome.result()["type"] == "missing"


@dataclass(frozen=True)
class _Order:
    """One choice of a request."""

    given: Chat | Text
    prepared: Prepared
    sample: Sample[_Item]

    @property
    def text(self) -> str:
        return transcript(self.given.messages) if isinstance(self.given, Chat) else self.prepared.request["context"]

    def derived(self, purpose: str) -> bytes:
        """Bytes that belong to this sample alone, and that are the same in a replay."""
        return hashlib.sha256(self.sample.key + f"{self.sample.repeat} {purpose}".encode()).digest()

    def derived_id(self, purpose: str) -> str:
        return "".join(_ID_ALPHABET[byte % len(_ID_ALPHABET)] for byte in self.derived(purpose)[:_ID_CHARACTERS])


class ServedModel:
    def __init__(self, settings: ModelSettings, ledger: SampleLedger) -> None:
        self.name = settings.name
        self.context_tokens = 0
        self.notes: list[str] = []
        self.stream = AskStream(settings)
        self.ended: asyncio.Future[FatalError] = asyncio.Future()  # Why the job has ended, once the model is open.
        self.summary = Summary()
        self._settings = settings
        self._codec = CodecProcess(settings)
        self._parents = Parents()
        self._repeats = Repeats[_Item](ledger, 2 * MAX_WAITING_ITEMS)
        self._replays = ledger.replays
        self._weights: list[str | None] = []
        self._warnings: set[str] = set()

    async def open(self) -> None:
        await self._codec.start()
        await self._open_job()
        has_own_choice = any(_OWN_BOS.match(word) for word in self._settings.ask_arguments)
        if not has_own_choice and await self._codec.call(Codec.adds_bos_to_chats):
            await self._reopen_without_bos()
        self.stream.ended.add_done_callback(lambda end: self.ended.set_result(end.result()))
        description = await self._codec.call(Codec.describe)
        self.context_tokens, self.notes = description.context_tokens, description.notes

    async def wait_until_ready(self) -> None:
        event = await self._generate_one_token()
        if event["type"] == "missing" and event["code"] not in _TEMPORARY_STATUSES:
            raise FatalError(f"{self.name} cannot generate text: {event['cause']}")

    async def close(self) -> None:
        self._repeats.close()
        await self._codec.close()
        await self.stream.close()

    @contextlib.asynccontextmanager
    async def complete(self, request: Request) -> AsyncIterator["asyncio.Task[Completion]"]:
        """Yields once the pool has the items. The block sends the reply, or raises if the client did not get it."""
        prompts = [(given, await self._codec.call(Codec.prepare, given, request.settings)) for given in request.inputs]
        with contextlib.ExitStack() as claims:
            orders = []
            for given, prepared in prompts:
                for warning in prepared.warnings:
                    self._warn(warning)
                # Different images have the same placeholders in a prompt.
                digests = [image.digest for image in given.images] if isinstance(given, Chat) else []
                key = _digest([self._weights, prepared.request, *digests])
                samples = claims.enter_context(self._repeats.claim(key, request.n, prepared.request["do_sample"]))
                orders += [_Order(given, prepared, sample) for sample in samples]
            self._admit([order.sample for order in orders])
            for order in orders:
                self._send(order, order.prepared.request)
            completion = asyncio.create_task(self._collect(orders, sum(one.prompt_tokens for _, one in prompts)))
            try:
                yield completion
            finally:
                completion.cancel()
            for order, choice in zip(orders, completion.result().choices, strict=True):
                self.summary.add(choice, order.prepared.request["do_sample"])
                if misfit := choice.parsed.misfit:
                    self._warn("a reply does not fit its tool_choice or response_format", f": {misfit}")
                if token := choice.parsed.stray_token:
                    advice = "if it ends the thinking, name it as think_end_token in --model_args"
                    self._warn("a reply has a control token that no known format explains", f": {token}; {advice}")

    async def _open_job(self, endpoint_adds_bos: bool = False) -> None:
        pin = await self.stream.open()
        self._weights = [part["commit"] or part["name"] for part in (pin, pin.get("adapter")) if part]
        self._weights += [pin.get("subfolder"), pin.get("gguf_file")]
        await self._codec.load(pin | {"endpoint_adds_bos": endpoint_adds_bos})

    async def _reopen_without_bos(self) -> None:
        say(f"{self.name}: its chat template has no BOS token, so muster uses add_bos_token=False, to match vLLM")
        await self.stream.close()
        arguments = [*self._settings.ask_arguments, "--model_args=add_bos_token=False"]
        self.stream = AskStream(replace(self._settings, ask_arguments=arguments))
        await self._open_job(endpoint_adds_bos=True)

    async def _generate_one_token(self) -> Event:
        """A busy pool lends no machine to a job without items. Raises FatalError if the job ends first."""
        request = {"kind": "generate_until", "context": "muster checks that the model is ready.", "max_tokens": 1}
        request |= {"until": [], "do_sample": True, "temperature": 1, "seed": secrets.randbits(63), "repeat": 0}
        _, outcome = self.stream.send({"requests": [request]})
        events: list[asyncio.Future[Any]] = [outcome, self.stream.ended]
        await asyncio.wait(events, return_when=asyncio.FIRST_COMPLETED)
        if not outcome.done():
            raise self.stream.ended.result()
        return outcome.result()

    def _warn(self, warning: str, detail: str = "") -> None:
        if warning not in self._warnings and len(self._warnings) < _MAX_WARNINGS:
            self._warnings.add(warning)
            say(f"warning: {self.name}: {warning}{detail}")

    def _admit(self, samples: list[Sample[_Item]]) -> None:
        """Forgets the items that failed for an earlier client, and checks that the new ones have room."""
        for sample in samples:
            sample.items = {name: item for name, item in sample.items.items() if not item.has_failed()}
        waiting = self.stream.waiting_items
        if waiting + len({sample for sample in samples if not sample.items}) > MAX_WAITING_ITEMS:
            message = f"{waiting} texts of {self.name} are waiting, and the limit is {MAX_WAITING_ITEMS}"
            raise ApiError(f"{message}; try again later", code="rate_limit_exceeded", status=429)

    def _send(self, order: _Order, request: Json) -> _Item:
        """A request that was already sent for this sample keeps its item."""
        items, name = order.sample.items, b"" if request is order.prepared.request else _digest(request)
        if name not in items:
            asked = request | {"repeat": order.sample.repeat}
            line: Json = {"requests": [asked]}
            if isinstance(chat := order.given, Chat):
                line["messages"] = list(map(with_markers, chat.messages)) if self._settings.images else chat.messages
                if chat.images:
                    asked["images"] = [image.url for image in chat.images]
            parent = next(reversed(items.values())).index if items else self._parents.find(order.text)
            if parent is not None:
                line["parent"] = parent
            items[name] = _Item(*self.stream.send(line))
        return items[name]

    async def _answer(self, order: _Order, request: Json) -> Event:
        event = await asyncio.shield(self._send(order, request).outcome)
        if event["type"] == "missing":
            status = _TEMPORARY_STATUSES.get(event["code"], 400)
            raise ApiError(f"the pool did not answer: {event['cause']}", code=event["code"], status=status)
        return event

    async def _collect(self, orders: list[_Order], prompt_tokens: int) -> Completion:
        try:
            async with asyncio.TaskGroup() as group:
                choices = [group.create_task(self._choice(order)) for order in orders]
        except ExceptionGroup as errors:
            raise errors.exceptions[0] from None
        return Completion(orders[0].derived_id("reply"), [choice.result() for choice in choices], prompt_tokens)

    async def _choice(self, order: _Order) -> Choice:
        is_sampled = order.prepared.request["do_sample"]
        # The ledger does not know what the user's other machines have delivered, but the pool does.
        while is_sampled and not self._replays and (await self._answer(order, order.prepared.request))["reused"]:
            self._repeats.skip(order.sample)
        for attempt in range(MAX_ATTEMPTS if is_sampled else 1):
            parsed, answers = await self._attempt(order, attempt)
            if not parsed.misfit or parsed.is_cut:  # Another attempt would favour short texts.
                break
        call_ids = [order.derived_id(str(number)) for number in range(len(parsed.calls))]
        # The longer text tells the samples of one prompt apart, unless the client changes the reply.
        text, index = order.text, answers[-1]["index"]
        reply = {"role": "assistant", "content": parsed.content, "tool_calls": [{"id": one} for one in call_ids]}
        self._parents.add(text, index)
        self._parents.add(text + (transcript([reply]) if isinstance(order.given, Chat) else parsed.content), index)
        return Choice(parsed, call_ids, answers, attempt)

    async def _attempt(self, order: _Order, attempt: int) -> tuple[Parsed, list[Event]]:
        step: Prepared | Parsed = order.prepared
        answers: list[Event] = []
        while isinstance(step, Prepared):
            request = step.request
            if request["do_sample"] and (attempt or answers):  # Another `repeat` would be another client's sample.
                request = request | {"seed": int.from_bytes(order.derived(f"attempt {attempt}")[:8])}
            answers.append(await self._answer(order, request))
            step = await self._codec.call(Codec.read, step.reading, answers[-1]["responses"][0])
        return step, answers


def _digest(value: object) -> bytes:
    return hashlib.sha256(json.dumps(value, sort_keys=True).encode()).digest()
