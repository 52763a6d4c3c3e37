"""Runs several models or variants of a setting, and ranks them."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Unpack

from muster.api.errors import UsageError
from muster.api.html_table import html_table
from muster.api.options import RunOptions, StrPath, Tasks, sweep_arguments
from muster.api.program import call
from muster.api.questions import Questions, with_questions
from muster.api.results import check_job


@dataclass(frozen=True)
class Ranking:
    """The result of a sweep. It prints as the table of `muster run`.

    `rows` has a dictionary for each task and run, in the table's order, and `pandas.DataFrame` takes the list. `runs`
    has the `model`, `variant` and `job` of each run, in the order of submission, even if its questions have no score.
    `notes` has the runs' own warnings, such as a setting that a server refused.
    """

    rows: list[dict[str, Any]]
    runs: list[dict[str, Any]]
    warnings: tuple[str, ...]
    table: str = field(repr=False)
    notes: tuple[str, ...] = ()

    def __str__(self) -> str:
        return self.table

    def _repr_html_(self) -> str:
        keys = ["task", "model", "variant", "score", "difference", "low", "high"]
        if any("kl" in row for row in self.rows):
            keys += ["bytes", "kl", "kl_low", "kl_high", "kl_is_lower_bound", "same_top_token"]
        rows = ([row.get(key) for key in keys] for row in self.rows)
        return html_table("", map(str.capitalize, keys), rows, self.notes)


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
    default. Without `vary`, the later models must be quantized, or `tasks` must have "kl_divergence". The other
    arguments are those of `run`.
    """
    if vary is not None and not vary:
        raise UsageError("vary is empty; give a setting and its values, such as {'num_fewshot': [0, 5]}")
    with with_questions(tasks, questions) as named:
        output = check_job(call("run", sweep_arguments(models, named, vary or {}, options), quiet))
    summary = next(iter(output.events("summary")), None)
    if summary is None or "ranking" not in summary:
        raise UsageError("there is nothing to rank; give vary, quantized models, or two models with kl_divergence")
    rows = [
        {"task": task["task"], "metric": task["metric"], **row, "job": _job_id(row)}
        for task in summary["ranking"]["tasks"]
        for row in task["models"]
    ]
    runs = [
        {"model": run["model"], "variant": run.get("variant", {}), "job": _job_id(run)} for run in summary["models"]
    ]
    notes = tuple(summary["ranking"].get("run_notes", ()))
    return Ranking(rows, runs, tuple(output.warnings), summary["table"].rstrip("\n"), notes)


def _job_id(run: Mapping[str, Any]) -> str:
    return f"{run['job']}.{run['run']}"
