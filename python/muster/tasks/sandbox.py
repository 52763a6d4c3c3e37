"""Runs Python within limits on time, memory and processes, and in bubblewrap if that works on this machine."""

import contextlib
import functools
import os
import resource
import shutil
import signal
import site
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from muster.tasks.process import ENVIRONMENT
from muster.tasks.progress import progress

MAX_PROCESSES = 32
_MAX_NEW_THREADS = 512
_MAX_FILE_BYTES = 256 << 20
_POLL_SECONDS = 0.05
_SYSTEM = ("/usr", "/bin", "/lib", "/lib64", "/etc/alternatives", "/etc/ld.so.cache")


@dataclass(frozen=True)
class Limits:
    cpu_seconds: int
    wall_seconds: int
    memory_bytes: int  # Of each process.


@dataclass(frozen=True)
class Outcome:
    output: bytes
    problem: str  # Which limit the code exceeded, as the end of a sentence. Empty if none.


@functools.cache
def is_isolated() -> bool:
    """bubblewrap fails where user namespaces are forbidden, as in most containers."""
    if not shutil.which("bwrap"):
        return False
    with tempfile.TemporaryDirectory() as folder:
        command = [*_bubblewrap(folder, []), sys.executable, "-S", "-c", ""]
        return subprocess.run(command, capture_output=True, env=_environment(folder)).returncode == 0


def run_python(arguments: list[str], given: bytes, limits: Limits, readable: Iterable[str] = ()) -> Outcome:
    """Passes `given` as standard input. The code starts in an empty folder and gets none of the user's variables.

    In bubblewrap it has no network, and sees only the system's programs, Python's modules and `readable`.
    """
    with (
        tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder,
        tempfile.TemporaryFile() as source,
        tempfile.TemporaryFile() as output,
    ):
        source.write(given)
        source.seek(0)
        with subprocess.Popen(
            [*(_bubblewrap(folder, readable) if is_isolated() else []), sys.executable, *arguments],
            stdin=source,
            stdout=output,
            stderr=subprocess.DEVNULL,
            cwd=folder,
            env=_environment(folder),
            start_new_session=True,
            preexec_fn=functools.partial(_set_limits, _resource_limits(limits)),
        ) as process:
            try:
                problem = _supervise(process, limits)
            finally:
                _kill(process)
        output.seek(0)
        return Outcome(b"" if problem else output.read(), problem)


def _module_folders() -> list[str]:
    return [os.path.abspath(path) for path in sys.path if path]


def _linked_packages() -> list[str]:
    """A checkout's environment consists of links, whose targets are outside it.

    The targets in another environment share one mount, because bubblewrap reads all mounts again for each new one.
    """
    links = [path for folder in site.getsitepackages() for path in Path(folder).glob("*") if path.is_symlink()]
    targets = [link.resolve() for link in links]
    return [str(target.parent if target.parent.name == "site-packages" else target) for target in targets]


def _environment(folder: str) -> dict[str, str]:
    inherited = {name: os.environ[name] for name in ("PATH", "LD_LIBRARY_PATH") if name in os.environ}
    python = {"PYTHONPATH": os.pathsep.join(_module_folders()), "PYTHONHASHSEED": "0", "PYTHONUTF8": "1"}
    return ENVIRONMENT | inherited | python | {"HOME": folder, "TMPDIR": folder}


def _bubblewrap(folder: str, readable: Iterable[str]) -> list[str]:
    command = ["bwrap", "--unshare-all", "--die-with-parent", "--cap-drop", "ALL", "--dev", "/dev"]
    paths = [*_SYSTEM, sys.prefix, sys.base_prefix, *_module_folders(), *_linked_packages(), *filter(None, readable)]
    bound: list[str] = []
    for path in sorted({resolve(path) for path in paths for resolve in (os.path.abspath, os.path.realpath)}):
        if not any(path.startswith(parent + "/") for parent in bound):
            bound.append(path)
            command += ["--ro-bind-try", path, path]
    return [*command, "--bind", folder, folder, "--remount-ro", "/", "--chdir", folder, "--"]


def _resource_limits(limits: Limits) -> dict[int, int]:
    # The kernel counts all threads of the user, and exempts root. _supervise applies the exact limit.
    threads = int(Path("/proc/loadavg").read_text().split()[3].partition("/")[2])
    return {
        resource.RLIMIT_CPU: limits.cpu_seconds,
        resource.RLIMIT_DATA: limits.memory_bytes,
        resource.RLIMIT_FSIZE: _MAX_FILE_BYTES,
        resource.RLIMIT_NPROC: threads + _MAX_NEW_THREADS,
        resource.RLIMIT_CORE: 0,
    }


def _set_limits(values: dict[int, int]) -> None:
    for kind, value in values.items():
        with contextlib.suppress(ValueError):  # The current limit is lower.
            resource.setrlimit(kind, (value, value))


def _supervise(process: subprocess.Popen[bytes], limits: Limits) -> str:
    deadline = time.monotonic() + limits.wall_seconds
    while time.monotonic() < deadline:
        progress.report()  # The code has its own limits.
        try:
            status = process.wait(_POLL_SECONDS)
        except subprocess.TimeoutExpired:
            if len(_family(process.pid)) > MAX_PROCESSES:
                return f"started more than {MAX_PROCESSES} processes"
        else:
            was_killed = status in (-signal.SIGKILL, 128 + signal.SIGKILL)
            return f"did not finish within {limits.cpu_seconds} s of CPU time" if was_killed else ""
    return f"did not finish within {limits.wall_seconds} s"


def _family(leader: int) -> set[int]:
    """The processes of the leader's session, and their descendants."""
    parents, family = {}, set()
    for name in filter(str.isdecimal, os.listdir("/proc")):
        with contextlib.suppress(OSError, ValueError), open(f"/proc/{name}/stat", "rb") as file:
            _, parent, _, session = file.read().rpartition(b")")[2].split()[:4]
            parents[int(name)] = int(parent)
            if int(session) == leader:
                family.add(int(name))
    while children := {pid for pid, parent in parents.items() if parent in family} - family:
        family |= children
    return family


def _kill(process: subprocess.Popen[bytes]) -> None:
    others = set() if is_isolated() else _family(process.pid)  # bubblewrap's PID namespace ends with it.
    for target in (-process.pid, *others):
        with contextlib.suppress(ProcessLookupError):
            os.kill(target, signal.SIGKILL)
