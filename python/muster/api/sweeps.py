"""Runs several models or variants of a setting, and ranks them."""

import os
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Unpack

from muster.api.errors import UnsupportedError, UsageError
from muster.api.html_table import html_table
from muster.api.options import RunOptions, StrPath, Tasks, sweep_arguments
from muster.api.program import Event, call
from muster.api.questions import Questions, with_questions
from muster.api.results import check_job, read_result


@dataclass(frozen=True)
class Ranking:
    """The result of a sweep. It prints as the table of `muster run`.

    `rows` has a dictionary for each task and run, in the table's order, and `pandas.DataFrame` takes the list. `runs`
    has the `model`, `variant` and `job` of each run, in the order of submission, even if its questions have no score.
    `notes` has the runs' own warnings, such as a setting that a server refused. `means` has a row for each run if
    several tasks can be averaged, and `verdict` is the text with which `muster run` ends.
    """

    rows: list[dict[str, Any]]
    runs: list[dict[str, Any]]
    warnings: tuple[str, ...]
    table: str = field(repr=False)
    notes: tuple[str, ...] = ()
    means: list[dict[str, Any]] = field(default_factory=list)
    verdict: str = ""

    def __str__(self) -> str:
        return f"{self.table}\n\n{self.verdict}".rstrip()

    def _repr_html_(self) -> str:
        keys = ["task", "model", "variant", "score", "difference", "low", "high"]
        if any("kl" in row for row in self.rows):
            keys += ["bytes", "kl", "kl_low", "kl_high", "kl_is_lower_bound", "same_top_token"]
        rows = ([row.get(key) for key in keys] for row in self.rows + self.means)
        return html_table(self.verdict, map(str.capitalize, keys), rows, self.notes)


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
    with with_questions(tasks, questions) as named:
        output = check_job(call("run", sweep_arguments(models, named, vary or {}, options), quiet))
    if summaries := output.events("summary"):
        return read_ranking(summaries[0], output.warnings)
    if isinstance(models, str | os.PathLike):
        raise UsageError("there is nothing to rank; give vary or a list of models")
    alone = read_result(output.events("done"), output.warnings)
    runs = [{"model": alone.model, "variant": {}, "job": alone.job_id}]
    return Ranking(alone.rows, runs, alone.warnings, alone.table, alone.notes)


def read_ranking(line: Event, warnings: Iterable[str]) -> Ranking:
    """Reads the `summary` line of --json."""
    summary = line.get("summary", {})  # An older program prints only the ranking.
    if ranking := line.get("ranking"):
        rows = [
            {"task": task["task"], "metric": task["metric"], **row, "job": _job_id(row)}
            for task in ranking["tasks"]
            for row in task["models"]
        ]
    elif summary:
        rows = [row for task in summary["tasks"] for row in _summary_rows(task, summary["models"])]
    else:
        raise UnsupportedError("the program 'muster' is too old to rank these models")
    runs = [{"model": run["model"], "variant": run.get("variant", {}), "job": _job_id(run)} for run in line["models"]]
    return Ranking(
        rows,
        runs,
        warnings=tuple(warnings),
        table=line["table"].rstrip("\n"),
        notes=tuple(ranking.get("run_notes", ()) if ranking else summary["warnings"]),
        means=_summary_rows(summary["mean"], summary["models"]) if "mean" in summary else [],
        verdict=read_verdict(line),
    )


def read_verdict(line: Event) -> str:
    return "\n".join(sentence["text"] for sentence in line.get("summary", {}).get("verdicts", ()))


def _summary_rows(task: Event, models: Sequence[Event]) -> list[dict[str, Any]]:
    rows: list[dict[str, Any]] = []
    for model, cell in zip(models, task["cells"], strict=True):
        change = cell.get("change", {})
        row = {"task": task["task"], "metric": task["metric"], "model": model["model"], "variant": model["variant"]}
        row |= {"score": cell["score"], "difference": change.get("difference")}
        row |= {end: change.get("interval", {}).get(end) for end in ("low", "high")}
        rows.append(row | {"trend": change.get("trend"), "is_baseline": not rows, "job": cell.get("run")})
    return rows


def _job_id(run: Mapping[str, Any]) -> str:
    return f"{run['job']}.{run['run']}"
