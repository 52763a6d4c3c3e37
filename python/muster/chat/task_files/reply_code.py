"""Takes the code from a chat reply, and runs a problem's tests on it."""

import itertools
import re
import textwrap
from typing import Any

_FENCE = re.compile(r"^[ \t]*```.*\n?", re.MULTILINE)
_STATEMENT = re.compile(r"^(def|class|import|from) ", re.MULTILINE)
_FUTURE = re.compile(r"^from __future__ import .*\n", re.MULTILINE)


def _is_code(line: str) -> bool:
    """False for an unindented sentence."""
    return not re.match(r"[A-Z][a-z']*[,:!]? [A-Za-z`]", line)


def _program(reply: str, doc: dict[str, Any]) -> str:
    """The last block that defines the function counts. Without one, the first block is the function's body."""
    blocks = _FENCE.split(reply)[1::2]
    definition = re.compile(rf"^[ \t]*def {re.escape(doc['entry_point'])}\b", re.MULTILINE)
    if not blocks and definition.search(reply) and (start := _STATEMENT.search(reply)):
        blocks = ["\n".join(itertools.takewhile(_is_code, reply[start.start() :].split("\n")))]
    blocks = [textwrap.dedent(block) for block in blocks or [reply]]
    whole = [block for block in blocks if definition.search(block)]
    code = whole[-1] if whole else textwrap.indent(blocks[0], "    ")
    # The prompt supplies the imports and helpers that a reply may leave out.
    return "".join([*_FUTURE.findall(code), doc["prompt"], "\n", _FUTURE.sub("", code)])


def programs(replies: list[list[str]], docs: list[dict[str, Any]]) -> list[list[str]]:
    return [[_program(reply, doc) for reply in own] for own, doc in zip(replies, docs, strict=True)]


def pass_at_1(references: list[str], predictions: list[list[str]]) -> Any:
    import evaluate

    return evaluate.load("code_eval").compute(references=references, predictions=predictions, k=[1])[0]
