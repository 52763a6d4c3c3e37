"""Finds out what a task's Python code does, without running it.

lm-eval's flag `unsafe_code` is incomplete: some tasks without it evaluate generated text, call a web service, or load
code from the Hub. This reads lm-eval's own source, which is not hostile. It is no defence against code that is.
"""

import ast
import functools
import re
import sys
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from muster.chat.tasks import is_chat_task
from muster.tasks.index_cache import STOCK_FOLDER

# slr_bench passes generated rules to the Prolog interpreter swipl, and acpbench runs a planner.
_EXECUTES = {"eval", "exec", "parse_expr", "sympify", "subprocess", "os.system", "os.popen", "swipl", "kstar_planner"}
_CONNECTS = {"requests", "httpx", "aiohttp", "urllib", "socket", "openai", "anthropic", "evaluate", "unitxt"}
_LOADS_MODELS = {"torch", "transformers", "bert_score", "bleurt", "comet", "sentence_transformers", "spacy"}
_WITHOUT_TORCH = {*sys.stdlib_module_names, "datasets", "lm_eval", "numpy"}
_PLAIN_METRICS = "transformers.data.metrics"  # It loads no model.
_ARGUMENTS = {"code_eval", "swipl", "punkt_tab"}
_DRAWS = re.compile(rb"random|shuffle|\.sample\(|train_test_split")


@dataclass(frozen=True)
class TaskCode:
    words: frozenset[str]  # The packages that it imports, and the calls and first arguments listed above.
    executes_answers: bool
    calls_out: bool  # It contacts a service, or loads further code or a model.
    is_stock: bool
    may_draw: bool  # Its documents may depend on other tasks, through a random generator that they share.

    @property
    def may_need_torch(self) -> bool:
        if self.is_stock:
            return self.calls_out and not self.uses_only_code_eval
        return self.calls_out or bool(self.words - _WITHOUT_TORCH - _EXECUTES)

    @property
    def uses_only_code_eval(self) -> bool:
        """Whether the metric `code_eval` is the only way in which it runs generated code."""
        return "code_eval" in self.words and not self.words & _EXECUTES


def inspect_task(settings: dict[str, Any], user_keys: Collection[str]) -> TaskCode:
    """`settings` are those of a PlannedTask. The metadata under `user_keys` may have paths, but names no function."""
    metadata = {key: value for key, value in settings["metadata"].items() if key not in user_keys}
    pending, seen, words = list(_modules(settings | {"metadata": metadata})), set(), set()
    while pending:
        if (path := pending.pop()) not in seen:
            seen.add(path)
            own_words, imported = _scan(path)
            words |= own_words
            pending += imported
    source = Path(settings["metadata"].get("config_source", STOCK_FOLDER))
    is_stock = source.is_relative_to(STOCK_FOLDER) or is_chat_task(settings)
    is_marked = settings.get("unsafe_code", False) is not False or "code_eval" in words
    has_hub_metric = any(metric.get("hf_evaluate") for metric in settings.get("metric_list") or ())
    return TaskCode(
        frozenset(words),
        executes_answers=is_marked or (is_stock and bool(words & _EXECUTES)),
        calls_out=has_hub_metric or bool(words & (_CONNECTS | _LOADS_MODELS)),
        is_stock=is_stock,
        may_draw="random" in words or not is_stock or "config_source" not in settings["metadata"],
    )


def _modules(value: object) -> Iterator[Path]:
    """The files that the `!function`s in a setting refer to."""
    if isinstance(value, dict | list):
        for child in value.values() if isinstance(value, dict) else value:
            yield from _modules(child)
    elif isinstance(value, str) and value.startswith("/") and "\n" not in value:
        yield from _files_of(Path(value).stem, Path(value).parent)


def _files_of(module: str, folder: Path) -> list[Path]:
    if module.startswith("lm_eval.tasks."):
        module, folder = module.removeprefix("lm_eval.tasks."), STOCK_FOLDER
    stem = folder / module.strip(".").replace(".", "/")
    return [path for path in (Path(f"{stem}.py"), stem / "__init__.py") if len(module) < 200 and path.is_file()]


@functools.cache
def _scan(path: Path) -> tuple[set[str], list[Path]]:
    """A file's words, and the files of tasks that it imports."""
    source, modules = path.read_bytes(), []
    words = {"random"} if _DRAWS.search(source) else set()
    for node in ast.walk(ast.parse(source, str(path))):
        if isinstance(node, ast.Import):
            modules += [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            modules += [node.module or "", *(f"{node.module or ''}.{alias.name}" for alias in node.names)]
            words |= {alias.name for alias in node.names} & _EXECUTES
        elif isinstance(node, ast.Call):
            words |= {ast.unparse(node.func).removeprefix("sympy.")} & _EXECUTES
            words |= {str(first.value) for first in node.args[:1] if isinstance(first, ast.Constant)} & _ARGUMENTS
    words |= {module.partition(".")[0] for module in modules if not module.startswith(_PLAIN_METRICS)}
    return words, [file for module in modules for file in _files_of(module, path.parent)]
