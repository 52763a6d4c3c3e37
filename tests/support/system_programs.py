"""System programs that some tests need. ./dev installs them on Debian 12; elsewhere those tests may be skipped."""

import os
import platform
import shutil
import unittest

from .programs import ROOT

NODE = str(ROOT / "build/deps/node/bin/node")


def require_program(*names):
    """Returns the path of the first that is installed. Without any, it skips the running test."""
    for name in names:
        if path := shutil.which(name, path=os.environ["PATH"] + ":/usr/sbin"):
            return path
    raise unittest.SkipTest(f"needs the program {names[0]}")


def require_c_compiler():
    return require_program("cc", f"{platform.machine()}-conda-linux-gnu-cc")


def require_browser():
    """The names are those that site/test/browser.ts tries."""
    require_program("chromium", "chromium-browser", "google-chrome")
