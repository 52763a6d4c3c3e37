"""Runs a command on a terminal of 100 columns, and writes what stays on the screen as an SVG picture.

    build/deps/tools/bin/python -m tools.terminal_picture FILE COMMAND...
"""

import itertools
import os
import shlex
import sys
from pathlib import Path
from xml.sax.saxutils import escape

import pyte

from tests.support.terminal import on_terminal, render

COLUMNS = 100
CELL_WIDTH_PX, CELL_HEIGHT_PX, MARGIN_PX = 8.4, 20, 16
COLOURS = {"red": "#ff7b72", "green": "#56d364", "brown": "#e3b341", "brightblack": "#9198a1"}
PLAIN = "#e6edf3"
END_OF_BUILD = "ninja: no work to do.\r\n"  # ./dev checks the build first, which the picture omits.


def prompt(command: list[str]) -> str:
    """The command as a user types it, continued on further lines if it is too long."""
    lines = ["$"]
    for word in map(shlex.quote, command):
        if len(f"{lines[-1]} {word} \\") > COLUMNS:
            lines[-1] += " \\"
            lines.append("   ")
        lines[-1] += f" {word}"
    return "\r\n".join(lines) + "\r\n"


def svg_row(screen: pyte.Screen, row: int) -> str:
    """Each character has its own position, so that the columns line up in any font."""
    cells = [(column, screen.buffer[row][column]) for column in range(len(screen.display[row].rstrip()))]
    spans = []
    for (colour, is_bold), run in itertools.groupby(cells, lambda cell: (cell[1].fg, cell[1].bold)):
        placed = [(f"{MARGIN_PX + column * CELL_WIDTH_PX:g}", cell.data) for column, cell in run]
        places, characters = zip(*placed, strict=True)
        weight = ' font-weight="bold"' if is_bold else ""
        text = escape("".join(characters)).replace(" ", "\N{NO-BREAK SPACE}")
        spans.append(f'<tspan x="{" ".join(places)}" fill="{COLOURS.get(colour, PLAIN)}"{weight}>{text}</tspan>')
    return f'<text y="{MARGIN_PX + (row + 0.75) * CELL_HEIGHT_PX:g}">{"".join(spans)}</text>\n'


def main() -> None:
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    command = sys.argv[2:]
    shown = on_terminal(command, os.getcwd(), {}, COLUMNS)
    if shown.code != 0:
        sys.exit(shown.text)
    written = shown.written.rpartition(END_OF_BUILD)[2]
    rows = prompt(command).count("\n") + len(render(written, COLUMNS))
    screen = pyte.Screen(COLUMNS, 2 * rows + COLUMNS)  # Progress may take more rows than the result.
    # pyte has no faint text, so that becomes grey.
    pyte.Stream(screen).feed(prompt(command) + written.replace("\033[2m", "\033[90m"))
    width, height = 2 * MARGIN_PX + COLUMNS * CELL_WIDTH_PX, 2 * MARGIN_PX + rows * CELL_HEIGHT_PX
    Path(sys.argv[1]).write_text(
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width:g}" height="{height}" viewBox="0 0 {width:g} {height}" '
        'font-family="ui-monospace, Menlo, Consolas, DejaVu Sans Mono, monospace" font-size="14">\n'
        '<rect width="100%" height="100%" rx="8" fill="#151b23"/>\n'
        + "".join(svg_row(screen, row) for row in range(rows))
        + "</svg>\n"
    )


if __name__ == "__main__":
    main()
