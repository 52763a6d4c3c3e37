"""Compares the native engine's generation steps with their limit and with llama.cpp on the same weights."""

import itertools
import statistics
import tempfile
from collections.abc import Collection
from pathlib import Path

from bench.contenders import limit, llama_cpp
from bench.contenders.bandwidth import Bandwidth
from bench.contenders.cases import STEP_CASES, StepCase
from bench.contenders.comparison import show
from bench.contenders.native_steps import Steps, distinct_prompts, native_steps
from bench.contenders.random_llama import write_model


def time_native(engine: Steps, bandwidth: Bandwidth, case: StepCase, peer: Path | None, threads: int) -> None:
    """Shows the speed beside its limit, and beside llama.cpp's on the file `peer`.

    The limit is the lower of two: reading the weights and the KV cache once per step, and the arithmetic.
    """
    prompts = distinct_prompts(case.texts, case.context)
    engine.generate(prompts, 1)
    step_bytes = case.model.weight_bytes() + case.model.cache_bytes(case.texts * case.mean_length())
    # A weight has two bytes and takes two operations per token.
    attention = 4 * case.model.hidden_size * case.model.num_hidden_layers * case.mean_length()
    operations = case.model.weight_bytes() + attention
    before = limit.matrix_product_rate()
    rates, times, others = [bandwidth.measure()], [], []
    for _ in range(case.rounds):
        times.append(engine.seconds_per_step(prompts, case.steps))
        rates.append(bandwidth.measure())
        if peer:
            others.append(llama_cpp.generation_speed(peer, threads, case))
    byte_rate, operation_rate = statistics.median(rates), (before + limit.matrix_product_rate()) / 2
    limits = {"memory": case.texts * byte_rate / step_bytes, "arithmetic": operation_rate / operations}
    speeds = [case.texts / seconds for seconds in times]
    speed = statistics.median(speeds)
    show(f"  {'native':18}{speed:7.1f} tokens/s  rounds: {min(speeds):.1f} to {max(speeds):.1f}")
    note = f"{step_bytes / 1e6:.0f} MB per step at {byte_rate / 1e9:.1f} GB/s"
    show(f"  {'memory limit':18}{limits['memory']:7.1f} tokens/s  {note}")
    show(f"  {'arithmetic limit':18}{limits['arithmetic']:7.1f} tokens/s  at {operation_rate / 1e9:.0f} GFLOP/s")
    lower = min(limits, key=limits.__getitem__)
    show(f"  native has {speed / limits[lower]:.0%} of the limit ({lower})")
    if others:
        other = statistics.median(others)
        show(f"  {'llama.cpp, BF16':18}{other:7.1f} tokens/s  rounds: {min(others):.1f} to {max(others):.1f}")
        show(f"  native has {speed / other:.2f} times the speed of llama.cpp")


def compare_steps(names: list[str], contenders: Collection[str], bin_directory: Path, threads: int) -> None:
    for shape, group in itertools.groupby(names, lambda name: STEP_CASES[name].model):
        with tempfile.TemporaryDirectory(prefix="muster-bench-") as folder:
            model, peer = Path(folder, "model"), Path(folder, "model.gguf") if "llama.cpp" in contenders else None
            model.mkdir()
            write_model(shape, model)
            if peer:
                llama_cpp.write_gguf(model, peer, "bf16")
            bandwidth = Bandwidth(model / "model.safetensors", threads)
            with native_steps(bin_directory, model, threads, shape.eos_token_id) as engine:
                for name in group:
                    case, weights = STEP_CASES[name], shape.weight_bytes() / 2e9
                    show(f"{name}: {weights:.2f} B bfloat16 weights, {case.steps} steps after {case.context} tokens")
                    time_native(engine, bandwidth, case, peer, threads)
