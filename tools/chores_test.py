#!/usr/bin/env python3
"""Tests ./dev, tools/check_pins.py and the direction of imports between tests, tools and benchmarks."""

import platform
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
CHORES = sorted(path.stem for path in ROOT.glob("tools/dev/*.sh"))


def run(*command, cwd=ROOT):
    return subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False)


class Dev(unittest.TestCase):
    def test_the_help_names_every_command_on_one_screen(self):
        screen = run("./dev", "help").stdout
        self.assertEqual(screen, run("./dev").stdout)
        self.assertCountEqual(re.findall(r"(?m)^  ([a-z]+) ", screen), CHORES)
        self.assertLess(len(screen.splitlines()), 24)  # The prompt takes a line too.
        self.assertLessEqual(max(map(len, screen.splitlines())), 100)

    def test_every_command_in_the_help_runs_files_that_exist(self):
        commands = []
        for chore in CHORES:
            forms = re.findall(r"(?m)^  ([a-z]+(?: \w+)?)", run("./dev", "help", chore).stdout)
            self.assertEqual({form.split()[0] for form in forms}, {chore})
            commands += forms
        for command in dict.fromkeys(commands):
            if command.endswith(" arm") and platform.machine() != "x86_64":
                continue
            with self.subTest(command):
                done = run("./dev", "-n", *command.split())
                self.assertEqual(done.returncode, 0, done.stderr)
                modules = re.findall(r" -m ((?:bench|tests|tools)\.\S+)", done.stdout)
                scripts = re.findall(r" ((?:bench|packaging|tests|tools)/\S+\.(?:py|sh))\b", done.stdout)
                for path in [*scripts, *(module.replace(".", "/") + ".py" for module in modules)]:
                    self.assertTrue((ROOT / path).is_file() or (ROOT / "python" / path).is_file(), path)

    def test_no_function_is_defined_twice(self):
        text = "".join(path.read_text() for path in [ROOT / "dev", *ROOT.glob("tools/dev/**/*.sh")])
        names = re.findall(r"(?m)^(\w+)\(\)", text)
        self.assertCountEqual(names, set(names))

    def test_a_failure_of_either_parallel_step_stops_it_and_the_command(self):
        script = """set -euo pipefail; DRY=1; source tools/dev/lib/steps.sh
            good() { echo good; }; bad() { false; echo continued; }; in_parallel "$@"; echo finished"""
        for steps, code, output in (
            ("good good", 0, "good good finished"),
            ("good bad", 1, "good"),
            ("bad good", 1, "good"),
        ):
            done = run("bash", "-c", script, "bash", *steps.split())
            self.assertEqual((done.returncode, done.stdout.split()), (code, output.split()), done.stderr)
            self.assertEqual("the step bad failed" in done.stderr, code == 1)

    def test_an_unknown_command_prints_the_help(self):
        for command in ("nothing", "lib/packages", "help nothing", "help lib/packages"):
            done = run("./dev", "-n", *command.split())
            self.assertEqual((done.returncode, done.stdout, done.stderr), (2, "", run("./dev").stdout), command)

    def test_a_wrong_argument_prints_the_help_of_its_command(self):
        for command in ("bench", "bench flight", "system", "setup nothing"):
            done, own = run("./dev", "-n", *command.split()), run("./dev", "help", command.split()[0])
            self.assertEqual((done.returncode, done.stdout, done.stderr), (2, "", own.stdout), command)


class Imports(unittest.TestCase):
    def test_imports_lead_only_towards_test_support(self):
        forbidden = {"tests": "tools|bench", "tools": "bench", "tests/support": r"tests\.(?!support)\w+"}
        for folder, names in forbidden.items():
            for path in (ROOT / folder).rglob("*.py"):
                self.assertIsNone(re.search(rf"(?m)^ *(from|import) ({names})\b", path.read_text()), path)


class Pins(unittest.TestCase):
    def check(self, text):
        files = {
            "CMakeLists.txt": "project(muster VERSION 1.2.3)",
            "tools/pins.txt": "some-tool==4.5.6\nother==1.0  # independent\n",
            "python/pyproject.toml": text,
        }
        with tempfile.TemporaryDirectory() as folder:
            run("git", "init", folder)
            for name, content in files.items():
                Path(folder, name).parent.mkdir(exist_ok=True)
                Path(folder, name).write_text(content)
            return run(sys.executable, ROOT / "tools/check_pins.py", cwd=folder)

    def test_equal_and_unrelated_versions_pass(self):
        done = self.check('version = "1.2.3"\nsome-tool==4.5.* some_tool==4.5.6 awesome-tool==9.0 other==2.0 muster:80')
        self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_a_different_copy_is_reported(self):
        own = ('version = "1.2.4"', "muster-sql:1.2.4", "muster-secret-1-2-4")
        for text in (*own, "Some_Tool==4.6.*", "some_tool-4.5.7-py3-none-any.whl"):
            done = self.check(text)
            self.assertEqual(done.returncode, 1, text)
            self.assertRegex(done.stderr, r"^python/pyproject.toml:1: version \S+ differs")


if __name__ == "__main__":
    unittest.main()
