"""The HTTP routes, and the limits on requests."""

import asyncio
import contextlib
import json
import time
from collections.abc import Iterator

from aiohttp import web
from aiohttp.typedefs import Handler

from muster.serve.access import Access
from muster.serve.inputs.errors import ApiError
from muster.serve.inputs.json_text import parse_json
from muster.serve.inputs.request import read_request
from muster.serve.inputs.settings import Json, Settings
from muster.serve.names import Names
from muster.serve.replies import Completion
from muster.serve.terminal import say

MAX_BODY_BYTES = 16 << 20
MAX_OPEN_REQUESTS = 4096
MAX_OPEN_BYTES = 512 << 20  # Of the bodies of all open requests.

_CHAT_PATH = "/v1/chat/completions"
_KEEPALIVE_SECONDS = 2
_RETRY_SECONDS = 5
_MAX_SHOWN_ERRORS = 10
_OTHER_ROUTES = {
    "/v1/responses": "use /v1/chat/completions; in inspect_ai, name the model vllm/NAME instead of openai/NAME",
}


class Routes:
    def __init__(self, names: Names, access: Access, settings: Settings) -> None:
        self.refused = 0  # Requests that cannot succeed.
        self.failed = 0  # Those that may.
        self._names = names
        self._access = access
        self._ignored_fields = settings.ignored_fields
        self._takes_images = settings.images
        self._created = int(time.time())
        self._open_requests = self._open_bytes = 0
        self._shown_errors: set[tuple[str, str | None]] = set()

    def application(self) -> web.Application:
        app = web.Application(middlewares=[self._guard], client_max_size=MAX_BODY_BYTES + 1)
        app.router.add_get("/health", self._show_health)
        app.router.add_get("/v1/models", self._list_models)
        app.router.add_get("/v1/models/{name:.+}", self._show_model)
        app.router.add_post(_CHAT_PATH, self._complete)
        app.router.add_post("/v1/completions", self._complete)
        return app

    @web.middleware
    async def _guard(self, request: web.Request, handler: Handler) -> web.StreamResponse:
        try:
            is_status = request.match_info.handler in (self._show_health, self._list_models, self._show_model)
            self._access.check(request.headers, is_status)
            return await handler(request)
        except web.HTTPRequestEntityTooLarge:
            error = _too_large()
        except web.HTTPException as refusal:
            advice = _OTHER_ROUTES.get(request.path, f"use GET /v1/models, or POST {_CHAT_PATH} or /v1/completions")
            error = ApiError(
                f"{request.method} {request.path} is not supported; {advice}", None, "unknown_url", refusal.status
            )
        except web.RequestPayloadError:
            error = ApiError("the body cannot be decoded")
        except ApiError as refusal:
            error = refusal
        self._count(error)
        headers = {"Retry-After": str(_RETRY_SECONDS)} if error.status in (429, 503) else {}
        return web.json_response(error.body(), status=error.status, headers=headers)

    async def _show_health(self, _: web.Request) -> web.Response:
        return web.Response()

    async def _list_models(self, _: web.Request) -> web.Response:
        return web.json_response({"object": "list", "data": [self._card(name) for name in self._names.listed]})

    async def _show_model(self, request: web.Request) -> web.Response:
        return web.json_response(self._card(request.match_info["name"]))

    async def _complete(self, request: web.Request) -> web.StreamResponse:
        is_chat = request.path == _CHAT_PATH
        with self._admission(request.content_length):
            asked = read_request(parse_json(await request.read()), is_chat, self._ignored_fields, self._takes_images)
            model = self._names.find(asked.model)
            name = asked.model or model.name
            events = web.StreamResponse(headers={"Content-Type": "text/event-stream", "Cache-Control": "no-cache"})
            try:
                async with model.complete(asked) as pending:
                    if not asked.streams:
                        reply = web.json_response((await pending).body(name, is_chat))
                        await reply.prepare(request)
                        await reply.write_eof()
                        return reply
                    completion = await _keep_alive(request, events, pending)
                    chunks = completion.chunks(name, is_chat, asked.streams_usage)
                    await events.write_eof(b"".join(map(_event, chunks)) + b"data: [DONE]\n\n")
            except ConnectionError:  # The client has left, and its retry gets the same items.
                pass
            except ApiError as error:
                if not events.prepared:
                    raise
                self._count(error)
                await events.write_eof(_event(error.body()))
            return events

    @contextlib.contextmanager
    def _admission(self, length: int | None) -> Iterator[None]:
        """It decides before the body is read."""
        size = MAX_BODY_BYTES if length is None else length
        if size > MAX_BODY_BYTES:
            raise _too_large()
        if self._open_requests >= MAX_OPEN_REQUESTS or self._open_bytes + size > MAX_OPEN_BYTES:
            message = f"at most {MAX_OPEN_REQUESTS} requests with {MAX_OPEN_BYTES >> 20} MiB can wait; try again later"
            raise ApiError(message, code="rate_limit_exceeded", status=429)
        self._open_requests += 1
        self._open_bytes += size
        try:
            yield
        finally:
            self._open_requests -= 1
            self._open_bytes -= size

    def _card(self, name: str) -> Json:
        model = self._names.find(name)
        card = {"id": name if name in self._names.listed else model.name, "object": "model", "created": self._created}
        return card | {"owned_by": "muster", "root": model.name, "max_model_len": model.context_tokens}

    def _count(self, error: ApiError) -> None:
        """A harness may score an error as a wrong answer, so the first of each kind is also printed."""
        is_temporary = error.status == 429 or error.status >= 500
        self.failed += is_temporary
        self.refused += not is_temporary
        kind = (error.code, error.param)
        if kind not in self._shown_errors and len(self._shown_errors) < _MAX_SHOWN_ERRORS:
            self._shown_errors.add(kind)
            say(f"a request got the status {error.status}: {error.message}")


async def _keep_alive(
    request: web.Request, events: web.StreamResponse, pending: asyncio.Task[Completion]
) -> Completion:
    """Sends comments until the completion is there. An error before the first one keeps its status."""
    while not (await asyncio.wait([pending], timeout=_KEEPALIVE_SECONDS))[0]:
        await events.prepare(request)
        await events.write(b": waiting\n\n")
    completion = pending.result()
    await events.prepare(request)
    return completion


def _event(data: Json) -> bytes:
    return f"data: {json.dumps(data)}\n\n".encode()


def _too_large() -> ApiError:
    return ApiError(f"the body is larger than {MAX_BODY_BYTES >> 20} MiB", code="request_too_large", status=413)
