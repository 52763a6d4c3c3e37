"""Benchmark files in workbooks and in gzip, through `muster requests` (docs/reference/benchmark-files.md)."""
# ctest: LABELS needs.torch

import gzip
import json
import subprocess
import tempfile
import unittest
import zipfile
from pathlib import Path

from tests.support.programs import MODELS, MUSTER

PYTHON = Path(MODELS).with_name("deps") / "transformers/bin/python"
WRITER = """
import datetime, openpyxl
def save(name, **sheets):
    book = openpyxl.Workbook()
    for title, rows in sheets.items():
        sheet = book.create_sheet(title)
        for number, row in enumerate(rows, 1):
            for column, value in enumerate(row, 1):
                value, shown = value if isinstance(value, tuple) else (value, None)
                cell = sheet.cell(number, column, value)
                cell.number_format = shown or cell.number_format
    book.save(name)
values = [70.0, 0.1 + 0.2, 1e-7, (0.5, "0%"), (7, "000"), (-2.665, "0.00"), (1200, "$#,##0"), True,
          datetime.datetime(2024, 1, 31), (datetime.time(9, 30), "h:mm"), "caf\\xe9,_x000D_\\n\\"noir\\""]
save("values.xlsx", About=[["My texts"]], Data=[["Title"], [], ["Text", "sum"], *([v, "=1+1"] for v in values)])
save("two.xlsx", Test=[["text"], ["a\\nb"], ["=1+1"]], Train=[["text"], ["c"]])
"""


class PackedFiles(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        subprocess.run([PYTHON, "-c", WRITER], cwd=cls.folder, check=True)
        (cls.folder / "openpyxl.py").write_text("raise SystemExit('imported from the working directory')")

    def requests(self, *arguments: str, python: str = str(PYTHON)) -> subprocess.CompletedProcess[str]:
        command = [Path(MUSTER).absolute(), "requests", *arguments]
        return subprocess.run(command, cwd=self.folder, env={"MUSTER_PYTHON": python}, capture_output=True, text=True)

    def assert_refused(self, done: subprocess.CompletedProcess[str], message: str) -> None:
        self.assertEqual(done.returncode, 78, done.stderr)
        self.assertIn(message, done.stderr)

    def with_replacement(self, replacements: dict[bytes, bytes]) -> str:
        with zipfile.ZipFile(self.folder / "two.xlsx") as old, zipfile.ZipFile(self.folder / "new.xlsx", "w") as new:
            for name in old.namelist():
                content = old.read(name).replace(b"<v></v>", b"<v/>").replace(b"<v />", b"<v/>")
                for before, after in replacements.items():
                    content = content.replace(before, after)
                new.writestr(name, content)
        return "new.xlsx"

    def test_cells_are_read_as_the_sheet_shows_them(self) -> None:
        done = self.requests("values.xlsx")
        self.assertEqual(
            [json.loads(line)["text"] for line in done.stdout.splitlines()],
            ["70", "0.3", "0.0000001", "50%", "007", "-2.67", "1200", "True", "2024-01-31", "09:30", 'café,\n"noir"'],
            done.stderr,
        )
        for note in (
            "the sheet 'Data'",
            "cell A10: read a number without",
            "cell A12 and 1 more: warning: read a date",
        ):
            self.assertIn(note, done.stderr)

    def test_a_choice_of_sheets_needs_the_flag(self) -> None:
        self.assert_refused(self.requests("two.xlsx"), "choose one with --sheet")
        self.assertEqual(json.loads(self.requests("two.xlsx", "--sheet", "Train").stdout), {"text": "c"})

    def test_a_formula_needs_a_computed_value(self) -> None:
        for name in ("two.xlsx", self.with_replacement({b"<v/>": b"<v>0</v>"})):
            done = self.requests(name, "--sheet", "Test")
            self.assert_refused(done, "row 3, column 'text': the formula has no saved value")
        computed = self.with_replacement({b"<v/>": b"<v>0</v>", b'fullCalcOnLoad="1"': b""})
        self.assertEqual(json.loads(self.requests(computed, "--sheet", "Test").stdout.splitlines()[1]), {"text": "0"})

    def test_damaged_and_oversized_workbooks_are_refused(self) -> None:
        whole = (self.folder / "two.xlsx").read_bytes()
        (self.folder / "cut.xlsx").write_bytes(whole[:-30])
        self.assert_refused(self.requests("cut.xlsx"), "cut.xlsx: the workbook is damaged")
        size = whole.index(b"PK\1\2") + 24  # The first member's unpacked size, in the central directory.
        (self.folder / "large.xlsx").write_bytes(whole[:size] + (1 << 30).to_bytes(4, "little") + whole[size + 4 :])
        self.assert_refused(self.requests("large.xlsx"), "more than 512 MiB")

    def test_the_strict_format_is_named(self) -> None:
        strict = {b"schemas.openxmlformats.org/spreadsheetml/2006/main": b"purl.oclc.org/ooxml/spreadsheetml/main"}
        self.assert_refused(self.requests(self.with_replacement(strict)), "'Strict Open XML' is not supported; save")

    def test_a_missing_library_is_named(self) -> None:
        self.assert_refused(self.requests("two.xlsx", python=""), "pip install openpyxl")

    def test_gzip_hides_neither_the_format_nor_the_task_file(self) -> None:
        (self.folder / "lines.txt.gz").write_bytes(gzip.compress(b"One, two\n"))
        (self.folder / "lines.task.json").write_text('{"prompt": "{text}!"}')
        self.assertEqual(json.loads(self.requests("lines.txt.gz").stdout), {"text": "One, two!"})
        (self.folder / "lines.csv").write_text("text\na\n")
        self.assert_refused(self.requests("lines.csv,lines.txt.gz"), "the task name lines too")


if __name__ == "__main__":
    unittest.main()
