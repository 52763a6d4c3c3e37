#!/usr/bin/env python3
"""Generates the command reference in docs/reference/cli.md from the programs' --help output.

Only the text between the two markers is replaced. With --check, nothing is written, and the exit code is 1 if the
reference is out of date. The exit code is 2 if the reference cannot be generated.
"""

import argparse
import difflib
import re
import subprocess
import sys
import textwrap
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PAGE = "docs/reference/cli.md"
PROGRAMS = ("muster", "muster-engine")
# Few users need these commands, so the reference only names their flags.
LISTED_ONLY = re.compile(r"muster sim|muster-engine \w+")
BEGIN = "<!-- BEGIN GENERATED REFERENCE -->"
END = "<!-- END GENERATED REFERENCE -->"

# A command is the program's name followed by its subcommands: ("muster", "token", "create").
Command = tuple[str, ...]

# The first column of a help text's row, which may name a subcommand and its aliases.
ROW_NAME = re.compile(r"^ {2,4}([a-z][\w-]*)(?:, ?[\w-]+)*(?: {2,}|$)", re.MULTILINE)
# The names at the start of an option's row, such as "-h,--help". Wrapped descriptions are indented further.
OPTION_NAMES = re.compile(r"^ {1,8}(-[\w-]+(?:,\s*-[\w-]+)*)", re.MULTILINE)
OPTION_ROW = re.compile(r"^ {1,8}-.*\n(?: {9,}.*\n)*", re.MULTILINE)
HELP_ROW = re.compile(r"^ +-h, ?--help .*\n", re.MULTILINE)
EMPTY_GROUP = re.compile(r"^\w[^\n:]*:\n(?! )", re.MULTILINE)
EXAMPLES = re.compile(r"^Examples?:\n(?: .*\n)+", re.MULTILINE)
USAGE_WITHOUT_ARGUMENTS = re.compile(r"^Usage: [a-z -]+ \[OPTIONS\]\n", re.MULTILINE)
COMMAND_ROWS = re.compile(r"(?:^ {2,4}[a-z].*\n(?: {9,}.*\n)*)+", re.MULTILINE)
# The flags that an earlier command describes: "  As for 'muster run': --ip, --port".
CROSS_REFERENCE = re.compile(r"^  (?:As for '[^']+'|See --help for):(.*(?:\n {9,}.*)*)", re.MULTILINE)
# Shared flags are described again if they are fewer and shorter than this, which saves the reader a look-up.
MIN_REFERENCED_FLAGS = 3
MIN_REFERENCED_WORDS = 12
# The only part of the description of --config that differs between commands.
CONFIG_SECTION = re.compile(r"such as \[\w+\]")
HELP_WIDTH = 100
DESCRIPTION_INDENT = " " * 30
SECTION = re.compile(r"^### ([^\n]+)\n\n```text\n(.*?)^```$", re.MULTILINE | re.DOTALL)


class GenerationError(Exception):
    """The reference cannot be generated or read. The message says why."""


def help_text(bin_dir: Path, command: Command) -> str:
    """Returns what `command --help` prints, without the directory of the program."""
    program = bin_dir.resolve() / command[0]
    try:
        done = subprocess.run([program, *command[1:], "--help"], capture_output=True, text=True, check=False)
    except OSError as error:
        raise GenerationError(f"cannot run {program}: {error.strerror}; run ./dev build or pass --bin") from error
    if done.returncode != 0:
        raise GenerationError(f"'{' '.join(command)} --help' exited with {done.returncode}: {done.stderr.strip()}")
    lines = done.stdout.replace(str(program), command[0]).strip().splitlines()
    return "".join(line.rstrip() + "\n" for line in lines)


def subcommands(text: str) -> list[str]:
    """Returns the subcommands that a help text lists, under whichever headings they are grouped."""
    if not re.search(r"^Usage:.*COMMAND", text, re.MULTILINE):
        return []
    names = list(dict.fromkeys(ROW_NAME.findall(text)))
    if not names:
        raise GenerationError(f"this help text requires a subcommand but lists none:\n{text}")
    return names


def walk(bin_dir: Path, command: Command, parent_text: str = "") -> Iterator[tuple[Command, str]]:
    """Yields the command and all commands below it, each with its help text."""
    text = help_text(bin_dir, command)
    if text == parent_text:  # A command such as `help` prints its parent's text.
        return
    yield command, text
    for name in subcommands(text):
        yield from walk(bin_dir, (*command, name), text)


