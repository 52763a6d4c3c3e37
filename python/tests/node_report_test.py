"""What a borrowed node is told to install."""

import shlex
import sys

from muster import versions
from muster.node.report import remedy, report


def test_the_command_names_only_what_the_environment_lacks(monkeypatch):
    assert remedy(versions.ENGINE) == ""
    installed = versions.installed
    changed = {"transformers": "4.40.0", "peft": ""}
    monkeypatch.setattr(versions, "installed", lambda package: changed.get(package, installed(package)))
    problem, _, command = remedy(versions.ENGINE).partition("run there: ")
    assert problem.startswith(f"{sys.executable} has transformers 4.40.0; ")
    wanted = [str(needed) for needed in versions.ENGINE if needed.package in changed]
    assert shlex.split(command) == [sys.executable, "-m", "pip", "install", *wanted]
    assert report()["packages"] == ""
