"""Observes lm-eval's evaluations, and builds each job's input of `muster report`."""

import functools
import inspect
import sys
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from lm_eval_muster.items import pool_task_name
from lm_eval_muster.scores import Entry, Results, build_report, task_scores


@dataclass(frozen=True)
class Evaluation:
    """One call of lm_eval.evaluate. `settings` has keys of the report's `settings`."""

    tasks: Mapping[str, Any]
    groups: list[Any]
    settings: dict[str, Any]

    def report(self, results: Results, documents: Mapping[str, set[int]], seed: int) -> Entry | None:
        """`documents` has a job's doc_ids by task. None if its tasks have no metrics."""
        tasks = [task_scores(task, [results]) for name, task in self.tasks.items() if pool_task_name(name) in documents]
        report = build_report(tasks, self.groups)
        for task in tasks:
            if task["output_type"] == "generate_until":
                task["definition"] += f" seed {seed}"  # The job's settings lack it.
            own = [sample for sample in task["samples"] if sample["doc_id"] in documents[task["task"]]]
            if len(own) < len(task["samples"]):
                task["note"] = f"the metrics cover {len(task['samples'])} documents, of which this job has {len(own)}"
                task["metrics"] = [metric | {"is_mean": False} for metric in task["metrics"]]
                task["samples"] = own
        return report if any(task["metrics"] for task in tasks) else None


@functools.cache
def observe_evaluations(model_class: type[Any]) -> None:
    """Makes lm-eval call the methods `begin` and `report` of such models. It has no hook for this."""
    from lm_eval import evaluator

    evaluate = evaluator.evaluate

    @functools.wraps(evaluate)
    def observed(*args: Any, **kwargs: Any) -> Any:
        arguments = inspect.signature(evaluate).bind(*args, **kwargs).arguments
        model = getattr(arguments["lm"], "lm", arguments["lm"])  # --use_cache wraps the model.
        if not isinstance(model, model_class):
            return evaluate(*args, **kwargs)
        # simple_evaluate merges --gen_kwargs into the tasks and does not pass it on.
        evaluation = _describe(arguments, sys._getframe(1).f_locals.get("gen_kwargs"))
        model.begin(evaluation)
        if results := evaluate(**arguments | {"log_samples": True}):
            model.report(evaluation, results)
            if not arguments.get("log_samples", True):
                del results["samples"]
        return results

    evaluator.evaluate = observed


def _describe(arguments: dict[str, Any], gen_kwargs: object) -> Evaluation:
    from lm_eval.evaluator_utils import _handle_back_comp

    loaded = arguments["task_dict"]
    groups, tasks = (loaded.get("groups", {}), loaded["tasks"]) if "tasks" in loaded else _handle_back_comp(loaded)
    is_chat = bool(arguments.get("apply_chat_template"))
    settings = {
        "apply_chat_template": is_chat,
        "system_instruction": arguments.get("system_instruction"),
        "fewshot_as_multiturn": is_chat and bool(arguments.get("fewshot_as_multiturn")),
        "gen_kwargs": gen_kwargs if isinstance(gen_kwargs, dict) else None,
    }
    return Evaluation(tasks, list(groups.values()), settings)
