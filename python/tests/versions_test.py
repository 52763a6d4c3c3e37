"""A package of an unsupported version gives one line that names the versions needed."""

import os
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from muster import versions

PROJECT = Path(__file__).parents[1]


def run_beside(folder, package, version, *arguments):
    """Runs Python as if that version were installed."""
    info = folder / f"{package}-{version}.dist-info"
    info.mkdir(exist_ok=True)
    (info / "METADATA").write_text(f"Name: {package}\nVersion: {version}\n")
    env = os.environ | {"PYTHONPATH": f"{folder}:{PROJECT}"}
    return subprocess.run([sys.executable, *arguments], env=env, capture_output=True, text=True)


def test_pip_gets_the_same_ranges_and_keeps_any_pytorch():
    project = tomllib.loads((PROJECT / "pyproject.toml").read_text())["project"]
    assert [one.replace("[ifeval,math]", "") for one in project["dependencies"]] == list(map(str, versions.PLUGIN))
    engine = ["torch" if needed.package == "torch" else str(needed) for needed in versions.ENGINE]
    assert project["optional-dependencies"]["transformers"] == engine
    assert project["optional-dependencies"]["vllm"] == list(map(str, versions.VLLM))


@pytest.mark.parametrize(
    ("package", "version", "is_supported"),
    [
        ("torch", "2.5.1+cu121", False),
        ("torch", "2.6.0a0+ecf3bae.nv25.1", True),
        ("torch", "2.10.0", True),
        ("transformers", "4.57.6", False),
        ("transformers", "5.27.9", True),
        ("transformers", "5.28.0.dev0", False),
    ],
)
def test_engine(tmp_path, package, version, is_supported):
    check = run_beside(tmp_path, package, version, "-m", "muster.engine", "check")
    assert check.returncode == (0 if is_supported else 78)
    if not is_supported:
        assert f"{package} {version}; run: pip install '{package}>=" in check.stdout
        info = run_beside(tmp_path, package, version, "-m", "muster.engine", "info", "--model", ".")
        assert (info.returncode, info.stderr) == (1, f"muster-engine: cannot start this engine: {check.stdout}")


@pytest.mark.parametrize(
    "script",
    [
        "import lm_eval_muster",
        "import sys, types, lm_eval_muster_hook; models = {}; "
        "sys.modules['lm_eval.api.registry'] = types.SimpleNamespace(MODEL_REGISTRY=models); "
        "lm_eval_muster_hook.register(); models['muster'].create_from_arg_string('')",
    ],
)
def test_plugin(tmp_path, script):
    done = run_beside(tmp_path, "lm_eval", "0.4.9.2", "-c", script)
    (line,) = done.stderr.splitlines()
    assert done.returncode == 78 and "lm_eval 0.4.9.2; run: pip install 'lm_eval>=0.4.13,<0.5'" in line
