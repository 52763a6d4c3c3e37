#!/usr/bin/env python3
"""Runs ruff, mypy, ESLint, shellcheck and clang-tidy on every file that tools/unchecked_files.txt does not list.

Run it from the repository's root, normally through `./dev lint` or `./dev lint new`, which install the checkers.
It checks tracked files and untracked files that git does not ignore, and exits 1 if any checker fails.
"""

import argparse
import hashlib
import json
import re
import subprocess
import sys
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

TOOLS = Path(__file__).resolve().parent
DEPS = TOOLS.parent / "build/deps"
EXEMPT_LIST = Path("tools/unchecked_files.txt")
MOVED_LIST = Path("tools/moved_files.txt")
EXEMPT_LIST_SHA256 = "24b931f09066bf3a566ebdc979980667eb42bbf36cb274dde6b03b757b813717"
# Compile commands of the release and sanitize presets. The fuzz targets appear only in the second.
CPP_BUILDS = (Path("build/lint"), Path("build/lint-sanitize"))


@dataclass(frozen=True)
class Command:
    args: list[str | Path]
    stdin: str = ""


@dataclass(frozen=True)
class Checker:
    accepts: Callable[[Path], bool]
    commands: Callable[[list[Path], argparse.Namespace], Iterable[Command]]


def exempt_files() -> set[Path]:
    content = EXEMPT_LIST.read_bytes()
    if hashlib.sha256(content).hexdigest() != EXEMPT_LIST_SHA256:
        sys.exit(f"{EXEMPT_LIST} is frozen but has changed. Restore it and fix the findings instead.")
    moved = dict(line.split() for line in MOVED_LIST.read_text().splitlines() if line and not line.startswith("#"))
    return {Path(moved.get(line, line)) for line in content.decode().splitlines() if not line.startswith("#")}


def new_files() -> list[Path]:
    listing = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"])
    files = {Path(name) for name in listing.decode().split("\0") if name}
    return sorted(path for path in files - exempt_files() if path.is_file() and not path.is_symlink())


def has_interpreter(path: Path, pattern: bytes) -> bool:
    """Whether the file starts with a #! line that names an interpreter matching the pattern."""
    with path.open("rb") as file:
        return re.match(rb"#!.*\b(" + pattern + rb")(\s|$)", file.readline(200)) is not None


def is_python(path: Path) -> bool:
    return path.suffix in (".py", ".pyi") or has_interpreter(path, rb"python[\d.]*")


def is_python_source(path: Path) -> bool:
    is_test = "tests" in path.parts or re.fullmatch(r"test_.*|.*_test|conftest", path.stem)
    return is_python(path) and not is_test


def is_shell(path: Path) -> bool:
    return path.suffix in (".sh", ".bash") or has_interpreter(path, rb"(ba|da|k)?sh")


def is_web_source(path: Path) -> bool:
    return path.suffix in (".ts", ".mts", ".js", ".mjs", ".svelte")


def is_cpp(path: Path) -> bool:
    return path.suffix == ".cc"


def ruff(files: list[Path], _: argparse.Namespace) -> Iterator[Command]:
    yield Command([DEPS / "tools/bin/ruff", "check", "--quiet", "--config", "ruff.toml", *files])


def import_root(path: Path) -> Path:
    """The nearest enclosing folder that is not a package."""
    return next(folder for folder in path.parents if not (folder / "__init__.py").exists())


def mypy(files: list[Path], options: argparse.Namespace) -> Iterator[Command]:
    """One run per import root, because scripts in different folders may have the same module name."""
    by_root: dict[Path, list[Path]] = defaultdict(list)
    for path in files:
        by_root[import_root(path)].append(path)
    flags = ["--config-file", "mypy.ini", "--no-error-summary", "--scripts-are-modules"]
    if options.python:
        flags += ["--python-executable", options.python]
    for group in by_root.values():
        yield Command([DEPS / "tools/bin/mypy", *flags, *group])


def eslint(files: list[Path], _: argparse.Namespace) -> Iterator[Command]:
    program = TOOLS.parent / "site/node_modules/eslint/bin/eslint.js"
    flags = ["--config", "site/eslint.config.js", "--max-warnings", "0"]
    yield Command([DEPS / "node/bin/node", program, *flags, *files])


def shellcheck(files: list[Path], _: argparse.Namespace) -> Iterator[Command]:
    yield Command(["shellcheck", "--external-sources", *files])


def compiled_files(build: Path) -> set[Path]:
    return {Path(entry["file"]).resolve() for entry in json.loads((build / "compile_commands.json").read_text())}


def clang_tidy(files: list[Path], options: argparse.Namespace) -> Iterator[Command]:
    """Checks each file with a preset's flags, for a test the sanitizers', and its headers unless they are exempt."""
    compiled = {build: compiled_files(build) for build in CPP_BUILDS}
    by_build: dict[Path, list[Path]] = defaultdict(list)
    for path in files:
        # clang-tidy infers the flags of a file that no preset compiles from its neighbours.
        builds = CPP_BUILDS[::-1] if path.stem.endswith("_test") or path.parts[0] == "tests" else CPP_BUILDS
        build = next((build for build in builds if path.resolve() in compiled[build]), CPP_BUILDS[0])
        by_build[build].append(path)
    exempt_headers = "|".join(re.escape(str(path)) for path in sorted(exempt_files()) if path.suffix == ".h")
    flags = [f"--exclude-header-filter=/({exempt_headers})$", *(["--anew"] if options.anew else [])]
    flags += ["--record"] if options.record else []
    for build, group in by_build.items():
        args: list[str | Path] = [sys.executable, TOOLS / "tidy.py", DEPS / "tools/bin/clang-tidy", build, *flags]
        yield Command(args, stdin="\n".join(map(str, group)))


CHECKERS = {
    "ruff": Checker(is_python, ruff),
    "mypy": Checker(is_python_source, mypy),
    "eslint": Checker(is_web_source, eslint),
    "shellcheck": Checker(is_shell, shellcheck),
    "clang-tidy": Checker(is_cpp, clang_tidy),
}


def passes(name: str, files: list[Path], options: argparse.Namespace) -> bool:
    """Runs one checker on those of the files that it accepts, and prints the outcome."""
    checker = CHECKERS[name]
    accepted = [path for path in files if checker.accepts(path)]
    try:
        commands = checker.commands(accepted, options) if accepted else []
        codes = [subprocess.run(command.args, input=command.stdin, text=True).returncode for command in commands]
    except FileNotFoundError as error:
        print(f"{name}: {error.filename} is missing. Run ./dev lint, which creates it.", flush=True)
        return False
    print(f"{name}: {'FAILED' if any(codes) else 'passed'} (files: {len(accepted)})", flush=True)
    return not any(codes)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("checkers", nargs="+", choices=CHECKERS)
    parser.add_argument("--python", help="interpreter of the environment in which mypy finds third-party packages")
    parser.add_argument("--anew", action="store_true", help="ignore clang-tidy's cached results")
    parser.add_argument("--record", action="store_true", help="update the list of files that passed clang-tidy")
    options = parser.parse_args()
    files = new_files()
    results = [passes(name, files, options) for name in options.checkers]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
