"""What vLLM needs beyond the packages that pip installs with it. This module imports neither vLLM nor PyTorch."""

import importlib.metadata
import os
import shutil
import sys
import sysconfig
from pathlib import Path


def missing_tools() -> str:
    """Empty if Triton can compile its launcher, without which vLLM loads no model."""
    missing = []
    named = os.environ.get("CC")
    if not any(map(shutil.which, ("gcc", "clang") if named is None else (named,))):
        missing.append("a C compiler" if named is None else "the C compiler that CC names")
    if not Path(sysconfig.get_path("include", "posix_prefix"), "Python.h").is_file():
        missing.append("Python's headers")
    if not missing:
        return ""
    return f"it needs {' and '.join(missing)}; on Debian or Ubuntu, run: apt install gcc libc6-dev python3-dev"


def missing_kernels() -> str:
    """Empty if FlashInfer has its precompiled kernels, or if this build of vLLM does not use FlashInfer."""
    wanted = _version("flashinfer-python")
    if not wanted or _version("flashinfer-cubin") == wanted:
        return ""
    return f"the kernels of FlashInfer {wanted} are missing; run: {Path(sys.prefix, 'bin/vllm')} download-kernels"


def _version(package: str) -> str:
    try:
        return importlib.metadata.version(package).partition("+")[0]
    except importlib.metadata.PackageNotFoundError:
        return ""
