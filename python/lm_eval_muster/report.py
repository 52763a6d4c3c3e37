"""Builds each job's input of `muster report`."""

from collections.abc import Mapping
from typing import Any

from lm_eval_muster.items import pool_task_name
from lm_eval_muster.scores import Entry, Results, build_report, task_scores
from muster.lm_eval_adapter import Evaluation
from muster.option_tables import PROMPT_ARGUMENTS


def job_report(evaluation: Evaluation, results: Results, documents: Mapping[str, set[int]], seed: int) -> Entry | None:
    """`documents` has a job's doc_ids by task. None if its tasks have no metrics."""
    tasks = [
        task_scores(one, [results], evaluation.logs[name])
        for name, one in evaluation.tasks.items()
        if pool_task_name(name) in documents
    ]
    report = build_report(tasks, evaluation.groups)
    for task in tasks:
        if task["output_type"] == "generate_until":
            task["definition"] += f" seed {seed}"  # The job's settings lack it.
        own = [sample for sample in task["samples"] if sample["doc_id"] in documents[task["task"]]]
        if len(own) < len(task["samples"]):
            note = f"the metrics cover {len(task['samples'])} documents, of which this job has {len(own)}"
            task["note"] = "; ".join(filter(None, [note, task.get("note")]))
            task["metrics"] = [metric | {"is_mean": False} for metric in task["metrics"]]
            task["samples"] = own
    return report if any(task["metrics"] for task in tasks) else None


def reported_settings(arguments: Mapping[str, Any]) -> Entry:
    """The keys of a report's `settings` that come from the arguments of an Evaluation."""
    is_chat = bool(arguments.get("apply_chat_template"))
    return {name: arguments.get(name) for name in (*PROMPT_ARGUMENTS, "gen_kwargs")} | {
        "apply_chat_template": is_chat,
        "fewshot_as_multiturn": is_chat and bool(arguments.get("fewshot_as_multiturn")),
    }
