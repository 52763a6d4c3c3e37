"""The worker's side of the engine protocol."""

import os
import socket
import subprocess
import sys

import cbor2
import tiny

PROGRAM = [sys.executable, "-m", "muster.engine"]
ENVIRONMENT = os.environ | {"PYTHONPATH": str(tiny.ROOT / "python")}


class Worker:
    def __init__(self, program=PROGRAM):
        self.socket, theirs = socket.socketpair()
        self.socket.settimeout(300)
        with theirs:
            command = [*program, "serve", "--fd", str(theirs.fileno())]
            self.process = subprocess.Popen(command, pass_fds=[theirs.fileno()], env=ENVIRONMENT)
        self.stream = self.socket.makefile("rb")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()
        self.process.kill()
        self.process.wait()

    def close(self):
        self.stream.close()
        self.socket.close()

    def send(self, **message):
        body = cbor2.dumps(message)
        self.socket.sendall(len(body).to_bytes(4, "big") + body)

    def receive(self):
        return cbor2.loads(self.stream.read(int.from_bytes(self.stream.read(4), "big")))

    def answer(self):
        while (message := self.receive())["type"] == "progress":
            pass
        return message

    def load(self, model, **fields):
        self.send(**{"type": "load", "id": 0, "model": str(model), "device": "cpu", "threads": 1} | fields)
        return self.answer()

    def score(self, items):
        self.send(type="score", items=[{"id": item, "requests": requests} for item, requests in items.items()])
