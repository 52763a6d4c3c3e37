"""The names that `import muster` offers."""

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

__all__ = [
    "DiskError",
    "GroupScore",
    "Incomplete",
    "Job",
    "JobCancelledError",
    "JobFailedError",
    "Metric",
    "MusterError",
    "PermissionDeniedError",
    "Result",
    "RunOptions",
    "SubmitOptions",
    "TaskResult",
    "TryLaterError",
    "UnavailableError",
    "UnsupportedError",
    "UsageError",
    "WaitTimeoutError",
    "run",
    "submit",
]
