#!/usr/bin/env python3
"""Tests the last line of ./dev test, with a real ctest."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
CASES = """import unittest
class Cases(unittest.TestCase):
    def test_good(self): pass
    def test_bad(self): self.fail()
    def test_skip(self): self.skipTest("needs a moon")
"""
SUMMARIES = {
    "pytest_some": "SKIPPED [2] a_test.py:3: needs a GPU\n5 passed, 2 skipped, 1 warning in 0.31s",
    "pytest_all": "SKIPPED [1] a_test.py:3: needs a GPU\n1 skipped in 0.01s",
    "gtest_some": "[==========] 3 tests from 1 test suite ran.\n[  PASSED  ] 2 tests.\n[  SKIPPED ] 1 test.",
    "gtest_all": "a.cc:3: Skipped\nno IPv6\n[==========] 1 test from 1 test suite ran.\n[  SKIPPED ] 1 test, listed:",
    "cut_short": "[==========] Running 2 tests from 1 test suite.\n[ RUN      ] Suite.CallsExit",
    "none_matches": "[==========] 0 tests from 0 test suites ran.\n[  PASSED  ] 0 tests.",
}
FAILURES = {
    "two_cases": "[==========] 5 tests from 1 test suite ran.\n[  PASSED  ] 3 tests.\n[  FAILED  ] 2 tests, listed:",
    "leak": "[==========] 3 tests from 1 test suite ran.\n[  PASSED  ] 3 tests.\nERROR: LeakSanitizer",
}
TESTS = {
    "good": "-m unittest -v cases.Cases.test_good",
    "skip": "-m unittest -v cases.Cases.test_skip",
    "mixed": "-m unittest -v cases.Cases.test_good cases.Cases.test_skip",
    "bad": "-m unittest -v cases.Cases.test_bad cases.Cases.test_skip",
    "Postgres": "-m unittest -v cases.Cases.test_bad",
    **{name: f'-c "print(open(\\"{name}\\").read())"' for name in SUMMARIES},
    **{name: f'-c "exit(open(\\"{name}\\").read())"' for name in FAILURES},
}
SCRIPT = """set -euo pipefail; DRY=; say() { echo "$*" >&2; }; source tools/dev/test.sh
    UNAVAILABLE=Postgres; ctest_preset quick "$1"; print_totals"""


class LastLine(unittest.TestCase):
    def test_skipped_cases_do_not_count_as_passed(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (root / "tools").symlink_to(ROOT / "tools")
        build = root / "build/quick"
        build.mkdir(parents=True)
        lines = [f'add_test({name} "{sys.executable}" {arguments})\n' for name, arguments in TESTS.items()]
        for name, text in {"cases.py": CASES, "CTestTestfile.cmake": "".join(lines), **SUMMARIES, **FAILURES}.items():
            (build / name).write_text(text)
        for pattern, code, last_line, reason in (
            ("good", 0, "1 passed, 0 failed", ""),
            ("skip", 0, "0 passed, 0 failed, 1 skipped", "needs a moon"),
            ("mixed|good", 0, "2 passed, 0 failed, 1 skipped", "needs a moon"),
            ("bad", 1, "0 passed, 1 failed, 1 skipped", "needs a moon"),
            ("pytest", 0, "1 passed, 0 failed, 3 skipped", "needs a GPU"),
            ("gtest", 0, "2 passed, 0 failed, 2 skipped", "no IPv6"),
            ("two_cases|good", 1, "4 passed, 2 failed", ""),
            ("leak", 1, "3 passed, 1 failed", ""),
            ("cut_short", 1, "0 passed, 1 failed", "ended before its last case"),
            ("none_matches", 1, "0 passed, 0 failed", ""),
            ("good|Postgres", 0, "1 passed, 0 failed, 1 skipped", ""),
            ("nothing", 1, "0 passed, 0 failed", ""),
        ):
            with self.subTest(pattern):
                done = subprocess.run(["bash", "-c", SCRIPT, "bash", pattern], cwd=root, capture_output=True, text=True)
                self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (code, last_line), done.stderr)
                self.assertIn(reason, done.stderr)


if __name__ == "__main__":
    unittest.main()
