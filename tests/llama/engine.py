"""Talks to an engine as a worker does."""

import os
import socket
import subprocess
from pathlib import Path
from typing import Any, TextIO

import cbor2

from tests.support.programs import ENGINE, WITH_LLAMA


class Engine:
    """`ready` is the reply to `load`. A GGUF file gets the llama engine, and a directory the native one."""

    def __init__(
        self, model: Path | str, env: dict[str, str] | None = None, log: TextIO | None = None, **options: object
    ) -> None:
        self.connection, theirs = socket.socketpair()
        command = [
            ENGINE,
            "serve",
            "--fd",
            str(theirs.fileno()),
            "--engine",
            "native" if os.path.isdir(model) else "llama",
        ]
        with theirs:
            self.process = subprocess.Popen(
                command, pass_fds=[theirs.fileno()], env=os.environ | WITH_LLAMA | (env or {}), stderr=log
            )
        self.stream = self.connection.makefile("rb")
        self.computed_tokens = self.most_running = 0
        self.send({"type": "load", "id": 0, "model": str(model), "device": "cpu", "threads": 1} | options)
        self.ready = self.receive()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stream.close()
        self.connection.close()
        self.process.wait()

    def send(self, message):
        body = cbor2.dumps(message)
        self.connection.sendall(len(body).to_bytes(4, "big") + body)

    def receive(self):
        while True:
            message = cbor2.loads(self.stream.read(int.from_bytes(self.stream.read(4), "big")))
            self.computed_tokens = message.get("computed_tokens", self.computed_tokens)
            self.most_running = max(self.most_running, message.get("running_texts", 0))
            if message["type"] != "progress":
                return message

    def replies(self, requests):
        assert self.ready["type"] == "ready", self.ready
        self.send({"type": "score", "items": [{"id": at, "requests": [one]} for at, one in enumerate(requests)]})
        return sorted((self.receive() for _ in requests), key=lambda reply: reply["id"])

    def ask(self, requests: list[Any]) -> list[Any]:
        """One result per request."""
        replies = self.replies(requests)
        assert all(reply["type"] == "scores" for reply in replies), [reply.get("message") for reply in replies]
        return [reply["results"][0] for reply in replies]


def generate(context: str, tokens: int, **settings: object) -> dict[str, object]:
    return {"kind": "generate", "context": context, "until": [], "max_gen_toks": tokens, **settings}
