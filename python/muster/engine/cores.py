"""Divides a machine's cores among the engines on it, as src/engine/cores does for the native engine."""

import contextlib
import functools
import math
import os
import time
from pathlib import Path

from muster.engine.base.cgroups import groups, kernel_text

_AT_WORK, _WAITING = "muster-scoring", "muster-engine"
_RECOUNT_SECONDS = 1.0


def _quota(group: Path) -> float:
    """The cores that one cgroup of version 1 or 2 may use; infinite without a limit."""
    words = " ".join(kernel_text(group / name) for name in ("cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us"))
    try:
        quota, period = map(int, words.split())
    except ValueError:
        return math.inf
    return quota / period if quota > 0 and period > 0 else math.inf


def cores_within(affinity: int, cgroups: str, root: Path) -> int:
    """Limits `affinity` cores by the quotas of the groups in `cgroups` (as in /proc/self/cgroup) and their parents."""
    return max(1, math.ceil(min([affinity, *map(_quota, groups("cpu", cgroups, root))])))


def _core_mask(process: int) -> set[int]:
    try:
        return os.sched_getaffinity(process)
    except OSError:  # The process has ended.
        return set()


@functools.lru_cache(maxsize=1)  # Every step calls it.
def set_process_name(at_work: bool) -> None:
    with contextlib.suppress(OSError):
        Path("/proc/self/comm").write_text(_AT_WORK if at_work else _WAITING)


class CoreShare:
    """The number of threads for this engine: `threads`, or for 0 an equal share of each core that it may run on.

    An engine at work is recognized by its process name.
    """

    def __init__(self, threads: int, proc: Path = Path("/proc")) -> None:
        self._threads = threads
        self._proc = proc
        self._cgroups = kernel_text(proc / "self/cgroup")
        affinity = len(os.sched_getaffinity(0))
        self._cores = cores_within(affinity, self._cgroups, Path("/sys/fs/cgroup"))
        self._has_quota = self._cores < affinity
        self._share = 1.0
        self._counted_at = -math.inf

    def threads(self) -> int:
        """Reads the names of all processes, at most once a second."""
        if self._threads > 0:
            return self._threads
        if time.monotonic() - self._counted_at >= _RECOUNT_SECONDS:
            self._counted_at = time.monotonic()
            own = os.sched_getaffinity(0)
            others = [_core_mask(int(process.name)) for process in self._proc.glob("[0-9]*") if self._competes(process)]
            self._share = sum(1 / (1 + sum(core in mask for mask in others)) for core in own) / len(own)
        return max(1, math.floor(self._cores * self._share + 0.5))

    def _competes(self, process: Path) -> bool:
        if process.name == str(os.getpid()) or kernel_text(process / "comm") != _AT_WORK + "\n":
            return False
        return not self._has_quota or kernel_text(process / "cgroup") == self._cgroups
