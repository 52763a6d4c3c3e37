"""Bounds the kernels that vLLM compiles, which it does again for each model directory."""

import contextlib
import hashlib
import os
import shutil
from pathlib import Path

_MAX_MODELS = 8
_NAME_DIGITS = 32
_SUBFOLDER = "compiled"


def use_for(model: Path) -> None:
    """Gives vLLM a folder for this model, and deletes those of the least recently loaded ones.

    A worker with --disk sets MUSTER_ENGINE_CACHE to its downloads, where it counts and evicts each folder with such
    a name (src/io/hub/disk_budget.cc).
    """
    home = Path(os.path.expanduser(os.environ.get("XDG_CACHE_HOME") or "~/.cache"))
    chosen = os.environ.get("VLLM_CACHE_ROOT")
    root = Path(os.environ.get("MUSTER_ENGINE_CACHE") or (Path(chosen, "muster") if chosen else home / "muster/vllm"))
    os.environ["MUSTER_ENGINE_CACHE"] = str(root)  # A later call must not take the folder below for the user's.
    own = root / hashlib.sha256(bytes(model.absolute())).hexdigest()[:_NAME_DIGITS]
    os.environ["VLLM_CACHE_ROOT"] = str(own / _SUBFOLDER)
    with contextlib.suppress(OSError):  # The engines of other cards delete too. vLLM reports a folder that is unusable.
        (own / _SUBFOLDER).mkdir(parents=True, exist_ok=True)
        own.touch()
        others = {found.parent for found in root.glob(f"{'[0-9a-f]' * _NAME_DIGITS}/{_SUBFOLDER}")} - {own}
        for folder in sorted(others, key=lambda one: -one.stat().st_mtime_ns)[_MAX_MODELS - 1 :]:
            shutil.rmtree(folder)
