"""The results of a job, read from the `done` line of --json."""

import functools
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from typing import Any

from muster.api.answers import Row, read_answers
from muster.api.errors import JobCancelledError, JobFailedError, UnsupportedError, UsageError
from muster.api.html_table import html_table
from muster.api.program import Output


@dataclass(frozen=True)
class Metric:
    """`stderr` is the standard error, if the metric has one. A value that is not finite is NaN."""

    value: float
    stderr: float | None
    higher_is_better: bool


@dataclass(frozen=True)
class Incomplete:
    """What is known of a task or group in which items failed. `failed_items` is 0 if its scorer failed instead.

    `values` cover the documents without a failed item. `ranges` bound the complete score of each accuracy.
    """

    failed_items: int
    cause: str
    values: dict[str, float]
    ranges: dict[str, tuple[float, float]]


@dataclass(frozen=True)
class GroupScore:
    """The score of the `items` documents that share one value of a column, with its 95% interval.

    `value` is None if some of them are `ungraded`.
    """

    metric: str
    value: float | None
    stderr: float | None
    interval: tuple[float, float] | None
    items: int
    ungraded: int


@dataclass(frozen=True)
class TaskResult:
    """A task or a group.

    A metric's name includes its filter, if any: "acc", "exact_match,strict-match". `task[METRIC]` needs no filter if
    the metric has only one. `votes` is the smallest number of machines that agreed on an item. `num_fewshot` is None if
    a group's tasks differ. `note` explains omitted metrics.

    `items` counts documents, and `samples` all their repeats. `cut_texts` and `unfinished_thinking` count samples.
    `misses` counts the generated texts that are not right, by cause, such as "no_answer".
    `reported` means that the submitter computed the scores, rather than the pool.
    `groups` has the scores of the option group_by, by column and then by value. `subtasks` names a group's children.

    Only in a partial result can a task be `incomplete`, and then it has no `metrics`, or `provisional`, which means
    that redundancy="auto" had not finished checking its answers.
    """

    name: str
    metrics: dict[str, Metric]
    items: int
    num_fewshot: int | None
    votes: int
    subtasks: tuple[str, ...]
    note: str
    samples: int = 0
    cut_texts: int = 0
    unfinished_thinking: int = 0
    reported: bool = False
    incomplete: Incomplete | None = None
    provisional: bool = False
    misses: dict[str, int] = field(default_factory=dict)
    groups: dict[str, dict[str, GroupScore]] = field(default_factory=dict)

    def __getitem__(self, metric: str) -> Metric:
        if self.incomplete:
            raise KeyError(f"{self.name} is incomplete, so it has no metric {metric}: {self.incomplete.cause}")
        if metric not in self.metrics:
            filtered = [value for name, value in self.metrics.items() if name.partition(",")[0] == metric]
            if len(filtered) == 1 or (filtered and metric.startswith("muster_acc")):  # The shown grading is first.
                return filtered[0]
            note = self.note and f" ({self.note})"
            raise KeyError(f"{self.name} has no metric {metric}, only {', '.join(self.metrics)}{note}")
        return self.metrics[metric]


@dataclass(frozen=True)
class Result:
    """The scores of one model. It prints as the table of `muster run`.

    `notes` are the lines below that table, and `warnings` are the command's other remarks. `raw` has the layout of
    lm-eval's results file.
    """

    model: str
    job_id: str
    tasks: dict[str, TaskResult]
    notes: tuple[str, ...]
    warnings: tuple[str, ...]
    table: str = field(repr=False)
    raw: dict[str, Any] = field(repr=False)
    _location: Sequence[str] = field(default=(), repr=False, compare=False)  # The flags that find the run again.
    _gradings: dict[str, str] = field(default_factory=dict, repr=False, compare=False)  # Their scorers, by job.

    def __getitem__(self, task: str) -> TaskResult:
        if task not in self.tasks:
            raise KeyError(f"the result has no task {task}, only {', '.join(self.tasks)}")
        return self.tasks[task]

    def __str__(self) -> str:
        return self.table

    def _repr_html_(self) -> str:
        rows: list[tuple[object, ...]] = []
        for task in self.tasks.values():
            scored = [(task.name, task.items, name, one.value, one.stderr) for name, one in task.metrics.items()]
            rows += scored or [(task.name, task.items, "incomplete" if task.incomplete else "not scored", None, None)]
        return html_table(self.model, ("Task", "Items", "Metric", "Value", "Stderr"), rows, self.notes)

    def answers(self, task: str | None = None) -> list[Row]:
        """Fetches one row per answer, of all tasks or of one task or group. `pandas.DataFrame` takes the list."""
        if "--no_keep" in self._location:
            raise UsageError("the answers were not kept; omit no_keep, or pass output_path and log_samples")
        name = None if task is None else self[task].name
        jobs = self.job_id.split()
        return [row for job in jobs for row in read_answers(job, self._location, self._gradings.get(job), name)]

    @property
    def rows(self) -> list[dict[str, Any]]:
        """One row per task and metric. `pandas.DataFrame` takes the list."""
        return [
            {"task": task.name, "metric": name, "model": self.model, "score": metric.value, "stderr": metric.stderr}
            for task in self.tasks.values()
            for name, metric in task.metrics.items()
        ]

    @property
    def scores(self) -> dict[str, float]:
        """Every value, under "TASK/METRIC"."""
        tasks = self.tasks.values()
        return {f"{task.name}/{name}": metric.value for task in tasks for name, metric in task.metrics.items()}


