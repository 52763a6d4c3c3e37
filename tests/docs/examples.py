"""Runs the `console` and `pycon` examples of the README and the manual, and compares their output.

Each page starts in an empty directory with a copy of examples/, and without kept runs. The models come from the Hub,
through the user's cache.
"""

import argparse
import os
import shlex
import shutil
import signal
import sys
import tempfile
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from tests.docs.transcript import Example, blocks, first_missing, shell_examples
from tests.support.processes import RUN_S, NotSaid, Process
from tests.support.programs import BIN, NO_DATA_DOWNLOADS, ROOT, WITH_LM_EVAL, WITH_TRANSFORMERS
from tests.support.terminal import on_terminal

QUICK_PAGES = ["README.md", "docs/guides/run.md"]
ENGINE_PAGES = ["docs/guides/images.md"]  # The others must work without the transformers engine.
PYTHON_BIN = Path(WITH_LM_EVAL["MUSTER_LM_EVAL"]).parent
HARNESS_BIN = PYTHON_BIN.parents[1] / "harnesses/bin"


def slow_pages() -> list[str]:
    pages = (str(path.relative_to(ROOT)) for path in sorted(ROOT.glob("docs/*/*.md")))
    return [page for page in pages if page not in QUICK_PAGES]


def environment(folder: Path, page: str) -> dict[str, str]:
    return {
        **WITH_LM_EVAL,
        **(WITH_TRANSFORMERS if page in ENGINE_PAGES else {}),
        **NO_DATA_DOWNLOADS,
        **dict.fromkeys(("MUSTER_SERVER", "MUSTER_TOKEN", "DISPLAY", "WAYLAND_DISPLAY"), ""),
        "MUSTER_BIN": BIN,
        "PATH": f"{BIN}:{PYTHON_BIN}:{HARNESS_BIN}:{os.environ['PATH']}",
        "PYTHONPATH": str(ROOT / "python"),
        "HF_DATASETS_CACHE": str(folder / ".datasets"),
        "XDG_CONFIG_HOME": str(folder / ".config"),
        "XDG_STATE_HOME": str(folder / ".state"),
    }


def run(example: Example, folder: Path, page: str) -> tuple[int, list[str]]:
    """Returns the command's exit code and the lines of both its streams. The viewer is ended once it has printed."""
    if example.is_on_terminal:
        screen = on_terminal(["bash", "-ec", example.command], str(folder), environment(folder, page))
        return screen.code, screen.rows
    script = f"cd {shlex.quote(str(folder))}; exec >&2; {example.command}"
    shell = Process(["bash", "-eo", "pipefail", "-c", script], env=environment(folder, page))
    try:
        if not example.command.startswith("muster view"):
            return shell.wait(RUN_S), shell.lines
        with suppress(NotSaid):
            shell.wait_for("^http://")
            return 0, shell.lines
        return 1, shell.lines
    finally:
        if shell.alive():
            os.killpg(shell.process.pid, signal.SIGKILL)
            shell.wait()


def check_page(page: str, folder: Path) -> Iterator[str]:
    """Prints each command with its real output, and yields the problems."""
    text = (ROOT / page).read_text()
    examples = shell_examples(text)
    if sessions := blocks(text, "pycon"):
        (folder / "session.txt").write_text("\n".join(sessions))
        examples.append(Example("python -m doctest -o ELLIPSIS -o NORMALIZE_WHITESPACE session.txt", []))
    if not examples and page in QUICK_PAGES:
        yield "has no example"
    shutil.copytree(ROOT / "examples", folder / "examples")
    for example in examples:
        code, output = run(example, folder, page)
        print(f"{page}: $ {example.command}", *output, sep="\n", flush=True)
        if code != 0:
            yield f"$ {example.command}\n  exits with code {code}"
        elif line := first_missing(example.shown, output):
            yield f"$ {example.command}\n  does not print: {line}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("pages", nargs="*", default=QUICK_PAGES, help="paths from the root; default: the quick pages")
    parser.add_argument("--slow", action="store_true", help="check every page except the quick ones")
    arguments = parser.parse_args()
    problems = []
    for page in slow_pages() if arguments.slow else arguments.pages:
        with tempfile.TemporaryDirectory(prefix="muster-docs-") as folder:
            problems += [f"FAILED {page}: {problem}" for problem in check_page(page, Path(folder))]
    print("\n".join(problems) or "the examples print what the pages show")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
