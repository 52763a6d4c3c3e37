"""Runs a random bfloat16 model of 3 B parameters through a pool with one transformers worker.

Reports the peak memory of the worker and its engine."""
import argparse
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

from tests.support.processes import Pool
from tests.support.programs import SMOL, WITH_TRANSFORMERS


def make_model(folder: Path) -> None:
    """A Llama of the shape of Llama 3.2 3B, with SmolLM2's tokenizer."""
    import torch
    from transformers import AutoModelForCausalLM, LlamaConfig

    config = LlamaConfig.from_dict({"hidden_size": 3072, "intermediate_size": 8192, "num_hidden_layers": 28,
                                    "num_attention_heads": 24, "num_key_value_heads": 8, "vocab_size": 49152})
    AutoModelForCausalLM.from_config(config, dtype=torch.bfloat16).save_pretrained(folder)
    for name in ("tokenizer.json", "tokenizer_config.json"):
        shutil.copy(Path(SMOL) / name, folder)


def peak_bytes(pid: int) -> int:
    """The peak resident memory of a process and its children, mapped files included."""
    peak = re.findall(r"VmHWM:\s+(\d+) kB", Path(f"/proc/{pid}/status").read_text())[0]
    children = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, text=True, check=False).stdout.split()
    return 1024 * int(peak) + sum(peak_bytes(int(child)) for child in children)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--model", type=Path, help="a model directory to use instead of a new random one")
    options = parser.parse_args()
    pool = Pool(purpose="memory")
    try:
        model = options.model or Path(pool.path("model"))
        if not options.model:
            make_model(model)
        weights = sum(file.stat().st_size for file in model.glob("*.safetensors"))
        pool.start_pool([["--role", "storage"]] * 2)
        worker = pool.start("worker", "--role", "compute", "--engine", "transformers", env=WITH_TRANSFORMERS)
        pool.server.wait_for("worker .* joined", 3)
        began = time.monotonic()
        done = pool.muster("run", "--llm_name", str(model), "--tasks", "tinyHellaswag", "--limit", "2",
                           "--redundancy", "1", seconds=3600)
        print(done.stdout if done.returncode == 0 else done.stderr)
        if done.returncode != 0:
            return 1
        peak = peak_bytes(worker.process.pid)
        print(f"weights {weights / 1e9:.2f} GB; peak of worker and engine {peak / 1e9:.2f} GB; "
              f"{time.monotonic() - began:.0f} s")
        return 0
    finally:
        pool.close()


if __name__ == "__main__":
    sys.exit(main())
