"""The engine's side of docs/internals/engine-protocol.md, for all stand-in engines of the tests and benchmarks."""

import functools
import select
import socket
import struct
import sys
import time
from collections.abc import Callable
from typing import Any

Message = dict[str, Any]
ALL_KINDS = ["loglikelihood", "rolling", "generate"]


def decode(data: bytes, at: int) -> tuple[Any, int]:
    """The CBOR value at `at`, and where it ends; what muster writes of it."""
    major, more = data[at] >> 5, data[at] & 31
    at += 1
    if major == 7 and more < 24:
        return {20: False, 21: True, 22: None}[more], at
    if major == 7:
        form = {26: ">f", 27: ">d"}[more]
        return struct.unpack_from(form, data, at)[0], at + struct.calcsize(form)
    if more >= 24:
        size = 1 << more - 24
        more, at = int.from_bytes(data[at : at + size], "big"), at + size
    if major == 0:
        return more, at
    if major == 1:
        return -1 - more, at
    if major == 2:
        return data[at : at + more], at + more
    if major == 3:
        return data[at : at + more].decode(), at + more
    if major == 4:
        items = []
        for _ in range(more):
            item, at = decode(data, at)
            items.append(item)
        return items, at
    assert major == 5, data
    pairs = {}
    for _ in range(more):
        key, at = decode(data, at)
        pairs[key], at = decode(data, at)
    return pairs, at


def head(major: int, number: int) -> bytes:
    return struct.pack(">BQ", major << 5 | 27, number)


def encode(value: Any) -> bytes:
    if isinstance(value, bool):
        return b"\xf5" if value else b"\xf4"
    if isinstance(value, int):
        return head(0, value) if value >= 0 else head(1, -1 - value)
    if isinstance(value, float):
        return b"\xfb" + struct.pack(">d", value)
    if isinstance(value, bytes):
        return head(2, len(value)) + value
    if isinstance(value, str):
        return head(3, len(value.encode())) + value.encode()
    if isinstance(value, list):
        return head(4, len(value)) + b"".join(map(encode, value))
    return head(5, len(value)) + b"".join(encode(key) + encode(item) for key, item in value.items())


def send(line: socket.socket, message: Message, dumps: Callable[[Any], bytes] = encode) -> None:
    body = dumps(message)
    line.sendall(struct.pack(">I", len(body)) + body)


def decode_message(body: bytes) -> Any:
    return decode(body, 0)[0]


def receive(line: socket.socket, loads: Callable[[bytes], Any] = decode_message) -> Any:
    """The next message; the program ends where the line does."""
    size = line.recv(4, socket.MSG_WAITALL)
    if len(size) < 4:
        sys.exit(0)
    return loads(line.recv(struct.unpack(">I", size)[0], socket.MSG_WAITALL))


class EngineLoop:
    """Serves the worker on the descriptor that `--fd` names, and exits when the worker closes it.

    A subclass implements load(). It either answers each item in add(), or leaves items in `queue` and removes them in
    step(). A benchmark passes a faster CBOR library's `dumps` and `loads`.
    """

    def __init__(self, dumps: Callable[[Any], bytes] = encode, loads: Callable[[bytes], Any] = decode_message) -> None:
        self._dumps, self._loads = dumps, loads
        self.queue: dict[Any, Message] = {}  # By id, oldest first.
        self.due = 0.0  # No step begins before this time.monotonic().

    @functools.cached_property
    def worker(self) -> socket.socket:
        return socket.socket(fileno=int(sys.argv[sys.argv.index("--fd") + 1]))

    def serve(self) -> None:
        while True:
            while not self.queue or self.has_message():
                message, was_idle = self.receive(), not self.queue
                if message["type"] == "load":
                    self.load(message)
                elif message["type"] == "withdraw":
                    self.withdraw(message["ids"])
                else:
                    for item in message.get("items", [message]):  # A `score` message of release 1 is one item.
                        self.add(item)
                if was_idle and self.queue:
                    self.on_busy()
            self.step()

    def load(self, message: Message) -> None:
        raise NotImplementedError

    def add(self, item: Message) -> None:
        self.queue[item["id"]] = item

    def withdraw(self, ids: list[int]) -> None:
        for item_id in ids:
            self.queue.pop(item_id, None)

    def on_busy(self) -> None:
        """The queue was empty, and now has items."""

    def step(self) -> None:
        raise NotImplementedError

    def has_message(self) -> bool:
        """Waits for one until the next step is due."""
        return bool(select.select([self.worker], [], [], max(0, self.due - time.monotonic()))[0])

    def receive(self) -> Any:
        return receive(self.worker, self._loads)

    def send(self, message: Message) -> None:
        send(self.worker, message, self._dumps)

    def send_ready(self, load: Message, numeric_class: str, **fields: Any) -> None:
        """Answers `load` as the transformers engine on a CPU."""
        ready = {"type": "ready", "engine": "transformers", "device": "cpu", "parameters": 1, "kinds": ALL_KINDS}
        self.send({**ready, "id": load["id"], "numeric_class": numeric_class, **fields})

    def send_scores(self, item: Message, results: list[Any], **fields: Any) -> None:
        self.send({"type": "scores", "id": item["id"], "model_digest": "0" * 64, "results": results, **fields})

    def send_failure(self, item: Message, code: str, message: str, **fields: Any) -> None:
        self.send({"type": "failed", "id": item["id"], "code": code, "message": message, **fields})
