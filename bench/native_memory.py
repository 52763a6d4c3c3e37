"""Measures the native engine's peak memory on a random 7 B model, and against the context on a small one.

Mapped files count as memory.
"""

import argparse
import subprocess
import tempfile
import time
from pathlib import Path

from bench.contenders.random_llama import MIB, Llama, write_model
from tests.support.evaluation import score_command, write_requests

CONTEXTS = (4000, 8000, 16000, 32000)
SHORT_CONTEXT = 12
LARGE = Llama(
    hidden_size=4096, intermediate_size=11008, num_hidden_layers=32, num_attention_heads=32, num_key_value_heads=32
)
SMALL = Llama(hidden_size=64, intermediate_size=128, num_hidden_layers=3, num_attention_heads=1, num_key_value_heads=1)


def measure(model: Llama, folder: Path, tokens: int) -> int:
    """Scores one request whose context has so many tokens. Prints the peak resident memory and returns it in bytes."""
    requests, report = folder / "requests", folder / "peak"
    write_requests(requests, [(" a" * tokens, " b")])
    command = score_command(folder, requests, folder / "scores", "--engine=native", "--device=cpu")
    began = time.monotonic()
    # A process that Python starts inherits Python's own peak, so GNU time starts the engine.
    subprocess.run(["time", "--format=%M", f"--output={report}", *command], check=True)
    peak = 1024 * int(report.read_text())
    print(
        f"  {tokens:6} tokens: peak {peak / MIB:.0f} MiB, "
        f"KV cache {model.cache_bytes(tokens) / MIB:.0f} MiB, {time.monotonic() - began:.1f} s",
        flush=True,
    )
    return peak


def peaks_of(model: Llama, contexts: tuple[int, ...]) -> dict[int, int]:
    size = model.weight_bytes()
    print(f"{size / 2e6:.0f} million bfloat16 parameters, {size / MIB:.0f} MiB of weights", flush=True)
    with tempfile.TemporaryDirectory(prefix="muster-memory-") as folder:
        write_model(model, Path(folder))
        return {tokens: measure(model, Path(folder), tokens) for tokens in contexts}


def measure_growth() -> None:
    """If memory were quadratic in the context, the later slope would be 2.4 times the earlier one."""
    peaks = peaks_of(SMALL, CONTEXTS)
    first, half, last = CONTEXTS[0], CONTEXTS[-2], CONTEXTS[-1]
    early, late = (peaks[half] - peaks[first]) / (half - first), (peaks[last] - peaks[half]) / (last - half)
    print(f"  bytes per token: {early:.0f} up to {half} tokens, {late:.0f} above; the KV cache: {SMALL.cache_bytes(1)}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=("context", "large"), help="'large' needs 14 GB of disk and of memory")
    only = parser.parse_args().only
    if only != "large":
        measure_growth()
    if only != "context":
        peaks_of(LARGE, (SHORT_CONTEXT,))


if __name__ == "__main__":
    main()
