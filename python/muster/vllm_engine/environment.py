"""Settings of the process that must be made before vLLM is imported. Its workers inherit them."""

import os
import sys
from pathlib import Path

from muster.engine import environment

_FORCED = {
    "VLLM_NO_USAGE_STATS": "1",
    "DO_NOT_TRACK": "1",
    "VLLM_USE_MODELSCOPE": "0",
    "FLASHINFER_CUBINS_REPOSITORY": "file:///dev/null",  # Otherwise some cards download kernels.
    "VLLM_HOST_IP": "127.0.0.1",
    "VLLM_LOOPBACK_IP": "127.0.0.1",
    "GLOO_SOCKET_IFNAME": "lo",
    "NCCL_SOCKET_IFNAME": "lo",
    "NCCL_IB_DISABLE": "1",
    "NCCL_RAS_ENABLE": "0",  # It listens on a fixed port.
    "VLLM_ENABLE_V1_MULTIPROCESSING": "0",  # The scheduler runs in this process, one step at a time.
    "VLLM_WORKER_MULTIPROC_METHOD": "spawn",  # CUDA does not survive a fork.
    "VLLM_ALLOW_LONG_MAX_MODEL_LEN": "1",  # vLLM needs room for one token after an input of full length.
    "VLLM_USE_FLASHINFER_SAMPLER": "0",  # It would be compiled and never used.
    "TRITON_F32_DEFAULT": "ieee",  # Instead of TF32.
    "VLLM_LOGGING_STREAM": "ext://sys.stderr",
}
_DEFAULTS = {"VLLM_LOGGING_LEVEL": "ERROR", "VLLM_PLUGINS": ""}


def prepare() -> None:
    """Keeps vLLM offline, on loopback and quiet."""
    environment.prepare()
    os.environ.update(_DEFAULTS | dict(os.environ) | _FORCED)
    # FlashInfer runs ninja, which pip has put beside this interpreter. The environment need not be activated.
    programs, path = str(Path(sys.executable).parent), os.environ.get("PATH", os.defpath)
    if programs not in path.split(os.pathsep):
        os.environ["PATH"] = os.pathsep.join([programs, path])


def hide_mistral_common() -> None:
    """vLLM installs this package, which transformers would prefer to tokenizer.json. transformers asks only once."""
    sys.modules["mistral_common"] = None  # type: ignore[assignment]
    import transformers

    transformers.utils.is_mistral_common_available()
    del sys.modules["mistral_common"]
