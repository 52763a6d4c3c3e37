"""Ollama and llama-server on loopback, with SmolLM2-135M-Instruct. `./dev test served` installs them."""

import contextlib
import os
import subprocess
import urllib.request
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from tests.support.processes import free_port
from tests.support.programs import MODELS
from tests.support.waiting import eventually

DEPS = Path(MODELS).parent / "deps"
GGUF = DEPS / "smol-gguf" / "F32.gguf"
OLLAMA, LLAMA_SERVER = DEPS / "ollama" / "bin" / "ollama", DEPS / "llama-server" / "bin" / "llama-server"
CHATML = """{{ range .Messages }}<|im_start|>{{ .Role }}
{{ .Content }}<|im_end|>
{{ end }}<|im_start|>assistant
"""


def _answers(url: str) -> bool:
    with contextlib.suppress(OSError), urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url):
        return True
    return False


@contextlib.contextmanager
def _running(command: Sequence[object], url: str, variables: Mapping[str, str]) -> Iterator[str]:
    words = [str(word) for word in command]
    with subprocess.Popen(words, env=variables, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            eventually(lambda: process.poll() is not None or _answers(url + "/models"), f"{words[0]} does not answer")
            assert process.poll() is None, f"{words[0]} has exited"
            yield url
        finally:
            process.terminate()


def llama_server(context: int, more_flags: Sequence[str] = ()) -> contextlib.AbstractContextManager[str]:
    """Its model is "smol". One slot makes its texts repeatable."""
    port = free_port()
    flags = ["--alias", "smol", "--host", "127.0.0.1", "--port", port, "--ctx-size", context, "--parallel", 1]
    command = [LLAMA_SERVER, "--model", GGUF, "--threads", 1, "--reuse-port", *flags, *more_flags]
    return _running(command, f"http://127.0.0.1:{port}/v1", os.environ)


@contextlib.contextmanager
def ollama(folder: Path, context: int) -> Iterator[str]:
    """Its model is "smol"."""
    host = f"127.0.0.1:{free_port()}"
    own = {"HOME": str(folder), "OLLAMA_HOST": host, "OLLAMA_MODELS": str(folder / "models"), "OLLAMA_NO_CLOUD": "1"}
    variables = {**os.environ, **own, "OLLAMA_CONTEXT_LENGTH": str(context)}
    (folder / "Modelfile").write_text(f'FROM {GGUF}\nTEMPLATE """{CHATML}"""\nPARAMETER num_thread 1\n')
    with _running([OLLAMA, "serve"], f"http://{host}/v1", variables) as url:
        subprocess.run([OLLAMA, "create", "smol"], cwd=folder, env=variables, capture_output=True, check=True)
        yield url
