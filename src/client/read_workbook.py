"""Prints the sheets of the .xlsx file on stdin as a JSON list, for workbook_sheets.cc.

A sheet has `name`, `hidden`, `notes` and `csv` (eval/files/workbook.h). If the file is refused, stdout has the reason
and the exit code is 65. Any other code means that this Python cannot do the job. It may be the system's Python, so the
script avoids features after 3.8.
"""

from __future__ import annotations

import contextlib
import csv
import datetime
import io
import json
import re
import resource
import signal
import sys
import warnings
import zipfile
from decimal import ROUND_HALF_UP, Decimal, localcontext
from typing import Any

import openpyxl

EXIT_REFUSED = 65
MAX_UNPACKED_BYTES = 512 << 20
MAX_MEMORY_BYTES = 2 << 30
MAX_CPU_SECONDS = 120
MAX_ROWS, MAX_COLUMNS, MAX_CELLS = 1_048_576, 1_000, 4_000_000
MAX_CHARACTERS = 256 << 20
UNREADABLE = "\x01"  # kUnreadableMark in eval/files/csv.h
ADVICE = "save the sheet as 'CSV UTF-8'"

_STRICT_NAMESPACE = b"//purl.oclc.org/ooxml/spreadsheetml/main"
_DIGITS_FORMAT = re.compile(r"(0+)(?:\.(0+))?(%?)")
_ESCAPED_CONTROL = re.compile(r"_x(000[2-9A-F]|001[0-9A-F])_")


class Refused(Exception):
    pass


def number_text(value: float, number_format: str) -> tuple[str, str]:
    """The number as the sheet shows it, and a note if the text differs from that."""
    number = Decimal(value if isinstance(value, int) else f"{value:.15g}")  # Excel keeps 15 digits.
    if match := _DIGITS_FORMAT.fullmatch(number_format):
        whole, decimals, percent = match.groups("")
        with localcontext() as context:
            context.rounding = ROUND_HALF_UP
            width = len(whole) + (len(decimals) + 1 if decimals else 0) + (number < 0)
            return f"{number * (100 if percent else 1):0{width}.{len(decimals)}f}{percent}", ""
    text = f"{number:f}" if abs(number.adjusted()) < 21 else f"{value:.15g}"
    if number_format.lower() in ("general", "@"):
        return text, ""
    return text, "read a number without its format, such as a currency; format the cell as text to keep it"


def value_text(cell: Any) -> tuple[str, str]:
    """The cell's text, and a note or ""."""
    value = cell.value
    if cell.data_type == "e":
        return f"{UNREADABLE}the cell has the error {value}; correct it, or format it as text", ""
    if isinstance(value, (str, bool)):
        text = _ESCAPED_CONTROL.sub(lambda match: chr(int(match[1], 16)), str(value))
        return re.sub("\r\n?", "\n", text), ""
    if isinstance(value, (int, float)):
        return number_text(value, cell.number_format or "General")
    if isinstance(value, datetime.datetime) and value.time() == datetime.time():
        value = value.date()
    elif isinstance(value, datetime.time) and "s" not in cell.number_format.lower():
        value = value.isoformat("minutes")
    return str(value), (
        "warning: read a date or time in ISO format, such as 2024-01-31; "
        "Excel also turns entries such as 1/2 into dates, unless the cell is formatted as text"
    )


