#!/usr/bin/env python3
"""Runs tools/check_demo.py with the real CMake, compiler and ccache on a small project."""

import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PROJECT = f"""
cmake_minimum_required(VERSION 3.25)
project(small CXX)
set(CMAKE_CXX_COMPILER_LAUNCHER bash "{ROOT}/cmake/cached_compiler.sh" "${{CMAKE_SOURCE_DIR}}")
add_custom_target(muster_generated)
add_library(programs shared.cc macro.cc "${{CMAKE_BINARY_DIR}}/batch.cc")
target_include_directories(programs PRIVATE .)
if(DEMO)
  target_sources(programs PRIVATE omitted.cc)
  set_source_files_properties(macro.cc PROPERTIES COMPILE_DEFINITIONS DEMO)
  file(CONFIGURE OUTPUT batch.cc CONTENT "#include <batched.cc>")
else()
  add_library(unbuilt EXCLUDE_FROM_ALL omitted.cc)
  target_compile_options(programs PRIVATE -Wall -g1 -O0 -fsanitize=address,undefined)
  file(CONFIGURE OUTPUT batch.cc CONTENT "")
endif()
"""
PRESET = {"name": "demo", "generator": "Ninja", "cacheVariables": {"DEMO": "ON"}}
BAD_TEMPLATE = "template <class T> int size(T value) { return value.size(); }\nint one = size(1);\n"


class CheckDemo(unittest.TestCase):
    def setUp(self) -> None:
        self.repo = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.write({"CMakeLists.txt": PROJECT})
        self.write({"CMakePresets.json": json.dumps({"version": 4, "configurePresets": [PRESET]})})
        self.write(dict.fromkeys(["shared.cc", "macro.cc", "batched.cc", "header.h"], ""))
        self.write({"omitted.cc": '#include "header.h"\n'})
        self.assertEqual(self.call("cmake", "-GNinja", "-Bbuild/sanitize").returncode, 0)

    def write(self, files: dict[str, str]) -> None:
        for name, text in files.items():
            (self.repo / name).write_text(text)
            os.utime(self.repo / name, (0, 0))  # ccache stores nothing for a file that was just written.

    def call(self, *command: str | Path) -> subprocess.CompletedProcess[str]:
        env = os.environ | {"CXX": "clang++", "CCACHE_DIR": str(self.repo / "build/ccache")}
        return subprocess.run(command, cwd=self.repo, env=env, capture_output=True, text=True)

    def check(self) -> subprocess.CompletedProcess[str]:
        return self.call(sys.executable, ROOT / "tools/check_demo.py", "build/demo", "build/sanitize")

    def test_it_checks_exactly_what_the_sanitizer_build_omits(self) -> None:
        self.write({"shared.cc": BAD_TEMPLATE})
        done = self.check()
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn("3 of 4", done.stdout)

        self.write({"header.h": BAD_TEMPLATE, "batched.cc": BAD_TEMPLATE})
        self.write({"macro.cc": f"#ifdef DEMO\n{BAD_TEMPLATE}#endif\n"})
        done = self.check()
        self.assertEqual(done.returncode, 1)
        for name in "header.h", "batched.cc", "macro.cc":
            self.assertRegex(done.stdout, rf"(?m)^ERROR: \S*{name}:")


if __name__ == "__main__":
    unittest.main()
