"""An exception for each exit code of the program (docs/reference/cli.md)."""

from typing import Any


class MusterError(RuntimeError):
    """A failure with a message for the user."""

    exit_code = 1


class JobFailedError(MusterError):
    """The pool accepted the job, which then ended without a complete result.

    `partial` is a `muster.Result` with the tasks that were scored, or None if there are none.
    """

    partial: Any = None  # The module of Result imports this one.


class JobCancelledError(JobFailedError):
    """The job was cancelled."""


class UsageError(MusterError, ValueError):
    """An argument is invalid."""

    exit_code = 2


class UnavailableError(MusterError):
    """The server is unreachable or not ready."""

    exit_code = 69


class DiskError(MusterError):
    """A disk, file or database operation failed."""

    exit_code = 74


class TryLaterError(MusterError):
    """A temporary failure, such as a full quota."""

    exit_code = 75


class PermissionDeniedError(MusterError):
    """The pool refused the login or the action."""

    exit_code = 77


class UnsupportedError(MusterError):
    """The task, model or data is unsupported, missing or corrupt."""

    exit_code = 78


class WaitTimeoutError(MusterError, TimeoutError):
    """The wait ended before the job did. The job keeps running."""

    exit_code = 75


def error_for(exit_code: int, message: str) -> MusterError:
    for kind in (UsageError, UnavailableError, DiskError, TryLaterError, PermissionDeniedError, UnsupportedError):
        if kind.exit_code == exit_code:
            return kind(message)
    error = MusterError(message)
    error.exit_code = exit_code
    return error
