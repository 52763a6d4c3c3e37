"""The keys of an item that are only displayed: the conversation and the expected answer."""

import contextlib
import json
import random
from typing import Any

_MAX_MESSAGES_BYTES = 128 << 10
_MAX_TARGET_BYTES = 32 << 10


def item_labels(task: Any, instance: Any, request_count: int) -> dict[str, Any]:
    """`instance` is the item's first. `task` is lm-eval's task, or None if it is unknown."""
    labels = {}
    messages = getattr(instance.args[0], "messages", None)
    if messages and len(json.dumps(messages)) <= _MAX_MESSAGES_BYTES:
        labels["messages"] = [{"role": one["role"], "content": one["content"]} for one in messages]
    if task is not None and instance.request_type != "loglikelihood_rolling":
        state = random.getstate()  # These extra calls must not change what later tasks draw.
        with contextlib.suppress(Exception):  # A task with its own scoring need not have a usable target.
            labels |= _expected_answer(task, instance.doc, request_count)
        random.setstate(state)
    return labels


def _expected_answer(task: Any, doc: object, request_count: int) -> dict[str, Any]:
    target = task.doc_to_target(doc)
    labels: dict[str, Any] = {
        "target": str(target).encode(errors="replace")[:_MAX_TARGET_BYTES].decode(errors="ignore")
    }
    if task.OUTPUT_TYPE == "multiple_choice" and len(choices := task.doc_to_choice(doc)) == request_count:
        gold = task.doc_to_text(doc) if task.multiple_input else target
        gold = gold[0] if isinstance(gold, list) and len(gold) == 1 else gold
        gold = choices.index(gold) if isinstance(gold, str) and gold in choices else gold
        if isinstance(gold, int) and 0 <= gold < len(choices):
            labels |= {"gold": int(gold), "lengths": [len(choice) for choice in choices]}
    return labels
