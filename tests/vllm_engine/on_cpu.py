"""muster-engine-vllm with stand-in kernels. vLLM's workers import this module too.

The folder in MUSTER_TEST_CONTROLS steers it: arguments.json adds to the engine arguments of the next load, and a file
named after a fault turns that fault on.
"""

import gc
import json
import os
import sys
from pathlib import Path
from types import SimpleNamespace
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


def _imitate_gpus() -> None:
    """Applies the rules that vLLM has only for GPUs. The file "card" holds the free bytes before and after NCCL."""
    from vllm.platforms import current_platform
    from vllm.utils import flashinfer
    from vllm.v1.kv_cache_interface import KVCacheConfig
    from vllm.v1.worker.cpu_worker import CPUWorker
    from vllm.v1.worker.utils import request_memory

    from muster.vllm_engine import installation, placement

    total_bytes = 80 * 10**9

    def replace_if(control: str, owner: Any, name: str, stand_in: Any) -> None:
        real = getattr(owner, name)
        setattr(owner, name, lambda *arguments: (stand_in if _control(control).exists() else real)(*arguments))

    def for_card() -> Any:
        card = {"total_bytes": total_bytes, "free_bytes": json.loads(_control("card").read_text())[0], "problem": ""}
        return placement.for_cards(None, 1 << 20, {"problem": "", "cards": [card]})

    def init_card(worker: Any, init_device: Any = CPUWorker.init_device) -> None:
        init_device(worker)
        free_bytes = json.loads(_control("card").read_text())[1]
        worker.init_snapshot = SimpleNamespace(device_=0, total_memory=total_bytes, free_memory=free_bytes)
        worker.requested_memory = request_memory(worker.init_snapshot, worker.cache_config)

    replace_if("card", placement, "for_cpu", for_card)
    replace_if("card", CPUWorker, "init_device", init_card)
    replace_if("card", CPUWorker, "determine_available_memory", lambda worker: worker.requested_memory)
    replace_if("b200", installation, "missing_kernels", lambda: "run: vllm download-kernels")
    replace_if("b200", flashinfer, "has_flashinfer", lambda: True)
    replace_if("b200", current_platform, "is_device_capability_family", lambda family: family == 100)
    has_mamba_layers = KVCacheConfig.has_mamba_layers.fget
    KVCacheConfig.has_mamba_layers = property(lambda cache: _control("recurrent").exists() or has_mamba_layers(cache))


def _install() -> None:
    import torch
    from vllm import _cpu_ops
    from vllm.usage.usage_lib import is_usage_stats_enabled
    from vllm.v1.engine.core import EngineCore

    from muster.vllm_engine import driver, engine
    from muster.vllm_engine.hooks.scheduler import PrefixScheduler
    from tests.vllm_engine import cpu_kernels

    cpu_kernels.install()
    _imitate_gpus()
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

    def record_overlap(core: Any, step: Any = EngineCore.step_with_batch_queue) -> Any:
        _record("steps_in_flight", sum(not result.done() for result, *_ in core.batch_queue))
        return step(core)

    def configure(arguments: dict[str, Any]) -> Any:
        more = json.loads(_control("arguments.json").read_text())
        is_asynchronous = more.pop("is_asynchronous", True)
        config = driver.configure(arguments | _ARGUMENTS | more)
        config.scheduler_config.async_scheduling = is_asynchronous  # vLLM turns it off on CPUs, and on for GPUs.
        _record("cache_dtypes", config.cache_config.cache_dtype)
        _record("max_texts", config.scheduler_config.max_num_seqs)
        return config

    _cpu_ops.cpu_attention_with_kv_cache = faulty_attention
    PrefixScheduler._preempt_request = record_preemption
    PrefixScheduler.__init__ = record_blocks
    EngineCore.step_with_batch_queue = record_overlap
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
