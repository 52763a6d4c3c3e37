"""Has lm-eval score a task from finished responses.

As a program, it does so for a pickled task. That is how a task that executes generated code is scored in the sandbox.
"""

import json
import os
import sys
from pathlib import Path
from typing import Any

import dill
from lm_eval.api.model import LM
from lm_eval.evaluator import evaluate

from lm_eval_muster.scores import task_scores
from muster import lm_eval_adapter
from muster.scoring_log import ScoringLog
from muster.tasks import code_eval, sandbox
from muster.tasks.answers import Round
from muster.tasks.errors import Code, TaskError, failures_of
from muster.tasks.progress import progress

# For standard errors of metrics that are not means. lm-eval's 100,000 take minutes on one core.
_BOOTSTRAP_DRAWS = 1000
_SANDBOX_START_SECONDS = 120
_SANDBOX_SECONDS_PER_ANSWER = 10
_SANDBOX_MEMORY_BYTES = 8 << 30


class _Replay(LM):  # type: ignore[misc]
    def __init__(self, instances: list[Any], results: Round) -> None:
        super().__init__()
        self._results = {id(instance): iter(own) for instance, own in zip(instances, results, strict=True)}

    def _answer(self, requests: list[Any]) -> list[Any]:
        return [next(self._results[id(request)]) for request in requests]

    loglikelihood = loglikelihood_rolling = generate_until = _answer


def score_task(task: Any, rounds: list[Round]) -> dict[str, Any]:
    """The task's entry in a report. Its requests must have been built."""
    task.process_results = progress.watch(task.process_results)

    def evaluate_round(results: Round) -> Any:
        lm_eval_adapter.keep_requests(task)
        return evaluate(
            lm=_Replay(task.instances, results),
            task_dict={"tasks": {task.config.task: task}},
            bootstrap_iters=_BOOTSTRAP_DRAWS if len(rounds) == 1 else 0,
            confirm_run_unsafe_code=True,
        )

    log = ScoringLog(task, with_comparisons=len(rounds) > 1, code_eval=code_eval.METRIC)
    with log.recording():
        evaluated = [evaluate_round(results) for results in rounds]
    return task_scores(task, evaluated, log)


def score_in_sandbox(task: Any, rounds: list[Round], readable: list[str], uses_code_eval: bool) -> Any:
    """Like `score_task`. `readable` are the folders with the task's code and processed data."""
    name, source = task.config.task, os.path.abspath(task.config.metadata.get("config_source", "inline"))
    data = [file["filename"] for split in task.dataset.values() for file in getattr(split, "cache_files", ())]
    seconds = _SANDBOX_START_SECONDS + _SANDBOX_SECONDS_PER_ANSWER * len(rounds) * sum(map(len, rounds[0]))
    outcome = sandbox.run_python(
        ["-P", "-m", __name__],
        dill.dumps((name, source, uses_code_eval)) + dill.dumps((task, rounds)),
        sandbox.Limits(seconds, seconds, _SANDBOX_MEMORY_BYTES),
        [*readable, *data],
    )
    try:
        reply = json.loads(outcome.output)
    except ValueError:
        raise TaskError(
            Code.FAILED, f"task {name}: the generated code {outcome.problem or 'ended the scoring'}"
        ) from None
    if "error" in reply:
        raise TaskError(Code.FAILED, str(reply["error"]))
    return reply


def _main() -> None:
    with os.fdopen(os.dup(1), "w") as output:
        os.dup2(2, 1)  # The task and the generated code may print.
        name, source, uses_code_eval = dill.load(sys.stdin.buffer)
        try:
            with failures_of(f"task {name}"):
                if uses_code_eval:
                    code_eval.install()
                if Path(source).is_file():
                    lm_eval_adapter.import_task_code(source)  # The pickle refers to it.
                reply = score_task(*dill.load(sys.stdin.buffer))
        except TaskError as error:
            reply = {"error": str(error)}
        json.dump(reply, output)


if __name__ == "__main__":
    _main()
