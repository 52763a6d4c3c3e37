"""Reports progress to the parent, which ends a step that makes none. The parent also counts any use of files."""

import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

_INTERVAL_SECONDS = 0.2


class Progress:
    """Appends to `file`, whose size the parent watches. Without a file it does nothing."""

    def __init__(self) -> None:
        self.file: Path | None = None
        self._next_report = 0.0

    def report(self) -> None:
        if self.file and (now := time.monotonic()) >= self._next_report:
            self._next_report = now + _INTERVAL_SECONDS
            with self.file.open("ab") as output:
                output.write(b".")

    def watch(self, function: Callable[..., Any]) -> Callable[..., Any]:
        """Returns a wrapper for which each call is progress."""

        def watched(*arguments: Any, **options: Any) -> Any:
            self.report()
            return function(*arguments, **options)

        return watched


progress = Progress()
