"""The wheel's muster-parquet: runs the real program with the libraries of the environment's pyarrow."""

import importlib.util
import os
import signal
import sys
from pathlib import Path


def main() -> None:
    pyarrow = importlib.util.find_spec("pyarrow")
    if pyarrow is None or pyarrow.origin is None:
        sys.exit("pyarrow is not installed; install muster's wheel again, with its dependencies")
    program = Path(sys.argv[0]).resolve().parent.parent / "libexec/muster-parquet"
    # Python ignores these signals, and the program would inherit that.
    for number in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(number, signal.SIG_DFL)
    try:
        os.execve(program, sys.argv, os.environ | {"LD_LIBRARY_PATH": os.path.dirname(pyarrow.origin)})
    except OSError as error:
        sys.exit(f"cannot run {program}: {error.strerror}; install muster's wheel again")
