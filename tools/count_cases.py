#!/usr/bin/env python3
"""Prints how many tests of a ctest run passed, failed and were skipped, and the reasons of the skips to stderr.

    tools/count_cases.py BUILD/Testing/Temporary/LastTest.log TOTAL FAILED

TOTAL and FAILED are ctest's own numbers. ctest knows nothing of the cases inside a test, and counts a test that ran no
case as passed. Here each GoogleTest case and each skipped case counts, and any other test counts once.
"""

import re
import sys
from pathlib import Path

TEST = re.compile(
    r"^\d+/\d+ Test: (?P<name>[^\n]*)\n(?P<output>.*?)<end of output>$.*?^Test (?P<outcome>Pass|Fail)",
    re.MULTILINE | re.DOTALL,
)
REASON = re.compile(r"(?<= \.\.\. skipped ).*|^SKIPPED \[\d+\] .*|(?<=: Skipped\n).+", re.MULTILINE)


def last_number(pattern: str, text: str) -> int:
    return int([0, *re.findall(pattern, text, re.MULTILINE)][-1])


def count_cases(output: str, has_passed: bool) -> tuple[int, int, int]:
    """Returns what one test adds to the passed, failed and skipped ones."""
    passed, failed = int(has_passed), int(not has_passed)
    if re.search(r"^\[=+\] \d+ tests? from .* ran\.", output, re.MULTILINE):  # GoogleTest
        passed, failed_cases, skipped = (
            last_number(rf"^\[ +{word} +\] (\d+) test", output) for word in ("PASSED", "FAILED", "SKIPPED")
        )
        return passed, max(failed, failed_cases), skipped  # A leak fails the process after its cases have passed.
    if re.search(r"^\[=+\] Running \d+ test", output, re.MULTILINE):  # It ended early, perhaps with exit code 0.
        return 0, 1, 0
    if skipped := last_number(r"^(?:OK|FAILED) \(.*\bskipped=(\d+)", output):  # unittest
        return passed if skipped < last_number(r"^Ran (\d+) test", output) else 0, failed, skipped
    if skipped := last_number(r"^(?:\d+ \w+, )*(\d+) skipped\b.* in [\d.]+s", output):  # pytest
        return passed if re.search(r"^\d+ passed\b", output, re.MULTILINE) else 0, failed, skipped
    return passed, failed, 0


def main() -> None:
    log, total, failed = Path(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3])
    passed, skipped = total - failed, 0
    for test in TEST.finditer(log.read_text(errors="replace") if total and log.exists() else ""):
        has_passed = test["outcome"] == "Pass"
        own_passed, own_failed, own_skipped = count_cases(test["output"], has_passed)
        passed += own_passed - has_passed
        failed += own_failed - (not has_passed)
        skipped += own_skipped
        if has_passed and own_failed:
            print(f"{test['name']} failed: its process ended before its last case", file=sys.stderr)
        if own_skipped:
            for reason in dict.fromkeys(REASON.findall(test["output"])) or ["no reason was printed"]:
                print(f"skipped in {test['name']}: {reason}", file=sys.stderr)
    print(passed, failed, skipped)


if __name__ == "__main__":
    main()
