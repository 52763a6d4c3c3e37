"""Runs, submits, waits for and cancels jobs."""

import functools
import math
import os
import re
import time
from typing import Any, Literal, Unpack, cast, overload

from muster.api.errors import JobCancelledError, JobFailedError, MusterError, TryLaterError, UsageError
from muster.api.options import (
    ConnectionOptions,
    GroupingOptions,
    JobLocation,
    OutputOptions,
    RunOptions,
    StrPath,
    SubmitOptions,
    Tasks,
    WaitOptions,
    flags,
    location_of,
    run_arguments,
    take_deferred_grading,
)
from muster.api.program import Event, call
from muster.api.questions import Questions, with_questions
from muster.api.results import Result, check_job, job_id, read_partial, read_result
from muster.api.sweeps import Ranking, read_ranking, sweep

State = Literal["running", "failed", "cancelled", "done"]

_JOB_ID = re.compile(r"[0-9a-f]+(\.\d+)?")
_MIN_WAIT_SECONDS = 2  # Even a finished job's results take a moment to fetch.


@overload
def run(
    model: StrPath,
    tasks: Tasks = None,
    *,
    questions: Questions = None,
    quiet: bool = False,
    **options: Unpack[RunOptions],
) -> Result: ...
@overload
def run(
    model: list[Any] | tuple[StrPath, ...],
    tasks: Tasks = None,
    *,
    questions: Questions = None,
    quiet: bool = False,
    **options: Unpack[RunOptions],
) -> Ranking: ...
def run(
    model: StrPath | list[Any] | tuple[StrPath, ...],
    tasks: Tasks = None,
    *,
    questions: Questions = None,
    quiet: bool = False,
    **options: Unpack[RunOptions],
) -> Result | Ranking:
    """Evaluates a Hub model or a directory, and waits for the result. The options are the flags of `muster run`.

    A list of models gives the result of `sweep`.
    With `backend="local-chat-completions"`, `model` is a name on the server that `model_args` has as `base_url`.
    `questions` are rows or a DataFrame with the columns of a benchmark file. They become the task "questions".

    Messages and progress go to sys.stderr unless `quiet`. After a KeyboardInterrupt, a job on a standing pool keeps
    running, and the same call attaches to it. A run with `local`, `ssh`, `ray` or `slurm` is kept on this machine,
    unless `no_keep`.
    """
    if isinstance(model, list | tuple):
        return sweep(model, tasks, questions=questions, quiet=quiet, **options)
    location = location_of(options)
    with with_questions(tasks, questions, options) as named:
        output = check_job(call("run", run_arguments(model, named, options), quiet), location=location)
    return read_result(output.events("done"), output.warnings, location)


def submit(
    model: StrPath,
    tasks: Tasks = None,
    *,
    questions: Questions = None,
    quiet: bool = False,
    **options: Unpack[SubmitOptions],
) -> "Job":
    """Like `run`, but returns once a standing pool has accepted the job and any shared weights."""
    for name, value in options.items():
        if value and name in RunOptions.__annotations__ and name not in SubmitOptions.__annotations__:
            place = "the job's wait()" if name in OutputOptions.__annotations__ else "muster.run"
            raise UsageError(f"muster.submit does not take {name}; pass it to {place}")
    grading = take_deferred_grading(options)
    with with_questions(tasks, questions, options) as named:
        output = check_job(call("run", ["--detach", *run_arguments(model, named, options)], quiet))
    connection = {name: value for name, value in options.items() if name in ConnectionOptions.__annotations__}
    job = Job(job_id(output.events("accepted")), quiet=quiet, **cast(ConnectionOptions, connection))
    job.warnings = tuple(output.warnings)
    job._grading = grading
    job._grouping = {"group_by": options.get("group_by"), "verdict": options.get("verdict")}
    folder = options.get("include_path")
    job._scoring = {
        "score_locally": True,
        "include_path": os.path.abspath(os.path.expanduser(folder)) if folder else None,
        "confirm_run_unsafe_code": options.get("confirm_run_unsafe_code", False),
    }
    return job


