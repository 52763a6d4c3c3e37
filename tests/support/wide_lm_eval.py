#!/usr/bin/env python3
"""A stand-in for muster-lm-eval. The group wide_N has N tasks with long names, in subgroups of ten. Each task has one
document, which is right in every fourth task."""

import json
import sys
from pathlib import Path
from typing import Any

PROGRAM = str(Path(__file__).resolve())
_GROUP_SIZE = 10


def task_name(number: int) -> str:
    return f"{'subject_' * 10}{number:04}"


def _is_right(task: str) -> int:
    return int(int(task[-4:]) % 4 == 0)


def _metrics(tasks: list[str]) -> list[dict[str, Any]]:
    value = sum(map(_is_right, tasks)) / len(tasks)
    keys = ("acc", "acc_norm", "exact_match", "f1")
    return [{"metric": key, "value": value, "stderr": 0.1, "is_mean": True, "is_main": key == "acc"} for key in keys]


def _reply_to(step: str, root: str, folder: Path) -> dict[str, Any]:
    tasks = [task_name(number) for number in range(int(root.removeprefix("wide_")))]
    groups = {f"part_{first}": tasks[first : first + _GROUP_SIZE] for first in range(0, len(tasks), _GROUP_SIZE)}
    if step == "resolve":
        return {"tasks": tasks, "groups": [root, *groups], "kinds": ["loglikelihood"]}
    if step == "build":
        with (folder / "items.jsonl").open("w") as items:
            for task in tasks:
                requests = [{"kind": "loglikelihood", "context": task, "continuation": "x"}]
                print(json.dumps({"task": task, "doc_id": 0, "doc": {}, "requests": requests}), file=items)
        return {"tasks": [{"task": task, "output_type": "loglikelihood", "documents": 1} for task in tasks]}
    answered = [json.loads(line)["task"] for line in (folder / "answers.jsonl").read_text().splitlines()]
    return {
        "source": "lm-eval 0",
        "tasks": [
            {"task": task, "metrics": _metrics([task]), "samples": [{"doc_id": 0, "values": [_is_right(task)] * 4}]}
            for task in answered
        ],
        "groups": [{"group": root, "children": list(groups), "metrics": _metrics(tasks)}]
        + [{"group": name, "children": members, "metrics": _metrics(members)} for name, members in groups.items()],
    }


def main() -> None:
    folder = Path(sys.argv[2])
    root = json.loads((folder / "request.json").read_text())["tasks"][0]
    reply = _reply_to(sys.argv[1], root, folder)
    (folder / "reply.json").write_text(json.dumps({"version": "0", "release": 10} | reply))


if __name__ == "__main__":
    main()
