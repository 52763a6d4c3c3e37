"""Runs lm-eval with the plugin. The arguments are a folder of tasks, and those of `simple_evaluate` as JSON."""

import json
import sys
from unittest import mock

from muster.tasks import process

process.prepare()  # It hides PyTorch, which the plugin does not need and whose import takes seconds.

import lm_eval
from lm_eval.tasks import TaskManager
from lm_eval.utils import handle_non_serializable, make_table

import lm_eval_muster  # noqa: F401

manager = TaskManager(include_path=sys.argv[1], include_defaults=False)
with mock.patch("lm_eval.evaluator.add_env_info"):  # It describes the machine, and takes seconds.
    results = lm_eval.simple_evaluate("muster", task_manager=manager, **json.loads(sys.argv[2]))
print(json.dumps(results | {"table": make_table(results)}, default=handle_non_serializable))
