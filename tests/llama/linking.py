"""Compiles C and C++ files against llama.cpp."""

import subprocess
from pathlib import Path

from tests.support.programs import ROOT, WITH_LLAMA
from tests.support.system_programs import require_c_compiler

HERE = Path(__file__).parent
SOURCE = Path(ROOT) / "build/deps/llama-source"
LIBRARIES = Path(WITH_LLAMA["MUSTER_LLAMA_LIBRARY"])


def compile_with_llama(source: Path, output: Path, *flags: str) -> Path:
    command = [require_c_compiler(), str(source), "-o", str(output), *flags]
    command += [f"-I{SOURCE / folder}" for folder in ("include", "ggml/include", "ggml/src")]
    command += [f"-L{LIBRARIES}", f"-Wl,-rpath,{LIBRARIES},--no-as-needed"]
    subprocess.run([*command, "-lllama", "-lggml", "-lggml-base", "-lggml-cpu", "-lm"], check=True)
    return output
