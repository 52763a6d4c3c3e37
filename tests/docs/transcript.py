"""Reads the examples of a Markdown page, and compares the output that they show with real output."""

import re
from dataclasses import dataclass

# What differs between two runs of a command: a job's id, and the viewer's port and key.
_VARYING = re.compile(r"\b[0-9a-f]{16}\b|(?<=127\.0\.0\.1:)\d+(/(KEY|[\w-]{32,})/)?")


@dataclass(frozen=True)
class Example:
    command: str
    shown: list[str]
    is_on_terminal: bool = False  # Its block is marked `console terminal`. Other commands print to a pipe.


def blocks(page: str, language: str) -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```", page, re.MULTILINE | re.DOTALL)


def shell_examples(page: str) -> list[Example]:
    """Returns the commands of the page's `console` blocks. Raises ValueError if a block does not begin with one."""
    examples = []
    for mark, block in re.findall(r"^```console( terminal)?\n(.*?)^```", page, re.MULTILINE | re.DOTALL):
        before, *parts = re.split(r"^\$ ((?:.*\\\n)*.*)\n", block, flags=re.MULTILINE)
        if before:
            raise ValueError(f"a console block must begin with '$ ': {before}")
        for command, shown in zip(parts[::2], parts[1::2], strict=True):
            examples.append(Example(command, shown.splitlines(), bool(mark)))
    return examples


def _normalize(line: str) -> str:
    if line.startswith("|"):  # A column's width also depends on the rows that are not shown.
        line = re.sub(r"-+", "-", re.sub(r" *\| *", "|", line))
    return _VARYING.sub("*", line).strip()


def first_missing(shown: list[str], output: list[str]) -> str | None:
    """Returns the first shown line that the output lacks, in this order. In a shown line, `...` matches any text."""
    remaining = map(_normalize, output)
    for line in shown:
        if line.strip() in ("", "..."):
            continue
        pattern = re.compile(".*".join(map(re.escape, _normalize(line).split("..."))))
        if not any(map(pattern.fullmatch, remaining)):
            return line
    return None
