"""Settings and resource limits of this process."""

import atexit
import contextlib
import gc
import os
import resource
import signal
import socket
import sys
from collections.abc import Iterator, Sequence
from importlib.machinery import ModuleSpec, PathFinder
from pathlib import Path
from types import ModuleType

ENVIRONMENT = {
    "DISABLE_MULTIPROC": "1",  # lm-eval's bootstrap would start a process per core.
    "OMP_NUM_THREADS": "1",
    "OPENBLAS_NUM_THREADS": "1",
    "ARROW_DEFAULT_MEMORY_POOL": "system",  # The others reserve gigabytes, which count towards the memory limit.
    "TOKENIZERS_PARALLELISM": "false",
    "TQDM_DISABLE": "1",
    "HF_DATASETS_DISABLE_PROGRESS_BARS": "1",
    "HF_HUB_DISABLE_PROGRESS_BARS": "1",
    "HF_HUB_DISABLE_TELEMETRY": "1",
    "HF_UPDATE_DOWNLOAD_COUNTS": "0",
    "TRANSFORMERS_VERBOSITY": "error",
}
_SOCKET_TIMEOUT_SECONDS = 20
_MAX_HUB_TIMEOUT_SECONDS = 86_400  # The Hub's client fails with an OverflowError beyond 24 days.
_hidden = {"torch", "torchaudio", "torchvision", "accelerate", "peft", "tensorflow", "jax"}


class OutOfTime(BaseException):
    """It is no Exception, so that the interrupted library cannot swallow it."""


class _FilteredPathFinder(PathFinder):
    @classmethod
    def find_spec(
        cls, fullname: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        return None if fullname in _hidden else super().find_spec(fullname, path, target)


def prepare() -> None:
    """Makes PyTorch look absent, because transformers would spend seconds on importing it."""
    os.environ.update(ENVIRONMENT)
    for name in ("HF_HUB_ETAG_TIMEOUT", "HF_HUB_DOWNLOAD_TIMEOUT"):
        if os.environ.get(name, "").isdecimal():
            os.environ[name] = str(min(int(os.environ[name]), _MAX_HUB_TIMEOUT_SECONDS))
    sys.meta_path[:] = [_FilteredPathFinder if finder is PathFinder else finder for finder in sys.meta_path]
    socket.setdefaulttimeout(_SOCKET_TIMEOUT_SECONDS)  # NLTK's download has no timeout of its own.
    with contextlib.suppress(OSError):
        Path("/proc/self/oom_score_adj").write_text("1000")  # If memory runs out, the parent should survive.
    gc.set_threshold(100_000)  # Imports create many objects and little garbage.
    atexit.register(gc.freeze)


def allow_torch() -> None:
    """Call this before transformers is imported."""
    _hidden.clear()


def within_container(limit_bytes: int) -> int:
    """At most half of the container's memory. Kubernetes would kill the coordinator together with this process."""
    try:
        return min(limit_bytes, int(Path("/sys/fs/cgroup/memory.max").read_text()) // 2)
    except (OSError, ValueError):
        return limit_bytes


def allocated_bytes() -> int:
    return int(Path("/proc/self/statm").read_bytes().split()[5]) * resource.getpagesize()


@contextlib.contextmanager
def memory_limit(limit_bytes: int) -> Iterator[None]:
    """Allocations beyond the limit raise MemoryError. Mapped files do not count. 0 keeps the current limit."""
    soft, hard = resource.getrlimit(resource.RLIMIT_DATA)
    if limit_bytes > 0 and (soft == resource.RLIM_INFINITY or limit_bytes < soft):
        resource.setrlimit(resource.RLIMIT_DATA, (limit_bytes, hard))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_DATA, (soft, hard))


@contextlib.contextmanager
def cpu_limit(seconds: float) -> Iterator[None]:
    """Raises OutOfTime after this much CPU time, so the load of the machine does not matter."""

    def interrupt(*_: object) -> None:
        raise OutOfTime

    signal.signal(signal.SIGPROF, interrupt)
    signal.setitimer(signal.ITIMER_PROF, seconds)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)
