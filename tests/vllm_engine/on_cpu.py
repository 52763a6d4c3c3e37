"""muster-engine-vllm with stand-in kernels. vLLM's workers import this module too.

The folder in MUSTER_TEST_CONTROLS steers it: arguments.json adds to the engine arguments of the next load, and a file
named after a fault turns that fault on.
"""

import gc
import json
import os
import sys
from pathlib import Path
from typing import Any

from muster.vllm_engine import cli, environment

_ENVIRONMENT = {
    "VLLM_TARGET_DEVICE": "cpu",
    "VLLM_CPU_OMP_THREADS_BIND": "nobind",
    "VLLM_CPU_INT4_W4A8": "0",
    "TORCHDYNAMO_DISABLE": "1",
    "OMP_NUM_THREADS": "1",
    # With these two, the model runner's own Triton kernels run on a CPU.
    "TRITON_INTERPRET": "1",
    "CUDA_VISIBLE_DEVICES": "",
}
_ARGUMENTS = {
    "enforce_eager": True,
    "compilation_config": {"custom_ops": ["none"]},
    "kv_cache_memory_bytes": 64 << 20,
    "block_size": 32,
    "max_num_batched_tokens": 160,
}


def _control(name: str) -> Path:
    return Path(os.environ["MUSTER_TEST_CONTROLS"], name)


def _record(name: str, line: object) -> None:
    with _control(name).open("a") as file:
        print(line, file=file)


def _stay_on_loopback(event: str, arguments: tuple[Any, ...]) -> None:
    """Records and prevents any attempt of Python code to reach another host."""
    if event == "socket.getaddrinfo":
        host = arguments[0]
    elif event in ("socket.connect", "socket.sendto") and isinstance(arguments[1], tuple):
        host = arguments[1][0]
    else:
        return
    if host not in ("127.0.0.1", "::1", "localhost"):
        _record("other_hosts", host)
        raise PermissionError(host)


def _install() -> None:
    import torch
    from vllm import _cpu_ops
    from vllm.usage.usage_lib import is_usage_stats_enabled

    from muster.vllm_engine import driver, engine
    from muster.vllm_engine.hooks.scheduler import PrefixScheduler
    from tests.vllm_engine import cpu_kernels

    cpu_kernels.install()
    attention, preempt = _cpu_ops.cpu_attention_with_kv_cache, PrefixScheduler._preempt_request

    def faulty_attention(**batch: Any) -> None:
        if _control("out_of_memory").exists():
            raise torch.OutOfMemoryError("CUDA out of memory. Tried to allocate 2.00 GiB")
        is_decoding = len(batch["query"]) == len(batch["seq_lens"])
        if _control("wrong_decoding" if is_decoding else "wrong_prefill").exists():
            batch["scale"] *= 1.05
        if _control("no_window").exists():
            batch["sliding_window"] = -1
        _record("attention_rows", len(batch["query"]))
        attention(**batch)
        if _control("noise").exists():
            batch["output"] *= 1 + torch.randn_like(batch["output"])

    def record_preemption(*arguments: Any, **keywords: Any) -> Any:
        _record("preemptions", 1)
        return preempt(*arguments, **keywords)

    def record_blocks(scheduler: Any, **arguments: Any) -> None:
        _record("cache_blocks", arguments["kv_cache_config"].num_blocks)
        super(PrefixScheduler, scheduler).__init__(**arguments)

    def configure(arguments: dict[str, Any]) -> Any:
        more = json.loads(_control("arguments.json").read_text())
        is_asynchronous = more.pop("is_asynchronous", True)
        config = driver.configure(arguments | _ARGUMENTS | more)
        config.scheduler_config.async_scheduling = is_asynchronous  # vLLM turns it off on CPUs, and on for GPUs.
        _record("cache_dtypes", config.cache_config.cache_dtype)
        return config

    _cpu_ops.cpu_attention_with_kv_cache = faulty_attention
    PrefixScheduler._preempt_request = record_preemption
    PrefixScheduler.__init__ = record_blocks
    vars(engine)["configure"] = configure
    _record("usage_statistics", is_usage_stats_enabled())


if "serve" in sys.argv:
    sys.addaudithook(_stay_on_loopback)
    os.environ.update(_ENVIRONMENT)
    environment.prepare()
    gc.disable()
    environment.hide_mistral_common()
    _install()
    gc.enable()
if __name__ == "__main__":
    cli.main()
