"""Messages for the user. They may quote a client, a model or a pool."""

import contextlib
import sys

from muster.api.program import PREFIX


def say(message: str) -> None:
    with contextlib.suppress(OSError):  # The terminal may be gone.
        print(PREFIX + "".join(c if c.isprintable() else " " for c in message), file=sys.stderr, flush=True)
