"""Converts lm-eval's results into a report with each document's score. See docs/internals/task-protocol.md."""

import math
import numbers
import statistics
from collections.abc import Iterable, Mapping
from typing import Any

import lm_eval
import numpy as np

from lm_eval_muster.definition import definition_hash
from lm_eval_muster.generation import pool_settings
from lm_eval_muster.items import pool_task_name
from lm_eval_muster.majority import Voting
from lm_eval_muster.programs import describe_programs
from muster import lm_eval_adapter
from muster.scoring_log import ScoringLog

# The limits of src/wire/score_limits.h.
_MAX_METRICS, _MAX_FILTERS, _MAX_ANSWER_BYTES = 64, 4, 256
_EDITION = 1  # As kMetricsEdition in src/wire/results/grades.h.
_NOT_COMPUTED = "bypass"  # The placeholder of --predict_only.
_NOT_EXTRACTED = ("[invalid]", "")
# The main metric is the first of these, or else the task's first. Built-in tasks keep theirs.
_PREFERRED = ("acc_norm,none", "acc,none", "exact_match,flexible-extract", "math_verify,none")
_BUILT_IN_MAIN = {"gsm8k": "exact_match,strict-match", "tinyGSM8k": "exact_match,strict-match", "tinyMMLU": "acc,none"}

Results = Mapping[str, Any]  # What lm_eval.evaluate returns, with the samples.
Entry = dict[str, Any]
_Sample = dict[str, Entry]  # lm-eval's records of one document in one round, by filter.


def describe_task(task: Any) -> Entry:
    return {
        "task": pool_task_name(task.config.task),
        "alias": pool_task_name(task.config.task_alias or task.config.task),
        "version": str(task.VERSION),
        "num_fewshot": task.config.num_fewshot or 0,
        "documents": len(task.eval_docs),
        "output_type": task.OUTPUT_TYPE,
    }


