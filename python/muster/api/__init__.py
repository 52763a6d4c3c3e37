"""The names that `import muster` offers."""

from muster.api.comparison import Comparison, Gate, Overall, TaskComparison, TaskGate, compare
from muster.api.errors import (
    DiskError,
    JobCancelledError,
    JobFailedError,
    MusterError,
    PermissionDeniedError,
    TryLaterError,
    UnavailableError,
    UnsupportedError,
    UsageError,
    WaitTimeoutError,
)
from muster.api.jobs import Job, run, submit
from muster.api.options import RunOptions, SubmitOptions
from muster.api.results import GroupScore, Incomplete, Metric, Result, TaskResult
from muster.api.sweeps import Ranking, sweep

__all__ = [
    "Comparison",
    "DiskError",
    "Gate",
    "GroupScore",
    "Incomplete",
    "Job",
    "JobCancelledError",
    "JobFailedError",
    "Metric",
    "MusterError",
    "Overall",
    "PermissionDeniedError",
    "Ranking",
    "Result",
    "RunOptions",
    "SubmitOptions",
    "TaskComparison",
    "TaskGate",
    "TaskResult",
    "TryLaterError",
    "UnavailableError",
    "UnsupportedError",
    "UsageError",
    "WaitTimeoutError",
    "compare",
    "run",
    "submit",
    "sweep",
]
