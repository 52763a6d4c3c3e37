#!/usr/bin/env python3
"""Checks the copies of versions in files that cannot read the original. Run it from the repository's root.

tools/pins.txt has the versions of Python packages, and CMakeLists.txt has muster's own.
"""

import re
import subprocess
import sys
from collections.abc import Iterator
from fnmatch import fnmatch
from pathlib import Path

PINS = "tools/pins.txt"
VERSION = r"(\d+(?:\.[\d*]+)*)"
# Tests name other versions on purpose.
FILES = (".", f":!{PINS}", ":!tests", ":!*/tests/*", ":!site", ":!*_test.*")


def originals() -> Iterator[tuple[str, str, str]]:
    """Yields a pattern that captures the version in a copy, the right version, and the file that states it."""
    for name, version in re.findall(r"(?m)^(?!.*# independent)([\w-]+)==(\S+)", Path(PINS).read_text()):
        spellings = re.sub("[-_]", "[-_]", name)
        yield rf"(?<![\w-]){spellings}(?:==|-(?=\S+\.whl)){VERSION}", version, PINS
    (own,) = re.findall(rf"project\(muster VERSION {VERSION}", Path("CMakeLists.txt").read_text())
    yield r"\bmuster(?:-[a-z]+)*:(\d+\.\d+\.\d+)", own, "CMakeLists.txt"
    yield r"\bmuster-secret-(\d+-\d+-\d+)", own.replace(".", "-"), "CMakeLists.txt"
    yield rf'^python/pyproject.toml:\d+:version = "{VERSION}', own, "CMakeLists.txt"


def findings() -> Iterator[str]:
    search = ["git", "grep", "--untracked", "--no-color", "-nI", r"[0-9][.-][0-9*]", "--", *FILES]
    lines = subprocess.check_output(search, text=True, errors="replace").split("\n")
    for pattern, version, source in originals():
        for line in lines:
            for copy in re.findall(pattern, line, re.IGNORECASE):
                if not fnmatch(version, copy):
                    path, number, _ = line.split(":", 2)
                    yield f"{path}:{number}: version {copy} differs from {version} in {source}"


if __name__ == "__main__":
    sys.exit("\n".join(findings()) or 0)