def wrap(line: str, indent: str) -> str:
    return textwrap.fill(line, HELP_WIDTH, subsequent_indent=indent, break_on_hyphens=False) + "\n"


def row_key(row: str) -> str:
    """Returns a text that is equal for rows with the same meaning."""
    return CONFIG_SECTION.sub("", " ".join(row.split()))


class SharedRows:
    """Remembers the rows of earlier commands, so that shared flags are printed once."""

    def __init__(self) -> None:
        self._first_use: dict[str, Command] = {}

    def replace(self, text: str, command: Command) -> str:
        """Replaces options by a reference to the earlier command that describes them, unless they are short."""
        shared: dict[Command, list[str]] = {}
        for row in OPTION_ROW.findall(text):
            shared.setdefault(self._first_use.setdefault(row_key(row), command), []).append(row)
        lines = []
        for source, rows in shared.items():
            is_short = len(rows) < MIN_REFERENCED_FLAGS and len(" ".join(rows).split()) < MIN_REFERENCED_WORDS
            if source == command or is_short:
                continue
            for row in rows:
                text = text.replace(row, "")
            lines.append(f"  As for '{' '.join(source)}': {', '.join(OPTION_NAMES.findall(''.join(rows)))}")
        return text + "\n" + "".join(wrap(line, DESCRIPTION_INDENT) for line in lines)


def names_only(rows: re.Match[str]) -> str:
    """Returns a list of subcommands without their descriptions, which begin their own sections."""
    names = [re.sub(r", ?", "|", row[0].strip()) for row in ROW_NAME.finditer(rows[0])]
    return wrap("  " + ", ".join(names), "  ")


def shorten(text: str, command: Command, shared: SharedRows) -> str:
    """Returns a help text without --help, its examples, and what the reference has elsewhere."""
    for needless in (HELP_ROW, EXAMPLES, USAGE_WITHOUT_ARGUMENTS):
        text = needless.sub("", text)
    if LISTED_ONLY.fullmatch(" ".join(command)):
        flags = wrap(f"  See --help for: {', '.join(OPTION_NAMES.findall(text))}", DESCRIPTION_INDENT)
        return f"{text.splitlines()[0]}\n\n{flags}"
    if subcommands(text):
        text = COMMAND_ROWS.sub(names_only, text)
    text = EMPTY_GROUP.sub("", shared.replace(text, command))
    return re.sub(r"\n{3,}", "\n\n", text).rstrip() + "\n"


def generate(bin_dir: Path) -> str:
    """Returns the Markdown that belongs between the markers."""
    shared = SharedRows()
    sections = [
        f"### {' '.join(command)}\n\n```text\n{shorten(text, command, shared)}```\n"
        for program in PROGRAMS
        for command, text in walk(bin_dir, (program,))
    ]
    return "\n\n" + "\n".join(sections) + "\n"


def split_page(page: str) -> tuple[str, str, str]:
    """Returns the text up to and including the first marker, the reference, and the rest."""
    before, begin, rest = page.partition(BEGIN)
    reference, end, after = rest.partition(END)
    if not end:
        raise GenerationError(f"{PAGE} must contain {BEGIN} followed by {END}")
    return before + begin, reference, end + after


def read_flags(page: str) -> dict[Command, set[str]]:
    """Returns the flags of every command in the page's generated reference."""
    flags: dict[Command, set[str]] = {}
    for title, text in SECTION.findall(split_page(page)[1]):
        rows = ["-h, --help", *OPTION_NAMES.findall(text), *CROSS_REFERENCE.findall(text)]
        flags[tuple(title.split())] = {name.strip() for row in rows for name in row.split(",")}
    return flags


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=Path, default=ROOT / "build/release/bin", metavar="DIR", help="program directory")
    parser.add_argument("--page", type=Path, default=ROOT / PAGE, metavar="FILE", help="the page to update")
    parser.add_argument("--check", action="store_true", help="print the differences instead of writing the page")
    args = parser.parse_args()
    try:
        before, current, after = split_page(args.page.read_text(encoding="utf-8"))
        expected = generate(args.bin)
    except (GenerationError, OSError) as error:
        print(f"cli_reference: {error}", file=sys.stderr)
        return 2
    if current == expected:
        return 0
    if not args.check:
        args.page.write_text(before + expected + after, encoding="utf-8")
        return 0
    sys.stdout.writelines(difflib.unified_diff(current.splitlines(True), expected.splitlines(True), PAGE, "--help"))
    print(f"{PAGE} is out of date; run tools/cli_reference.py", file=sys.stderr)
    return 1


if __name__ == "__main__":
    sys.exit(main())
