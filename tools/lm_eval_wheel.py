"""Reads task definitions and names from the wheel of lm-eval, without installing or running it."""

import functools
import posixpath
import zipfile
from typing import Any

import yaml

# Below lm_eval/tasks. muster derives its other tasks from these.
TASK_FILES = (
    "arc/arc_easy.yaml",
    "gsm8k/gsm8k.yaml",
    "hellaswag/hellaswag.yaml",
    "lambada/lambada_openai.yaml",
    "mmlu/default/mmlu_anatomy.yaml",
    "openbookqa/openbookqa.yaml",
    "piqa/piqa.yaml",
    "super_glue/boolq/default.yaml",
    "tinyBenchmarks/tinyMMLU.yaml",
    "truthfulqa/truthfulqa_mc1.yaml",
    "truthfulqa/truthfulqa_mc2.yaml",
    "wikitext/wikitext.yaml",
    "winogrande/default.yaml",
)

yaml.SafeLoader.add_constructor("!function", lambda *_: "built in")


def read_definition(wheel: zipfile.ZipFile, path: str) -> dict[str, Any]:
    definition: dict[str, Any] = yaml.safe_load(wheel.read(f"lm_eval/tasks/{path}"))
    if included := definition.pop("include", None):
        return read_definition(wheel, posixpath.join(posixpath.dirname(path), included)) | definition
    return definition


def task_definitions(wheel: zipfile.ZipFile) -> dict[str, dict[str, Any]]:
    """Maps each task's name to its definition."""
    definitions = [read_definition(wheel, path) for path in TASK_FILES]
    return {definition["task"]: definition for definition in definitions}


def task_names(wheel: zipfile.ZipFile) -> dict[str, str]:
    """Maps each name that --tasks accepts to "task", "group" or "tag", by the rules of lm-eval's TaskIndex."""

    @functools.cache
    def read(path: str) -> dict[str, Any]:
        own = yaml.load(wheel.read(path), Loader=getattr(yaml, "CBaseLoader", yaml.BaseLoader))
        if not isinstance(own, dict):
            raise KeyError(path)
        settings: dict[str, Any] = {}
        for included in as_list(own.pop("include", [])):
            settings |= read(posixpath.normpath(posixpath.join(posixpath.dirname(path), included)))
        return settings | own

    kinds: dict[str, str] = {}
    for path in sorted(wheel.namelist()):
        if not (path.startswith("lm_eval/tasks/") and path.endswith(".yaml")):
            continue
        try:
            settings = read(path)
        except (KeyError, yaml.YAMLError):  # lm-eval also skips a broken file.
            continue
        kind = "group" if "group" in settings and "class" not in settings else "task"
        name = settings.get(kind)
        if not isinstance(name, str) or name in kinds:
            continue
        kinds[name] = kind
        for tag in as_list(settings.get("tag") or []) if kind == "task" else []:
            kinds.setdefault(tag, "tag")
    return kinds


def as_list(value: str | list[str]) -> list[str]:
    return value if isinstance(value, list) else [value]


def licence(wheel: zipfile.ZipFile) -> bytes:
    (name,) = (name for name in wheel.namelist() if name.endswith(".dist-info/licenses/LICENSE.md"))
    return wheel.read(name)
