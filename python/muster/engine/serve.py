"""Serves a worker. The contract is docs/internals/engine-protocol.md."""

import collections
import dataclasses
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, NoReturn

from muster.engine.backend import Backend
from muster.engine.base.errors import Code, EngineError, as_engine_error, printable
from muster.engine.base.options import DEVICES, DTYPES, MODEL_OPTIONS, Options
from muster.engine.base.requests import KINDS, Request, parse_protocol_requests, to_protocol
from muster.engine.channel import Channel
from muster.engine.cores import set_process_name
from muster.engine.lease import Answer, Lease
from muster.engine.model import devices
from muster.engine.progress import Progress

Loader = Callable[[Options, Callable[[], None]], Backend]

_LOAD_FIELDS = {"model": Path, "device": str, "dtype": str, "threads": int, "safetensors_only": bool} | {
    option.name: option.metadata["kind"] for option in MODEL_OPTIONS
}
_ZERO_IS_ABSENT = {option.name for option in MODEL_OPTIONS if option.metadata["least"] > 0}


def serve(fd: int, safetensors_only: bool, load: Loader) -> NoReturn:
    """Runs until the socket closes, which ends the process, or until the worker breaks the protocol."""
    _Session(Channel(fd), safetensors_only, load).run()


def _parse_options(message: Mapping[str, object]) -> Options:
    """Null and an empty string mean that a field is absent. So does 0 where that is not a valid value."""
    fields: dict[str, Any] = {}
    for name, kind in _LOAD_FIELDS.items():
        value = message.get(name)
        if value is None:
            continue
        if type(value) is not (str if kind is Path else kind) or (isinstance(value, int) and value < 0):
            raise EngineError(Code.INVALID_ARGUMENT, f"load: '{name}' cannot be {value!r}")
        if value != "" and not (value == 0 and name in _ZERO_IS_ABSENT):
            fields[name] = kind(value)
    if "model" not in fields:
        raise EngineError(Code.INVALID_ARGUMENT, "load: 'model' is missing")
    options = Options(**fields)
    for name, choices in (("device", DEVICES), ("dtype", DTYPES)):
        if getattr(options, name) not in choices:
            raise EngineError(Code.INVALID_ARGUMENT, f"load: '{name}' must be one of {', '.join(choices)}")
    return options


class _Session:
    """Works through loads and leases in order of arrival. New leases and withdrawals take effect between batches."""

    def __init__(self, channel: Channel, safetensors_only: bool, load: Loader) -> None:
        self._channel = channel
        self._loader = load
        self._safetensors_only = safetensors_only
        self._progress = Progress(lambda item: channel.send({"type": "progress", "id": item, **self._load_fields()}))
        self._queue: collections.deque[Lease | dict[str, Any]] = collections.deque()
        self._engine: Backend | None = None
        self._digest = ""
        self._tokens_before_ready = 0  # The self-check generates too.

    def run(self) -> NoReturn:
        while True:
            set_process_name(at_work=bool(self._queue))
            messages = self._channel.receive(wait=not self._queue)
            while messages:  # A loop variable would keep the last message's images.
                self._accept(messages.pop(0))
            if self._queue:
                set_process_name(at_work=True)
                self._work()

    def _accept(self, message: object) -> None:
        match message:
            case {"type": "load", "id": int()} if isinstance(message, dict):
                self._queue.append(message)
            case {"type": "score", "items": list(items), **rest}:
                parsed = self._parse_items(items, rest.get("images"))
                if self._queue and isinstance(last := self._queue[-1], Lease):
                    last.extend(parsed)
                else:
                    self._queue.append(Lease(parsed))
            case {"type": "withdraw", "ids": list(ids)} if all(isinstance(item, int) for item in ids):
                for work in self._queue:
                    if isinstance(work, Lease):
                        work.withdraw(ids)
            case _:
                raise EngineError(Code.DATA_LOSS, "the worker sent an unknown or incomplete message")

    def _parse_items(self, items: list[object], images: object) -> dict[int, list[Request]]:
        parsed = {}
        for item in items:
            match item:
                case {"id": int(number), "requests": list(requests)}:
                    try:
                        parsed[number] = parse_protocol_requests(requests, images)
                    except EngineError as error:
                        self._send_failure(number, error)
                case _:
                    raise EngineError(Code.DATA_LOSS, "the worker sent an item without an id or requests")
        return parsed

    def _work(self) -> None:
        work = self._queue[0]
        if isinstance(work, Lease):
            self._step(work)
        else:
            self._load(work)
        if not isinstance(work, Lease) or work.is_finished:
            self._queue.popleft()

    def _load(self, message: dict[str, Any]) -> None:
        self._engine = None  # Two models may not fit.
        devices.release_memory()
        try:
            options = _parse_options(message)
            if self._safetensors_only:
                options = dataclasses.replace(options, safetensors_only=True)
            if options.device == "cuda":  # The worker has chosen the cards of this copy.
                options = dataclasses.replace(options, tensor_parallel_size=devices.gpu_count())
            engine = self._loader(options, self._progress.tick)
            self._digest = engine.digest()
            tolerance = engine.tolerance()
            max_texts, cache_tokens = engine.capacity()
            _, self._tokens_before_ready = engine.load()
        except Exception as error:
            self._send_failure(message["id"], as_engine_error(error))
            return
        self._engine = engine
        self._channel.send(
            {
                "type": "ready",
                "id": message["id"],
                "engine": engine.name,
                "device": engine.device,
                "dtype": engine.description.dtype,
                "numeric_class": engine.numeric_class,
                "kinds": KINDS,
                "parameters": engine.description.parameters,
                "memory_bytes": engine.memory_bytes,
                "room_tokens": engine.room_tokens,
                "max_texts": max_texts,
                "cache_tokens": cache_tokens,
                "tolerance": tolerance,
                "note": printable(engine.note),
            }
        )

    def _step(self, lease: Lease) -> None:
        if lease.is_finished:
            return
        if self._engine is None:
            answers = lease.fail_all(EngineError(Code.FAILED, "no model is loaded"))
        else:
            self._progress.set_item(lease.first_item)
            answers = lease.step(self._engine)
            self._progress.set_item(None)
        for answer in answers:
            self._send_answer(answer)

    def _load_fields(self) -> dict[str, int]:
        assert self._engine is not None
        running, generated = self._engine.load()
        return {"running_texts": running, "generated_tokens": generated - self._tokens_before_ready}

    def _send_answer(self, answer: Answer) -> None:
        if isinstance(answer.outcome, EngineError):
            error = answer.outcome if answer.request is None else answer.outcome.within(f"request {answer.request}")
            self._send_failure(answer.item, error)
            return
        results = [to_protocol(result) for result in answer.outcome]
        cut_to = self._engine.description.max_length if self._engine and answer.is_cut else 0
        fields = {"model_digest": self._digest, "results": results, "cut_to": cut_to, "input_hash": answer.input_hash}
        try:
            self._channel.send({"type": "scores", "id": answer.item, **fields, **self._load_fields()})
        except EngineError as too_large:
            self._send_failure(answer.item, too_large)

    def _send_failure(self, number: int, error: EngineError) -> None:
        fields = {"type": "failed", "id": number, "code": error.code.value, "message": printable(str(error))}
        self._channel.send(fields | ({"cause": error.cause} if error.cause else {}))
