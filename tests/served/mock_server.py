"""A chat server on loopback that replies as a test or a benchmark tells it."""

import contextlib
import itertools
import json
import ssl
import threading
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

Json = dict[str, Any]


@dataclass(frozen=True)
class Chat:
    body: Json
    headers: Mapping[str, str]  # By name in lower case.

    @property
    def authorization(self) -> str | None:
        return self.headers.get("authorization")

    @property
    def question(self) -> str:
        return str(self.body["prompt"] if "prompt" in self.body else self.body["messages"][-1]["content"])


@dataclass
class Reply:
    pieces: Iterable[str]
    status: int = 200
    headers: Mapping[str, str] = field(default_factory=dict)


def event(delta: Json, finish_reason: str | None = None, model: str = "mock") -> str:
    choice = {"index": 0, "delta": delta, "finish_reason": finish_reason}
    return f"data: {json.dumps({'model': model, 'choices': [choice]})}\n\n"


def text_event(text: str, finish_reason: str | None = None) -> str:
    """A piece of a plain completion."""
    return f"data: {json.dumps({'choices': [{'index': 0, 'text': text, 'finish_reason': finish_reason}]})}\n\n"


def stream(*deltas: Json | str, finish_reason: str = "stop", model: str = "mock") -> Reply:
    """A text is a piece of the content. Each reply counts 10 tokens of prompt, and one for each piece."""
    events = [event({"content": one} if isinstance(one, str) else one, model=model) for one in deltas]
    usage = {"choices": [], "usage": {"prompt_tokens": 10, "completion_tokens": len(deltas)}}
    end = f"{event({}, finish_reason, model)}data: {json.dumps(usage)}\n\ndata: [DONE]\n\n"
    return Reply(["".join([*events, end])])


def whole(chat: Chat, text: str) -> Reply:
    """A stream only if the request asks for one."""
    is_plain = "prompt" in chat.body
    if chat.body.get("stream"):
        return Reply([text_event(text, "stop"), "data: [DONE]\n\n"]) if is_plain else stream(text)
    content: Json = {"text": text} if is_plain else {"message": {"role": "assistant", "content": text}}
    choice = {"index": 0, "finish_reason": "stop", **content}
    return Reply([json.dumps({"model": "mock", "choices": [choice]})], headers={"Content-Type": "application/json"})


def error(status: int, message: str, headers: Mapping[str, str] | None = None, **fields: object) -> Reply:
    body = json.dumps({"error": {"message": message, **fields}})
    return Reply([body], status, {"Content-Type": "application/json", **(headers or {})})


class MockServer(ThreadingHTTPServer):
    """`answer` runs on a thread per connection. `pages` has the JSON of the other paths, or a function for it.

    As a proxy, it refuses each tunnel with 403.
    """

    request_queue_size = 1024

    def __init__(self, answer: Callable[[Chat], Reply], tls: ssl.SSLContext | None = None) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.answer = answer
        self.pages: dict[str, Json | Callable[[], Reply]] = {}
        self.chats: list[Chat] = []
        self.paths: list[str] = []
        self.is_closed = threading.Event()
        self.host = f"127.0.0.1:{self.server_port}"
        self.url = f"{'https' if tls else 'http'}://{self.host}/v1"
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def close(self) -> None:
        self.is_closed.set()
        self.shutdown()
        self.server_close()

    def endless(self, piece: str) -> Iterator[str]:
        return itertools.takewhile(lambda _: not self.is_closed.is_set(), itertools.repeat(piece))

    def stalled(self, *pieces: str) -> Iterator[str]:
        yield from pieces
        self.is_closed.wait()


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: MockServer

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError, ssl.SSLError):
            super().handle()

    def do_GET(self) -> None:
        self.server.paths.append(self.path)
        page = self.server.pages.get(self.path)
        if page is None:
            return self._send(error(404, "no such page"))
        return self._send(page() if callable(page) else Reply([json.dumps(page)]))

    def do_CONNECT(self) -> None:
        self._send(error(403, "no tunnel"))

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path not in ("/v1/chat/completions", "/v1/completions", "/api/chat", "/api/generate"):
            return self.do_GET()
        self.server.paths.append(self.path)
        chat = Chat(body, {name.lower(): value for name, value in self.headers.items()})
        self.server.chats.append(chat)
        return self._send(self.server.answer(chat))

    def _send(self, reply: Reply) -> None:
        self.send_response(reply.status)
        for name, value in {**reply.headers, "Transfer-Encoding": "chunked"}.items():
            self.send_header(name, value)
        self.end_headers()
        for piece in filter(None, map(str.encode, reply.pieces)):
            self.wfile.write(b"%x\r\n%s\r\n" % (len(piece), piece))
        self.wfile.write(b"0\r\n\r\n")

    def log_message(self, format: str, *args: object) -> None:
        pass
