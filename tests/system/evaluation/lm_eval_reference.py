"""Runs lm-eval with the answers of tests/support/formula_engine.py, for lm_eval_tasks_test.py.

    lm_eval_reference.py OUT RUNS

RUNS is a JSON object of names and arguments of simple_evaluate(). Each run's results and samples files go to OUT/NAME.
Start it in build/deps/datasets with the Python of build/deps/transformers."""

import inspect
import json
import os
import statistics
import sys
import types
from pathlib import Path

from muster.tasks import process

process.prepare()  # It hides PyTorch, which takes seconds to import and then to describe the machine for each run.

from lm_eval import simple_evaluate
from lm_eval.api.model import LM
from lm_eval.loggers import EvaluationTracker
from lm_eval.models.utils import postprocess_generated_text
from lm_eval.tasks import TaskManager

from tests.support import formula_engine

# Of lm_eval/tasks. Indexing all of its definitions would take longer than the runs.
FOLDERS = (
    *("arc", "gsm8k", "hellaswag", "lambada", "mmlu/default", "openbookqa", "piqa", "super_glue/boolq"),
    *("tinyBenchmarks", "truthfulqa", "wikitext", "winogrande"),
)


class FormulaModel(LM):
    def loglikelihood(self, requests):
        return [formula_engine.loglikelihood(*request.args) for request in requests]

    def loglikelihood_rolling(self, requests):
        return [formula_engine.loglikelihood("", *request.args)[0] for request in requests]

    def generate_until(self, requests):
        return [
            postprocess_generated_text(formula_engine.generated(context), settings["until"], None)
            for context, settings in (request.args for request in requests)
        ]


def main():
    out, runs = sys.argv[1], json.loads(sys.argv[2])
    # The tinyBenchmarks package downloads its parameters. With this stand-in, lm-eval reports the raw mean.
    sys.modules["tinyBenchmarks"] = types.SimpleNamespace(
        evaluate=lambda values, scenario: {scenario: {"gpirt": statistics.fmean(values)}}
    )
    definitions = Path(inspect.getfile(TaskManager)).parent
    manager = TaskManager(include_path=[definitions / folder for folder in FOLDERS], include_defaults=False)
    for name, arguments in runs.items():
        tracker = EvaluationTracker(output_path=os.path.join(out, name))
        results = simple_evaluate(FormulaModel(), task_manager=manager, evaluation_tracker=tracker, **arguments)
        samples = results.pop("samples")
        tracker.save_results_aggregated(results, samples)
        for task, lines in samples.items():
            tracker.save_results_samples(task, lines)


if __name__ == "__main__":
    main()
