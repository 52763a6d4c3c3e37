#!/usr/bin/env python3
"""Checks the documentation against the tree. Needs no build.

It reports broken relative links and anchors, references in any file to pages or headings under docs/ that do not exist,
pages that the index lacks, commands and flags that the generated command reference lacks, and environment variables
that docs/reference/cli.md omits. It prints one line per finding and exits with 1 if there is any.
"""

import argparse
import re
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import unquote

from cli_reference import PAGE, ROOT, Command, GenerationError, read_flags, split_page

Flags = dict[Command, set[str]]

# Commands that --help hides, so that the generated reference does not have them.
HIDDEN_COMMANDS: Flags = {("muster-engine", "serve"): {"--fd", "--engine"}}

CODE_SPAN = re.compile(r"(`+)((?:(?!\n\n).)+?)\1", re.DOTALL)
LINK = re.compile(r"\]\(<?([^\s)>]+)>?(?:\s+\"[^\"]*\")?\)|^\[[^\]]+\]:\s+(\S+)", re.MULTILINE)
HEADING = re.compile(r"^#{1,6} +(.+?) *$", re.MULTILINE)
PAGE_REFERENCE = re.compile(r"(?<![\w/.-])(docs/[\w/-]+\.md)\b(?:#([\w-]+))?")
INDEX = "docs/README.md"

SHELL_SEPARATOR = re.compile(r"\s#.*|[|;&()]")
PROGRAM = re.compile(r"(?:\S*bin/)?(muster-engine|muster)|(muster)(?:-worker)?:\d\S*")  # A program or its image.
FLAG = re.compile(r"--[a-z][\w-]*")

VARIABLE_READS = (
    re.compile(r"\b(?:getenv|envname|variable|environ\.get)\(\s*(\"\w+\")"),
    re.compile(r"\benviron\[(\"\w+\")\](?! *=[^=])"),
    re.compile(r"\bfirst_of\(\{([^}]*)\}"),
    re.compile(r"(\"(?:MUSTER|HF)_[A-Z_]+\")"),  # A name that is read through a constant.
)
NOT_PRODUCT = re.compile(r"^(bench|examples|packaging|tools|site)/|(^|/)tests?/|_test\.\w+$")


@dataclass(frozen=True)
class Markdown:
    """A page divided into prose and code."""

    text: str  # The page with its code blocks blanked, so that line numbers are unchanged.
    code: list[tuple[int, str]]  # Each line of a code block and each code span, with its line number.


def line_at(text: str, offset: int) -> int:
    return text.count("\n", 0, offset) + 1


def parse_markdown(page: str) -> Markdown:
    prose: list[str] = []
    code: list[tuple[int, str]] = []
    fenced = False
    for number, line in enumerate(page.splitlines(), 1):
        is_fence = line.lstrip().startswith("```")
        fenced ^= is_fence
        indented = line.startswith("    ") and not (prose and prose[-1].strip())
        is_code = fenced or is_fence or indented
        prose.append("" if is_code else line)
        if is_code and code and code[-1][1].endswith("\\"):
            code[-1] = (code[-1][0], code[-1][1][:-1] + line)
        elif is_code:
            code.append((number, line))
    text = "\n".join(prose)
    code += [(line_at(text, span.start()), span[2].replace("\n", " ")) for span in CODE_SPAN.finditer(text)]
    return Markdown(text, code)


def anchors(page: str) -> set[str]:
    """Returns the anchors that GitHub gives to the page's headings."""
    seen: Counter[str] = Counter()
    result = set()
    for heading in HEADING.findall(parse_markdown(page).text):
        slug = re.sub(r"[^\w -]", "", re.sub(r"\]\([^)]*\)", "", heading).lower()).replace(" ", "-")
        result.add(f"{slug}-{seen[slug]}" if seen[slug] else slug)
        seen[slug] += 1
    return result


def broken_links(path: Path, page: Markdown) -> Iterator[tuple[int, str]]:
    text = CODE_SPAN.sub(lambda span: "\n" * span[0].count("\n"), page.text)
    for link in LINK.finditer(text):
        target = link[1] or link[2]
        if re.match(r"[a-z][a-z+.-]*:|//", target):
            continue
        name, _, anchor = unquote(target).partition("#")
        file = path.parent / name if name else path
        if not file.exists():
            yield line_at(text, link.start()), f"broken link: {target}"
        elif anchor and file.suffix == ".md" and anchor not in anchors(file.read_text(encoding="utf-8")):
            yield line_at(text, link.start()), f"no such heading: {target}"


def missing_pages(root: Path, text: str) -> Iterator[tuple[int, str]]:
    for reference in PAGE_REFERENCE.finditer(text):
        page, anchor = root / reference[1], reference[2]
        if not page.exists():
            yield line_at(text, reference.start()), f"no such page: {reference[1]}"
        elif anchor and anchor not in anchors(page.read_text(encoding="utf-8")):
            yield line_at(text, reference.start()), f"no such heading: {reference[0]}"


def unlisted_pages(index: Path, text: str) -> Iterator[tuple[int, str]]:
    for page in sorted(index.parent.rglob("*.md")):
        name = page.relative_to(index.parent)
        if page != index and name.parts[0] != "internals" and f"]({name})" not in text:
            yield 1, f"the index lacks {name}"


