"""Prints what a borrowed node's own Python can run, as JSON for src/apps/cluster/node_python.cc."""

import importlib.util
import json
import shlex
import sys
import sysconfig
from collections.abc import Sequence
from pathlib import Path

from muster import versions
from muster.vllm_engine.installation import missing_tools

NEW_ENVIRONMENT = "muster-env"  # In the node's home directory.


def install_command(ranges: Sequence[versions.Range], lacking: Sequence[versions.Range]) -> str:
    python = shlex.quote(sys.executable)
    is_system = sys.prefix == sys.base_prefix
    has_pip = importlib.util.find_spec("pip") is not None
    if is_system and (not has_pip or Path(sysconfig.get_path("stdlib"), "EXTERNALLY-MANAGED").exists()):
        install = f"~/{NEW_ENVIRONMENT}/bin/pip install {shlex.join(map(str, ranges))}"
        create = f"{python} -m venv ~/{NEW_ENVIRONMENT}"
        return f"such as {NEW_ENVIRONMENT}/bin/python after you have run there: {create} && {install}"
    prepare = "" if has_pip else f"{python} -m ensurepip && "
    return f"or else run there: {prepare}{python} -m pip install {shlex.join(map(str, lacking))}"


def remedy(ranges: Sequence[versions.Range]) -> str:
    """Empty if every package is installed in a version that muster supports."""
    lacking = [needed for needed in ranges if not needed.allows(versions.installed(needed.package))]
    if not lacking:
        return ""
    package = lacking[0].package
    found = versions.installed(package)
    problem = f"has {package} {found}" if found else f"lacks {package}"
    return f"{sys.executable} {problem}; give --remote_python another Python, {install_command(ranges, lacking)}"


def report() -> dict[str, object]:
    engine_remedy = remedy(versions.ENGINE)
    has_vllm = not remedy(versions.VLLM) and not missing_tools()
    used = ["torch", "transformers"] * (has_vllm or not engine_remedy) + ["vllm"] * has_vllm
    return {
        "python": sys.executable,
        "engine_remedy": engine_remedy,
        "images_remedy": remedy(versions.IMAGES),
        "has_vllm": has_vllm,
        "packages": ", ".join(f"{package} {versions.installed(package)}" for package in used),
    }


def main() -> None:
    print(json.dumps(report()))
