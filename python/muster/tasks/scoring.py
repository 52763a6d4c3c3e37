"""The step `score`: rebuilds the tasks and computes their metrics from the pool's answers.

It reads only the scored tasks' data, and holds the requests of one task at a time. The exception is a task that may
draw random numbers: one whose source mentions them, as GPQA's does, or one of the user's own. Its documents can depend
on every other task of the job, so the step loads all tasks and builds those that may draw first, in lm-eval's order.
"""

import json
from pathlib import Path
from typing import Any

from lm_eval_muster.scores import build_report
from muster import lm_eval_adapter
from muster.chat.prompt import Messages
from muster.tasks import answers, code_eval, guards, replay, tiny
from muster.tasks.errors import Code, TaskError
from muster.tasks.request import Request
from muster.tasks.selection import Selection

_compact_json = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":")).encode


def score(request: Request, answers_file: Path, scratch: Path) -> dict[str, Any]:
    """Scores the tasks and documents that the file has. Each group aggregates those of its tasks that are there."""
    selection = Selection(request, scratch)
    offsets = answers.line_offsets(answers_file)
    if unexpected := [name for name in offsets if name not in selection.tasks]:
        raise TaskError(Code.FAILED, f"the answers of task {unexpected[0]} are unexpected")
    tasks, groups = selection.build(_last_message if request.apply_chat_template else None, offsets)
    if any(code.is_stock and code.words & {"sympy", "math_verify"} for code in selection.code.values()):
        guards.restrict_sympy()
    if request.stock_only:
        guards.forbid_programs_and_connections()
    scores = {}
    for name, task in tasks:
        code = selection.code[name]
        with selection.failures_of(name):
            lines = answers.read_lines(answers_file, offsets[name])
            answered = {line["doc_id"] for line in lines}
            lm_eval_adapter.set_requests(task, [one for one in task.instances if one.doc_id in answered])
            rounds = answers.match_rounds(name, task, lines)
            if code.executes_answers and not code.uses_only_code_eval:
                readable = [str(scratch), request.include_path]
                scores[name] = replay.score_in_sandbox(task, rounds, readable, "code_eval" in code.words)
            else:
                scores[name] = replay.score_task(task, rounds)
        if note := "; ".join(filter(None, [scores[name].get("note"), *code_eval.take_notes()])):
            scores[name]["note"] = note
        if tiny.is_tiny(name):
            tiny.rename_metrics(scores[name])
    report = build_report(list(scores.values()), groups, with_incomplete_groups=True)
    if request.sample_lines:
        for entry in report["tasks"]:
            entry["sample_lines"] = "\n".join(map(_compact_json, entry.pop("samples")))
    return report


def _last_message(messages: Messages, add_generation_prompt: bool = True) -> str:
    """Stands in for the chat template. Metrics do not read the prompts, so scoring needs no file of the model."""
    return messages[-1]["content"]
