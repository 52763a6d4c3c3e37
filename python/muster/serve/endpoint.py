"""The life of the endpoint: open the jobs, listen, run the harness, close the jobs and print the summary."""

import asyncio
import contextlib
import ipaddress
import os
import resource
import shlex
import signal
import socket
from collections.abc import Coroutine, Iterable
from typing import Any

from aiohttp import web

from muster.serve.access import Access
from muster.serve.harness import endpoint_variables, start_harness
from muster.serve.inputs.errors import EXIT_INTERRUPTED, EXIT_UNAVAILABLE, FatalError
from muster.serve.inputs.settings import Settings
from muster.serve.model import ServedModel
from muster.serve.names import Names
from muster.serve.routes import MAX_OPEN_REQUESTS, Routes
from muster.serve.sample_ledger import SampleLedger
from muster.serve.summary import counted
from muster.serve.terminal import say

_IDLE_CONNECTION_SECONDS = 3600


class Endpoint:
    def __init__(self, settings: Settings, harness: list[str]) -> None:
        self._settings = settings
        self._command = harness
        self._harness: asyncio.subprocess.Process | None = None
        self._environment = dict(os.environ)
        self._listener = _listen(settings.host, settings.port)
        self._access = Access(os.environ.get("MUSTER_API_KEY", ""), self._listener.getsockname()[0])
        self._ledger = SampleLedger(settings.ledger, settings.replays)
        self._models = [ServedModel(model, self._ledger) for model in settings.models]
        self._routes = Routes(Names(self._models, settings.aliases), self._access, settings)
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
        ends = [model.ended for model in self._models]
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
        await _together(model.open() for model in self._models)
        for model in self._models:
            for note in model.notes:
                say(f"{model.name}: {note}")
        if self._command:  # A harness gives up sooner than a queue or a download may last.
            await _together(map(_wait_for, self._models))
        await self._runner.setup()
        await web.SockSite(self._runner, self._listener, backlog=MAX_OPEN_REQUESTS).start()
        with contextlib.suppress(BrokenPipeError):
            os.write(self._settings.control_fd, b"s")
        variables = self._announce(*self._listener.getsockname()[:2])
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
        if not self._access.needs_key:
            say("warning: the endpoint has no key, so any user of this machine can send it requests")
        if address.is_unspecified:
            host = "::1" if address.version == 6 else "127.0.0.1"
        url = f"http://[{host}]:{port}/v1" if address.version == 6 else f"http://{host}:{port}/v1"
        say(f"serving {', '.join(model.name for model in self._models)} at {url}")
        if self._settings.has_lenders:
            say("the pool's operators and those who lend it machines can read all prompts and tool output")
        variables = endpoint_variables(url, host, self._access.key, self._environment)
        if "OPENAI_API_KEY" not in variables:
            say("OPENAI_API_KEY is set and stays as it is; VLLM_BASE_URL and VLLM_API_KEY lead to this endpoint")
        return variables

    async def _close(self) -> None:
        if self._harness:
            with contextlib.suppress(ProcessLookupError):
                self._harness.terminate()
            await self._harness.wait()
        has_served = self._runner.server is not None
        await self._runner.cleanup()
        await asyncio.gather(*(model.close() for model in self._models))
        self._ledger.close()
        if not has_served:
            return
        for model in self._models:
            say(f"{model.name}: {model.summary}")
            for job in model.stream.jobs:
                say(f"{model.name}: job {job['job']}" + (f", {job['page']}" if job.get("page") else ""))
        if any(model.summary.sampled for model in self._models):
            if self._settings.replays:
                say("--replay delivers earlier samples again, so do not count them as further samples")
            else:
                say("the next run gets new samples; with --replay, it gets the earlier ones and reuses their answers")
        refused, failed = self._routes.refused, self._routes.failed
        if refused or failed:
            say(f"{counted(refused, 'request was', 'requests were')} refused, and {failed} got an error to retry")


async def _together(steps: Iterable[Coroutine[Any, Any, None]]) -> None:
    try:
        async with asyncio.TaskGroup() as group:
            for step in steps:
                group.create_task(step)
    except ExceptionGroup as errors:
        raise errors.exceptions[0] from None


async def _wait_for(model: ServedModel) -> None:
    say(f"{model.name}: the harness starts when this model is ready")
    await model.wait_until_ready()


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