def task_scores(task: Any, rounds: list[Results], log: ScoringLog) -> Entry:
    """Each round is a complete evaluation of the same documents. `log` has recorded all of them."""
    name = task.config.task
    by_round = [_samples(results["samples"][name]) for results in rounds]
    samples = [sample for document in zip(*by_round, strict=True) for sample in document]
    metrics: list[Entry] = []
    columns, omitted = [], []
    for key in _metric_keys(rounds[0]["results"][name]):
        metric, _, filter_name = key.rpartition(",")
        totals = [results["results"][name] for results in rounds]
        entry = _metric(key, totals, task.higher_is_better().get(metric))
        if entry is None or len(metrics) == _MAX_METRICS:
            omitted.append(key)
            continue
        records = [sample[filter_name] for sample in samples]
        raw = [record[metric] if metric in record["metrics"] else None for record in records]
        columns.append(_document_values(raw, entry, task.aggregation().get(metric)))
        metrics.append(entry)
    _choose_main(name, metrics)
    filters = [one for one in samples[0] if _extracts(samples, one)][:_MAX_FILTERS]
    # With lm-eval's --samples, the records have other numbers than the requests, which the pool knows.
    doc_ids = sorted({instance.doc_id for instance in task.instances})
    notes = [f"no value for {', '.join(omitted)}"[:200]] if omitted else []
    extras: list[Entry] = [{} for _ in samples]
    main = next((metric for metric in metrics if metric["is_main"]), None)
    if main and task.OUTPUT_TYPE == "generate_until":
        records = [sample[main["filter"]] for sample in samples]
        extras, on_programs = describe_programs(task, log, records, main["metric"])
        notes += [*on_programs, _note_on_repeats(task)]
    if len(rounds) > 1:
        notes.append(_add_votes(Voting(task, log), samples, zip(metrics, columns, strict=True), filters, extras))
    if log.drawn_verdicts:
        notes.append(
            f"{log.drawn_verdicts} of {log.verdicts} verdicts depend on random numbers that the task draws, as in "
            "lm-eval; equal texts draw equal numbers"
        )
    return {
        **describe_task(task),
        "definition": definition_hash(task),
        "edition": _EDITION,
        **({"note": "; ".join(filter(None, notes))} if any(notes) else {}),
        "metrics": metrics,
        "filters": filters,
        "samples": [
            {
                "doc_id": doc_ids[index // len(rounds)],
                "values": [column[index] for column in columns],
                "answers": [_answer(sample[one]) for one in filters],
                **extras[index],
            }
            for index, sample in enumerate(samples)
        ],
    }


def build_report(tasks: list[Entry], groups: Iterable[Any], with_incomplete_groups: bool = False) -> Entry:
    """`tasks` come from `task_scores`. One of lm-eval's `groups` is incomplete if it has other tasks."""
    by_name = {task["task"]: task for task in tasks}
    ordered: dict[str, Any] = {}
    for group in groups:
        for one in (group, *group.get_all_groups()):  # Moving a group to the end puts it behind all its parents.
            ordered.pop(one.name, None)
            ordered[one.name] = one
    complete = [group for group in ordered.values() if all(pool_task_name(name) in by_name for name in _leaves(group))]
    listed = list(ordered.values()) if with_incomplete_groups else complete
    for group in ordered.values():
        _note_lacking_metrics(group, by_name)
    return {
        "source": f"lm-eval {lm_eval.__version__}",
        "tasks": tasks,
        "groups": [_group_scores(group, by_name) for group in listed],
    }


def _leaves(group: Any) -> list[str]:
    return [task.config.task for task in group.get_all_tasks()]


def _note_lacking_metrics(group: Any, tasks: dict[str, Entry]) -> None:
    """lm-eval only logs a warning, and leaves the task out of the group's score."""
    wanted = list(dict.fromkeys(metric.metric for metric in group.aggregate_metric_list or ()))
    note = f"it lacks {', '.join(wanted)[:100]}, which the group {pool_task_name(group.name)} aggregates"
    for name in _leaves(group) if wanted else ():
        task = tasks.get(pool_task_name(name))
        if task and note not in task.get("note", "") and not any(one["metric"] in wanted for one in task["metrics"]):
            task["note"] = "; ".join(filter(None, [task.get("note"), note]))


def _group_scores(group: Any, tasks: dict[str, Entry]) -> Entry:
    totals: dict[str, Entry] = {}
    parts: dict[str, list[Entry]] = {}
    for name in _leaves(group):
        if (task := tasks.get(pool_task_name(name))) is None:
            continue
        totals[name] = {"sample_len": len({sample["doc_id"] for sample in task["samples"]})}
        for metric in task["metrics"]:
            stderr = "N/A" if metric["stderr"] is None else metric["stderr"]
            totals[name] |= {_key(metric): metric["value"], _stderr_key(_key(metric)): stderr}
            parts.setdefault(_key(metric), []).append(metric)
    total = group.aggregate(totals)
    metrics = [
        entry | {"is_mean": all(part["is_mean"] for part in parts[key])}
        for key in _metric_keys(total)[:_MAX_METRICS]
        if (entry := _metric(key, [total], parts[key][0]["higher_is_better"]))
    ]
    _choose_main(group.name, metrics)
    return {
        "group": pool_task_name(group.name),
        "alias": pool_task_name(group.alias or group.name),
        "version": group.version,
        "children": [pool_task_name(name) for name in group.child_names],
        "aggregates": bool(group.aggregate_metric_list),
        "weight_by_size": all(metric.weight_by_size for metric in group.aggregate_metric_list or ()),
        "metrics": metrics,
    }


def _samples(records: list[Entry]) -> list[_Sample]:
    documents: dict[int, _Sample] = {}
    for record in records:
        documents.setdefault(record["doc_id"], {})[record["filter"]] = record
    return list(documents.values())


def _metric_keys(total: Entry) -> list[str]:
    return [key for key in total if "," in key and "_stderr," not in key and not key.startswith(f"{_NOT_COMPUTED},")]


def _key(metric: Entry) -> str:
    return f"{metric['metric']},{metric['filter']}"


def _stderr_key(key: str) -> str:
    return "_stderr,".join(key.rsplit(",", 1))


def _metric(key: str, totals: list[Entry], higher_is_better: object) -> Entry | None:
    """`totals` has one entry per round. None if the metric is no finite number."""
    if (value := _mean([total.get(key) for total in totals])) is None:
        return None
    metric, _, filter_name = key.rpartition(",")
    return {
        "metric": metric,
        "filter": filter_name,
        "value": value,
        "stderr": _finite(totals[0].get(_stderr_key(key))) if len(totals) == 1 else None,
        "higher_is_better": higher_is_better is not False,
        "is_mean": False,
        "is_main": False,
    }


def _document_values(raw: list[Any], metric: Entry, aggregation: Any) -> list[float | None]:
    """One number per sample. Sets the metric's `is_mean`."""
    aggregated_by = getattr(aggregation, "__name__", "")
    if aggregated_by in ("weighted_perplexity", "bits_per_byte"):  # Pairs of a log-likelihood and a length.
        return [value and _finite(value[0]) for value in raw]
    if all(isinstance(value, list) for value in raw):
        # A list holds either partial scores, or the input of a metric such as F1.
        is_partial = _is_close(_mean([part for value in raw for part in value]), metric["value"])
        return [_mean(value) if is_partial else None for value in raw]
    # A median can equal the mean by chance.
    metric["is_mean"] = aggregated_by != "median" and _is_close(_mean(raw), metric["value"])
    return [_finite(value) for value in raw]


def _choose_main(name: str, metrics: list[Entry]) -> None:
    preferred = [metric for key in (_BUILT_IN_MAIN.get(name), *_PREFERRED) for metric in metrics if _key(metric) == key]
    # RULER's metrics are lengths, and it reports -1 for its default length if that was not run.
    measured = [metric for metric in metrics if not (metric["metric"].isdecimal() and metric["value"] == -1)]
    for metric in (preferred or measured or metrics)[:1]:
        metric["is_main"] = True


def _extracts(samples: list[_Sample], filter_name: str) -> bool:
    """lm-eval's default filter is named `none`, but a task can give that name to its own."""
    pairs = ((sample[filter_name]["filtered_resps"][0], sample[filter_name]["resps"][0][0]) for sample in samples)
    return any(isinstance(after, str) and (filter_name != "none" or after != before) for after, before in pairs)


def _answer(record: Entry) -> str | None:
    text = record["filtered_resps"][0]
    if not isinstance(text, str) or text in _NOT_EXTRACTED:
        return None
    return text.encode(errors="replace")[:_MAX_ANSWER_BYTES].decode(errors="ignore")


def _add_votes(
    voting: Voting,
    samples: list[_Sample],
    columns: Iterable[tuple[Entry, list[float | None]]],
    filters: list[str],
    extras: list[Entry],
) -> str:
    """Adds `votes` to each sample's entry of `extras`, and returns a note."""
    for metric, values in columns:
        records, votes = [sample[metric["filter"]] for sample in samples], None
        if metric["is_mean"] and metric["higher_is_better"] and set(values) <= {0, 1}:
            votes = voting.votes(metric["metric"], records, metric["filter"] in filters, metric["is_main"])
        for index, extra in enumerate(extras):
            extra.setdefault("votes", []).append(votes[index] if votes else None)
    if not voting.unknown:
        return ""
    return (
        f"the task does not reveal its answers, so the maj@K of {', '.join(dict.fromkeys(voting.unknown))} "
        "counts all wrong samples as one answer and may be too low"
    )


def _note_on_repeats(task: Any) -> str:
    """On lm-eval's own setting `repeats`, which leaves it to the task's filters to combine the texts."""
    first = task.instances[0]
    if (count := first.repeats or 1) == 1 or first.request_type != "generate_until":
        return ""
    is_sampled = pool_settings(first.args[1], first.task_name)["do_sample"]
    sampling = "--gen_kwargs do_sample=True,temperature=0.6"
    pipelines = [[step["function"] for step in one["filter"]] for one in task.config.filter_list or ()]
    if all("take_first" in steps and "majority_vote" not in steps for steps in pipelines) and (
        lm_eval_adapter.filtered_first_texts(task) == [instance.filtered_resps for instance in task.instances]
    ):
        return (
            f"the task sets repeats: {count}, but only the first text of each document is scored, as in lm-eval; "
            f"remove that setting, and use muster run --repeats {count}{'' if is_sampled else f' {sampling}'}"
        )
    return (
        "" if is_sampled else f"the task sets repeats: {count} but does not sample, so they are equal; add {sampling}"
    )


def _is_close(mean: float | None, value: float) -> bool:
    return mean is not None and math.isclose(mean, value, rel_tol=1e-9, abs_tol=1e-12)


def _mean(values: list[Any]) -> float | None:
    return statistics.fmean(values) if values and None not in map(_finite, values) else None


def _finite(value: Any) -> float | None:
    return float(value) if isinstance(value, numbers.Real | np.bool_) and math.isfinite(value) else None
