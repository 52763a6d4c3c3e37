"""Where the programs under test and the models of the tests lie. MUSTER_BIN and MUSTER_MODELS name the two folders, as
CMake sets them; without them they are those of the release build, seen from the top of the tree."""
import atexit
import os
import shutil
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BIN = os.path.abspath(os.environ.get("MUSTER_BIN", "build/release/bin"))
MODELS = os.path.abspath(os.environ.get("MUSTER_MODELS", "build/models"))
MUSTER, ENGINE = (os.path.join(BIN, name) for name in ("muster", "muster-engine"))
SMOL, NEOX = (os.path.join(MODELS, name) for name in ("SmolLM2-135M-Instruct", "random-neox"))
# ./dev test hides what a test must declare with a label `needs.NAME`, because a new machine lacks it.
HAS_NO_NEEDS = bool(os.environ.get("MUSTER_TEST_NO_NEEDS"))
_OPTIONAL = os.path.join(os.path.dirname(MODELS), "this-test-lacks-a-needs-label" if HAS_NO_NEEDS else "deps")
# Tests use the native engine alone, whatever is installed, unless they give a process this environment.
WITH_TRANSFORMERS = {"MUSTER_TRANSFORMERS_ENGINE": os.path.join(_OPTIONAL, "transformers/bin/muster-engine-transformers")}
WITH_LM_EVAL = {"MUSTER_LM_EVAL": os.path.join(_OPTIONAL, "transformers/bin/muster-lm-eval")}
WITH_LLAMA = {"MUSTER_LLAMA_LIBRARY": os.path.join(_OPTIONAL, "llama")}
# The flags of a worker whose MUSTER_TRANSFORMERS_ENGINE is a stand-in.
STAND_IN_FLAGS = ["--engine", "transformers", "--device", "cpu"]
os.environ["MUSTER_LM_EVAL"] = os.environ["MUSTER_LLAMA_LIBRARY"] = ""
os.environ["MUSTER_TRANSFORMERS_ENGINE"] = os.environ["MUSTER_VLLM_ENGINE"] = ""
# Stand-ins start with `env python3`. A version manager's wrapper would take ten times as long as Python's own start.
if Path(shutil.which("python3") or "").parent.name == "shims":
    os.environ["PATH"] = os.path.dirname(os.path.realpath(sys.executable)) + os.pathsep + os.environ["PATH"]
# Engines at low priority would starve beside a build. Workers of release 1 ignore the variable.
os.environ["MUSTER_PRIORITY"] = "normal"
# A program that is started outside a Pool must not read or write the user's kept runs either.
os.environ["XDG_STATE_HOME"] = os.path.join(tempfile.gettempdir(), "muster-state-" + os.urandom(8).hex())
atexit.register(shutil.rmtree, os.environ["XDG_STATE_HOME"], ignore_errors=True)
os.environ.pop("MUSTER_NO_KEEP", None)
# A --data_dir with every split of every built-in task (tests/data/README.md).
DATASETS = os.path.join(os.path.dirname(MODELS), "deps/datasets")
# A pool downloads no benchmark data unless a test points it at a stand-in.
NO_DATA_DOWNLOADS = {"HF_DATASETS_OFFLINE": "1", "MUSTER_IRT_URL": "none"}
