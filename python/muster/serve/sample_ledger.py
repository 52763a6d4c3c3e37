"""Records on disk which samples the user's endpoints have taken, so that none is delivered twice."""

import contextlib
import itertools
import secrets
import sqlite3
from collections.abc import Iterable, Iterator
from pathlib import Path

from muster.serve.terminal import say

_LOCK_SECONDS = 10
_MAX_REMEMBERED_KEYS = 100_000
_MAX_REPEAT = (1 << 32) - 1


class SampleLedger:
    """A key is the hash of a model and a request, and a repeat numbers its samples. Processes can share the file.

    A repeat is recorded before its text is computed, so a killed endpoint leaves a gap and never causes a copy.
    If the file cannot be used, repeats are random.
    """

    def __init__(self, path: str, replays: bool) -> None:
        self.replays = replays
        self._path = Path(path)
        self._database: sqlite3.Connection | None = None
        self._is_broken = False
        self._next: dict[bytes, int] = {}

    def take(self, key: bytes, count: int) -> list[int]:
        """The lowest repeats that no endpoint has taken. A replay skips only those of this process."""
        first = self._next.get(key, 0)
        repeats = list(range(first, first + count))
        with self._tolerating_faults(), self._transaction() as database:
            if not self.replays:
                rows = database.execute("SELECT repeat FROM taken WHERE key = ? AND repeat >= ?", (key, first))
                taken = {repeat for (repeat,) in rows}
                repeats = list(itertools.islice((one for one in itertools.count(first) if one not in taken), count))
            database.executemany("INSERT OR IGNORE INTO taken VALUES (?, ?)", [(key, one) for one in repeats])
        if self._is_broken and not self.replays:
            return [secrets.randbelow(_MAX_REPEAT) for _ in repeats]
        if len(self._next) >= _MAX_REMEMBERED_KEYS and not self.replays:
            self._next.clear()  # The file has every repeat that is still taken.
        self._next[key] = repeats[-1] + 1
        return repeats

    def give_back(self, undelivered: Iterable[tuple[bytes, int]]) -> None:
        """Frees repeats for later runs. After a replay, an earlier run may have delivered them."""
        if self._database and not self.replays:
            with self._tolerating_faults(), self._transaction() as database:
                database.executemany("DELETE FROM taken WHERE key = ? AND repeat = ?", undelivered)

    def close(self) -> None:
        if self._database:
            self._database.close()

    def _transaction(self) -> sqlite3.Connection:
        if self._is_broken:
            raise sqlite3.OperationalError
        if not self._database:
            self._path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            self._database = sqlite3.connect(self._path, _LOCK_SECONDS, isolation_level=None)
            # A write-ahead log would not work in a home directory that machines share.
            self._database.executescript(
                "PRAGMA journal_mode = PERSIST; PRAGMA synchronous = OFF;"
                "CREATE TABLE IF NOT EXISTS taken (key BLOB, repeat INTEGER, PRIMARY KEY (key, repeat)) WITHOUT ROWID"
            )
        self._database.execute("BEGIN IMMEDIATE")
        return self._database

    @contextlib.contextmanager
    def _tolerating_faults(self) -> Iterator[None]:
        try:
            yield
        except (OSError, sqlite3.Error) as error:
            if not self._is_broken:
                say(f"warning: cannot use {self._path}: {error}; new samples are random, and cannot be replayed")
            self._is_broken = True
