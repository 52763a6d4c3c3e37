"""The step `score`: rebuilds the tasks and computes their metrics from the pool's answers."""

from pathlib import Path
from typing import Any

from lm_eval_muster.chat import Messages
from lm_eval_muster.scores import build_report
from muster.tasks import answers, code_eval, guards, replay, tiny
from muster.tasks.errors import Code, TaskError
from muster.tasks.request import Request
from muster.tasks.selection import Selection


def score(request: Request, answers_file: Path, scratch: Path) -> dict[str, Any]:
    selection = Selection(request, scratch)
    tasks, groups = selection.build(_last_message if request.apply_chat_template else None)
    if any(code.is_stock and code.words & {"sympy", "math_verify"} for code in selection.code.values()):
        guards.restrict_sympy()
    if request.stock_only:
        guards.forbid_programs_and_connections()
    scores = {}
    for name, lines in answers.lines_by_task(answers_file):
        if name not in tasks or name in scores:
            raise TaskError(Code.FAILED, f"the answers of task {name} are unexpected")
        task, code = tasks[name], selection.code[name]
        with selection.failures_of(name):
            rounds = answers.match_rounds(name, task.instances, lines)
            if code.executes_answers and not code.uses_only_code_eval:
                readable = [str(scratch), request.include_path]
                scores[name] = replay.score_in_sandbox(task, rounds, readable, "code_eval" in code.words)
            else:
                scores[name] = replay.score_task(task, rounds)
        if note := "; ".join(filter(None, [scores[name].get("note"), *code_eval.take_notes()])):
            scores[name]["note"] = note
        if tiny.is_tiny(name):
            tiny.rename_metrics(scores[name])
    if missing := [name for name in tasks if name not in scores]:
        raise TaskError(Code.FAILED, f"task {missing[0]} has no answers")
    return build_report([scores[name] for name in tasks], groups)


def _last_message(messages: Messages, add_generation_prompt: bool = True) -> str:
    """Stands in for the chat template. Metrics do not read the prompts, so scoring needs no file of the model."""
    return messages[-1]["content"]
