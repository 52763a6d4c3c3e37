"""Shares a random model with three workers that cannot see its directory: ./dev bench share [--gigabytes N].

Reports the time, the dropped connections and the growth of the server's peak memory. Exits with 1 if a connection
was dropped or a worker did not download the model.

With --gigabytes 0.5 on two cores of an AMD EPYC (Zen 3), a model of 0.51 GB took 1.2 s to hash, 2.2 s to upload and
5.2 s to download over loopback. The server grew by 74 MB.
"""

import argparse
import json
import math
import random
import re
import shutil
import struct
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from tests.support.processes import Pool, Process
from tests.support.programs import NEOX

WORKERS = 3
HIDDEN, INNER, VOCABULARY = 1024, 4096, 50304
BLOCK_BYTES = 1 << 22
# What the server, a node or the client logs when a connection ends or a message is dropped.
DROPPED = r"is gone: |is lost|are closed|was dropped|were dropped"

Tensor = tuple[str, tuple[int, ...]]


def tensors(layers: int) -> Iterator[Tensor]:
    """The names and shapes of a GPT-NeoX."""
    yield "gpt_neox.embed_in.weight", (VOCABULARY, HIDDEN)
    yield "embed_out.weight", (VOCABULARY, HIDDEN)
    modules: list[Tensor] = [("final_layer_norm", (HIDDEN,))]
    for layer in range(layers):
        modules += [
            (f"layers.{layer}.input_layernorm", (HIDDEN,)),
            (f"layers.{layer}.post_attention_layernorm", (HIDDEN,)),
            (f"layers.{layer}.attention.query_key_value", (3 * HIDDEN, HIDDEN)),
            (f"layers.{layer}.attention.dense", (HIDDEN, HIDDEN)),
            (f"layers.{layer}.mlp.dense_h_to_4h", (INNER, HIDDEN)),
            (f"layers.{layer}.mlp.dense_4h_to_h", (HIDDEN, INNER)),
        ]
    for name, shape in modules:
        yield f"gpt_neox.{name}.weight", shape
        yield f"gpt_neox.{name}.bias", shape[:1]


def size_bytes(layers: int) -> int:
    return sum(4 * math.prod(shape) for _, shape in tensors(layers))


def random_floats(generator: random.Random, count_bytes: int) -> bytearray:
    """Little-endian float32 values whose highest byte keeps them between 1/128 and 1/32 in magnitude."""
    data = bytearray(generator.randbytes(count_bytes))
    data[3::4] = data[3::4].translate(bytes(0x3C | (byte & 0x80) for byte in range(256)))
    return data


def write_model(folder: Path, min_bytes: int) -> int:
    """Writes a model of at least `min_bytes`, and returns the size of its weights."""
    layers = next(count for count in range(1, 10_000) if size_bytes(count) >= min_bytes)
    shutil.copytree(NEOX, folder, ignore=shutil.ignore_patterns("*.safetensors"))
    config = json.loads((folder / "config.json").read_text())
    config.update(hidden_size=HIDDEN, intermediate_size=INNER, num_hidden_layers=layers, num_attention_heads=16)
    (folder / "config.json").write_text(json.dumps(config))
    header, end = {}, 0
    for name, shape in tensors(layers):
        begin, end = end, end + 4 * math.prod(shape)
        header[name] = {"dtype": "F32", "shape": shape, "data_offsets": [begin, end]}
    text = json.dumps(header).encode()
    text += b" " * (-len(text) % 8)
    generator = random.Random(1)
    with (folder / "model.safetensors").open("wb") as file:
        file.write(struct.pack("<Q", len(text)) + text)
        for offset in range(0, end, BLOCK_BYTES):
            file.write(random_floats(generator, min(BLOCK_BYTES, end - offset)))
    return end


def proc_number(daemon: Process, file: str, field: str) -> int:
    match = re.search(rf"^{field}:\s+(\d+)", Path(f"/proc/{daemon.process.pid}/{file}").read_text(), re.MULTILINE)
    assert match is not None
    return int(match[1])


def has_model(worker: Process) -> bool:
    return any(Path(vars(worker)["state"]).glob("shared-weights/*/model/model.safetensors"))


def wait_for_downloads(workers: list[Process], run: Process) -> int:
    """Returns how many workers had the whole model before the job ended."""
    waiting = set(workers)
    while waiting and run.alive():
        waiting = {worker for worker in waiting if not has_model(worker)}
        time.sleep(0.05)
    return len(workers) - len(waiting)


def measure(pool: Pool, min_bytes: int) -> bool:
    model = Path(pool.path("checkpoint"))
    weight_bytes = write_model(model, min_bytes)
    pool.start_pool([["--role", "storage"]] * 2)
    peak_before_kib = proc_number(pool.server, "status", "VmHWM")

    started = time.monotonic()
    run = pool.begin_run("--llm_name", str(model), "--share_weights", "--tasks", "tinyHellaswag", "--limit", "1",
                         "--redundancy", str(WORKERS), "--quorum_wait", "600")
    run.wait_for("uploading: ", seconds=600)
    hashed = time.monotonic()
    run.wait_for("job .* accepted", seconds=600)
    uploaded = time.monotonic()
    shutil.rmtree(model)
    workers = [pool.start("worker", "--role", "compute", "--threads", "1") for _ in range(WORKERS)]
    downloads = wait_for_downloads(workers, run)
    downloaded = time.monotonic()
    code, _, complaints = run.end()
    ended = time.monotonic()

    growth_bytes = 1024 * (proc_number(pool.server, "status", "VmHWM") - peak_before_kib)
    dropped = sum(process.count(DROPPED) for process in [*pool.daemons, run])
    print(f"model                    {weight_bytes / 1e9:.2f} GB")
    print(f"hashing on the client    {hashed - started:.1f} s")
    print(f"upload                   {uploaded - hashed:.1f} s")
    print(f"downloads                {downloaded - uploaded:.1f} s ({downloads} of {WORKERS} workers)")
    print(f"whole job                {ended - started:.1f} s")
    print(f"dropped connections      {dropped} (must be 0)")
    print(f"server's peak memory     +{growth_bytes / 1e6:.1f} MB")
    if code != 0:
        print(complaints, file=sys.stderr)
    return bool(code == 0 and downloads == WORKERS and dropped == 0)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--gigabytes", type=float, default=1.0, help="Least size of the model [1]")
    arguments = parser.parse_args()
    pool = Pool(purpose="bench")
    try:
        return 0 if measure(pool, int(arguments.gigabytes * 1e9)) else 1
    finally:
        pool.close()


if __name__ == "__main__":
    sys.exit(main())