class Workbook:
    def __init__(self, data: bytes) -> None:
        with zipfile.ZipFile(io.BytesIO(data)) as archive:
            # zipfile never reads more of a member than its declared size.
            if sum(member.file_size for member in archive.infolist()) > MAX_UNPACKED_BYTES:
                raise Refused(f"unpacked, the workbook has more than {MAX_UNPACKED_BYTES >> 20} MiB; {ADVICE}")
            names = [name for name in archive.namelist() if re.fullmatch(r"xl/workbook\w*\.xml", name)]
            if any(_STRICT_NAMESPACE in archive.read(name) for name in names):  # openpyxl would find no sheet.
                raise Refused("the format 'Strict Open XML' is not supported; save it as 'Excel Workbook (.xlsx)'")
            # XlsxWriter, which pandas uses, stores 0 for each formula and asks Excel to compute it.
            self._has_placeholders = any(re.search(rb'fullCalcOnLoad="(1|true)"', archive.read(n)) for n in names)
        # openpyxl gives either the values or the formulas.
        self._values, self._formulas = (
            openpyxl.load_workbook(io.BytesIO(data), read_only=True, data_only=data_only, keep_links=False)
            for data_only in (True, False)
        )
        self._cells = self._characters = 0

    def sheets(self) -> list[dict[str, Any]]:
        return [self._sheet(sheet, self._formulas[sheet.title]) for sheet in self._values.worksheets]

    def _sheet(self, values: Any, formulas: Any) -> dict[str, Any]:
        values.reset_dimensions()  # Some programs declare a wrong size.
        formulas.reset_dimensions()
        rows: list[list[str]] = []
        places: dict[str, list[str]] = {}
        for cells, sources in zip(values.iter_rows(), formulas.iter_rows()):  # noqa: B905  `strict` needs 3.10.
            row = []
            for column, cell in enumerate(cells):
                text, note = self._cell_text(cell, sources[column])
                row.append(text)
                if note:
                    places.setdefault(note, []).append(cell.coordinate)
            while row and not row[-1]:
                row.pop()
            rows.append(row)
            self._cells += len(row)
            self._characters += sum(map(len, row))
            self._check_size(len(rows), len(row))
        notes = [
            f"cell {found[0]}{f' and {len(found) - 1} more' if len(found) > 1 else ''}: {note}"
            for note, found in places.items()
        ]
        return {"name": values.title, "hidden": values.sheet_state != "visible", "notes": notes, "csv": self._csv(rows)}

    def _cell_text(self, cell: Any, source: Any) -> tuple[str, str]:
        if source.data_type == "f":
            is_missing = cell.value is None and cell.data_type != "str"  # A formula may yield empty text.
            if is_missing or (self._has_placeholders and cell.value == 0):
                reason = "the formula has no saved value; recalculate and save the workbook, or enter the cell as text"
                return UNREADABLE + reason, ""
        return ("", "") if cell.value is None else value_text(cell)

    def _check_size(self, rows: int, columns: int) -> None:
        if columns > MAX_COLUMNS:
            raise Refused(f"a sheet has more than {MAX_COLUMNS:,} columns; remove some")
        if rows > MAX_ROWS or self._cells > MAX_CELLS or self._characters > MAX_CHARACTERS:
            raise Refused(f"the sheets have more than {MAX_CELLS:,} cells or {MAX_CHARACTERS >> 20} MiB; {ADVICE}")

    def _csv(self, rows: list[list[str]]) -> str:
        width = max(map(len, rows), default=0)
        self._cells += sum(width - len(row) for row in rows if row)
        self._check_size(len(rows), width)
        text = io.StringIO()
        writer = csv.writer(text, quoting=csv.QUOTE_ALL, lineterminator="\n")
        writer.writerows(row and row + [""] * (width - len(row)) for row in rows)
        return text.getvalue() if width else ""


def out_of_time(*_: object) -> None:
    raise TimeoutError


def read() -> bytes:
    try:
        return json.dumps(Workbook(sys.stdin.buffer.read()).sheets(), ensure_ascii=False).encode(errors="replace")
    except Refused:
        raise
    except (MemoryError, TimeoutError):
        limits = f"{MAX_MEMORY_BYTES >> 30} GiB of memory or {MAX_CPU_SECONDS} s"
        raise Refused(f"reading the workbook takes more than {limits}; {ADVICE}") from None
    except Exception as error:  # openpyxl passes on whatever its parsers raise.
        raise Refused(f"the workbook is damaged or not .xlsx ({str(error)[:100]}); {ADVICE}") from None


def main() -> int:
    warnings.simplefilter("ignore")
    with contextlib.suppress(ValueError):  # The limit may be lower already.
        resource.setrlimit(resource.RLIMIT_DATA, (MAX_MEMORY_BYTES, MAX_MEMORY_BYTES))
    signal.signal(signal.SIGPROF, out_of_time)
    signal.setitimer(signal.ITIMER_PROF, MAX_CPU_SECONDS)
    try:
        sys.stdout.buffer.write(read())
    except Refused as error:
        sys.stdout.buffer.write(str(error).encode(errors="replace"))
        return EXIT_REFUSED
    return 0


if __name__ == "__main__":
    sys.exit(main())
