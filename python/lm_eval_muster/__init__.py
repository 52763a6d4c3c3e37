"""lm-eval's model `muster`, which sends every request to a pool. See docs/reference/lm-eval.md."""

import lm_eval_muster_hook
from lm_eval_muster.errors import MusterError, exit_without_traceback
from muster import lm_eval_adapter

if _problem := lm_eval_adapter.problem():
    exit_without_traceback()
    raise MusterError(f"cannot load the lm-eval plugin: {_problem}")

from lm_eval_muster.model import MusterLM

__all__ = ["MusterError", "MusterLM"]

lm_eval_muster_hook.register()  # For installations whose .pth file is not read, such as `pip install --target`.
