"""Finds lm-eval's tasks by name, and expands groups and tags with or without loading the tasks."""

import difflib
import fnmatch
import os
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest import mock

from lm_eval.api.task import ConfigurableTask
from lm_eval.tasks import TaskManager, _factory
from lm_eval.tasks._index import Kind, TaskIndex
from lm_eval.tasks._yaml_loader import load_yaml

from lm_eval_muster.items import MAX_TASKS
from muster.tasks.errors import Code, TaskError, failures_of
from muster.tasks.index_cache import stock_index
from muster.tasks.request import Request


class PlannedTask(ConfigurableTask):  # type: ignore[misc]
    """A task's settings, without its data and code. A `!function` is the string FOLDER/MODULE.FUNCTION."""

    def __init__(self, config: dict[str, Any]) -> None:
        self.settings = config

    @property
    def task_name(self) -> str:
        return str(self.settings["task"])

    @property
    def kinds(self) -> list[str]:
        """The kinds of requests that the task may make."""
        if "python_class" in self.settings:
            return ["loglikelihood", "generate_until"]
        output_type = self.settings.get("output_type", "generate_until")
        return ["loglikelihood" if output_type == "multiple_choice" else output_type]


class Catalog:
    """`plan` and `load` return what lm-eval's TaskManager.load returns."""

    def __init__(self, request: Request) -> None:
        self._request = request
        # lm-eval passes the model's arguments to tasks that build their documents with its tokenizer.
        metadata = {} if request.stock_only else {"pretrained": request.tokenizer.name}
        self._manager = TaskManager(include_defaults=False, metadata=metadata)
        self._manager._check_duplicates = lambda built: None  # `plan` allows a task twice if its settings are equal.
        self._index = self._manager.task_index
        self._index.update(stock_index())
        if request.include_path:
            if request.stock_only:
                raise TaskError(Code.UNSUPPORTED, "a coordinator runs only lm-eval's own tasks", needs_client=True)
            if not os.path.isdir(request.include_path):
                raise TaskError(Code.NOT_FOUND, f"--include_path {request.include_path}: no such directory")
            self._index.update(TaskIndex.build([Path(request.include_path)]))

    def names(self) -> dict[str, list[str]]:
        kinds = {"tasks": (Kind.TASK, Kind.PY_TASK), "groups": (Kind.GROUP,), "tags": (Kind.TAG,)}
        return {key: sorted(name for name, e in self._index.items() if e.kind in kinds[key]) for key in kinds}

    def plan(self) -> Any:
        """The tasks are PlannedTasks. No code of a task runs."""
        planned: dict[str, PlannedTask] = {}

        def add(config: dict[str, Any]) -> PlannedTask:
            task = planned.setdefault(config["task"], PlannedTask(config))
            if task.settings != config:
                raise TaskError(Code.INVALID, f"task {task.task_name} is selected twice with different settings")
            if len(planned) > MAX_TASKS:
                raise TaskError(Code.INVALID, f"--tasks selects more than {MAX_TASKS} tasks; split them into jobs")
            return task

        with mock.patch.multiple(_factory, ConfigurableTask=add, load_yaml=_read_settings):
            return self._manager.load(self._matches())

    def load(self, adjust: Callable[[dict[str, Any]], dict[str, Any]]) -> Any:
        """Runs the tasks' code and reads their data. `adjust` can change the settings of each task."""
        build_task = self._manager._factory._build_task

        def build_or_explain(entry: Any, overrides: object) -> Any:
            with failures_of(f"task {entry.name}"):
                return build_task(entry, overrides)

        with (
            mock.patch.object(self._manager._factory, "_build_task", build_or_explain),
            mock.patch.object(_factory, "ConfigurableTask", lambda config: ConfigurableTask(config=adjust(config))),
        ):
            return self._manager.load(self._matches())

    def _matches(self) -> list[str]:
        """Only names of the index, because lm-eval would open any other as a path."""
        if not self._request.tasks:
            raise TaskError(Code.INVALID, "no task was given")
        names = []
        for pattern in self._request.tasks:
            found = [pattern] if pattern in self._index else sorted(fnmatch.filter(self._index, pattern))
            if not found:
                raise TaskError(Code.NOT_FOUND, f"unknown task '{pattern[:200]}'; {self._advice(pattern)}")
            names += found
        return list(dict.fromkeys(names))

    def _advice(self, name: str) -> str:
        for path in sorted(Path(self._request.include_path).rglob("*.yaml")) if self._request.include_path else ():
            try:
                _read_settings(path)
            except Exception as error:  # lm-eval skips such a file silently.
                return f"{path} was skipped: {error}"
        if name.endswith(".yaml"):
            return "pass the file's folder as --include_path, and the task's name as --tasks"
        similar = difflib.get_close_matches(name[:200], self._index, n=1)
        return f"did you mean {similar[0]}?" if similar else "see 'muster ls tasks'"


def _read_settings(path: Path, **_: object) -> dict[str, Any]:
    """Renames the key `class`, whose value lm-eval would call."""
    settings = load_yaml(path, resolve_func=False)
    return {"python_class" if key == "class" else key: value for key, value in settings.items()}
