#!/usr/bin/env python3
"""Submits an evaluation to a muster pool and prints the results table.

    python send.py --llm_name EleutherAI/pythia-14m

The arguments are those of `muster run`; `python send.py --help` lists them.
"""

import os
import shutil
import sys
from pathlib import Path

# The server's address, such as "192.0.2.7" or "pool.example.org:30000". If it is empty, muster uses MUSTER_SERVER,
# then the pool of `muster login`, then this machine. --ip and --port override it.
SERVER = ""

BUILD_DIRECTORY = Path(__file__).resolve().parent / "build" / "release" / "bin"
EXIT_CANNOT_EXECUTE = 126
EXIT_NOT_FOUND = 127


def main(arguments: list[str]) -> int:
    muster = shutil.which("muster", path=BUILD_DIRECTORY) or shutil.which("muster")
    if muster is None:
        print(
            f"send.py: muster is neither in {BUILD_DIRECTORY} nor on PATH. "
            "Build it with ./dev build, or add the directory of an installed muster to PATH.",
            file=sys.stderr,
        )
        return EXIT_NOT_FOUND
    if SERVER:
        os.environ["MUSTER_SERVER"] = SERVER
    try:
        # muster replaces this process, so it receives Ctrl-C and its exit code is the script's.
        os.execv(muster, [muster, "run", *arguments])
    except OSError as error:
        print(f"send.py: cannot start {muster}: {error.strerror}. Rebuild it with ./dev build.", file=sys.stderr)
        return EXIT_CANNOT_EXECUTE


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
