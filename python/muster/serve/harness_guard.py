"""A script with the arguments HARNESS...: runs the harness, ends all that it leaves behind, and exits with its code.

It is a process of its own, so that this also happens when the endpoint is killed. It gets SIGTERM then. The harness
stays in the terminal's foreground group, so it can use the terminal and handles Ctrl-C itself.
"""

import contextlib
import ctypes
import os
import signal
import sys
import time
from pathlib import Path

_PR_SET_PDEATHSIG = 1
_PR_SET_CHILD_SUBREAPER = 36
_GRACE_SECONDS = 10  # From SIGTERM to SIGKILL.
_POLL_SECONDS = 0.02
_SIGNALS = {signal.SIGCHLD, signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGQUIT}


def _start(command: list[str]) -> int:
    if pid := os.fork():
        return pid
    ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, ctypes.c_ulong(signal.SIGKILL))
    for number in (signal.SIGPIPE, signal.SIGXFSZ):  # Python ignores them.
        signal.signal(number, signal.SIG_DFL)
    signal.pthread_sigmask(signal.SIG_UNBLOCK, _SIGNALS)
    try:
        os.execvp(command[0], command)
    except OSError as error:
        print(f"muster: cannot run {command[0]!r}: {error.strerror}", file=sys.stderr, flush=True)
        os._exit(127 if isinstance(error, FileNotFoundError) else 126)  # As in a shell.


def _reap(statuses: dict[int, int], harness: int) -> bool:
    """Returns whether a child is left."""
    try:
        while (ended := os.waitpid(-1, os.WNOHANG))[0]:
            if ended[0] == harness:
                statuses[harness] = ended[1]
    except ChildProcessError:
        return False
    return True


def _children() -> set[int]:
    found = set()
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError, IndexError):
            if int(stat.read_bytes().rpartition(b")")[2].split()[1]) == os.getpid():
                found.add(int(stat.parent.name))
    return found


def main() -> int:
    signal.pthread_sigmask(signal.SIG_BLOCK, _SIGNALS)
    ctypes.CDLL(None).prctl(_PR_SET_CHILD_SUBREAPER, ctypes.c_ulong(1))
    harness = _start(sys.argv[1:])
    statuses: dict[int, int] = {}
    while harness not in statuses and signal.sigwait(_SIGNALS) != signal.SIGTERM:
        _reap(statuses, harness)
    # The children of a process that ends become children of this one.
    deadline = time.monotonic() + _GRACE_SECONDS
    warned: set[int] = set()
    foreign: set[int] = set()  # Such as sudo.
    while _reap(statuses, harness) and (children := _children() - foreign):
        is_late = time.monotonic() > deadline
        for pid in children if is_late else children - warned:
            try:
                os.kill(pid, signal.SIGKILL if is_late else signal.SIGTERM)
            except PermissionError:
                foreign.add(pid)
        warned |= children
        time.sleep(_POLL_SECONDS)
    code = os.waitstatus_to_exitcode(statuses.get(harness, signal.SIGTERM))
    return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main())
