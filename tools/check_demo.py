#!/usr/bin/env python3
"""Checks that the demo's compiler accepts what CI does not otherwise compile with it: the test build.demo.

    tools/check_demo.py DEMO SANITIZE

Run it from the repository's root. It configures the preset `demo` in the folder DEMO, and checks each translation unit
of its programs, unless the build in SANITIZE compiles the same text with equivalent flags. The check is the demo's own
command plus -fsyntax-only, which instantiates templates but generates no code. ccache skips what passed before.

Equivalent flags may differ in warnings, debug information, optimization and sanitizers. The check finds no errors of
code generation or linking, and takes about 2 CPU minutes.
"""

import os
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

# Flags for warnings, debug information, optimization and sanitizers. Any other difference between the builds counts.
NEUTRAL_FLAG = re.compile(r"-(w|W[^,]+|g\d?|O\d|f(no-)?sanitize\S+|fno-omit-frame-pointer)")


@dataclass(frozen=True)
class Unit:
    """One run of the compiler. The command ends with `-o OUTPUT -c SOURCE`."""

    build: Path
    command: list[str]

    @property
    def output(self) -> str:
        return self.command[-3]

    @property
    def source(self) -> Path:
        return self.build / self.command[-1]

    def identity(self) -> tuple[str, ...]:
        """Equal for units of two builds that compile the same code. The text of a batch lists its files."""
        words = [word.replace(str(self.build), "") for word in self.command if not NEUTRAL_FLAG.fullmatch(word)]
        return (*words, self.source.read_text() if self.source.exists() else "")


def units(build: Path, target: str) -> Iterator[Unit]:
    for line in subprocess.check_output(["ninja", "-t", "commands", target], cwd=build, text=True).splitlines():
        if " -c " in line and (command := shlex.split(line))[-4::2] == ["-o", "-c"]:
            yield Unit(build, command)


def passes(unit: Unit) -> bool:
    (unit.build / unit.output).parent.mkdir(parents=True, exist_ok=True)  # For the list of included files.
    done = subprocess.run([*unit.command, "-fsyntax-only"], cwd=unit.build, capture_output=True, text=True)
    if done.returncode != 0:
        # CI repeats the lines that start with ERROR at the end of its log.
        first_error = next((line for line in done.stderr.splitlines() if "error: " in line), unit.source)
        print(f"{done.stderr}ERROR: {first_error}", flush=True)
    return done.returncode == 0


def main() -> int:
    demo, sanitize = (Path(folder).resolve() for folder in sys.argv[1:])
    subprocess.run(["cmake", "--preset", "demo", "-B", demo], stdout=subprocess.DEVNULL, check=True)
    all_units = list(units(demo, "programs"))
    headers = [unit.output for unit in all_units if "c++-header" in unit.command]
    sources = [unit for unit in all_units if unit.output not in headers]
    if not sources:
        sys.exit(f"FAILED: found no compile command in {demo}")
    covered = {unit.identity() for unit in units(sanitize, "all")}
    due = [unit for unit in sources if unit.identity() not in covered]
    jobs = len(os.sched_getaffinity(0))
    is_clean = subprocess.run(["ninja", "--quiet", f"-j{jobs}", "muster_generated", *headers], cwd=demo).returncode == 0
    if is_clean:
        with ThreadPoolExecutor(jobs) as threads:
            is_clean = all(list(threads.map(passes, due)))
    outcome = "Passed" if is_clean else "FAILED: ./dev demo would not compile"
    print(f"{outcome} (translation units: {len(due)} of {len(sources)})")
    return 0 if is_clean else 1


if __name__ == "__main__":
    sys.exit(main())
