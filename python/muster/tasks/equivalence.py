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
# A command, an environment's or a function's name, or else one letter.
_SYMBOL = re.compile(r"\\(?:begin|end|mathbb|operatorname)\{\w+\}|\\[A-Za-z]+|([A-Za-z])")


def compare_all(folder: Path) -> dict[str, list[Verdict]]:
    """Reads formulas.jsonl, and returns one verdict per line."""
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
    parsed = _parse(answer)
    if not parsed:
        return {"failure": "is not a formula that math-verify reads"}
    if _is_huge(parsed[0]):
        return {"failure": "is too large to compare"}
    # math-verify ignores the base of a number.
    base = _BASE.fullmatch(answer)
    targets = [each for each in targets if not (base and (other := _BASE.fullmatch(each)) and other[1] != base[1])]
    is_equal = any(_is_equal(*_keeping_case(answer, target)) for target in targets)
    return {"is_equal": is_equal, "vote": _vote((_parse(*_keeping_case(answer)) or parsed)[0])}


def _keeping_case(*formulas: str) -> list[str]:
    """math-verify lowercases symbols, so a capital is renamed if one formula also has its small letter."""
    texts = [to_latex(formula) for formula in formulas]
    letters = [set(_SYMBOL.findall(text)) for text in texts]
    capitals = sorted({letter for own in letters for letter in own if letter.isupper() and letter.lower() in own})
    if not capitals:
        return list(formulas)
    used = {letter.lower() for own in letters for letter in own}
    names = dict(zip(capitals, (letter for letter in "zywvuqpjkhbcsrnmla" if letter not in used), strict=False))
    return [_SYMBOL.sub(lambda match: names.get(match[0], match[0]), text) for text in texts]


def _is_equal(answer: str, target: str) -> bool:
    import math_verify
    import sympy

    said, wanted = _parse(answer), _parse(target)
    if not said or not wanted or _are_different_small_numbers(said[0], wanted[0]):
        return False
    # A list of equal formulas is one answer in several forms.
    forms = said[0].args if isinstance(said[0], sympy.FiniteSet) and "{" not in answer[:2] else ()
    # math-verify takes a list for a point or an interval, but "2 or 3" is a list too.
    if forms and isinstance(wanted[0], sympy.Tuple | sympy.Interval):
        return False
    verify = functools.partial(math_verify.verify, allow_set_relation_comp=True, timeout_seconds=None)
    if verify(wanted, said) or (len(forms) > 1 and all(verify(wanted, form) for form in forms)):
        return True
    pair = (wanted[0], said[0])
    units = {symbol: sympy.I for one in pair for symbol in getattr(one, "free_symbols", ()) if str(symbol) == "i"}
    try:
        return bool(units and verify(*(one.subs(units) for one in pair)))
    except Exception:  # SymPy raises many kinds where a complex number is out of place, as in "i < 3".
        return False


def _are_different_small_numbers(first: Any, second: Any) -> bool:
    """math-verify rounds to six decimals, after which all small numbers are equal."""
    try:
        a, b = complex(first.evalf()), complex(second.evalf())
    except Exception:  # SymPy raises many kinds for what is no number.
        return False
    size = max(abs(a), abs(b))
    return 0 < size < _SMALL_NUMBER and abs(a - b) > _RELATIVE_TOLERANCE * size


@functools.lru_cache(maxsize=8)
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
