"""Every use of lm-eval's private parts, and the check that the installed lm-eval has them.

The functions import lm-eval when they run, so `problem` is quick and works with any version or none. Only
lm_eval_muster_hook.py, which registers the plugin, also changes lm-eval.
"""

import contextlib
import copy
import functools
import importlib.util
import inspect
import sys
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any, NamedTuple

from muster import versions
from muster.chat.dependencies import dependencies
from muster.patching import replaced

# The definitions and calls that this file relies on, by file of lm-eval. White space does not count. The calls are
# listed because replacing a function that lm-eval no longer calls would fail silently.
_RELIED_ON = {
    "_cli/run.py": ('"--device"',),
    "api/task.py": (
        "def set_config(self, key: str, value: Any, update: bool = False)",
        "return self._instances",
        "f.apply(self._instances)",
    ),
    "evaluator.py": (
        'set_config(key="generation_kwargs", value=gen_kwargs, update=True)',
        "results = evaluate(lm=lm, task_dict=loaded,",
        "groups, eval_tasks = _handle_back_comp(",
        "task.build_all_requests(limit=",
        "task.doc_iterator(rank=",
        "task.process_results(doc, [req.filtered_resps[filter_key] for req in requests])",
    ),
    "evaluator_utils.py": ("def _handle_back_comp(",),
    "tasks/_factory.py": (
        "self._build_task(entry, overrides)",
        "ConfigurableTask(config=cfg)",
        "ConfigurableTask(config=task_cfg)",
        "load_yaml(entry.yaml_path, resolve_func=True)",
        'if "class" in cfg:',
        'cfg["metadata"]["config_source"] =',
    ),
    "tasks/_index.py": (
        "class TaskIndex:",
        "def build(paths:",
        "def _iter_yaml_files(root:",
        "TaskIndex.process_cfg(cfg, yaml_path, path_index)",
        "Entry(name=name, kind=kind, yaml_path=path, tags=",
    ),
    "tasks/_yaml_loader.py": ("def load_yaml(path: str | Path, *, resolve_func:", "_make_loader(path.parent,"),
    "tasks/manager.py": ("self._factory.build(", "self._check_duplicates(built)"),
    "utils.py": ("env.from_string(template)",),
}

Settings = dict[str, Any]  # Of one task, as in its YAML file.


def problem() -> str:
    """One line on why muster cannot use the installed lm-eval and what to install, or ""."""
    if unmet := versions.unmet(versions.PLUGIN, "lm-eval"):
        return unmet
    spec = importlib.util.find_spec("lm_eval")
    for file, excerpts in _RELIED_ON.items():
        path = Path(spec.origin).parent / file if spec and spec.origin else None
        if path:
            dependencies.add(path)
        source = "".join(path.read_text("utf-8", "replace").split()) if path and path.is_file() else ""
        if not all("".join(excerpt.split()) in source for excerpt in excerpts):
            command = f"pip install --force-reinstall --no-deps {versions.LM_EVAL}"
            return f"lm_eval/{file} differs from the supported version; run: {command}"
    return ""


class IndexEntry(NamedTuple):
    kind: str  # TASK, PY_TASK, GROUP or TAG.
    file: str | None  # A tag has none.
    tags: list[str]  # Of a tag: its tasks.


def index_folder(folder: Path) -> dict[str, IndexEntry]:
    from lm_eval.tasks._index import TaskIndex

    return _index_entries(TaskIndex.build([folder]).values())


def task_files(folder: Path) -> list[Path]:
    from lm_eval.tasks._index import TaskIndex

    return list(TaskIndex._iter_yaml_files(folder))


def index_settings(path: Path) -> Settings:
    """The file's settings for `index_files`. It raises the error for which lm-eval would skip the file."""
    from lm_eval.tasks._index import TaskIndex
    from lm_eval.tasks._yaml_loader import load_yaml

    settings: Settings = load_yaml(path, resolve_func=False)
    TaskIndex.process_cfg(settings, path, {})
    return settings


def index_files(files: Iterable[str], read: Callable[[str], Settings]) -> dict[str, IndexEntry]:
    """Like `index_folder`, but `read` supplies a file's keys `task`, `group`, `tag` and `class`."""
    from lm_eval.tasks._index import TaskIndex

    index: dict[str, Any] = {}
    for file in sorted(files):
        with contextlib.suppress(Exception):  # lm-eval also skips any file that defines no task.
            TaskIndex.process_cfg(read(file), file, index)
    return _index_entries(index.values())


def _index_entries(entries: Iterable[Any]) -> dict[str, IndexEntry]:
    return {e.name: IndexEntry(e.kind.name, e.yaml_path and str(e.yaml_path), sorted(e.tags)) for e in entries}


def caching_includes() -> contextlib.AbstractContextManager[None]:
    """Makes lm-eval parse each included file once, instead of once per task. It then detects no cycles."""
    from lm_eval.tasks import _yaml_loader

    included = functools.cache(functools.partial(_yaml_loader.load_yaml, resolve_func=False))
    make_loader = functools.cache(_yaml_loader._make_loader)
    return replaced(vars(_yaml_loader), load_yaml=lambda path, **_: included(path), _make_loader=make_loader)


def read_settings(path: Path | str) -> Settings:
    """Runs no code. A `!function` becomes FOLDER/MODULE.FUNCTION, and the key `class` becomes `python_class`."""
    from lm_eval.tasks._yaml_loader import load_yaml

    settings = load_yaml(path, resolve_func=False)
    return {"python_class" if key == "class" else key: value for key, value in settings.items()}


def import_task_code(path: str) -> None:
    """Imports the modules that a task's YAML file names."""
    from lm_eval.tasks._yaml_loader import load_yaml

    load_yaml(path, resolve_func=True)


