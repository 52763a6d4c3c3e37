"""Finds the processes that a program under test has started, also after that program has died."""

import contextlib
import os
from pathlib import Path

_PF_FORKNOEXEC = 0x40  # In the kernel's flags of a process.


def _words(pid: int, name: str) -> list[str]:
    with contextlib.suppress(OSError):
        return Path(f"/proc/{pid}/{name}").read_bytes().decode(errors="replace").split("\0")
    return []


def _has_called_exec(pid: int) -> bool:
    fields = _words(pid, "stat")[:1]
    return any(fields) and not int(fields[0].rpartition(")")[2].split()[6]) & _PF_FORKNOEXEC


def _all_pids() -> list[int]:
    return [int(name) for name in os.listdir("/proc") if name.isdigit()]


def _has_variable(pid: int, variable: str) -> bool:
    return any(entry.startswith(variable) for entry in _words(pid, "environ"))


def flags_of(pid: int) -> list[str]:
    """Returns the process's command line, or nothing if it has ended."""
    return _words(pid, "cmdline")


def processes_with(variable: str) -> list[int]:
    """Returns the running processes that have an environment entry beginning with `variable`."""
    return [pid for pid in _all_pids() if _has_variable(pid, variable)]


def programs_with(variable: str) -> list[int]:
    """Like processes_with(), but without children that have not called exec() yet.

    Those show their parent's command line and environment, so use this function to count or identify programs.
    """
    return [pid for pid in _all_pids() if _has_called_exec(pid) and _has_variable(pid, variable)]
