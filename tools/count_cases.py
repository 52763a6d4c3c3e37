#!/usr/bin/env python3
"""Counts the skipped tests of a ctest run, and prints their reasons to stderr.

    tools/count_skips.py BUILD/Testing/Temporary/LastTest.log

ctest counts a skipped test as passed, and knows nothing of the cases inside a test. This prints two numbers: the
skipped cases, and the tests of ctest that ran no case at all and must not count as passed.
"""

import re
import sys
from pathlib import Path

TEST = re.compile(r"^\d+/\d+ Test: (?P<name>[^\n]*)\n(?P<output>.*?)<end of output>$", re.MULTILINE | re.DOTALL)
REASON = re.compile(r"^.* \.\.\. skipped .*|^SKIPPED \[\d+\] .*|(?<=: Skipped\n).+", re.MULTILINE)


def last_number(pattern: str, text: str) -> int:
    return int([0, *re.findall(pattern, text, re.MULTILINE)][-1])


def count_cases(output: str) -> tuple[int, bool]:
    """Returns the skipped cases of one test, and whether it has no others."""
    if skipped := last_number(r"^(?:OK|FAILED) \(.*\bskipped=(\d+)", output):  # unittest
        return skipped, "\nOK (" in output and skipped >= last_number(r"^Ran (\d+) test", output)
    if skipped := last_number(r"^(?:\d+ \w+, )*(\d+) skipped\b.* in [\d.]+s", output):  # pytest
        return skipped, not re.search(r"^\d+ (passed|failed)\b|, \d+ errors? in ", output, re.MULTILINE)
    skipped = last_number(r"^\[  SKIPPED \] (\d+) test", output)  # GoogleTest
    return skipped, 0 < skipped == last_number(r"^\[=+\] (\d+) tests? from", output)


def main() -> None:
    log = Path(sys.argv[1])
    cases = empty_tests = 0
    for test in TEST.finditer(log.read_text(errors="replace") if log.exists() else ""):
        skipped, is_empty = count_cases(test["output"])
        cases += skipped
        empty_tests += is_empty
        if skipped:
            for reason in REASON.findall(test["output"]) or ["no reason was printed"]:
                print(f"skipped in {test['name']}: {reason}", file=sys.stderr)
    print(cases, empty_tests)


if __name__ == "__main__":
    main()
