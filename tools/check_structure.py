#!/usr/bin/env python3
"""Checks that folders stay small and free of dependency cycles, and that no code decides by a text or a release number.

Prints one line per finding, and exits with 1 if there is one.
"""

import graphlib
import posixpath
import re
import sys
from collections import defaultdict
from collections.abc import Iterator, Mapping
from pathlib import Path

ROOTS = ("src", "site/src", "python/muster", "python/lm_eval_muster")
SUFFIXES = (".h", ".cc", ".ts", ".svelte", ".py")
MAX_MODULES = 30

_PHRASE_SEARCH = re.compile(r'\b(message|reason\(\)|note\(\))(\(\))?(\.(r?find|starts_with|ends_with)\(| [!=]= )"[^"]')
# A reason is always muster's own text, so it is not searched for a variable or a table's phrase either.
_REASON_SEARCH = re.compile(r'\breason(\(\))?(\.(r?find|starts_with|ends_with|compare)\((?!\')| [!=]= "[^"])')
_HAS_FOREIGN_REASONS = "src/cli/slurm/"  # Slurm's codes.
_RELEASE_COMPARISON = re.compile(r"\brelease\(\) *([<>]=?|[!=]=) *\d")
# The simulator's checkers are tests, and may assert on messages.
_MAY_SEARCH = ("src/compat/", "src/sim/")

Sources = Mapping[str, str]  # The text of each file, by its path.


def read_sources() -> Sources:
    paths = (path for root in ROOTS for path in sorted(Path(root).rglob("*")))
    return {str(p): p.read_text() for p in paths if p.suffix in SUFFIXES and not p.stem.endswith("_test")}


def imports(path: str, text: str, sources: Sources) -> Iterator[str]:
    """The files of `sources` that this one includes or imports."""
    if path.endswith((".h", ".cc")):
        targets = [f"src/{name}" for name in re.findall(r'^#include "(.+?)"', text, re.MULTILINE)]
    elif path.endswith(".py"):
        modules = re.findall(r"^\s*(?:from|import) ([\w.]+)", text, re.MULTILINE)
        for package, names in re.findall(r"^\s*from ([\w.]+) import (\([^)]*\)|.+)", text, re.MULTILINE):
            modules += [f"{package}.{name}" for name in re.findall(r"\w+", names)]
        targets = [f"python/{module.replace('.', '/')}.py" for module in modules]
    else:
        names = re.findall(r"(?:from |import[ (])'(\.[^']+)'", text)
        targets = [posixpath.normpath(posixpath.join(posixpath.dirname(path), name)) for name in names]
    return (target for target in targets if target in sources)


def crowded_folders(sources: Sources) -> Iterator[str]:
    """A header and its source file are one module."""
    modules = defaultdict(set)
    for path in map(Path, sources):
        modules[path.parent].add(path.stem)
    for folder, names in modules.items():
        if len(names) > MAX_MODULES:
            yield f"{folder}: {len(names)} modules, and the limit is {MAX_MODULES}; group some in a subfolder"


def dependency_cycles(sources: Sources) -> Iterator[str]:
    examples: dict[str, dict[str, str]] = defaultdict(dict)
    for path, text in sources.items():
        for target in imports(path, text, sources):
            user, used = posixpath.dirname(path), posixpath.dirname(target)
            if user != used:
                examples[user].setdefault(used, f"{path} uses {target}")
    while True:
        try:
            graphlib.TopologicalSorter(examples).prepare()
        except graphlib.CycleError as error:
            cycle = error.args[1]
            steps = [examples[cycle[i + 1]].pop(cycle[i]) for i in range(len(cycle) - 1)]
            yield "folders depend on each other: " + "; ".join(steps)
        else:
            return


def hidden_compatibility(sources: Sources) -> Iterator[str]:
    for path, text in sources.items():
        if not path.startswith("src/") or path.startswith(_MAY_SEARCH):
            continue
        for number, line in enumerate(text.splitlines(), 1):
            searches_reason = _REASON_SEARCH.search(line) and not path.startswith(_HAS_FOREIGN_REASONS)
            if searches_reason or _PHRASE_SEARCH.search(line):
                yield f"{path}:{number}: decides by the text of a message; add a Cause (src/base/cause.h)"
            if _RELEASE_COMPARISON.search(line):
                yield f"{path}:{number}: compares release numbers; add a Feature (proto/muster/v1/job.proto)"


def findings_in(sources: Sources) -> list[str]:
    return [*crowded_folders(sources), *dependency_cycles(sources), *hidden_compatibility(sources)]


if __name__ == "__main__":
    findings = findings_in(read_sources())
    print("\n".join(findings) or "folders, causes, capabilities: nothing found")
    sys.exit(1 if findings else 0)
