#!/usr/bin/env python3
"""Tests tools/test_plan.py on a build folder in which nothing is built."""

import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

LISTED = """
add_test(web_test_NOT_BUILT missing)
add_test(system.queue_test missing)
add_test(system.backup_test missing)
set_tests_properties(system.backup_test PROPERTIES LABELS needs.postgres)
add_test(sim.liars missing)
set_tests_properties(sim.liars PROPERTIES LABELS "builds.sim_seeds;long")
"""
SOURCE = "TEST_F(Routes,\n  ShowTheQueue) {}\nTEST_P(Rows, Open) {}\nINSTANTIATE_TEST_SUITE_P(Both, Rows, All());\n"
CASES = """Running main() from gtest_main.cc
Routes.
  ShowTheQueue
  Redirect
Both/Rows.
  Open/0  # GetParam() = "a;[b"
  Open/Last  # GetParam() = 2
"""
SUITES = Path(__file__).resolve().parent.parent / "cmake/unit_suites.cmake"


class Suites(unittest.TestCase):
    def test_a_suite_is_one_test_unless_the_pattern_names_only_some_of_its_cases(self):
        build = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (build / "cases").write_text(CASES)
        script = f'include("{SUITES}")\nadd_unit_suites(web. /bin/echo "{build}/cases" */Slow)\n'
        (build / "CTestTestfile.cmake").write_text(script)
        whole = ["Routes.*-*/Slow", "Both/Rows.*-*/Slow"]
        filters = {
            "": whole,
            "web": whole,
            "Queue": ["Routes.ShowTheQueue"],
            "Routes|Last": [whole[0], "Both/Rows.Open/Last"],
            "Rows.Open": ["Both/Rows.Open/0", "Both/Rows.Open/Last"],
        }
        for pattern, expected in filters.items():
            env = os.environ | {"MUSTER_TEST_PATTERN": pattern}
            log = subprocess.check_output(["ctest", "-V", "-R", pattern or "."], cwd=build, env=env, text=True)
            self.assertEqual(re.findall(r"(?m)^\d+: --gtest_filter=(.*)", log), expected, pattern)


class Plan(unittest.TestCase):
    def test_a_pattern_selects_only_what_its_tests_need(self):
        build = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (build / "CTestTestfile.cmake").write_text(LISTED)
        (build / "routes_test.cc").write_text(SOURCE)
        (build / "unit_tests.txt").write_text(f"web_test;web.;{build};routes_test.cc\n")
        plans = {
            "web": "web_test",
            "web.Both/Rows.Open": "web_test",
            "liars": "sim_seeds",
            "[Qq]ueue": "environment programs web_test",
            "system": "environment needs.postgres programs",
            "system -LE needs": "environment programs",
            "absent": "",
        }
        for pattern, plan in plans.items():
            command = [sys.executable, Path(__file__).with_name("test_plan.py"), build, *pattern.split()]
            self.assertEqual(subprocess.check_output(command, text=True).strip(), plan, pattern)


if __name__ == "__main__":
    unittest.main()
