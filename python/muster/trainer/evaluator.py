"""Evaluates checkpoints in a background thread, one at a time and in order."""

import logging
import queue
import threading
from collections.abc import Callable

from muster.api.errors import TryLaterError, UnavailableError, WaitTimeoutError
from muster.api.program import call
from muster.api.results import Result, check_job, read_result

_FIRST_RETRY_SECONDS, _LAST_RETRY_SECONDS = 2, 60

_log = logging.getLogger("muster")


class Evaluator:
    """`arguments` gives the arguments of `muster run` for a step. `outcomes` gets each step's result or error.

    The runs form one experiment, which `series` identifies. Unless `is_resumed`, they replace its earlier runs.
    """

    def __init__(self, arguments: Callable[[int], list[str]], series: str, is_resumed: bool) -> None:
        self._variables = {"MUSTER_SERIES": series} | ({"MUSTER_SERIES_CONTINUES": "1"} if is_resumed else {})
        self.outcomes = queue.SimpleQueue[tuple[int, Result | Exception]]()
        self._arguments = arguments
        self._changed = threading.Condition()
        self._waiting: list[int] = []
        self._finishing = threading.Event()
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._work, name="muster", daemon=True)
        self._thread.start()

    def add(self, step: int) -> None:
        with self._changed:
            self._waiting.append(step)
            self._changed.notify()

    def withdraw(self, step: int) -> bool:
        """Returns False if the step's evaluation has begun."""
        with self._changed:
            if is_waiting := step in self._waiting:
                self._waiting.remove(step)
            return is_waiting

    def finish(self, timeout: float | None) -> None:
        """Ends the thread once all steps are evaluated, the server is unreachable, or `timeout` seconds have passed."""
        with self._changed:
            self._finishing.set()
            self._changed.notify()
        try:
            self._thread.join(timeout)
        finally:
            self._stopping.set()
        self._thread.join()

    def _work(self) -> None:
        while (step := self._next_step()) is not None:
            try:
                self.outcomes.put((step, self._evaluate(step)))
            except (UnavailableError, TryLaterError, WaitTimeoutError):
                return
            except Exception as error:
                self.outcomes.put((step, error))

    def _next_step(self) -> int | None:
        with self._changed:
            self._changed.wait_for(lambda: self._waiting or self._finishing.is_set())
            return self._waiting.pop(0) if self._waiting and not self._stopping.is_set() else None

    def _evaluate(self, step: int) -> Result:
        delay = _FIRST_RETRY_SECONDS
        while True:
            try:
                output = call("run", self._arguments(step), True, self._stopping.is_set, self._variables)
                if output.events("accepted"):
                    self._variables["MUSTER_SERIES_CONTINUES"] = "1"
                check_job(output)
                return read_result(output.events("done"), output.warnings)
            except (UnavailableError, TryLaterError) as error:
                if delay == _FIRST_RETRY_SECONDS:
                    _log.warning("muster: checkpoint %d is waiting for the pool: %s", step, error)
                # A full quota is worth waiting for after training, but a server that is down is not.
                give_up = self._finishing if isinstance(error, UnavailableError) else self._stopping
                if give_up.is_set():
                    raise
                give_up.wait(delay)
                delay = min(2 * delay, _LAST_RETRY_SECONDS)
