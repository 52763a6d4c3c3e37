"""The life of the endpoint: open the jobs, listen, run the harness, close the jobs and print the summary."""

import asyncio
import contextlib
import ipaddress
import os
import resource
import secrets
import shlex
import signal
import socket
from typing import Any

from aiohttp import web

from muster.serve.errors import EXIT_INTERRUPTED, EXIT_UNAVAILABLE, FatalError
from muster.serve.harness import endpoint_variables, start_harness
from muster.serve.model import ServedModel
from muster.serve.routes import MAX_OPEN_REQUESTS, Routes
from muster.serve.settings import Settings
from muster.serve.summary import counted
from muster.serve.terminal import say

_IDLE_CONNECTION_SECONDS = 3600


class Endpoint:
    def __init__(self, settings: Settings, harness: list[str]) -> None:
        self._settings = settings
        self._command = harness
        self._harness: asyncio.subprocess.Process | None = None
        self._environment = dict(os.environ)
        self._key = secrets.token_urlsafe(32).replace("-", "_")  # A flag's value must not begin with a hyphen.
        self._models = [ServedModel(model) for model in settings.models]
        self._routes = Routes(self._models, self._key)
        self._runner = web.AppRunner(
            self._routes.application(),
            handler_cancellation=True,
            access_log=None,
            keepalive_timeout=_IDLE_CONNECTION_SECONDS,
            shutdown_timeout=0.1,
        )

    async def run(self) -> int:
        """Returns the exit code. Raises FatalError if a model cannot be served, also later."""
        os.environ["MUSTER_BIN"] = self._settings.bin
        stopped = self._watch_for_stop()
        work = asyncio.create_task(self._serve())
        ends = [model.stream.ended for model in self._models]
        events: list[asyncio.Future[Any]] = [work, stopped, *ends]
        try:
            await asyncio.wait(events, return_when=asyncio.FIRST_COMPLETED)
            if work.done():
                return work.result()
            if stopped.done():
                return EXIT_INTERRUPTED
            raise next(end.result() for end in ends if end.done())
        finally:
            work.cancel()
            await asyncio.wait([work])
            if not work.cancelled():
                work.exception()
            await self._close()

    def _watch_for_stop(self) -> asyncio.Future[None]:
        loop = asyncio.get_running_loop()
        stopped: asyncio.Future[None] = loop.create_future()

        def stop() -> None:
            if not stopped.done():
                loop.remove_reader(self._settings.control_fd)
                stopped.set_result(None)

        def interrupt() -> None:
            if not self._harness:  # It gets the terminal's Ctrl-C too, and may still need the endpoint.
                stop()

        loop.add_reader(self._settings.control_fd, stop)
        for number, handler in ((signal.SIGTERM, stop), (signal.SIGHUP, stop), (signal.SIGINT, interrupt)):
            if signal.getsignal(number) != signal.SIG_IGN:  # As under nohup.
                loop.add_signal_handler(number, handler)
        return stopped

    async def _serve(self) -> int:
        listener = _listen(self._settings.host, self._settings.port)
        try:
            async with asyncio.TaskGroup() as opening:
                for model in self._models:
                    opening.create_task(model.open())
        except ExceptionGroup as errors:
            raise errors.exceptions[0] from None
        await self._runner.setup()
        await web.SockSite(self._runner, listener, backlog=MAX_OPEN_REQUESTS).start()
        with contextlib.suppress(BrokenPipeError):
            os.write(self._settings.control_fd, b"s")
        variables = self._announce(*listener.getsockname()[:2])
        if self._command:
            self._harness = await start_harness(self._command, self._environment | variables)
        else:
            print(
                "".join(f"export {name}={shlex.quote(value)}\n" for name, value in variables.items()),
                end="",
                flush=True,
            )
        _allow_many_connections()
        return await (self._harness.wait() if self._harness else asyncio.Future[int]())

    def _announce(self, host: str, port: int) -> dict[str, str]:
        address = ipaddress.ip_address(host)
        if not address.is_loopback:
            say("warning: the endpoint uses plain HTTP, so the network can read its key and all texts")
        if address.is_unspecified:
            host = "::1" if address.version == 6 else "127.0.0.1"
        url = f"http://[{host}]:{port}/v1" if address.version == 6 else f"http://{host}:{port}/v1"
        say(f"serving {', '.join(model.name for model in self._models)} at {url}")
        if self._settings.has_lenders:
            say("the pool's operators and those who lend it machines can read all prompts and tool output")
        variables = endpoint_variables(url, host, self._key, self._environment)
        if "OPENAI_API_KEY" not in variables:
            say("OPENAI_API_KEY is set and stays as it is; only VLLM_BASE_URL and VLLM_API_KEY lead to this endpoint")
        return variables

    async def _close(self) -> None:
        if self._harness:
            with contextlib.suppress(ProcessLookupError):
                self._harness.terminate()
            await self._harness.wait()
        has_served = self._runner.server is not None
        await self._runner.cleanup()
        await asyncio.gather(*(model.close() for model in self._models))
        if not has_served:
            return
        for model in self._models:
            say(f"{model.name}: {model.summary}")
            for job in model.stream.jobs:
                say(f"{model.name}: job {job['job']}" + (f", {job['page']}" if job.get("page") else ""))
        refused, failed = self._routes.refused, self._routes.failed
        if refused or failed:
            say(f"{counted(refused, 'request was', 'requests were')} refused, and {failed} got an error to retry")


def _listen(host: str, port: int) -> socket.socket:
    try:
        family, _, _, _, address = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM)[0]
        return socket.create_server(address, family=family)
    except OSError as error:
        reason = error.strerror if isinstance(error, socket.gaierror) else os.strerror(error.errno or 0)
        message = f"cannot listen on port {port} of {host}: {reason}; choose another address with --listen"
        raise FatalError(message, EXIT_UNAVAILABLE) from None


def _allow_many_connections() -> None:
    """The usual limit is 1,024 files. The harness has started, and keeps it."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, min(hard, 4 * MAX_OPEN_REQUESTS)), hard))
