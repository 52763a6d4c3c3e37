"""System programs that some tests need. ./dev installs them on Debian; elsewhere those tests may be skipped."""

import os
import platform
import shutil
import unittest

from .programs import HAS_NO_NEEDS, ROOT

NODE = str(ROOT / "build/deps/node/bin/node")


def require_program(*names):
    """Returns the path of the first that is installed. Without any, it skips the running test."""
    is_optional = os.path.basename(names[0]) in ("chromium", "exim4", "pgbouncer", "promtool")
    assert not (is_optional and HAS_NO_NEEDS), f"this test lacks a label needs.NAME for {names[0]}"
    for name in names:
        if path := shutil.which(name, path=os.environ["PATH"] + ":/usr/sbin"):
            return path
    raise unittest.SkipTest(f"needs the program {names[0]}")


def require_c_compiler():
    return require_program("cc", f"{platform.machine()}-conda-linux-gnu-cc")


def require_browser():
    """The names are those that site/test/browser.ts tries."""
    require_program("chromium", "chromium-browser", "google-chrome")
