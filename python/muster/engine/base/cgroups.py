"""Reads the kernel's limits for this process."""

import re
from collections.abc import Iterator
from pathlib import Path


def kernel_text(path: Path) -> str:
    try:
        return path.read_text(errors="replace")
    except OSError:
        return ""


def groups(controller: str, cgroups: str, root: Path) -> Iterator[Path]:
    for line in cgroups.splitlines():
        controllers, _, name = line.partition(":")[2].partition(":")
        if controllers and controller not in controllers.split(","):
            continue
        group = Path(name.lstrip("/"))
        for mount in (controllers, controller) if controllers else ("",):
            yield from (root / mount / ancestor for ancestor in (group, *group.parents))


def free_memory(proc: Path = Path("/proc"), root: Path = Path("/sys/fs/cgroup")) -> int | None:
    """The bytes that this process can still allocate. Mapped files count as used, because weights are among them."""
    available = re.findall(r"MemAvailable: *(\d+)", kernel_text(proc / "meminfo"))
    free = [int(kibibytes) << 10 for kibibytes in available]
    for group in groups("memory", kernel_text(proc / "self/cgroup"), root):
        limit = (kernel_text(group / "memory.max") + kernel_text(group / "memory.limit_in_bytes")).strip()
        if limit.isdecimal():
            statistics = kernel_text(group / "memory.stat")
            used = re.findall(r"^(?:anon|file_mapped|total_rss|total_mapped_file) (\d+)", statistics, re.MULTILINE)
            free.append(max(0, int(limit) - sum(map(int, used))))
    return min(free, default=None)
