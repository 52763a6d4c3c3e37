#!/usr/bin/env python3
"""Tests what checkouts share: tools/dev/lib/cache.sh and cmake/cached_compiler.sh."""

import os
import shutil
import subprocess
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
FETCH = """
set -euo pipefail
DRY=
run() { "$@"; }
source "$0/tools/dev/lib/cache.sh"
fill() { echo part > "$1/file"; [ ! -e ../broken ]; echo "$2" >> ../made; echo "$2" > "$1/file"; }
cached_files build/data "" fill "$1"
cat build/data/*
"""


class Entries(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def fetch(self, checkout, content):
        (self.home / checkout).mkdir(exist_ok=True)
        env = {**os.environ, "XDG_CACHE_HOME": str(self.home / "cache")}
        command = ["bash", "-c", FETCH, ROOT, content]
        return subprocess.check_output(command, cwd=self.home / checkout, env=env, text=True).strip()

    def made(self):
        return (self.home / "made").read_text().split()

    def test_checkouts_at_the_same_time_make_one_entry(self):
        with ThreadPoolExecutor(4) as threads:
            self.assertEqual(list(threads.map(self.fetch, "abcd", "xxxx")), list("xxxx"))
        self.assertEqual(self.made(), ["x"])

    def test_other_inputs_get_another_entry(self):
        self.assertEqual([self.fetch("a", content) for content in "xyx"], list("xyx"))
        self.assertEqual(self.made(), ["x", "y"])

    def test_a_damaged_entry_is_made_again(self):
        damages = {
            "written": lambda entry: (entry / "file").write_text("y\n"),
            "added": lambda entry: (entry / "other").write_text("y\n"),
            "removed": lambda entry: (entry / "file").unlink(),
            "gone": shutil.rmtree,
        }
        self.fetch("first", "x")
        (link,) = (path for path in self.home.glob("cache/muster-dev/*") if path.is_symlink())
        for name, damage in damages.items():
            damage(link.resolve())
            self.assertEqual(self.fetch(name, "x"), "x", name)

    def test_an_unfinished_entry_is_not_used(self):
        (self.home / "broken").touch()
        self.assertRaises(subprocess.CalledProcessError, self.fetch, "a", "x")
        (self.home / "broken").unlink()
        self.assertEqual(self.fetch("a", "x"), "x")

    def test_a_cache_that_cannot_be_written_is_not_needed(self):
        (self.home / "cache").touch()
        self.assertEqual(self.fetch("a", "x"), "x")


PROJECT = f"""
cmake_minimum_required(VERSION 3.25)
set(CMAKE_CXX_COMPILER_FORCED ON)
project(sample CXX)
set(CMAKE_CXX_COMPILER_LAUNCHER bash "{ROOT}/cmake/cached_compiler.sh" "${{CMAKE_SOURCE_DIR}}")
add_executable(sum sum.cc)
target_include_directories(sum PRIVATE .)
target_precompile_headers(sum PRIVATE <precompiled.h>)
"""


class ObjectsOfGcc(unittest.TestCase):
    compiler = "g++"

    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.env = {"PATH": os.environ["PATH"], "CCACHE_DIR": str(self.home / "cache"), "CXX": self.compiler}

    def output(self, *command):
        return subprocess.check_output(command, env=self.env, text=True)

    def built_sum(self, name, precompiled, included):
        checkout = self.home / name
        files = {
            "CMakeLists.txt": PROJECT,
            "precompiled.h": f"#define A {precompiled}\n",
            "included.h": f"#define B {included}\n",
            "sum.cc": "#include <included.h>\nint main() { return A + B; }\n",
        }
        checkout.mkdir(exist_ok=True)
        for file, text in files.items():
            if not (checkout / file).exists() or (checkout / file).read_text() != text:
                (checkout / file).write_text(text)
        self.output("cmake", "-GNinja", "-S", checkout, "-B", checkout / "build")
        self.output("ninja", "-C", checkout / "build")
        return subprocess.call(checkout / "build/sum")

    def test_another_checkout_reuses_objects_and_notices_its_own_edits(self):
        self.assertEqual([self.built_sum(name, 1, 10) for name in "ab"], [11, 11])
        self.assertIn("direct_cache_hit\t1\n", self.output("ccache", "--print-stats"))
        self.assertEqual(self.built_sum("b", 1, 20), 21)
        self.assertEqual(self.built_sum("c", 2, 10), 12)

    def test_a_damaged_or_unusable_cache_gives_the_right_program(self):
        self.built_sum("a", 1, 10)
        results = list(self.home.glob("cache/**/*R"))
        self.assertTrue(results)
        for result in results:
            result.write_bytes(result.read_bytes()[:-40] + bytes(40))
        self.assertEqual(self.built_sum("b", 1, 10), 11)
        shutil.rmtree(self.home / "cache")
        (self.home / "cache").touch()
        self.assertEqual(self.built_sum("c", 1, 10), 11)


class ObjectsOfClang(ObjectsOfGcc):
    compiler = "clang++"


if __name__ == "__main__":
    unittest.main()