def check_job(output: Output, earlier: Sequence[dict[str, Any]] = (), location: Sequence[str] = ()) -> Output:
    """Like `Output.check`, but a job that has failed or was cancelled raises its own error.

    `earlier` are the `done` lines of the same model's other jobs, which a partial result includes.
    """
    states = [event["state"] for event in output.events("done")]
    for state, kind in (("failed", JobFailedError), ("cancelled", JobCancelledError)):
        if state in states and output.exit_code == kind.exit_code:
            error = kind(output.failure)
            error.partial = read_partial([*earlier, *output.events("done")], output.warnings[:-1], location)
            raise error
    return output.check()


def read_result(lines: Sequence[dict[str, Any]], warnings: Iterable[str], location: Sequence[str] = ()) -> Result:
    """Joins the `done` lines of one model's jobs."""
    if not lines or any("table" not in line for line in lines):
        raise UnsupportedError("the program 'muster' returned no table; the Python API needs muster 0.3.0 or newer")
    raw = functools.reduce(_merge, (line["results"] for line in lines))
    about = [line["results"]["muster"] for line in lines]
    return Result(
        model=raw["model_name"],
        job_id=job_id(job for entry in about for job in entry.get("jobs", [entry])),
        tasks={name: _read_task(raw, name) for name in raw["results"]},
        notes=tuple(dict.fromkeys(note for line in lines for note in line["notes"])),
        warnings=tuple(dict.fromkeys(warnings)),
        table="\n".join(line["table"] for line in lines).rstrip("\n"),
        raw=raw,
        _location=location,
        _gradings={job_id([one]): _grading(one) for one in about if "jobs" not in one},
    )


def read_partial(
    lines: Sequence[dict[str, Any]], warnings: Iterable[str], location: Sequence[str] = ()
) -> Result | None:
    """Like `read_result`, if some of the jobs failed. Returns None if no task was scored."""
    scored = [line.get("partial", line) for line in lines if "partial" in line or "table" in line]
    return read_result(scored, warnings, location) if scored else None


def job_id(jobs: Iterable[dict[str, Any]]) -> str:
    """JOB.RUN for each job, separated by spaces. Built-in tasks and benchmark files run as separate jobs."""
    return " ".join(f"{job['job']}.{job['run']}" for job in jobs)


def _grading(about: dict[str, Any]) -> str:
    return next((grading["scorer"] for grading in about.get("grading", {}).values()), "default")


def _merge(first: Any, second: Any) -> Any:
    if not (isinstance(first, dict) and isinstance(second, dict)):
        return second if first is None else first
    return {key: _merge(first.get(key), second.get(key)) for key in first | second}


def _leaves(raw: dict[str, Any], name: str) -> list[str]:
    return [leaf for child in raw["group_subtasks"].get(name, ()) for leaf in _leaves(raw, child)] or [name]


def _read_incomplete(entry: dict[str, Any]) -> Incomplete:
    metrics = {f"{one['metric']},{one['filter']}".removesuffix(",none"): one for one in entry["metrics"]}
    return Incomplete(
        failed_items=entry["failed_items"],
        cause=entry["cause"],
        values={name: one["value"] for name, one in metrics.items()},
        ranges={name: (one["range"]["low"], one["range"]["high"]) for name, one in metrics.items() if one["range"]},
    )


def _read_groups(column: dict[str, Any]) -> dict[str, GroupScore]:
    return {
        one["value"]: GroupScore(
            metric=column["metric"],
            value=one["score"],
            stderr=one["stderr"],
            interval=None if None in (one["low"], one["high"]) else (one["low"], one["high"]),
            items=one["n"],
            ungraded=one["ungraded"],
        )
        for one in column["values"]
    }


def _read_task(raw: dict[str, Any], name: str) -> TaskResult:
    entry, leaves = raw["results"][name], _leaves(raw, name)
    directions = {metric: higher for leaf in leaves for metric, higher in raw["higher_is_better"][leaf].items()}
    metrics = {}
    for key, value in entry.items():
        metric, _, filter_name = key.partition(",")
        if filter_name and metric in directions:
            stderr = entry.get(f"{metric}_stderr,{filter_name}")
            metrics[key.removesuffix(",none")] = Metric(
                value=float("nan" if value is None else value),
                stderr=stderr if isinstance(stderr, int | float) else None,
                higher_is_better=directions[metric],
            )
    shots = {raw["n-shot"][leaf] for leaf in leaves}
    partial = raw["muster"].get("partial", {"incomplete": [], "provisional": []})

    def total(key: str) -> int:
        return sum(raw["muster"].get(key, {}).get(leaf, 0) for leaf in leaves)

    misses = [counts for leaf in leaves if (counts := raw["muster"].get("misses", {}).get(leaf))]
    causes = dict.fromkeys(cause for counts in misses for cause in counts)
    return TaskResult(
        name=name,
        metrics=metrics,
        items=sum(raw["n-samples"][leaf]["effective"] for leaf in leaves),
        num_fewshot=shots.pop() if len(shots) == 1 else None,
        votes=min(raw["muster"]["votes"][leaf]["least"] for leaf in leaves),
        subtasks=tuple(raw["group_subtasks"].get(name, ())),
        note=raw["muster"]["task_notes"].get(name, ""),
        samples=total("samples"),
        cut_texts=total("cut_texts"),
        unfinished_thinking=total("unfinished_thinking"),
        reported=total("reported") > 0,
        incomplete=next((_read_incomplete(one) for one in partial["incomplete"] if one["task"] == name), None),
        groups={column: _read_groups(one) for column, one in raw["muster"].get("group_by", {}).get(name, {}).items()},
        provisional=not set(leaves).isdisjoint(partial["provisional"]),
        misses={cause: sum(counts.get(cause, 0) for counts in misses) for cause in causes},
    )
