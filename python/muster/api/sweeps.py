"""Runs several models or variants of a setting, and ranks them."""

import os
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Unpack

from muster.api.answers import Row, read_answers, with_columns
from muster.api.errors import UsageError
from muster.api.html_table import html_table
from muster.api.options import RunOptions, StrPath, Tasks, location_of, sweep_arguments
from muster.api.program import Event, call
from muster.api.questions import Questions, with_questions
from muster.api.results import check_job, read_result
from muster.api.summary import group_lines, group_rows, read_verdict, score_rows


@dataclass(frozen=True)
class Ranking:
    """The result of a sweep. It prints as the table of `muster run`, followed by the `verdict`.

    `rows` has a dictionary for each task and run, in the table's order, and `pandas.DataFrame` takes the list. Its keys
    are `task`, `metric`, `model`, `variant`, `job`, `score`, `difference`, `low`, `high` and `is_baseline`. Variants
    and quantized models add the keys of `ranked_run` in docs/schemas/sweep_summary.json, and other models add `trend`.

    `means` has such a row for each run if several tasks can be averaged. `groups` has one for each value of `group_by`
    and each run, with `column`, `value` and `questions` in place of `job`.

    `runs` has the `model`, `variant` and `job` of each run, in the order of submission, even if its questions have no
    score. `notes` has the runs' own warnings, such as a setting that a server refused.
    """

    rows: list[dict[str, Any]]
    runs: list[dict[str, Any]]
    warnings: tuple[str, ...]
    table: str = field(repr=False)
    notes: tuple[str, ...] = ()
    means: list[dict[str, Any]] = field(default_factory=list)
    verdict: str = ""
    groups: list[dict[str, Any]] = field(default_factory=list, repr=False)
    _group_lines: Sequence[str] = field(default=(), repr=False, compare=False)
    _jobs: Sequence[Event] = field(default=(), repr=False, compare=False)  # As in `runs`, for all jobs of each.
    _location: Sequence[str] = field(default=(), repr=False, compare=False)  # The flags that find them again.

    def __str__(self) -> str:
        return "\n\n".join(filter(None, [self.table, "\n".join(self._group_lines), self.verdict]))

    def answers(self, task: str | None = None) -> list[Row]:
        """Fetches one row per answer of every run, as `Result.answers` does, with its `model` and `variant`."""
        if "--no_keep" in self._location:
            raise UsageError("the answers were not kept; omit no_keep, or pass output_path and log_samples")
        rows = [
            with_columns({"model": run["model"], "variant": run["variant"]}, row)
            for run in self._jobs
            for row in read_answers(run["job"], self._location, None, task)
        ]
        if task is not None and not rows:
            raise KeyError(f"no run has answers to a task {task}")
        return rows

    def _repr_html_(self) -> str:
        keys = ["task", "model", "variant", "score", "difference", "low", "high"]
        if any("kl" in row for row in self.rows):
            keys += ["bytes", "kl", "kl_low", "kl_high", "kl_is_lower_bound", "same_top_token"]
        rows = ([row.get(key) for key in keys] for row in self.rows + self.means)
        return html_table(self.verdict, map(str.capitalize, keys), rows, [*self._group_lines, *self.notes])


def sweep(
    models: StrPath | Sequence[StrPath],
    tasks: Tasks = None,
    *,
    vary: Mapping[str, Iterable[object]] | None = None,
    questions: Questions = None,
    quiet: bool = False,
    **options: Unpack[RunOptions],
) -> Ranking:
    """Evaluates each model with each combination of the values in `vary`, and compares them with the first.

    The keys of `vary` are "system_instruction", "prompt", "num_fewshot" and "gen_kwargs". The value None stands for the
    default. The other arguments are those of `run`.
    """
    if vary is not None and not vary:
        raise UsageError("vary is empty; give a setting and its values, such as {'num_fewshot': [0, 5]}")
    with with_questions(tasks, questions, {**options, **(vary or {})}) as named:
        output = check_job(call("run", sweep_arguments(models, named, vary or {}, options), quiet))
    if summaries := output.events("summary"):
        finished = {event["job"] for event in output.events("done") if event["state"] == "done"}
        jobs = [event for event in output.events("accepted") if event["job"] in finished]
        return read_ranking(summaries[0], output.warnings, location_of(options), jobs)
    if isinstance(models, str | os.PathLike):
        raise UsageError("there is nothing to rank; give vary or a list of models")
    alone = read_result(output.events("done"), output.warnings)
    runs = [{"model": alone.model, "variant": {}, "job": alone.job_id}]
    jobs = [runs[0] | {"job": job} for job in alone.job_id.split()]
    return Ranking(
        alone.rows, runs, alone.warnings, alone.table, alone.notes, _jobs=jobs, _location=location_of(options)
    )


def read_ranking(
    line: Event, warnings: Iterable[str], location: Sequence[str] = (), jobs: Sequence[Event] = ()
) -> Ranking:
    """Reads the `summary` line of --json. `jobs` are the `accepted` lines, because a model may have several."""
    summary = line["summary"]
    if ranking := line.get("ranking"):
        rows = [
            {"task": task["task"], "metric": task["metric"], **row, "job": _job_id(row)}
            for task in ranking["tasks"]
            for row in task["models"]
        ]
    else:
        rows = [row for task in summary["tasks"] for row in score_rows(task, summary["models"])]
    runs = list(map(_run_entry, line["models"]))
    return Ranking(
        rows,
        runs,
        warnings=tuple(warnings),
        table=line["table"].rstrip("\n"),
        notes=tuple(ranking.get("run_notes", ()) if ranking else summary["warnings"]),
        means=score_rows(summary["mean"], summary["models"]) if "mean" in summary else [],
        verdict=read_verdict(line),
        groups=group_rows(summary),
        _group_lines=group_lines(summary),
        _jobs=list(map(_run_entry, jobs)) or runs,
        _location=location,
    )


def _run_entry(run: Event) -> dict[str, Any]:
    return {"model": run["model"], "variant": run.get("variant", {}), "job": _job_id(run)}


def _job_id(run: Mapping[str, Any]) -> str:
    return f"{run['job']}.{run['run']}"
