"""Chat models, pools and a client for the tests and the benchmark of `muster serve`. It needs only Python."""

import http.client
import json
import os
import shlex
import socket
import sys
import urllib.parse
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple, TypeVar

from tests.support.byte_model import END_TOKEN, write_byte_model
from tests.support.processes import RUN_S, Pool, Process, free_port
from tests.support.programs import ROOT, STAND_IN_FLAGS, WITH_LM_EVAL

Json = dict[str, Any]
_Result = TypeVar("_Result")

ENDPOINT = str(Path(WITH_LM_EVAL["MUSTER_LM_EVAL"]).with_name("muster-serve"))
CHAT, TEXT = "/chat/completions", "/completions"
BOS = "<|endoftext|>"
# The special tokens of each file in templates/.
FORMATS = {
    "qwen-json": ["<|im_start|>", "<|im_end|>"],
    "qwen-xml": ["<|im_start|>", "<|im_end|>"],
    "gemma4": ["<|turn>", "<turn|>", "<|channel>", "<channel|>", "<|tool_call>", "<tool_call|>", '<|"|>'],
    "llama3": ["<|start_header_id|>", "<|end_header_id|>", "<|eot_id|>", "<|python_tag|>"],
    "gpt-oss": ["<|start|>", "<|end|>", "<|channel|>", "<|message|>", "<|constrain|>", "<|call|>"],
}


def write_chat_model(folder: str, form: str = "qwen-json", context: int = 4096) -> str:
    write_byte_model(Path(folder), context, FORMATS[form])
    Path(folder, "chat_template.jinja").write_text((Path(__file__).parent / "templates" / f"{form}.jinja").read_text())
    return folder


def add_bos_token(folder: str, **parts: Json) -> str:
    """Makes the model's tokenizer begin each text with BOS. `parts` replace those of tokenizer.json."""
    pieces = [{"SpecialToken": {"id": BOS, "type_id": 0}}, {"Sequence": {"id": "A", "type_id": 0}}]
    tokens = {BOS: {"id": BOS, "ids": [END_TOKEN], "tokens": [BOS]}}
    parts["post_processor"] = {"type": "TemplateProcessing", "single": pieces, "pair": pieces, "special_tokens": tokens}
    changes: Json = {"tokenizer.json": parts, "tokenizer_config.json": {"bos_token": BOS}}
    for name, change in changes.items():
        Path(folder, name).write_text(json.dumps(json.loads(Path(folder, name).read_text()) | change))
    return folder


def write_program(path: str, module: str, *arguments: object) -> str:
    """A program that runs a module of the repository."""
    command = ["env", f"PYTHONPATH={ROOT}", os.path.realpath(sys.executable), "-S", "-m", module, *map(str, arguments)]
    Path(path).write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
    Path(path).chmod(0o755)
    return path


def user(text: str) -> Json:
    return {"role": "user", "content": text}


def at_once(function: Callable[[Any], _Result], inputs: Iterable[Any], clients: int = 64) -> list[_Result]:
    with ThreadPoolExecutor(clients) as threads:
        return list(threads.map(function, inputs))


class Reply(NamedTuple):
    status: int
    body: Json

    @property
    def text(self) -> str:
        assert self.status == 200, self
        choice = self.body["choices"][0]
        return str(choice["text"] if "text" in choice else choice["message"]["content"])


class Served(Process):
    """A `muster serve`. Without a harness, it has `url` and `key` after `ready`."""

    url = key = ""

    def ready(self) -> "Served":
        self.wait_until(lambda: len(self.printed) >= 2, "the endpoint has not started")
        self.url, self.key = (shlex.split(line)[1].partition("=")[2] for line in self.printed[:2])
        return self

    def connect(self, seconds: float = RUN_S) -> http.client.HTTPConnection:
        return http.client.HTTPConnection(urllib.parse.urlsplit(self.url).netloc, timeout=seconds)

    def send(
        self, path: str, body: Json | Iterable[bytes] | bytes | None, **headers: str
    ) -> http.client.HTTPConnection:
        connection = self.connect()
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        headers = {"Authorization": f"Bearer {self.key}"} | headers
        connection.request("GET" if body is None else "POST", "/v1" + path, data, headers)
        return connection

    def post(self, path: str, body: Json | Iterable[bytes] | bytes | None, **headers: str) -> Reply:
        return reply_of(self.send(path, body, **headers))

    def chat(self, *messages: Json | str, **fields: Any) -> Reply:
        return self.post(CHAT, {"messages": [user(one) if isinstance(one, str) else one for one in messages], **fields})


def reply_of(connection: http.client.HTTPConnection) -> Reply:
    try:
        response = connection.getresponse()
        return Reply(response.status, json.loads(response.read()))
    finally:
        connection.close()


def abandon(connection: http.client.HTTPConnection) -> None:
    """Disconnects as after a timeout, and waits until the endpoint has noticed that."""
    connection.sock.shutdown(socket.SHUT_WR)
    assert connection.sock.recv(1) == b""
    connection.close()


class ServePool(Pool):
    """A pool with what `muster serve` needs. Its scripted engines and the stand-in for `ask` follow script.py."""

    reuse = True

    def __init__(self) -> None:
        super().__init__(purpose="serve")
        self.environment |= {"MUSTER_STAND_IN": self.folder, "MUSTER_SERVE": ENDPOINT, "OPENAI_API_KEY": ""}
        self.environment["MUSTER_API_KEY"] = ""
        self.gate = Path(self.path("gate"))
        self.status_ports: list[int] = []  # Of the workers that compute.

    def model(self, name: str = "chat", form: str = "qwen-json", context: int = 4096) -> str:
        return write_chat_model(self.path(name), form, context)

    def recorded(self, name: str) -> list[Any]:
        path = Path(self.path(name))
        return [json.loads(line) for line in path.read_bytes().split(b"\n")[:-1]] if path.exists() else []

    def start_native(self, workers: int) -> None:
        self.status_ports = [free_port() for _ in range(workers)]
        compute = [["--role", "compute", "--status_port", str(port)] for port in self.status_ports]
        self.start_pool([["--role", "storage"]] * 2 + compute)

    def start_scripted(self, workers: int, step_seconds: float = 0, max_texts: int = 32) -> None:
        engine = write_program(self.path("engine"), "tests.serve.stand_in_engine", step_seconds, max_texts)
        self.environment["MUSTER_TRANSFORMERS_ENGINE"] = engine
        self.scripted_flags = ["--role", "compute", *STAND_IN_FLAGS]
        self.start_pool([["--role", "storage"]] * 2 + [self.scripted_flags] * workers)

    def use_stand_in_for_ask(self) -> None:
        """The endpoint then finds the stand-in in place of `muster`, and no pool is needed."""
        os.mkdir(folder := self.path("stand-in"))
        write_program(os.path.join(folder, "muster"), "tests.serve.stand_in_ask")
        wrapper = Path(folder, "muster-serve")
        wrapper.write_text(
            f"#!{os.path.realpath(sys.executable)} -S\nimport json, os, sys\n"
            f"settings = json.dumps(json.loads(sys.argv[1]) | {{'bin': {folder!r}}})\n"
            f"os.execv({ENDPOINT!r}, [{ENDPOINT!r}, settings, *sys.argv[2:]])\n"
        )
        wrapper.chmod(0o755)
        self.environment["MUSTER_SERVE"] = str(wrapper)

    def serve(self, models: Sequence[str], *flags: str, env: dict[str, str] | None = None) -> Served:
        served = Served([self.program, "serve", "--llm_name", *models, *flags], env=self.address() | (env or {}))
        self.runs.append(served)
        return served
