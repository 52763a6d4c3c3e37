"""One `muster ask --stream`: sends it items, and delivers its answers (docs/reference/ask.md)."""

import asyncio
import itertools
import json
import os
import re
import threading

from muster.api.errors import MusterError, WaitTimeoutError
from muster.api.program import PREFIX, Event, Listener, run_program
from muster.serve.inputs.errors import EXIT_FAILED, FatalError
from muster.serve.inputs.settings import Json, ModelSettings
from muster.serve.terminal import say


class AskStream(Listener):
    """Create it on the event loop. The program's output is read by a thread."""

    def __init__(self, settings: ModelSettings) -> None:
        self.jobs: list[Event] = []  # The lines `accepted`.
        self._settings = settings
        self._loop = asyncio.get_running_loop()
        self._indices = itertools.count()
        self._waiting: dict[int, asyncio.Future[Event]] = {}
        self._accepted = asyncio.Event()
        self._stopping = threading.Event()
        self._reason = self._shown_kind = ""
        self._input: asyncio.WriteTransport | None = None
        self.ended: asyncio.Future[FatalError] = self._loop.create_future()  # Why the program has ended.

    async def open(self) -> Json:
        """Returns the pinned model. Raises FatalError if the pool refuses the job."""
        read_fd, write_fd = os.pipe()
        self._input, _ = await self._loop.connect_write_pipe(asyncio.Protocol, os.fdopen(write_fd, "wb", 0))
        threading.Thread(target=self._run, args=(read_fd,)).start()
        await self._accepted.wait()
        if not self.jobs:
            raise self.ended.result()
        return dict(self.jobs[0]["model"])

    async def close(self) -> None:
        """Closes the job, which drops its unanswered items."""
        self._stopping.set()
        if self._input:
            await asyncio.shield(self.ended)
            if not self._input.is_closing():
                self._input.abort()

    @property
    def waiting_items(self) -> int:
        return len(self._waiting)

    def send(self, item: Json) -> tuple[int, asyncio.Future[Event]]:
        """Returns the item's index, and the future of its line `answer` or `missing`."""
        assert self._input
        index = next(self._indices)
        self._waiting[index] = self._loop.create_future()
        self._input.write(json.dumps(item, ensure_ascii=False).encode(errors="replace") + b"\n")
        self._show_reason()
        return index, self._waiting[index]

    def add_event(self, event: Event) -> None:
        self._loop.call_soon_threadsafe(self._receive, event)

    def add_message(self, line: str) -> None:
        if line.startswith(PREFIX):
            say(line.removeprefix(PREFIX))

    def _receive(self, event: Event) -> None:
        if event["type"] in ("answer", "missing"):
            self._waiting.pop(event["index"]).set_result(event)
        elif event["type"] == "accepted":
            self.jobs.append(event)
            self._accepted.set()
        elif event["type"] == "progress":
            self._reason = event["local_reason" if "local_reason" in event else "reason"]
            self._show_reason()

    def _show_reason(self) -> None:
        """Says once why requests wait. A reason may contain a countdown or a percentage."""
        kind = re.sub(r"\d+", "", self._reason)
        if kind != self._shown_kind and (self._waiting or not kind):
            self._shown_kind = kind
            if kind:
                say(f"{self._settings.name}: {self._reason}")

    def _run(self, input_fd: int) -> None:
        end = FatalError("", EXIT_FAILED)
        try:
            arguments = ["ask", "--stream", "--json", *self._settings.ask_arguments]
            code = run_program(arguments, self, input_fd, should_stop=self._stopping.is_set)
            if code < 0:
                end = FatalError(f"'muster ask' for {self._settings.name} was ended by signal {-code}", EXIT_FAILED)
            else:
                end = FatalError("", code or EXIT_FAILED)
        except WaitTimeoutError:  # close() has ended it.
            pass
        except MusterError as error:
            end = FatalError(str(error))
        finally:
            os.close(input_fd)
            self._loop.call_soon_threadsafe(self._end, end)

    def _end(self, end: FatalError) -> None:
        self.ended.set_result(end)
        self._accepted.set()
