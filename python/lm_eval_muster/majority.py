"""The answer with which a sample takes part in maj@K: the text that `exact_match` compares with the target."""

import hashlib
import re
import string
from typing import Any

from muster import lm_eval_adapter

_NOT_EXTRACTED = ("[invalid]", "[invalidanswer]", "")


def vote_of(task: Any, record: dict[str, Any], has_filter: bool) -> str | None:
    """A hash of the answer in lm-eval's `record`. Empty: it has no answer. None: the task extracts none."""
    text = record["filtered_resps"][0]
    if not isinstance(text, str):
        return None
    if (answer := lm_eval_adapter.math_answer(task, record["doc"], record["filtered_resps"])) is not None:
        text = answer
    elif not has_filter:
        return None
    if text in _NOT_EXTRACTED:
        return ""
    options = next((one for one in task.config.metric_list or () if one["metric"] == "exact_match"), dict[str, Any]())
    return hashlib.sha256(_normalized(text, options).encode(errors="replace")).hexdigest()[:16]


def _normalized(text: str, options: dict[str, Any]) -> str:
    for pattern in options.get("regexes_to_ignore") or ():
        text = re.sub(pattern, "", text)
    ignored = {"ignore_punctuation": string.punctuation, "ignore_numbers": string.digits}
    text = text.translate({ord(one): None for key in ignored if options.get(key) for one in ignored[key]})
    return text.lower() if options.get("ignore_case") else text
