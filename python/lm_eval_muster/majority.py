"""The answer with which a sample takes part in maj@K: the text that `exact_match` compares with the target."""

import contextlib
import hashlib
import re
import string
from pathlib import Path
from typing import Any
from unittest import mock

# These tasks of lm-eval have no filter. Their `process_results` extracts the answer and passes it to `is_equiv`.
_MATH_FOLDERS = {("lm_eval", "tasks", name) for name in ("aime", "hendrycks_math", "minerva_math")}
_NOT_EXTRACTED = ("[invalid]", "[invalidanswer]", "")


class _ComparedError(Exception):
    """Ends `process_results` before its slow comparison."""


def vote_of(task: Any, record: dict[str, Any], has_filter: bool) -> str | None:
    """A hash of the answer in lm-eval's `record`. Empty: it has no answer. None: the task extracts none."""
    text = record["filtered_resps"][0]
    if not isinstance(text, str):
        return None
    module = getattr(task.config.process_results, "__globals__", {})
    if "is_equiv" in module and Path(module["__file__"]).parts[-4:-1] in _MATH_FOLDERS:
        text = _math_answer(task, module, record)
    elif not has_filter:
        return None
    if text in _NOT_EXTRACTED:
        return ""
    options = next((one for one in task.config.metric_list or () if one["metric"] == "exact_match"), dict[str, Any]())
    return hashlib.sha256(_normalized(text, options).encode(errors="replace")).hexdigest()[:16]


def _math_answer(task: Any, module: dict[str, Any], record: dict[str, Any]) -> str:
    compare = mock.Mock(side_effect=_ComparedError)
    original, module["is_equiv"] = module["is_equiv"], compare
    try:
        with contextlib.suppress(_ComparedError):
            task.process_results(record["doc"], record["filtered_resps"])
    finally:
        module["is_equiv"] = original
    answer = compare.call_args.args[0]
    with contextlib.suppress(Exception):  # The task then compares the plain text too.
        answer = module["strip_string"](answer)
    return str(answer)


def _normalized(text: str, options: dict[str, Any]) -> str:
    for pattern in options.get("regexes_to_ignore") or ():
        text = re.sub(pattern, "", text)
    ignored = {"ignore_punctuation": string.punctuation, "ignore_numbers": string.digits}
    text = text.translate({ord(one): None for key in ignored if options.get(key) for one in ignored[key]})
    return text.lower() if options.get("ignore_case") else text