class TaskLoader:
    """Like lm-eval's TaskManager.load, but `create` makes each task, and a task may be selected twice."""

    def __init__(self, index: Mapping[str, IndexEntry], metadata: dict[str, Any], check: Callable[[str], None]) -> None:
        """`plan` calls `check` before it reads the file of an entry."""
        from lm_eval.tasks import TaskManager
        from lm_eval.tasks._index import Entry, Kind

        self._check = check
        self._manager = TaskManager(include_defaults=False, metadata=metadata)
        self._manager._check_duplicates = lambda built: None
        for name, (kind, file, tags) in index.items():
            self._manager.task_index[name] = Entry(name=name, kind=Kind[kind], yaml_path=file, tags=set(tags))

    def plan(self, names: list[str], create: Callable[[Settings], Any]) -> Any:
        """`create` gets the result of `read_settings`, so no code of a task runs."""

        def read(path: str, **_: object) -> Settings:
            self._check(path)
            return read_settings(path)

        with caching_includes():
            return self._load(names, create, load_yaml=read)

    def load(
        self,
        names: list[str],
        create: Callable[[Settings], Any],
        around: Callable[[str], Any],
        skipped: Mapping[str, Any],
    ) -> Any:
        """Each task's code runs inside the context manager `around(name)`. `skipped` has stand-ins for tasks."""
        build_task = self._manager._factory._build_task

        def build_inside(entry: Any, overrides: Settings | None) -> Any:
            if (name := (overrides or {}).get("task", entry.name)) in skipped:
                return skipped[name]
            with around(entry.name):
                return build_task(entry, overrides)

        with replaced(vars(self._manager._factory), _build_task=build_inside):
            return self._load(names, create)

    def _load(self, names: list[str], create: Callable[[Settings], Any], **replacements: object) -> Any:
        from lm_eval.tasks import _factory

        with replaced(vars(_factory), ConfigurableTask=lambda config: create(config), **replacements):
            return self._manager.load(names)


def cache_prompt_templates() -> None:
    """lm-eval would compile a task's templates again for each document."""
    from lm_eval.utils import env

    env.from_string = functools.cache(env.from_string)


def set_requests(task: Any, instances: list[Any]) -> None:
    task._instances = instances


def keep_requests(task: Any) -> None:
    """Makes the next lm_eval.evaluate use the task's existing requests and documents, without earlier responses."""
    task.build_all_requests = lambda **_: None
    # lm-eval would process the documents again. gpqa_*_n_shot then shuffles the choices into another order.
    task.doc_iterator = lambda **_: {instance.doc_id: instance.doc for instance in task.instances}.items()
    for instance in task.instances:
        instance.resps, instance.filtered_resps = [], {}


def filtered_first_texts(task: Any) -> list[dict[str, Any]]:
    """The `filtered_resps` that each request would have if all its texts were equal to the first."""
    instances = [copy.copy(instance) for instance in task.instances]
    for instance in instances:
        instance.resps, instance.filtered_resps = instance.resps[:1] * len(instance.resps), {}
    with replaced(vars(task), _instances=instances):
        task.apply_filters()
    return [instance.filtered_resps for instance in instances]


class Evaluation(NamedTuple):
    """One call of lm_eval.evaluate. `arguments` has those that were passed, and `gen_kwargs` if a task got any."""

    tasks: Mapping[str, Any]
    groups: list[Any]
    arguments: dict[str, Any]
    logs: Mapping[str, Any]  # The ScoringLog of each task.


@functools.cache
def observe_evaluations(model_class: type[Any]) -> None:
    """Makes lm-eval call `begin(evaluation)` and `report(evaluation, results)` of such models. It has no such hook."""
    from lm_eval import evaluator
    from lm_eval.api.task import Task
    from lm_eval.evaluator_utils import _handle_back_comp

    from muster.scoring_log import ScoringLog

    evaluate, set_config = evaluator.evaluate, Task.set_config

    # simple_evaluate merges --gen_kwargs into the tasks and does not pass it on.
    def set_and_record(self: Any, key: str, value: Any, update: bool = False) -> None:
        set_config(self, key, value, update)
        if key == "generation_kwargs" and update and isinstance(value, dict):
            self.muster_arguments = {"gen_kwargs": value}

    @functools.wraps(evaluate)
    def observed(*args: Any, **kwargs: Any) -> Any:
        arguments = inspect.signature(evaluate).bind(*args, **kwargs).arguments
        model = getattr(arguments["lm"], "lm", arguments["lm"])  # --use_cache wraps the model.
        if not isinstance(model, model_class):
            return evaluate(*args, **kwargs)
        loaded = arguments["task_dict"]
        groups, tasks = (loaded.get("groups", {}), loaded["tasks"]) if "tasks" in loaded else _handle_back_comp(loaded)
        logs = {name: ScoringLog(task) for name, task in tasks.items()}
        evaluation = Evaluation(tasks, list(groups.values()), dict(arguments), logs)
        for task in tasks.values():
            evaluation.arguments.update(vars(task).pop("muster_arguments", {}))
        model.begin(evaluation)
        with contextlib.ExitStack() as stack:
            for log in logs.values():
                stack.enter_context(log.recording())
            results = evaluate(**arguments | {"log_samples": True})
        if results:
            model.report(evaluation, results)
            if not arguments.get("log_samples", True):
                del results["samples"]
        return results

    evaluator.evaluate, Task.set_config = observed, set_and_record


def runs_as_command() -> bool:
    """Whether this process is lm-eval's command, rather than a program that uses its Python API."""
    return "lm_eval._cli" in sys.modules
