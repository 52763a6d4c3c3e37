"""Gives tinyBenchmarks' tasks the rows and the plain means of their built-in versions.

lm-eval's versions need a package that is not on PyPI and that downloads and loads a pickle.
"""

import json
import os
import sys
import types
from pathlib import Path
from typing import Any

import datasets
from lm_eval.utils import apply_template

from muster import lm_eval_adapter
from muster.tasks.index_cache import STOCK_FOLDER

NOTE = "no gp-IRT estimate: only the built-in task has one"
MMLU, HELLASWAG = "tinyBenchmarks/tinyMMLU", "tinyBenchmarks/tinyHellaswag"
_NAMES = ("tinyArc", "tinyGSM8k", "tinyHellaswag", "tinyMMLU", "tinyTruthfulQA", "tinyWinogrande")

Row = dict[str, Any]


def is_tiny(name: str) -> bool:
    return name in _NAMES


def replace_package() -> None:
    sys.modules.setdefault("tinyBenchmarks", types.ModuleType("tinyBenchmarks"))


def with_plain_means(config: dict[str, Any]) -> dict[str, Any]:
    metrics = [metric | {"aggregation": "mean"} for metric in config["metric_list"]]
    if config["dataset_path"] in (MMLU, HELLASWAG):
        metrics.insert(0, {"metric": "acc", "aggregation": "mean", "higher_is_better": True})
    return config | {"metric_list": metrics}


def rename_metrics(scores: dict[str, Any]) -> None:
    """lm-eval's name stands for the estimate, so the mean is NAME_raw."""
    for metric in scores["metrics"]:
        if metric["metric"] != "acc" or scores["task"] == "tinyTruthfulQA":
            metric["metric"] += "_raw"


def is_bundled(path: str, bundle: str) -> bool:
    return path in (MMLU, HELLASWAG) and os.path.isfile(bundle)


def bundled_splits(path: str, bundle: str) -> Any:
    """The data set in the Hub's layout, or None if the bundle lacks it."""
    if not is_bundled(path, bundle):
        return None
    parts: dict[str, list[Row]] = {}
    for row in map(json.loads, Path(bundle).read_bytes().splitlines()):
        parts.setdefault(row["id"].partition(":")[0] if "pos" in row else "examples", []).append(row)
    if path == HELLASWAG:
        splits = {"validation": [_hellaswag_row(row) for row in parts["hellaswag"]]}
    else:
        splits = {"test": [_mmlu_row(row, parts["examples"]) for row in parts["mmlu"]], "dev": parts["examples"]}
    return datasets.DatasetDict({name: datasets.Dataset.from_list(rows) for name, rows in splits.items()})


def _hellaswag_row(row: Row) -> Row:
    context = {key: row[key] for key in ("activity_label", "ctx_a", "ctx_b")}
    return context | {"endings": row["choices"], "label": str(row["gold"])}


def _mmlu_row(row: Row, examples: list[Row]) -> Row:
    """The Hub's column `input_formatted` is the 5-shot prompt of lm-eval's MMLU task for the row's subject."""
    task = lm_eval_adapter.read_settings(STOCK_FOLDER / "mmlu" / "default" / f"mmlu_{row['subject']}.yaml")
    question, letters = task["doc_to_text"], task["doc_to_choice"]
    own = [example for example in examples if example["subject"] == row["subject"]]
    shots = [f"{apply_template(question, example)} {letters[example['gold']]}" for example in own]
    prompt = task["description"] + "\n\n".join([*shots, apply_template(question, row)])
    columns = {key: row[key] for key in ("question", "subject", "choices")}
    return columns | {"answer": row["gold"], "input_formatted": prompt}
