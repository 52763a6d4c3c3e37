"""Frames on the worker's socket: a 4-byte big-endian length, then CBOR."""

import os
import queue
import socket
import threading
from collections.abc import Mapping

import cbor2

from muster.engine.base.errors import Code, EngineError

_MAX_FRAME_BYTES = 16 << 20


class Channel:
    """Receives on a thread of its own, so the worker never blocks on a busy engine.

    The process exits as soon as the socket closes, even during a computation.
    """

    def __init__(self, fd: int) -> None:
        self._socket = socket.socket(fileno=fd)
        self._socket.setblocking(True)
        self._received: queue.SimpleQueue[object] = queue.SimpleQueue()
        self._sending = threading.Lock()
        threading.Thread(target=self._receive_all, daemon=True).start()

    def receive(self, wait: bool) -> list[object]:
        """Returns the messages that have arrived; with `wait`, at least one. Raises for a malformed frame."""
        messages: list[object] = []
        while (wait and not messages) or not self._received.empty():
            message = self._received.get()
            if isinstance(message, EngineError):
                raise message
            messages.append(message)
        return messages

    def send(self, message: Mapping[str, object]) -> None:
        """May be called from any thread. Raises if the message exceeds the frame limit."""
        body = cbor2.dumps(message)
        if len(body) > _MAX_FRAME_BYTES:
            raise EngineError(Code.UNSUPPORTED, "the answer is larger than 16 MiB")
        try:
            with self._sending:
                self._socket.sendall(len(body).to_bytes(4, "big") + body)
        except OSError:
            os._exit(0)

    def _receive_all(self) -> None:
        try:
            with self._socket.makefile("rb") as stream:
                while prefix := stream.read(4):
                    size = int.from_bytes(prefix, "big")
                    if size > _MAX_FRAME_BYTES:
                        raise ValueError("it is larger than 16 MiB")
                    body = stream.read(size)
                    if len(prefix) < 4 or len(body) < size:
                        raise ValueError("it was cut short")
                    self._received.put(cbor2.loads(body))
                    del body  # It may be large, and the next frame may be long in coming.
        except OSError:
            pass
        except (ValueError, cbor2.CBORError) as error:
            self._received.put(EngineError(Code.DATA_LOSS, f"the worker sent a malformed frame: {error}"))
            return
        os._exit(0)
