"""Runs a command on a pseudo-terminal, and shows what stays on the screen. It needs the package pyte."""

import os
import select
import subprocess
import termios
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

import pyte

from .processes import RUN_S

_ROWS = 300


@dataclass(frozen=True)
class Screen:
    code: int
    rows: list[str]  # Of both streams. A line that the terminal had to wrap takes several.
    written: str  # With all control codes, and with what was erased.

    @property
    def text(self) -> str:
        return "\n".join(self.rows)


def render(written: str, columns: int) -> list[str]:
    screen = pyte.Screen(columns, _ROWS)
    pyte.Stream(screen).feed(written)
    return "\n".join(row.rstrip() for row in screen.display).rstrip().splitlines()


def on_terminal(command: Sequence[str], cwd: str, env: Mapping[str, str], columns: int = 100) -> Screen:
    """`env` is added to that of a person's terminal."""
    reader, terminal = os.openpty()
    termios.tcsetwinsize(terminal, (_ROWS, columns))
    variables = {**os.environ, "TERM": "xterm-256color", "CI": "", "NO_COLOR": "", **env}
    written = b""
    with subprocess.Popen(command, cwd=cwd, env=variables, stdin=terminal, stdout=terminal, stderr=terminal) as process:
        os.close(terminal)
        try:
            while select.select([reader], [], [], RUN_S)[0] and (piece := os.read(reader, 65536)):
                written += piece
            process.kill()
        except OSError:  # The last writer has closed the terminal.
            pass
    os.close(reader)
    return Screen(process.returncode, render(written.decode(), columns), written.decode())
