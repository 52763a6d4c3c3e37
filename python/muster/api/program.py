"""Starts the program `muster` and reads its output, for the Python API and the lm-eval plugin."""

import json
import os
import selectors
import shutil
import subprocess
import sys
import sysconfig
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import IO, Any

from muster.api.errors import UnsupportedError, WaitTimeoutError, error_for

Event = dict[str, Any]

PREFIX = "muster: "  # Of warnings and errors. Status lines have none.
_POLL_SECONDS = 0.1
# --json prints this after every local run. Like the terminal, Python does not show it.
ONE_MACHINE_NOTE = "muster: computed on one machine; the result was not cross-checked"
_PROGRESS_SECONDS = 10
_STOP_SECONDS = 30  # The program may have Slurm jobs to cancel.


def find_program() -> str:
    folder = os.environ.get("MUSTER_BIN")
    # muster's wheel installs the program into this environment, which need not be on PATH.
    default = os.pathsep.join([sysconfig.get_path("scripts"), *os.get_exec_path()])
    program = shutil.which("muster", path=folder or default)
    if program is not None:
        return os.path.abspath(program)
    if folder:
        raise UnsupportedError(f"MUSTER_BIN is {folder}, but that is not a folder with the program 'muster'")
    raise UnsupportedError(
        "the program 'muster' is not on PATH; add its folder to PATH, or set MUSTER_BIN to that folder"
    )


def ending_with_parent(command: Sequence[str]) -> list[str]:
    """The command, so that it gets SIGTERM when the thread that starts it ends."""
    return [sys.executable, "-I", "-S", str(Path(__file__).with_name("end_with_parent.py")), str(os.getpid()), *command]


class Listener:
    """Receives a command's output while it runs. This base class discards it."""

    def add_event(self, event: Event) -> None:
        """Takes a JSON line of standard output. It has a `type`."""

    def add_document(self, document: Event) -> None:
        """Takes a JSON line without a `type`, as `muster compare` prints."""

    def add_message(self, line: str) -> None:
        """Takes a non-empty line of standard error."""

    def show_progress(self) -> None:
        """Is called several times a second."""


class Output(Listener):
    """What a command has printed. Unless `quiet`, its messages and progress also go to sys.stderr."""

    def __init__(self, quiet: bool) -> None:
        self.exit_code = 0
        self.progress: Event | None = None
        self.documents: list[Event] = []
        self.warnings: list[str] = []
        self._quiet = quiet
        self._events: list[Event] = []
        self._last_message = ""
        self._next_progress = time.monotonic() + _PROGRESS_SECONDS

    @property
    def document(self) -> Event:
        return self.documents[-1] if self.documents else {}

    def events(self, kind: str) -> list[Event]:
        return [event for event in self._events if event["type"] == kind]

    @property
    def failure(self) -> str:
        """The message of a command that has failed."""
        return self._last_message or f"muster exited with code {self.exit_code}"

    def check(self) -> "Output":
        """Raises the error that the exit code stands for."""
        if self.exit_code == 0:
            return self
        if self.exit_code < 0:
            raise error_for(128 - self.exit_code, f"muster was ended by signal {-self.exit_code}")
        raise error_for(self.exit_code, self.failure)

    def add_event(self, event: Event) -> None:
        if event["type"] == "progress":
            self.progress = event
        else:
            self._events.append(event)

    def add_document(self, document: Event) -> None:
        self.documents.append(document)

    def add_message(self, line: str) -> None:
        if line != ONE_MACHINE_NOTE:
            self._show(line)
        self._last_message = line.removeprefix(PREFIX)
        if line.startswith(PREFIX):
            self.warnings.append(self._last_message)

    def show_progress(self) -> None:
        if self._quiet or self.progress is None or time.monotonic() < self._next_progress:
            return
        reason = self.progress.get("local_reason", self.progress["reason"])
        if not reason and (rate := self.progress.get("tokens_per_second")):
            reason = f"{rate:.0f} tokens/s"
        state = "done" if "local_reason" in self.progress else "settled"
        self._show("{settled} of {total} items ".format(**self.progress) + state + (f"; {reason}" if reason else ""))
        self._next_progress = time.monotonic() + _PROGRESS_SECONDS
        self.progress = None

    def _show(self, line: str) -> None:
        if not self._quiet:
            print("".join(c if c.isprintable() else " " for c in line), file=sys.stderr, flush=True)


def call(
    command: str,
    arguments: Sequence[str],
    quiet: bool = True,
    should_stop: Callable[[], bool] = lambda: False,
    variables: Mapping[str, str] | None = None,
) -> Output:
    """Like `run_program`, but adds --json and collects the output. `variables` are added to the environment."""
    output = Output(quiet)
    environment = {"MUSTER_PYTHON": sys.executable, **os.environ}  # For the function of --scorer.
    environment.update(variables or {})
    output.exit_code = run_program(
        [command, "--json", *arguments], output, environment=environment, should_stop=should_stop
    )
    return output


def run_program(
    arguments: Sequence[str],
    listener: Listener,
    stdin: IO[bytes] | int = subprocess.DEVNULL,
    environment: Mapping[str, str] | None = None,
    should_stop: Callable[[], bool] = lambda: False,
) -> int:
    """Returns the exit code, or minus a signal's number. Raises WaitTimeoutError once `should_stop` returns True.

    After any exception, including KeyboardInterrupt, the process has ended as it does on Ctrl-C.
    """
    # In its own session the program misses the terminal's Ctrl-C. A second signal would cut its clean-up short.
    with subprocess.Popen(
        ending_with_parent([find_program(), *arguments]),
        env=environment,
        stdin=stdin,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        start_new_session=True,
    ) as process:
        try:
            if not _read(process, listener, should_stop):
                raise WaitTimeoutError("the job has not finished yet; it keeps running")
        finally:
            process.terminate()
            deadline = time.monotonic() + _STOP_SECONDS
            if not _read(process, Listener(), lambda: time.monotonic() > deadline):  # A full pipe would block its exit.
                process.kill()
    return process.returncode


def _read(process: subprocess.Popen[bytes], listener: Listener, should_stop: Callable[[], bool]) -> bool:
    """Returns whether the process has ended. Its pipes may stay open in other processes, such as data loaders."""
    assert process.stdout and process.stderr
    with selectors.DefaultSelector() as selector:
        selector.register(process.stdout, selectors.EVENT_READ, (bytearray(), lambda line: _parse(line, listener)))
        selector.register(process.stderr, selectors.EVENT_READ, (bytearray(), listener.add_message))
        while selector.get_map():
            has_ended = process.poll() is not None
            if not has_ended and should_stop():
                return False
            ready = selector.select(_POLL_SECONDS)
            if has_ended and not ready:
                break
            for key, _ in ready:
                rest, add_line = key.data
                if not (data := os.read(key.fd, 1 << 16)):
                    selector.unregister(key.fileobj)
                *lines, rest[:] = (rest + (data or b"\n")).split(b"\n")
                for line in filter(None, lines):
                    add_line(line.decode(errors="replace"))
            listener.show_progress()
    process.wait()
    return True


def _parse(line: str, listener: Listener) -> None:
    try:
        event = json.loads(line)
    except ValueError:
        return  # A wrapper script may print other lines, and a killed process half a line.
    if isinstance(event, dict) and isinstance(event.get("type"), str):
        listener.add_event(event)
    elif isinstance(event, dict):
        listener.add_document(event)
