"""The tasks of a request: decides whether they may run here, and loads them as `lm_eval.simple_evaluate` does."""

import contextlib
import os
import random
from collections.abc import Callable, Collection, Iterator
from pathlib import Path
from typing import Any

import numpy as np
from lm_eval.evaluator_utils import get_sample_size

from lm_eval_muster.generation import pool_settings, with_defaults_applied
from lm_eval_muster.image_tasks import refusal_of_media
from lm_eval_muster.items import pool_task_name
from lm_eval_muster.own_examples import noting_own_examples
from muster import lm_eval_adapter
from muster.chat.tasks import advice_without
from muster.option_tables import TOKEN_LIMITS
from muster.tasks import code_eval, guards, process, tiny
from muster.tasks.catalog import Catalog, PlannedTask
from muster.tasks.data import DataSets, is_offline
from muster.tasks.errors import Code, TaskError, failures_of
from muster.tasks.progress import progress
from muster.tasks.request import Request
from muster.tasks.task_code import TaskCode, inspect_task
from muster.tasks.template import ChatTemplate

Template = Callable[..., str] | None


class Selection:
    """Creating it runs no code of a task. All dictionaries have the pool's names of the tasks as keys."""

    def __init__(self, request: Request, scratch: Path) -> None:
        self._request = request
        self._catalog = Catalog(request)
        plan = self._catalog.plan()
        self.tasks: dict[str, PlannedTask] = {pool_task_name(name): task for name, task in plan["tasks"].items()}
        self.groups = [pool_task_name(name) for name in plan["groups"]]
        self.group_of = _outermost_groups(plan["groups"])
        self._shots = self._catalog.shots(plan)
        self.code: dict[str, TaskCode] = {}
        self.notes = {pool_task_name(name): notes for name, notes in self._catalog.notes(plan).items()}
        settings = [task.settings for task in self.tasks.values()]
        self.data = DataSets(request, scratch, lambda path: advice_without(path, settings))
        for name, task in self.tasks.items():
            with failures_of(f"task {name}"):
                self.code[name] = inspect_task(task.settings, {"pretrained", *request.metadata})
                self._admit(name, task, self.code[name])
        self._prepare_libraries()

    def check_requirements(self) -> None:
        """Imports the tasks' code, and on a coordinator also checks that their data is readable."""
        for name, task in self.tasks.items():
            if self._request.stock_only:
                self.data.check_access(task.settings.get("dataset_path") or "")
            if os.path.isfile(source := task.settings["metadata"].get("config_source", "")):
                with failures_of(f"task {name}"):
                    lm_eval_adapter.import_task_code(source)

    def build(self, template: Template, wanted: Collection[str]) -> tuple[Iterator[tuple[str, Any]], list[Any]]:
        """Reads the data. Returns the wanted tasks with their names, in the job's order, and all of lm-eval's groups.

        A task has its `instances` only until the next one is taken. Its documents do not depend on `wanted`: if it
        may draw random numbers, all tasks are loaded, because loading any task advances Python's generator.
        """
        may_draw = any(self.code[name].may_draw for name in wanted)
        tasks, groups = self._load(self.tasks if may_draw else wanted)
        # Using a task can draw numbers too, so these are built before any is used.
        for name, task in tasks.items():
            if self.code[name].may_draw:
                self._build_requests(name, task, template)

        def one_by_one() -> Iterator[tuple[str, Any]]:
            for name, task in tasks.items():
                if name in wanted:
                    if not self.code[name].may_draw:
                        self._build_requests(name, task, template)
                    yield name, task
                lm_eval_adapter.set_requests(task, [])

        return one_by_one(), groups

    @contextlib.contextmanager
    def failures_of(self, name: str) -> Iterator[None]:
        """A coordinator's errors are public, so they must not quote a gated document."""
        try:
            with failures_of(f"task {name}"):
                yield
        except TaskError as error:
            data_set = self.tasks[name].settings.get("dataset_path") or ""
            if not (error.quote and self._request.stock_only and self.data.is_gated(data_set)):
                raise
            raise TaskError(error.code, f"{error.summary} on gated data; --score_locally shows why") from error

    def _build_requests(self, name: str, task: Any, template: Template) -> None:
        task.construct_requests = progress.watch(task.construct_requests)
        with self.failures_of(name):
            limit = get_sample_size(task, self._request.limit or None)
            try:
                with noting_own_examples(task, self.notes[name]):
                    task.build_all_requests(limit=limit, chat_template=template, **self._request.prompt_arguments)
            except (AssertionError, ValueError):
                _check_examples(name, task)
                raise
        del task.construct_requests  # The task may be pickled for the sandbox.
        if isinstance(template, ChatTemplate):
            self.notes[name] += template.take_notes()

    def _asked_shots(self, name: str) -> int:
        """Negative: the task's default."""
        return self._shots.get(self.tasks[name].task_name, self._request.num_fewshot)

    def _load(self, names: Collection[str]) -> tuple[dict[str, Any], list[Any]]:
        request = self._request
        random.seed(request.python_seed)
        np.random.seed(request.numpy_seed)
        loaded = self._catalog.load(self._adjust, [task for name, task in self.tasks.items() if name not in names])
        tasks = {pool_task_name(name): task for name, task in loaded["tasks"].items() if pool_task_name(name) in names}
        for name, task in tasks.items():
            if request.gen_kwargs and task.get_config("output_type") == "generate_until":
                self._set_generation(task)
            default, asked = task.get_config("num_fewshot"), self._asked_shots(name)
            task.set_config("num_fewshot", (default or 0) if asked < 0 or default == 0 else asked)
            if default == 0 and self._shots.get(task.config.task):
                self.notes[name].append("its settings fix it at 0 examples, so --num_fewshot changes nothing")
            task.set_fewshot_seed(request.fewshot_seed)
            self.notes[name] += self._notes_on_sizes(task)
        return tasks, list(loaded["groups"].values())

    def _notes_on_sizes(self, task: Any) -> list[str]:
        """An unknown size matters only for the documents that are scored, and not for the few-shot examples."""
        config, splits = task.config, getattr(task, "dataset", None)
        scored = config.test_split or config.validation_split
        examples = (config.fewshot_split or config.training_split) if config.num_fewshot else None
        notes = []
        for split in dict.fromkeys((scored, examples)):
            if split and isinstance(splits, dict) and split in splits:
                rows = len(splits[split])
                notes.append(self.data.note_on_size(task.DATASET_PATH, task.DATASET_NAME, split, rows, split == scored))
        return list(filter(None, notes))

    def _set_generation(self, task: Any) -> None:
        """The user's token limit wins under any of its names."""
        given = self._request.gen_kwargs
        merged = (task.get_config("generation_kwargs") or {}) | given
        key = next((key for key in TOKEN_LIMITS if given.get(key) is not None), TOKEN_LIMITS[0])
        for stronger in TOKEN_LIMITS[: TOKEN_LIMITS.index(key)]:
            if merged.pop(stronger, None) is not None:
                note = f"{key} replaces the task's {stronger}, which lm-eval would keep"
                self.notes[pool_task_name(task.config.task)].append(note)
        task.set_config("generation_kwargs", with_defaults_applied(merged))

    def _admit(self, name: str, task: PlannedTask, code: TaskCode) -> None:
        request, settings = self._request, task.settings
        if refusal := refusal_of_media(name, settings, request.tasks[0] if len(request.tasks) == 1 else name):
            raise TaskError(Code.UNSUPPORTED, refusal)
        if request.files_command and task.kinds != ["generate_until"]:
            problem = f"task {name} needs log-likelihoods, which muster does not take from a server"
            raise TaskError(Code.UNSUPPORTED, f"{problem}; run the model's files: {request.files_command}")
        if request.sends_messages and task.kinds != ["generate_until"]:
            advice = _advice_on_generating([*request.tasks, name], name, self._catalog.names())
            raise TaskError(Code.UNSUPPORTED, f"task {name} needs log-likelihoods, which a chat API lacks; {advice}")
        if request.template_args.get("enable_thinking") and task.kinds == ["loglikelihood"]:
            message = f"enable_thinking=True works only for tasks that generate text; run {name} without it"
            raise TaskError(Code.INVALID, message)
        if code.executes_answers and request.stock_only:
            message = f"task {name} executes generated code, which a coordinator never does"
            raise TaskError(Code.UNSUPPORTED, message, needs_client=True)
        if code.executes_answers and not request.confirm_run_unsafe_code:
            message = f"task {name} executes generated code on this machine; add --confirm_run_unsafe_code to allow it"
            raise TaskError(Code.INVALID, message)
        if code.calls_out and request.stock_only:
            message = f"task {name} loads further code or models or contacts a service, which a coordinator never does"
            raise TaskError(Code.UNSUPPORTED, message, needs_client=True)
        if task.kinds == ["generate_until"]:
            generation = pool_settings((settings.get("generation_kwargs") or {}) | request.gen_kwargs, name)
            if request.repeats > 1:
                _check_can_repeat(name, settings.get("repeats") or 1, generation["do_sample"])

    def _prepare_libraries(self) -> None:
        words = {word for code in self.code.values() for word in code.words}
        if any(code.may_need_torch for code in self.code.values()):
            process.allow_torch()
        self.data.install()
        lm_eval_adapter.cache_prompt_templates()
        if any(map(tiny.is_tiny, self.tasks)):
            tiny.replace_package()
        if self._request.stock_only:
            guards.forbid_hub_metrics()
        if "transformers" in words:
            guards.forbid_tokenizer_code()
        if "code_eval" in words:
            code_eval.install()
        if "punkt_tab" in words and is_offline():
            import nltk

            nltk.download = lambda *_, **__: False

    def _adjust(self, config: dict[str, Any]) -> dict[str, Any]:
        if not tiny.is_tiny(name := config["task"]):
            return config
        self.notes[name].append(tiny.NOTE)
        if config["dataset_path"] == tiny.HELLASWAG and tiny.is_bundled(tiny.HELLASWAG, self._request.bundle):
            config = config | self._hellaswag_examples(name)
        return tiny.with_plain_means(config)

    def _hellaswag_examples(self, name: str) -> dict[str, Any]:
        """Settings that add the few-shot examples to the bundled rows, or that do without them."""
        if self._asked_shots(name) != 0:
            try:
                splits = {"train": self.data.training_split(tiny.HELLASWAG), **self.data.load(tiny.HELLASWAG)}
                return {"custom_dataset": lambda **_: splits}
            except TaskError:
                if self._asked_shots(name) > 0:
                    raise
                self.notes[name].append("run 0-shot, because the few-shot examples are unavailable")
        return {"training_split": None, "num_fewshot": 0}


