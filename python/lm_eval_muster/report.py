"""Extracts the metrics of lm-eval's results for `muster report`."""

import functools
import math
import numbers
from collections.abc import Callable, Iterator, Mapping
from typing import Any

import lm_eval

from lm_eval_muster.items import pool_task_name

_MAX_METRICS = 4096
_NOT_COMPUTED = "bypass"  # The placeholder of --predict_only.

Results = Mapping[str, Any]


@functools.cache
def after_evaluation(callback: Callable[[Any, Results], None]) -> None:
    """Makes lm-eval pass the model and the results of each evaluation to `callback`. It has no hook for this."""
    from lm_eval import evaluator

    evaluate = evaluator.evaluate

    @functools.wraps(evaluate)
    def evaluate_and_call(*args: Any, **kwargs: Any) -> Any:
        results = evaluate(*args, **kwargs)
        if results:
            model = args[0] if args else kwargs["lm"]
            callback(getattr(model, "lm", model), results)  # --use_cache wraps the model.
        return results

    evaluator.evaluate = evaluate_and_call


def build_report(results: Results, tasks: set[str]) -> dict[str, object] | None:
    """The metrics of a job's `tasks` and of the groups that contain them. None if there are none."""
    children = results.get("group_subtasks", {})

    def concerns_job(name: str) -> bool:
        return pool_task_name(name) in tasks or any(map(concerns_job, children.get(name, ())))

    metrics = [metric for name in results["results"] if concerns_job(name) for metric in _metrics(results, name)]
    return {"metrics": metrics[:_MAX_METRICS], "source": f"lm-eval {lm_eval.__version__}"} if metrics else None


def _metrics(results: Results, task: str) -> Iterator[dict[str, object]]:
    values = results["results"][task]
    for key, value in values.items():
        metric, has_filter, filter_name = key.partition(",")
        if not has_filter or metric.endswith("_stderr") or metric == _NOT_COMPUTED or _finite(value) is None:
            continue
        direction = results.get("higher_is_better", {}).get(task, {}).get(metric)
        yield {
            "task": pool_task_name(task),
            "metric": metric,
            "filter": filter_name,
            "value": _finite(value),
            "stderr": _finite(values.get(f"{metric}_stderr,{filter_name}")),
            "higher_is_better": direction if isinstance(direction, bool) else None,
        }


def _finite(value: object) -> float | None:
    return float(value) if isinstance(value, numbers.Real) and math.isfinite(value) else None
