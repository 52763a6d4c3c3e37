#!/usr/bin/env python3
"""Prints what the tests whose names match a pattern need.

    tools/test_plan.py BUILD PATTERN [CTEST FLAG...]

BUILD is configured, but need not be built. A test names its CMake targets in labels such as `builds.sim_seeds`. One
without such a label needs `programs`, and `environment`: the test models and data. Labels such as `needs.torch` are
printed as they are (see tools/dev/lib/test_needs.sh). Prints nothing if no test matches.
"""

import json
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

CASE = re.compile(r"^\s*\w*TEST(?:_[FP])?\(\s*(\w+),\s*(\w+)\s*\)", re.MULTILINE)
INSTANCE = re.compile(r"INSTANTIATE_TEST_SUITE_P\(\s*(\w+),\s*(\w+)")


def case_names(source: str) -> Iterator[str]:
    """The GoogleTest suites and cases of a file, without the names of their parameters."""
    instances = INSTANCE.findall(source)
    for suite, case in CASE.findall(source):
        for instance in [f"{name}/" for name, of in instances if of == suite] or [""]:
            yield f"{instance}{suite}"
            yield f"{instance}{suite}.{case}"


def unit_test_programs(build: Path, pattern: re.Pattern[str]) -> Iterator[str]:
    """ctest learns a program's cases only by running it, so this reads them from the sources."""
    for line in (build / "unit_tests.txt").read_text().splitlines():
        target, prefix, folder, *files = line.split(";")
        if any(pattern.search(prefix + name) for file in files for name in case_names(Path(folder, file).read_text())):
            yield target


def needs_of_listed_tests(build: Path, pattern: str, flags: list[str]) -> Iterator[str]:
    command = ["ctest", "--show-only=json-v1", "-R", pattern, "-E", "_NOT_BUILT$", *flags]
    listing = subprocess.check_output(command, cwd=build, env=os.environ | {"MUSTER_TEST_PATTERN": pattern})
    for test in json.loads(listing)["tests"]:
        labels = [label for one in test.get("properties", []) if one["name"] == "LABELS" for label in one["value"]]
        targets = [label.removeprefix("builds.") for label in labels if label.startswith("builds.")]
        yield from targets or ["programs", "environment"]
        yield from (label for label in labels if label.startswith("needs."))


def main() -> None:
    build, text = Path(sys.argv[1]), sys.argv[2]
    try:
        pattern = re.compile(text)
    except re.error as error:
        sys.exit(f"dev: '{text}' is not a regular expression: {error}")
    print(*sorted({*unit_test_programs(build, pattern), *needs_of_listed_tests(build, text, sys.argv[3:])}))


if __name__ == "__main__":
    main()
