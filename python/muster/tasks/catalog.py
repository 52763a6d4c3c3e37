"""Finds lm-eval's tasks by name, and expands groups and tags with or without loading the tasks."""

import difflib
import fnmatch
import os
import types
from collections.abc import Callable
from pathlib import Path
from typing import Any

from lm_eval.api.task import ConfigurableTask

from muster import lm_eval_adapter
from muster.chat.tasks import CHAT_TASKS, with_data_set
from muster.own_task_index import OwnIndex
from muster.tasks.errors import Code, TaskError, failures_of
from muster.tasks.index_cache import stock_index
from muster.tasks.request import Request

_MAX_TASKS, _MAX_GROUPS = 4096, 1024  # As in src/wire/job_limits.h.


class PlannedTask(ConfigurableTask):  # type: ignore[misc]
    """A task's settings, without its data and code. A `!function` is the string FOLDER/MODULE.FUNCTION."""

    def __init__(self, config: dict[str, Any]) -> None:
        self.settings = config

    @property
    def config(self) -> Any:
        return types.SimpleNamespace(task=self.task_name)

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
        self._stock = stock_index()
        self._index = dict(self._stock)
        self._own: OwnIndex | None = None
        if request.include_path:
            if request.stock_only:
                raise TaskError(Code.UNSUPPORTED, "a coordinator runs only lm-eval's own tasks", needs_client=True)
            if not os.path.isdir(request.include_path):
                raise TaskError(Code.NOT_FOUND, f"--include_path {request.include_path}: no such directory")
            self._own = OwnIndex(Path(request.include_path))
            self._index.update(self._own.entries)
        if request.metadata and request.stock_only:
            raise TaskError(Code.UNSUPPORTED, "a coordinator does not read --metadata", needs_client=True)
        # lm-eval passes the model's arguments to tasks that build their documents with its tokenizer.
        metadata = {} if request.stock_only else {"pretrained": request.tokenizer.name} | request.metadata
        # They stay out of the index, so that a pattern selects what it selects in lm-eval.
        chat_entries = {name: lm_eval_adapter.IndexEntry("TASK", str(file), []) for name, file in CHAT_TASKS.items()}
        self._loader = lm_eval_adapter.TaskLoader(chat_entries | self._index, metadata, self._check_file)

    def names(self) -> dict[str, list[str]]:
        kinds = {"tasks": ("TASK", "PY_TASK"), "groups": ("GROUP",), "tags": ("TAG",)}
        return {key: sorted(name for name, e in self._index.items() if e.kind in kinds[key]) for key in kinds}

    def plan(self) -> Any:
        """The tasks are PlannedTasks. No code of a task runs."""
        planned: dict[str, PlannedTask] = {}

        def add(config: dict[str, Any]) -> PlannedTask:
            config = with_data_set(config, self._read_stock)
            # lm-eval takes a group's unknown member for a task that the group defines itself.
            group, _, member = config["task"].rpartition("::")
            if group and not (config.get("dataset_path") or config.get("custom_dataset")):
                raise TaskError(
                    Code.NOT_FOUND, f"group {group} has the unknown task '{member}'; {self._advice(member)}"
                )
            task = planned.setdefault(config["task"], PlannedTask(config))
            if task.settings != config:
                raise TaskError(Code.INVALID, f"task {task.task_name} is selected twice with different settings")
            if len(planned) > _MAX_TASKS:
                raise TaskError(Code.INVALID, f"--tasks selects more than {_MAX_TASKS} tasks; split them into jobs")
            return task

        plan = self._loader.plan(self._matches(), add)
        if len(plan["groups"]) > _MAX_GROUPS:
            raise TaskError(Code.INVALID, f"--tasks selects more than {_MAX_GROUPS} groups; split them into jobs")
        return plan

    def notes(self, plan: Any) -> dict[str, list[str]]:
        """By task, on the files of --include_path that are not used."""
        on_errors = self._own.note_on_errors() if self._own else ""
        notes = {name: [on_errors] for name in plan["tasks"]}
        if self._own:
            for name in (*plan["tasks"], *plan["groups"]):
                note = self._own.note_on(name)
                for task in self._tasks_of(name, plan):
                    notes[task].append(note)
        return {name: list(filter(None, own)) for name, own in notes.items()}

    def shots(self, plan: Any) -> dict[str, int]:
        """The request's `task_fewshot` by task. Of several names for a task, the one with the fewest tasks wins."""
        named = self._request.task_fewshot
        covered = {word: self._tasks_of(word, plan) for word in sorted(named)}
        shots: dict[str, int] = {}
        for word in sorted(covered, key=lambda word: (len(covered[word]), word not in plan["tasks"])):
            if covered[word].isdisjoint(plan["tasks"]):
                message = f"--num_fewshot names '{word}', which --tasks does not select; correct or remove the name"
                raise TaskError(Code.INVALID, message)
            shots = dict.fromkeys(covered[word], named[word]) | shots
        return shots

    def load(self, adjust: Callable[[dict[str, Any]], dict[str, Any]], skipped: list[PlannedTask]) -> Any:
        """Runs the tasks' code and reads their data. `adjust` can change the settings of each task."""
        return self._loader.load(
            self._matches(),
            create=lambda settings: ConfigurableTask(config=adjust(with_data_set(settings, self._read_stock))),
            around=lambda name: failures_of(f"task {name}"),
            skipped={task.task_name: task for task in skipped},
        )

    def _read_stock(self, name: str) -> dict[str, Any]:
        return lm_eval_adapter.read_settings(str(self._stock[name].file))

    def _check_file(self, file: str) -> None:
        if self._own and (error := self._own.error_of(file)):
            raise TaskError(Code.NOT_FOUND, error)

    def _tasks_of(self, word: str, plan: Any) -> set[str]:
        if word in plan["tasks"]:
            return {word}
        if word in plan["groups"]:
            return {task.task_name for task in plan["groups"][word].get_all_tasks()}
        names: set[str] = set()
        for name in self._named_by(word):
            is_task = name not in self._index or self._index[name].kind in ("TASK", "PY_TASK")
            names |= {name} if is_task else set(self._loader.plan([name], PlannedTask)["tasks"])
        return names

    def _named_by(self, pattern: str) -> list[str]:
        """A name may differ in letter case, if that leaves no choice."""
        if pattern in self._index or pattern in CHAT_TASKS:
            return [pattern]
        if matches := sorted(fnmatch.filter(self._index, pattern)):
            return matches
        if self._own and self._own.first_error():  # The name may be that of a file which does not load.
            return []
        similar = [name for name in self._index if name.lower() == pattern.lower()]
        return similar if len(similar) == 1 else []

    def _matches(self) -> list[str]:
        """Only names of the index, because lm-eval would open any other as a path."""
        if not self._request.tasks:
            raise TaskError(Code.INVALID, "no task was given")
        names = []
        for pattern in self._request.tasks:
            found = self._named_by(pattern)
            if not found:
                raise TaskError(Code.NOT_FOUND, f"unknown task '{pattern[:200]}'; {self._advice(pattern)}")
            names += found
        return list(dict.fromkeys(names))

    def _advice(self, name: str) -> str:
        if self._own and (problem := self._own.note_on(name) or self._own.first_error()):
            return problem
        if name.endswith(".yaml"):
            return "pass the file's folder as --include_path, and the task's name as --tasks"
        known = {other.lower(): other for other in (*self._index, *CHAT_TASKS)}
        similar = difflib.get_close_matches(name[:200].lower(), known, n=1)
        return f"did you mean {known[similar[0]]}?" if similar else "'muster ls WORD' searches the tasks"
