"""The answer with which a sample takes part in maj@K: what its metric compares with the target."""

import contextlib
import hashlib
import re
import string
from typing import Any

from muster.scoring_log import COMPARERS, Call, ScoringLog

_NOT_EXTRACTED: tuple[object, ...] = ("[invalid]", "[invalidanswer]", "", None, [])
# What the MATH checkers' `is_equiv` applies to its arguments, in this order. The first extracts the answer.
_NORMALIZERS = ("parse_math_answer", "strip_string", "_strip_string")
_EXACT_FLOAT = 1 << 53

Record = dict[str, Any]  # One of the samples in lm-eval's results.


class Voting:
    """A vote is a hash of an answer. An empty one does not count."""

    def __init__(self, task: Any, log: ScoringLog) -> None:
        self.unknown: list[str] = []  # The metrics whose votes are only "right" and "wrong".
        self._task, self._log = task, log
        self._comparers = {metric: name for name in COMPARERS for metric in log.metrics_decided_by(name)}

    def votes(self, metric: str, records: list[Record], has_filter: bool, is_main: bool) -> list[str] | None:
        """One per record of the metric's filter. None if the metric gets no maj@K."""
        if not all(isinstance(record["filtered_resps"][0], str) for record in records):
            return None
        answers = self._compared(metric, records) or self._filtered(metric, records)
        if answers is None:
            if not (is_main or has_filter):
                return None
            self.unknown.append(metric)
            answers = ["" if record[metric] == 1 else "wrong" for record in records]
        # A task may accept an answer without comparing it, as when it is written exactly like the target.
        return [
            hashlib.sha256(answer.encode(errors="replace")).hexdigest()[:16] if answer else "right" * bool(one[metric])
            for answer, one in zip(answers, records, strict=True)
        ]

    def _compared(self, metric: str, records: list[Record]) -> list[str] | None:
        """The arguments of the metric's comparer. They include the target, which a document's samples share."""
        if (name := self._comparers.get(metric)) is None:
            return None
        calls = [[call for call in self._log.calls_of(record) if call.name == name] for record in records]
        if all(_gets_whole_text(call, record) for own, record in zip(calls, records, strict=True) for call in own):
            return None
        compared = ([operands for call in own if (operands := _operands(call))] for own in calls)
        return [repr(own) if own else "" for own in compared]

    def _filtered(self, metric: str, records: list[Record]) -> list[str] | None:
        """None if the task's own code gets the whole text."""
        config = self._task.config
        options = next((one for one in config.metric_list or () if one["metric"] == metric), None)
        texts: list[str] = [record["filtered_resps"][0] for record in records]
        has_own_code = config.process_results or type(self._task).process_results.__module__ != "lm_eval.api.task"
        is_plain = metric == "exact_match" and not has_own_code
        if not is_plain and all(
            text.strip().lower() == record["resps"][0][0].strip().lower()
            for text, record in zip(texts, records, strict=True)
        ):
            return None
        return ["" if text in _NOT_EXTRACTED else _normalized(text, options or {}) for text in texts]


def _gets_whole_text(call: Call, record: Record) -> bool:
    """Whether the comparer seems to extract the answer by itself, in an unknown way."""
    is_known = call.name == "verify" or any(name in call.module for name in _NORMALIZERS)
    texts = [value for value in (*call.arguments, *call.options.values()) if isinstance(value, str)]
    return not is_known and record["filtered_resps"][0] in texts


def _operands(call: Call) -> list[object] | None:
    """None if one of them is missing."""
    operands = [*call.arguments, *call.options.values()][:2]
    if call.name == "is_equiv":
        for name in _NORMALIZERS:
            with contextlib.suppress(Exception):  # The task then compares the plain texts too.
                operands = [call.module[name](one) for one in operands]
    if any(isinstance(one, str | list | None) and one in _NOT_EXTRACTED for one in operands):
        return None
    # math-verify's `parse` returns an expression, followed by the text that it was read from.
    is_parsed = call.name == "verify"
    try:
        return [_structure(one[0] if is_parsed and isinstance(one, list) else one) for one in operands]
    except RecursionError:
        return None


def _structure(value: Any) -> object:
    """Printing a SymPy expression can evaluate it, which never ends for 9^9^9^9. 0.5 and 1/2 give the same result."""
    if getattr(value, "is_Integer", False) and abs(int(value)) > _EXACT_FLOAT:
        return hex(int(value))
    if getattr(value, "is_Number", False):
        return float(value)
    parts = value.tolist() if getattr(value, "is_Matrix", False) and hasattr(value, "tolist") else value
    parts = parts if isinstance(parts, list | tuple) else getattr(value, "args", ())
    return [type(value).__name__, *map(_structure, parts)] if parts else str(value)


def _normalized(text: str, options: dict[str, Any]) -> str:
    for pattern in options.get("regexes_to_ignore") or ():
        text = re.sub(pattern, "", text)
    ignored = {"ignore_punctuation": string.punctuation, "ignore_numbers": string.digits}
    text = text.translate({ord(one): None for key in ignored if options.get(key) for one in ignored[key]})
    return text.lower() if options.get("ignore_case") else text
