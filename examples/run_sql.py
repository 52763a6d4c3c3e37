"""Counts a query as right if it returns the target's rows from the SQLite file in the variable DATABASE."""

import collections
import contextlib
import itertools
import os
import re
import sqlite3
import time
from pathlib import Path

SECONDS = 2
READING = {sqlite3.SQLITE_SELECT, sqlite3.SQLITE_READ, sqlite3.SQLITE_FUNCTION, sqlite3.SQLITE_RECURSIVE}


def rows_of(query: str, limit: int | None = None) -> list[object]:
    address = Path(os.environ["DATABASE"]).resolve().as_uri() + "?mode=ro"
    deadline = time.monotonic() + SECONDS
    with contextlib.closing(sqlite3.connect(address, uri=True)) as database:
        # A read-only connection could still create other files, with ATTACH or VACUUM INTO.
        database.set_authorizer(lambda action, *_: sqlite3.SQLITE_OK if action in READING else sqlite3.SQLITE_DENY)
        database.set_progress_handler(lambda: time.monotonic() > deadline, 1000)
        cursor = database.execute(query)
        if cursor.description is None:
            raise sqlite3.Error("there is no query")
        return list(itertools.islice(cursor, limit))


def same_rows(response: str, target: str) -> dict[str, object]:
    block = re.search(r"```\w*\n(.*?)```", response, re.DOTALL)
    expected = rows_of(target)
    try:
        found = rows_of(block[1] if block else response, len(expected) + 1)
    except (sqlite3.Error, ValueError) as error:
        return {"correct": False, "reason": str(error)}
    if re.search(r"order\s+by", target, re.IGNORECASE):
        return {"correct": found == expected}
    return {"correct": collections.Counter(found) == collections.Counter(expected)}
