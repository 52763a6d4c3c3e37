"""Reads answers.jsonl, and matches its responses with a task's rebuilt requests."""

import itertools
import json
from pathlib import Path
from typing import Any

from lm_eval_muster.generation import pool_settings
from lm_eval_muster.labels import item_labels
from muster.tasks.errors import Code, TaskError

Line = dict[str, Any]
# For each instance of a task, one result per repeat, in the form in which lm-eval's models return it.
Round = list[list[Any]]


def line_offsets(path: Path) -> dict[str, list[int]]:
    """Where the lines of each task begin."""
    offsets: dict[str, list[int]] = {}
    with path.open("rb") as file:
        for line in filter(bytes.strip, file):
            offsets.setdefault(json.loads(line)["task"], []).append(file.tell() - len(line))
    return offsets


def read_lines(path: Path, offsets: list[int]) -> list[Line]:
    lines = []
    with path.open("rb") as file:
        for offset in offsets:
            file.seek(offset)
            lines.append(json.loads(file.readline()))
    return lines


def is_sampled(instance: Any) -> bool:
    generates = instance.request_type == "generate_until"
    return bool(generates and pool_settings(instance.args[1], instance.task_name)["do_sample"])


def match_rounds(name: str, task: Any, lines: list[Line]) -> list[Round]:
    """Fails unless the lines have exactly the documents and requests of the task's instances."""
    instances = task.instances
    by_document = {instance.doc_id: instance for instance in instances}
    for line in lines:
        if line["doc_id"] not in by_document or not _is_unchanged(task, by_document[line["doc_id"]], line):
            raise _changed(name, line["doc_id"])
    counts = [_response_count(instance) for instance in instances]
    return [
        _round(name, instances, counts, lines, index) for index in range(max(len(line["rounds"]) for line in lines))
    ]


def _is_unchanged(task: Any, instance: Any, line: Line) -> bool:
    """An item has only the target of a large document, such as one that RULER generates."""
    if line.get("doc"):
        return bool(line["doc"] == json.loads(json.dumps(instance.doc, default=str)))
    return not line.get("target") or line["target"] == item_labels(task, instance, 0).get("target")


def _round(name: str, instances: list[Any], counts: list[int], lines: list[Line], index: int) -> Round:
    # In a task with several kinds of requests, only the generating items have more than one round.
    responses = ((line["doc_id"], one) for line in lines for one in line["rounds"][index % len(line["rounds"])])
    results = []
    for instance, count in zip(instances, counts, strict=True):
        own = [response for doc_id, response in itertools.islice(responses, count) if doc_id == instance.doc_id]
        if len(own) != count:
            raise _changed(name, instance.doc_id)
        results.append([_result(instance.request_type, one) for one in own] * ((instance.repeats or 1) // count))
    if surplus := next(responses, None):
        raise _changed(name, surplus[0])
    return results


def _response_count(instance: Any) -> int:
    """Repeats without sampling share one response."""
    return (instance.repeats or 1) if is_sampled(instance) else 1


def _result(kind: str, response: dict[str, Any]) -> object:
    if kind == "generate_until":
        return response["text"]
    value = float(response["loglikelihood"])
    return (value, bool(response["is_greedy"])) if kind == "loglikelihood" else value


def _changed(name: str, doc_id: int) -> TaskError:
    message = (
        f"task {name}: document {doc_id} changed after the job's requests were built; run the job again with --force"
    )
    return TaskError(Code.FAILED, message)
