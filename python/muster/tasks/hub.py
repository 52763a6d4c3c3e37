"""Classifies failures of the Hugging Face Hub."""

from muster.tasks.errors import causes


def http_status(error: BaseException) -> int | None:
    """The status of the response that led to `error`, if there was one."""
    statuses = (getattr(getattr(cause, "response", None), "status_code", None) for cause in causes(error))
    return next(filter(None, statuses), None)


def is_refusal(error: BaseException) -> bool:
    """Whether the repository or file is gated, private or missing. Trying again would not help."""
    return http_status(error) in (401, 403, 404, 410, 451)
