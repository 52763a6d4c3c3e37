"""Compares the native engine's generation steps with the memory limit and with llama.cpp in Q8_0."""

import statistics
import tempfile
from collections.abc import Collection
from pathlib import Path

from bench.contenders import limit, llama_cpp
from bench.contenders.bandwidth import Bandwidth
from bench.contenders.cases import STEP_CASES, StepCase
from bench.contenders.comparison import show
from bench.contenders.native_steps import Steps, distinct_prompts, native_steps
from bench.contenders.random_llama import Llama, write_model

# The head is the embedding table, so a step reads every weight.
MODEL = Llama(
    hidden_size=1024,
    intermediate_size=4096,
    num_hidden_layers=24,
    num_attention_heads=16,
    num_key_value_heads=4,
    tie_word_embeddings=True,
)
ROUNDS = 5
STEPS = 8  # Per round.


def time_native(engine: Steps, bandwidth: Bandwidth, case: StepCase) -> tuple[float, float]:
    """Returns the medians of the tokens per second and of their share of the memory limit."""
    prompts = distinct_prompts(case.texts, case.context)
    engine.generate(prompts, 1)
    step_bytes = MODEL.weight_bytes() + MODEL.cache_bytes(case.texts * case.context)
    rates, times, shares = [bandwidth.measure()], [], []
    for _ in range(ROUNDS):
        times.append(engine.seconds_per_step(prompts, STEPS))
        rates.append(bandwidth.measure())
        shares.append(step_bytes / statistics.mean(rates[-2:]) / times[-1])
    speed, rate = case.texts / statistics.median(times), statistics.median(rates)
    show(f"  {'native':18}{speed:7.1f} tokens/s  rounds: {min(shares):.0%} to {max(shares):.0%} of the memory limit")
    note = f"{step_bytes / 1e6:.0f} MB per step at {rate / 1e9:.1f} GB/s"
    show(f"  {'memory limit':18}{case.texts * rate / step_bytes:7.1f} tokens/s  {note}")
    return speed, statistics.median(shares)


def show_arithmetic_limit(case: StepCase) -> None:
    """A weight has two bytes and takes two operations per token."""
    operations = MODEL.weight_bytes() + 4 * MODEL.hidden_size * MODEL.num_hidden_layers * case.context
    rate = limit.matrix_product_rate()
    show(f"  {'arithmetic limit':18}{rate / operations:7.1f} tokens/s  at {rate / 1e9:.0f} GFLOP/s")


def compare_steps(names: list[str], contenders: Collection[str], bin_directory: Path, threads: int) -> None:
    program = llama_cpp.find_program("llama-batched-bench") if "llama.cpp" in contenders else None
    if "llama.cpp" in contenders and not program:
        show("llama.cpp is not installed")
    with tempfile.TemporaryDirectory(prefix="muster-bench-") as folder:
        model, quantized = Path(folder, "model"), Path(folder, "model.gguf")
        model.mkdir()
        write_model(MODEL, model)
        if program:
            llama_cpp.write_q8_0(program, model, quantized)
        bandwidth = Bandwidth(model / "model.safetensors", threads)
        with native_steps(bin_directory, model, threads, MODEL.eos_token_id) as engine:
            for name in names:
                case = STEP_CASES[name]
                show(f"{name}: {MODEL.weight_bytes() / 2e9:.2f} B bfloat16 weights, prompts of {case.context} tokens")
                speed, share = time_native(engine, bandwidth, case)
                show_arithmetic_limit(case)
                show(f"  native has {share:.2f} of the memory limit")
                if program:
                    other = llama_cpp.generation_speed(program, quantized, threads, case, ROUNDS * STEPS)
                    show(f"  {'llama.cpp, Q8_0':18}{other:7.1f} tokens/s")
                    show(f"  native has {speed / other:.2f} times the speed of llama.cpp")
