"""What a task that executes generated code has run, and which of its programs do not compile."""

import collections
import contextlib
import functools
import json
import re
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

from muster.scoring_log import Call, ScoringLog

_MAX_PROGRAM_BYTES = 8 << 10  # As in src/wire/score_limits.h.
_TOKEN = re.compile(r"\w+|\S")
_FENCE = re.compile(r"^[ \t]*```.*\n?", re.MULTILINE)

Record = dict[str, Any]  # One of the samples in lm-eval's results.
_Check = Callable[[str], str]  # Returns why the source does not compile, or "".


class _Program(NamedTuple):
    source: str
    test: str = ""  # What the task appended to it.


def describe_programs(
    task: Any, log: ScoringLog, records: list[Record], metric: str
) -> tuple[list[dict[str, str]], list[str]]:
    """The keys `program` and `compile_error` of each record's sample, and the task's notes.

    A record with several texts, as under lm-eval's own `repeats`, gets neither key, but counts in the notes.
    """
    keys: list[dict[str, str]] = []
    counts: collections.Counter[str] = collections.Counter()
    with _compiler() as check:
        for record in records:
            texts = record["resps"][0]
            programs = _programs_of(log.calls_of(record), texts)
            errors = ["" if record.get(metric) == 1 else _error_of(one, check) for one in programs]
            counts.update(all=len(programs), errors=sum(map(bool, errors)))
            if len(programs) == len(texts):
                counts.update(_cause_of(*one, check) for one in zip(programs, errors, texts, strict=True))
            source = programs[0].source if len(programs) == 1 else _filtered_source(task, record)
            if len(texts) > 1 or not source:
                keys.append({})
                continue
            cut = source.encode(errors="replace")[:_MAX_PROGRAM_BYTES].decode(errors="ignore")
            keys.append({"program": cut} | ({"compile_error": errors[0]} if errors and errors[0] else {}))
    return keys, _notes(task, counts)


def _programs_of(calls: list[Call], texts: list[str]) -> list[_Program]:
    """All of these functions run Python."""
    programs = []
    for call in calls:
        if call.name == "compute":
            given = dict(zip(("predictions", "references"), call.arguments, strict=False)) | call.options
            for candidates, test in zip(given.get("predictions", ()), given.get("references", ()), strict=False):
                programs += [_Program(source, test) for source in candidates]
        elif call.name in ("check_correctness", "exec") and call.arguments and isinstance(call.arguments[0], str):
            programs.append(_Program(call.arguments[0]))
    if programs and any(call.name == "exec" for call in calls):  # It also runs the task's own imports and tests.
        tokens = [set(_TOKEN.findall(program.source)) for program in programs]
        shared = ([len(own.intersection(_TOKEN.findall(text))) for own in tokens] for text in texts)
        return [programs[counts.index(max(counts))] for counts in shared]
    return programs[: len(texts)]  # A text may be run once for each test or metric.


def _filtered_source(task: Any, record: Record) -> str:
    """For a task that runs its programs in some other way, and perhaps in another language."""
    filtered = record["filtered_resps"][0]
    filtered = filtered[0] if isinstance(filtered, list) and filtered else filtered
    is_extracted = isinstance(filtered, str) and filtered != record["resps"][0][0]
    return filtered if getattr(task, "UNSAFE_CODE", False) and is_extracted else ""


def _error_of(program: _Program, check: _Check) -> str:
    """Tests can be long, so they are compiled only if the program does not compile without them."""
    error = check(program.source)
    return error if error and (not program.test or check(f"{program.source}\n{program.test}")) else ""


def _cause_of(program: _Program, error: str, text: str, check: _Check) -> str:
    if not program.source.strip():
        return "lost" if text.strip() else ""
    if not error:
        return ""
    if _FENCE.search(program.source):
        return "fenced"
    # The code precedes the first fence if the prompt has opened the block, and otherwise follows it.
    blocks = [block for block in _FENCE.split(text)[:2] if block.strip()]
    return "damaged" if any(block.strip() not in program.source and not check(block) for block in blocks) else ""


def _notes(task: Any, counts: collections.Counter[str]) -> list[str]:
    notes = []
    if counts["errors"]:
        notes.append(f"{counts['errors']} of {counts['all']} programs do not compile, and count as wrong as in lm-eval")
    if counts["fenced"]:
        variant = f"{task.config.task}_instruct"
        source = Path((task.config.metadata or {}).get("config_source", ""))
        has_variant = source.is_file() and source.with_name(f"{variant}.yaml").is_file()
        remedy = f"for a chat model, run {variant}" if has_variant else "the task expects bare code"
        if task.config.task == "humaneval":
            remedy = "for a chat model, run muster_humaneval with 'muster run'"
        notes.append(f"a Markdown fence is left in {counts['fenced']} of them ({remedy})")
    if counts["damaged"]:
        notes.append(
            f"in {counts['damaged']} of them the task's filter damaged code that compiles as the model wrote it "
            "(correct the filter in a copy of the task, and pass --include_path)"
        )
    if counts["lost"]:
        notes.append(f"the task's filter found no code in {counts['lost']} of {counts['all']} texts")
    return notes


@contextlib.contextmanager
def _compiler() -> Iterator[_Check]:
    """Starts compile_check.py when it is first needed."""
    with contextlib.ExitStack() as stack:

        @functools.cache
        def process() -> Any:
            command = [sys.executable, "-I", "-S", str(Path(__file__).with_name("compile_check.py"))]
            return stack.enter_context(
                subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
            )

        @functools.lru_cache(maxsize=1024)
        def check(source: str) -> str:
            print(json.dumps(source.encode(errors="replace").decode()), file=process().stdin, flush=True)
            return str(json.loads(process().stdout.readline()))

        yield check