def _outermost_groups(groups: dict[str, Any]) -> dict[str, str]:
    """For each task of a group, the largest group that has it."""
    members = {name: [task.task_name for task in group.get_all_tasks()] for name, group in groups.items()}
    by_size = sorted(members, key=lambda name: len(members[name]))
    return {pool_task_name(task): pool_task_name(name) for name in by_size for task in members[name]}


def _advice_on_generating(words: list[str], task: str, names: dict[str, list[str]]) -> str:
    """Names a task or group that asks the questions of `task` in text. `words` are the names that may stand for it."""
    known = {name for listed in names.values() for name in listed}
    whole_reply = """--gen_kwargs '{"until": []}'"""  # These tasks stop at a line break or a full stop.
    family = task.removeprefix("tiny").lower()
    for word in words:
        parts = word.removeprefix("tiny").lower().split("_")
        for stem in ("_".join(parts[:count]) for count in range(len(parts), 0, -1)):
            for name in (f"{stem}_{suffix}" for suffix in ("generative", "gen", "chat", "cot_zeroshot")):
                if not family.startswith(stem) or name not in known:
                    continue
                if stem == word.lower():
                    return f"pass --tasks {name} {whole_reply} instead"
                size = f"{name} generates text, but asks the whole benchmark and not the questions of {word}"
                return f"{size}; run it with {whole_reply}, and for a short run add --subset N"
    return "run a task that generates text, such as gsm8k"


def _check_can_repeat(name: str, own_repeats: int, samples: bool) -> None:
    """Refuses before the job begins what src/eval/repeats.cc would refuse in the built requests."""
    if own_repeats > 1:
        problem = "it already has several requests per document; run it without --repeats"
    elif not samples:
        problem = "--repeats needs sampling, or all samples would be equal"
        problem += "; add --gen_kwargs do_sample=True,temperature=0.6"
    else:
        return
    raise TaskError(Code.UNSUPPORTED, f"{name}: {problem}")


def _check_examples(name: str, task: Any) -> None:
    available, shots = len(getattr(getattr(task, "sampler", None), "df", ())), task.config.num_fewshot
    if available < shots:
        raise TaskError(
            Code.INVALID,
            f"{name} has {available} few-shot examples, so it cannot run with --num_fewshot {shots}; "
            "give each task or group its own number, as in --num_fewshot hellaswag=10,mmlu=5",
        )
