"""Compares two runs item by item, as `muster compare` does."""

from dataclasses import dataclass, field
from typing import Literal, Unpack

from muster.api.answers import with_columns
from muster.api.errors import UsageError
from muster.api.html_table import html_table
from muster.api.options import JobLocation, flags
from muster.api.program import call
from muster.api.results import Result, Row


@dataclass(frozen=True)
class TaskComparison:
    """`difference` is B's score minus A's on their common `items`. `p_value` is adjusted for the number of tasks.

    They are None if the task has no scores to compare, and `summary` then says why.
    """

    metric: str
    items: int
    difference: float | None
    interval: tuple[float, float] | None
    p_value: float | None
    summary: str


@dataclass(frozen=True)
class Comparison:
    """The differences between two runs, by task."""

    tasks: dict[str, TaskComparison]
    _commands: list[list[str]] = field(repr=False, compare=False)

    def __getitem__(self, task: str) -> TaskComparison:
        return self.tasks[task]

    def __str__(self) -> str:
        return "\n".join(f"{name}: {task.summary}" for name, task in self.tasks.items())

    def _repr_html_(self) -> str:
        rows = [
            (name, one.metric, one.items, one.difference, one.p_value, one.summary) for name, one in self.tasks.items()
        ]
        return html_table("", ("Task", "Metric", "Items", "B - A", "p", "Summary"), rows)

    def answers(self, show: Literal["changed", "better", "worse", "all"] = "changed") -> list[Row]:
        """One row per document, with both answers. "better" and "worse" describe run B."""
        tasks = _compared_tasks([[*command, f"--show={show}"] for command in self._commands])
        return [_pair_row(task["task"], pair) for task in tasks for pair in task["answers"]]


def compare(
    a: Result | str,
    b: Result | str,
    *,
    task: str | None = None,
    metric: str | None = None,
    grading: str | None = None,
    **location: Unpack[JobLocation],
) -> Comparison:
    """Each run is a result, a name or a job id. The leading verdict decides, unless `metric` names another."""
    results = [run for run in (a, b) if isinstance(run, Result)]
    jobs_a, jobs_b = (run.job_id.split() if isinstance(run, Result) else [run] for run in (a, b))
    if len(jobs_a) != len(jobs_b) or (task and len(jobs_a) > 1):
        raise UsageError("a run consists of several jobs; compare one id from each job_id")
    if not all(isinstance(job, str) and not job.startswith("-") for job in jobs_a + jobs_b):
        raise UsageError("muster.compare takes results, names of runs or job ids")
    where = flags(location) if location or not results else results[0]._location
    gradings = {job: scorer for result in results for job, scorer in result._gradings.items()}
    options = flags({"task": task, "metric": metric, "verdict": None if metric else "muster"})
    commands = [
        [x, y, *where, *options, *flags({"grading": grading or gradings.get(x) or gradings.get(y)})]
        for x, y in zip(jobs_a, jobs_b, strict=True)
    ]
    return Comparison({one["task"]: _task_comparison(one) for one in _compared_tasks(commands)}, commands)


def _compared_tasks(commands: list[list[str]]) -> list[Row]:
    return [task for command in commands for task in call("compare", command).check().document["tasks"]]


def _task_comparison(task: Row) -> TaskComparison:
    interval = None if task.get("low") is None else (task["low"], task["high"])
    return TaskComparison(
        task["metric"], task["common"], task.get("difference"), interval, task.get("p_adjusted"), task["sentence"]
    )


def _pair_row(task: str, pair: Row) -> Row:
    row = {"task": task, "doc_id": pair["doc_id"], "question": pair["question"], "target": pair["target"]}
    for side in "ab":
        texts = pair[side]["responses"]
        row |= {f"response_{side}": texts[0] if len(texts) == 1 else texts, f"score_{side}": pair[side]["score"]}
    return with_columns(row, pair["columns"])
