"""Hatchling's hooks for the wheel of ../pyproject.toml.

The programs come from the folder that MUSTER_STAGE names (see stage.py), or else they are compiled from source.
They are installed into the environment's bin, and find their libraries in its lib/muster.
"""

import os
import platform
import sys
import tempfile
import tomllib
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from hatchling.metadata.plugin.interface import MetadataHookInterface

sys.path.insert(0, os.path.dirname(__file__))
from source_build import LLAMA_CPP, build_from_source
from stage import ROOT, required_glibc

PYTHON_PROJECT = tomllib.loads((ROOT / "python/pyproject.toml").read_text())


class Metadata(MetadataHookInterface):  # type: ignore[misc]
    """Takes the metadata from python/pyproject.toml. The plugin's dependencies become an extra."""

    def update(self, metadata: dict[str, Any]) -> None:
        project = PYTHON_PROJECT["project"]
        metadata.update({field: project[field] for field in ("version", "requires-python", "scripts", "entry-points")})
        metadata["classifiers"] = ["Operating System :: POSIX :: Linux", *project["classifiers"]]
        metadata["optional-dependencies"] = {
            "gguf": [LLAMA_CPP],  # Only for its shared libraries, which muster-engine-llama loads.
            "images": project["optional-dependencies"]["images"] + project["dependencies"],  # For the chat template.
            "lm-eval": project["dependencies"],
            "serve": project["optional-dependencies"]["serve"],
            "transformers": project["optional-dependencies"]["transformers"],
            "vllm": project["optional-dependencies"]["vllm"],
            "xlsx": project["optional-dependencies"]["xlsx"],
        }


class Programs(BuildHookInterface):  # type: ignore[misc]
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if staged := os.environ.get("MUSTER_STAGE"):
            stage = Path(staged)
            system = "manylinux_2_" + str(required_glibc(stage))
        else:
            self.scratch = tempfile.TemporaryDirectory(prefix="muster-wheel-")
            stage = Path(self.scratch.name)
            build_from_source(stage)
            system = "linux"  # These programs use this machine's libraries.
        build_data["pure_python"] = False
        build_data["tag"] = f"py3-none-{system}_{platform.machine()}"
        build_data["shared_scripts"] = {str(program): program.name for program in stage.glob("bin/*")}
        files = [*stage.glob("lib/muster/**/*.so*"), *stage.glob("share/licenses/muster/**/*")]
        files += stage.glob("share/muster/*")
        build_data["shared_data"] = {str(file): str(file.relative_to(stage)) for file in files if file.is_file()}