def shell_commands(code: str) -> Iterator[list[str]]:
    """Yields the words of each simple command in a line of shell, without leading variable assignments."""
    for part in SHELL_SEPARATOR.split(code):
        words = [word.strip("'\"") for word in part.split()]
        while words and re.match(r"\w+=", words[0]):
            words.pop(0)
        if words:
            yield words


def flags_in(words: list[str]) -> list[str]:
    return [flag[0] for word in words if (flag := FLAG.match(word))]


def find_command(words: list[str], flags: Flags) -> tuple[Command, list[str]] | None:
    """Returns the muster command among the words, and its arguments.

    After another program's name, as in `docker exec server muster status`, the word `muster` counts only if a known
    subcommand follows. Otherwise it may name something else, such as a Kubernetes Secret.
    """
    for index, word in enumerate(words):
        if not (program := PROGRAM.fullmatch(word)):
            continue
        command: Command = (program[1] or program[2],)
        arguments = words[index + 1 :]
        while arguments and (*command, arguments[0]) in flags:
            command = (*command, arguments.pop(0))
        if index == 0 or len(command) > 1:
            return command, arguments
    return None


def command_problems(command: Command, arguments: list[str], flags: Flags) -> Iterator[str]:
    if command == ("muster", "service", "install") and arguments[1:2] == ["--"]:
        # The flags after "--" are those of the daemon.
        daemon = ("muster", arguments[0])
        command, arguments = (daemon, arguments[2:]) if daemon in flags else (command, arguments[:1])
    if ("--slurm" in arguments or command == ("muster", "serve")) and "--" in arguments:
        arguments = arguments[: arguments.index("--")]  # The rest is for sbatch, or the harness.
    name = " ".join(command)
    has_subcommands = any(other[:-1] == command for other in flags)
    if has_subcommands and arguments and re.fullmatch(r"[a-z]+", arguments[0]):
        yield f"'{name}' has no command '{arguments[0]}'"
        return
    for flag in flags_in(arguments):
        if flag not in flags[command]:
            yield f"'{name}' has no flag {flag}"


def unknown_flags(page: Markdown, flags: Flags) -> Iterator[tuple[int, str]]:
    """Checks each muster command line, and each flag that is mentioned without a command.

    A flag without a command must belong to some muster command, or appear with another program on the same page.
    """
    known = set().union(*flags.values())
    alone: list[tuple[int, str]] = []
    for line, code in page.code:
        for words in shell_commands(code):
            if found := find_command(words, flags):
                yield from ((line, problem) for problem in command_problems(*found, flags))
            elif code.lstrip().startswith("-"):
                alone += [(line, flag) for flag in flags_in(words)]
            else:
                known.update(flags_in(words))
    yield from ((line, f"no command has the flag {flag}") for line, flag in alone if flag not in known)


def undocumented_variables(source: str, cli_page: str) -> Iterator[tuple[int, str]]:
    reads = {
        name: line_at(source, read.start())
        for pattern in VARIABLE_READS
        for read in pattern.finditer(source)
        for name in re.findall(r"\"(\w+)\"", read[1])
    }
    for name, line in reads.items():
        if f"`{name}`" not in cli_page:
            yield line, f"environment variable {name} is not in {PAGE}"


def text_files(root: Path) -> Iterator[tuple[str, str]]:
    """Yields the name and contents of every text file that git does not ignore. Skips symbolic links."""
    listing = subprocess.check_output(["git", "ls-files", "-zco", "--exclude-standard"], cwd=root, text=True)
    for name in sorted(set(listing.split("\0"))):
        path = root / name
        if path.is_file() and not path.is_symlink() and b"\0" not in (data := path.read_bytes()):
            yield name, data.decode(errors="replace")


def check(root: Path) -> list[str]:
    """Returns the findings for the tree at `root`, each as "file:line: problem"."""
    cli_page = (root / PAGE).read_text(encoding="utf-8")
    before, reference, after = split_page(cli_page)
    written_part = before + "\n" * reference.count("\n") + after
    flags = read_flags(cli_page)
    if ("muster",) not in flags or ("muster-engine",) not in flags:
        raise GenerationError(f"{PAGE} has no command reference; run tools/cli_reference.py")
    findings = []
    for name, text in text_files(root):
        problems = list(missing_pages(root, text))
        if name == INDEX:
            problems += unlisted_pages(root / name, text)
        if name.endswith(".md"):
            page = parse_markdown(written_part if name == PAGE else text)
            problems += broken_links(root / name, page)
            problems += unknown_flags(page, HIDDEN_COMMANDS | flags)
        elif name.endswith((".cc", ".h", ".py")) and not NOT_PRODUCT.search(name):
            problems += undocumented_variables(text, written_part)
        findings += [f"{name}:{line}: {problem}" for line, problem in sorted(set(problems))]
    return findings


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--root", type=Path, default=ROOT, metavar="DIR", help="the git tree to check")
    try:
        findings = check(parser.parse_args().root)
    except (GenerationError, OSError, subprocess.CalledProcessError) as error:
        print(f"check_docs: {error}", file=sys.stderr)
        return 2
    print("\n".join(findings) if findings else "links, flags, variables: nothing found")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