class Job:
    """A job on a standing pool, or a kept local run. `Job(id)` or `Job(name)` finds it from any process."""

    def __init__(self, id: str, *, quiet: bool = False, **connection: Unpack[JobLocation]) -> None:
        if not id.strip() or id.startswith("-"):
            raise UsageError(f"{id!r} is neither a job id nor a name; 'muster jobs' lists them")
        self._parts = id.split() if all(map(_JOB_ID.fullmatch, id.split())) else [id]
        self.id = id
        self.warnings: tuple[str, ...] = ()
        self._quiet = quiet
        self._connection = flags(connection)
        self._scoring: WaitOptions = {}
        self._grouping: GroupingOptions = {}
        self._grading: WaitOptions = {}

    def __repr__(self) -> str:
        return f"Job({self.id!r})"

    def state(self) -> State:
        """Asks the server. A job that waits for machines is "running"."""
        return min(map(self._state_of, self._parts), key=("running", "failed", "cancelled", "done").index)

    def wait(
        self, timeout: float | None = None, *, quiet: bool | None = None, **options: Unpack[WaitOptions]
    ) -> Result | Any:
        """Returns the result, or raises WaitTimeoutError after `timeout` seconds, but no sooner than after 2.

        Scoring on this machine does not count towards the timeout. `quiet` defaults to the job's own.
        The name of several models or variants gives a `Ranking`.
        """
        deadline = math.inf if timeout is None else time.monotonic() + max(timeout, _MIN_WAIT_SECONDS)
        quiet = self._quiet if quiet is None else quiet
        lines: list[Event] = []
        warnings = list(self.warnings)
        if options.get("score_locally", True):
            options = self._scoring | options
        if "scorer" not in options and not options.get("grading"):
            options = self._grading | options

        @functools.cache
        def is_being_scored(part: str) -> bool:
            if not (options.get("score_locally") or options.get("scorer")):
                return False
            limit = time.monotonic() + _MIN_WAIT_SECONDS
            asked = call("results", [part, *self._connection], should_stop=lambda: time.monotonic() > limit)
            return asked.exit_code == 0

        def is_late(part: str) -> bool:
            return time.monotonic() > deadline and not is_being_scored(part)

        failure: JobFailedError | None = None
        for part in self._parts:
            asked = {**self._grouping, **options}
            if part != self._parts[-1]:  # Only files have columns, and their job is the last.
                asked["group_by"] = None
            arguments = [part, "--wait", *self._connection, *flags(asked)]
            output = call("results", arguments, quiet, functools.partial(is_late, part))
            try:
                warnings += check_job(output, lines).warnings
            except JobFailedError as error:
                failure = failure or error
            summary = next(iter(output.events("summary")), {})
            if summary and "joined" not in summary and not failure:
                return read_ranking(summary, warnings, self._connection)
            lines += [summary["joined"]] if "joined" in summary else output.events("done")
        if failure:
            failure.partial = read_partial(lines, warnings, self._connection)
            raise failure
        if options.get("score_locally"):
            self._scoring = {}
        return read_result(lines, warnings, self._connection)

    def cancel(self) -> bool:
        """Returns False if the job had already ended."""
        cancelled = [self._cancel_part(part) for part in self._parts]
        return any(cancelled)

    def _state_of(self, part: str) -> State:
        output = call("results", [part, *self._connection])
        try:
            check_job(output)
        except JobCancelledError:
            return "cancelled"
        except JobFailedError:
            return "failed"
        except TryLaterError:
            if output.progress is None:
                raise
            return "running"
        return "done"

    def _cancel_part(self, part: str) -> bool:
        if self._state_of(part) != "running":  # The command would cancel a later run of the same job.
            return False
        try:
            call("cancel", [part.partition(".")[0] if _JOB_ID.fullmatch(part) else part, *self._connection]).check()
        except MusterError:
            if self._state_of(part) == "running":
                raise
            return False
        return True
