"""Reports to the worker that the engine is computing."""

import threading
import time
from collections.abc import Callable

_REPORT_SECONDS = 0.5
_MAX_STALL_SECONDS = 60.0


class Progress:
    """Calls `report` with the current item twice a second, from a thread of its own.

    One layer of a large model can take longer than a lease may be silent, so reports do not wait for layers.
    They stop when `tick` has not been called for a minute, so the lease of a hung engine still expires.
    """

    def __init__(self, report: Callable[[int], None]) -> None:
        self._report = report
        self._item: int | None = None
        self._ticked_at = time.monotonic()
        self._lock = threading.Lock()
        threading.Thread(target=self._run, daemon=True).start()

    def set_item(self, item: int | None) -> None:
        """No report names the previous item once this returns."""
        with self._lock:
            self._item = item
        self.tick()

    def tick(self) -> None:
        self._ticked_at = time.monotonic()

    def _run(self) -> None:
        while True:
            time.sleep(_REPORT_SECONDS)
            with self._lock:
                if self._item is not None and time.monotonic() - self._ticked_at < _MAX_STALL_SECONDS:
                    self._report(self._item)
