"""The step `math`: asks math-verify whether answers equal their targets (docs/reference/scorers.md).

A formula can keep C code busy for hours, where no signal handler runs. A forked worker therefore does the algebra, and
the kernel ends it when one answer has used up its time. A new worker continues with the next answer.
"""

import dataclasses
import functools
import json
import logging
import math
import os
import re
import signal
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, NoReturn

from muster.tasks import guards, process
from muster.tasks.plain_math import to_latex
from muster.tasks.progress import progress

Verdict = dict[str, Any]

_CPU_SECONDS = 5.0
_LATER_CPU_SECONDS = 1.0  # Applies once _MAX_SLOW_ANSWERS have used up their time.
_MAX_SLOW_ANSWERS = 4
_MEMORY_BYTES = 512 << 20
_MAX_DIGITS = 100_000
_VOTE_DIGITS = 12
_SMALL_NUMBER, _RELATIVE_TOLERANCE = 0.01, 1e-4  # Six decimals have this precision at that size.
_BASE = re.compile(r"\w+_\{?(\d+)\}?")


def compare_all(folder: Path) -> dict[str, list[Verdict]]:
    """Reads formulas.jsonl, and returns one verdict per line."""
    progress.report()  # The parent can now tell this release from one without the step.
    import math_verify  # noqa: F401  A missing package must be reported even if there are no formulas.

    logging.getLogger("math_verify").setLevel(logging.ERROR)
    guards.restrict_sympy()
    guards.forbid_programs_and_connections()
    with (folder / "formulas.jsonl").open("rb") as lines:
        pairs = [json.loads(line) for line in lines]
    if pairs:  # Otherwise each worker would load the parser's tables, within the time of its first answer.
        _compare(r"\frac{\sqrt{2}}{2} + x", [r"x + \sin(\pi/4)"])
    verdicts: list[Verdict] = []
    slow_answers = 0
    while len(verdicts) < len(pairs):
        seconds = _CPU_SECONDS if slow_answers < _MAX_SLOW_ANSWERS else _LATER_CPU_SECONDS
        verdicts.extend(_verdicts_of_worker(pairs[len(verdicts) :], seconds))
        slow_answers += 1
    return {"verdicts": verdicts}


def _verdicts_of_worker(pairs: Sequence[dict[str, Any]], seconds: float) -> Iterator[Verdict]:
    """Ends early with the verdict of the pair on which the worker died."""
    reader, writer = os.pipe()
    if (worker := os.fork()) == 0:
        os.close(reader)
        _work(pairs, seconds, writer)
    os.close(writer)
    count = 0
    with open(reader, "rb") as lines:
        for line in lines:
            count += 1
            progress.report()
            yield json.loads(line)
    is_slow = os.waitstatus_to_exitcode(os.waitpid(worker, 0)[1]) == -signal.SIGPROF
    if count < len(pairs):
        yield {"failure": "takes too long to compare" if is_slow else "is too large to compare"}


def _work(pairs: Sequence[dict[str, Any]], seconds: float, writer: int) -> NoReturn:
    try:
        signal.signal(signal.SIGPROF, signal.SIG_DFL)
        with process.memory_limit(process.allocated_bytes() + _MEMORY_BYTES):
            for pair in pairs:
                signal.setitimer(signal.ITIMER_PROF, seconds)
                verdict = _compare(pair["answer"], pair["targets"])
                signal.setitimer(signal.ITIMER_PROF, 0)
                os.write(writer, json.dumps(verdict).encode() + b"\n")
    finally:
        os._exit(0)


def _compare(answer: str, targets: Sequence[str]) -> Verdict:
    import math_verify
    import sympy

    parsed = _parse(answer)
    if not parsed:
        return {"failure": "is not a formula that math-verify reads"}
    if _is_huge(parsed[0]):
        return {"failure": "is too large to compare"}
    # math-verify ignores the base of a number.
    base = _BASE.fullmatch(answer)
    targets = [each for each in targets if not (base and (other := _BASE.fullmatch(each)) and other[1] != base[1])]
    verify = functools.partial(math_verify.verify, allow_set_relation_comp=True, timeout_seconds=None)
    # A list of equal formulas is one answer in several forms.
    forms = parsed[0].args if isinstance(parsed[0], sympy.FiniteSet) and "{" not in answer[:2] else ()
    is_equal = any(
        verify(target, parsed) or (len(forms) > 1 and all(verify(target, form) for form in forms))
        for target in map(_parse, targets)
        # math-verify takes a list for a point or an interval, but "2 or 3" is a list too.
        if target and not (forms and isinstance(target[0], sympy.Tuple | sympy.Interval))
        if not _are_different_small_numbers(parsed[0], target[0])
    )
    return {"is_equal": is_equal, "vote": _vote(parsed[0])}


def _are_different_small_numbers(first: Any, second: Any) -> bool:
    """math-verify rounds to six decimals, after which all small numbers are equal."""
    try:
        a, b = complex(first.evalf()), complex(second.evalf())
    except Exception:  # SymPy raises many kinds for what is no number.
        return False
    size = max(abs(a), abs(b))
    return 0 < size < _SMALL_NUMBER and abs(a - b) > _RELATIVE_TOLERANCE * size


def _parse(formula: str) -> list[Any]:
    import math_verify

    config = math_verify.LatexExtractionConfig(boxed_match_priority=0)
    # The parent has removed the unit. math-verify would also remove the variable of "2t".
    normalization = dataclasses.replace(config.normalization_config, units=False)
    parsed: list[Any] = math_verify.parse(
        rf"\boxed{{{to_latex(formula)}}}",
        [dataclasses.replace(config, normalization_config=normalization)],
        fallback_mode="no_fallback",
        extraction_mode="first_match",
        parsing_timeout=None,
    )
    return parsed


def _is_huge(formula: Any) -> bool:
    """Finds towers of powers and large factorials at once, so that they need not use up their time."""
    import sympy

    for part in sympy.postorder_traversal(formula):
        if isinstance(part, sympy.Pow | sympy.factorial) and part.is_number:
            try:  # The arguments have passed this test, so their values are cheap.
                base, count = abs(part.args[0].evalf()), abs(part.args[-1].evalf())
                if base and count * abs(sympy.log(base)) > _MAX_DIGITS * math.log(10):
                    return True
            except (TypeError, ValueError, AttributeError):
                continue
    return False


def _vote(formula: Any) -> str:
    """Equal for most equivalent numbers and polynomials, or empty. It does not depend on the target."""
    import sympy

    try:
        value = formula.doit() if isinstance(formula, sympy.Expr) else formula
        if isinstance(value, sympy.Expr) and value.is_number and not value.is_Rational:
            return f"about {value.evalf(_VOTE_DIGITS)}"
        is_small = isinstance(value, sympy.Expr) and all(
            power.exp.is_Number and abs(power.exp) <= 4 for power in value.atoms(sympy.Pow)
        )
        text = str(sympy.expand(value) if is_small and sympy.count_ops(value) <= 20 else value)
    except Exception:  # SymPy raises many kinds, and a vote is optional.
        return ""
    return text if len(text) <= 300 else ""
