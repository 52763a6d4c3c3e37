"""Settings of the process that must be made before PyTorch and transformers are imported."""

import ctypes
import os
import sys
import warnings
from pathlib import Path

from muster.engine.base.cgroups import kernel_text

_FORCED = {
    "HF_HUB_OFFLINE": "1",
    "TRANSFORMERS_OFFLINE": "1",
    "HF_HUB_DISABLE_IMPLICIT_TOKEN": "1",
    "HF_HUB_DISABLE_TELEMETRY": "1",
    "HF_HUB_DISABLE_PROGRESS_BARS": "1",
    "HF_TOKEN_PATH": os.devnull,
    "USE_HUB_KERNELS": "NO",
    "NVIDIA_TF32_OVERRIDE": "0",
    "TOKENIZERS_PARALLELISM": "false",
    "TQDM_DISABLE": "1",
}
_DEFAULTS = {"TRANSFORMERS_VERBOSITY": "critical"}
_SPIN_COUNT = "100000"  # A third of libgomp's default bridges the gaps between the operations of a generation step.
_REMOVED = (
    "HF_TOKEN",
    "HUGGING_FACE_HUB_TOKEN",
    "TORCH_FORCE_NO_WEIGHTS_ONLY_LOAD",
    "TORCH_ALLOW_TF32_CUBLAS_OVERRIDE",
)
_M_TRIM_THRESHOLD, _M_MMAP_THRESHOLD = -1, -3


def prepare() -> None:
    """Takes the libraries offline, removes the Hub token and silences their warnings."""
    for name in _REMOVED:
        os.environ.pop(name, None)
    waiting = {} if "OMP_WAIT_POLICY" in os.environ else wait_policy(kernel_text(Path("/proc/loadavg")))
    os.environ.update(_DEFAULTS | waiting | dict(os.environ) | _FORCED)
    # The `kernels` package runs code from the Hub or its cache. This entry makes it unimportable.
    sys.modules["kernels"] = None  # type: ignore[assignment]
    warnings.simplefilter("ignore")
    _keep_freed_memory()
    try:
        os.getcwd()
    except OSError:
        os.chdir("/")  # MKL ends the process if the working directory has been deleted.


def wait_policy(load_average: str) -> dict[str, str]:
    """Threads that spin while they wait are faster on an idle machine, but slower on a busy one.

    OpenMP reads this only at the start. `load_average` is the text of /proc/loadavg, which counts the running threads.
    """
    runs_alone = " 1/" in load_average
    return {"OMP_WAIT_POLICY": "PASSIVE"} | ({"GOMP_SPINCOUNT": _SPIN_COUNT} if runs_alone else {})


def _keep_freed_memory() -> None:
    """By default glibc returns each activation to the kernel, and the next one faults its pages in again."""
    mallopt = getattr(ctypes.CDLL(None), "mallopt", None)
    if mallopt is not None:
        mallopt(_M_MMAP_THRESHOLD, 32 << 20)
        mallopt(_M_TRIM_THRESHOLD, 256 << 20)
