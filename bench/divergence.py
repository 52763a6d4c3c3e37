"""Measures the task kl_divergence on SmolLM2-135M-Instruct: its accuracy, its cost and its votes.

`votes` compares the token lists of the four honest engines of gguf_agreement.py on 50 default texts. The limit is 0.92
to 0.98 nats. Its factor of 1.5 was chosen from these honest votes, so other models may come closer to it.

    votes                                                  beyond the limit
    honest                                                 0 of 200; at most 0.60 of it
    values given to other tokens                           50 of 50
    another top token everywhere                           50 of 50
    a temperature of 0.9                                   50 of 50
    thresholds lowered by 1                                43 of 50
    from a Q8_0 or Q4_0 file, with a forged model digest   49 and 50 of 50

The lists take 239 bytes per token. With four runs, the kept database and its log had 278 per token and run. With
`time --texts 6` on two cores of an AMD EPYC (Zen 3), the engine needs 1.08 times the CPU time of a perplexity for the
original, and 1.03 times for Q4_K_M.
"""

import argparse
import dataclasses
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy as np

from bench.gguf_agreement import PATHS
from tests.llama.engine import Engine
from tests.llama.models import SMOL_F32, quantize
from tests.llama.token_lists import Lists, Position, WholeLogits, decode, distance, full_divergence, listing
from tests.support.programs import MODELS, MUSTER, WITH_LLAMA

ORIGINAL = Path(MODELS, "SmolLM2-135M-Instruct")
TYPES = ("Q8_0", "Q4_K_M", "Q4_0")
VOTED_TEXTS = 50  # On each of the four paths.
WIDENING = 1.5  # As in src/roles/coordinator/voting/list_votes.cc.
Pairs = list[tuple[str, str]]


def default_texts() -> Pairs:
    lines = subprocess.run([MUSTER, "requests", "kl_divergence"], capture_output=True, check=True).stdout.splitlines()
    return [(line["context"], line["continuation"]) for line in map(json.loads, lines)]


def lists_of(engine: Engine, texts: Pairs, lease: int) -> list[Lists]:
    leases = (texts[start : start + lease] for start in range(0, len(texts), lease))
    return [decode(result[4]) for own in leases for result in engine.ask([listing(*pair) for pair in own])]


def measure_accuracy(files: dict[str, Path], texts: Pairs, folder: Path) -> bool:
    """The full divergence comes from libllama alone, with the float32 file as the original."""
    command = [MUSTER, "run", "--local", "--tasks=kl_divergence", f"--limit={len(texts)}", "--json"]
    command += ["--llm_name", str(ORIGINAL), *map(str, files.values())]
    environment = os.environ | WITH_LLAMA | {"XDG_STATE_HOME": str(folder)}
    output = subprocess.run(command, stdout=subprocess.PIPE, env=environment, check=True).stdout
    summary = json.loads(output.splitlines()[-1])
    print(summary["table"])
    rows = {Path(row["model"]).stem: row for row in summary["ranking"]["tasks"][0]["models"]}
    stored = sum(path.stat().st_size for path in folder.rglob("runs.db*") if path.is_file())
    print(f"{stored / len(rows) / rows[TYPES[0]]['kl_tokens']:.0f} bytes of database per token and model")
    with Engine(files["Q4_0"], threads=2) as engine:  # It supplies only the tokens.
        all_lists = lists_of(engine, texts, len(texts))
    original, others = WholeLogits(SMOL_F32), {name: WholeLogits(path) for name, path in files.items()}
    values: dict[str, list[float]] = {name: [] for name in files}
    for lists in all_lists:
        baseline = original.logprobs(lists)
        for name, model in others.items():
            values[name] += full_divergence(baseline, model.logprobs(lists)).tolist()
    for name, own in values.items():
        row, full = rows[name], float(np.mean(own))
        half = (row["kl_high"] - row["kl_low"]) / 2 / row["kl"]
        print(f"{name}: {row['kl']:.5f} ± {half:.1%}; full {full:.5f}; ratio {row['kl'] / full:.3f}")
    return all(row["kl_tokens"] in (None, len(values[TYPES[0]])) for row in rows.values())


def measure_time(files: dict[str, Path], texts: Pairs, _folder: Path) -> bool:
    """An engine with one thread lists the texts' tokens, and then computes their perplexity."""

    def seconds(engine: Engine, requests: list[Any]) -> float:
        def used() -> float:
            return int(Path(f"/proc/{engine.process.pid}/schedstat").read_text().split()[0]) / 1e9

        before = used()
        engine.ask(requests)
        return used() - before

    for model in (ORIGINAL, files["Q4_K_M"]):
        with Engine(model) as engine:
            engine.ask([listing("A", " first text builds the table of noise.")])
            with_lists = seconds(engine, [listing(*pair) for pair in texts])
            without = seconds(engine, [{"kind": "rolling", "text": "".join(pair)} for pair in texts])
        print(f"{model.name}: {with_lists:.1f} CPU s against {without:.1f}; ratio {with_lists / without:.2f}")
    return True


def reversed_values(position: Position) -> Position:
    return dataclasses.replace(
        position, listed=dict(zip(position.listed, reversed(position.listed.values()), strict=True))
    )


def sharpened(position: Position) -> Position:
    """As with a temperature of 0.9. It changes the divergence by a few hundredths."""
    best = max(position.listed.values())
    return dataclasses.replace(
        position, listed={token: best + (value - best) / 0.9 for token, value in position.listed.items()}
    )


FORGERIES: dict[str, Callable[[Position], Position]] = {
    "values given to other tokens": reversed_values,
    "another top token everywhere": lambda one: dataclasses.replace(one, top=one.top + 1),
    "thresholds lowered by 1": lambda one: dataclasses.replace(one, threshold=one.threshold - 1),
    "temperature 0.9": sharpened,
}


def measure_votes(files: dict[str, Path], texts: Pairs, _folder: Path) -> bool:
    def report(name: str, votes: list[Lists], rivals: list[list[Lists]], tolerance: float) -> int:
        limit = WIDENING * tolerance
        shares = [max(distance(own, other[at]) for other in rivals) / limit for at, own in enumerate(votes)]
        beyond = sum(share > 1 for share in shares)
        print(f"{name}: {beyond} of {len(shares)} beyond {limit:.2f}; {min(shares):.2f} to {max(shares):.2f} of it")
        return beyond

    texts, honest, tolerances = texts[:VOTED_TEXTS], [], []
    for lease, threads, env in PATHS:
        with Engine(files["Q4_K_M"], env, threads=threads) as engine:
            honest.append(lists_of(engine, texts, lease))
            tolerances.append(engine.ready["tolerance"])
    charged = sum(
        report(f"Q4_K_M {path}", votes, [other for other in honest if other is not votes], min(tolerances))
        for path, votes in zip(PATHS, honest, strict=True)
    )
    for name, forge in FORGERIES.items():
        forged = [Lists(one.tokens, list(map(forge, one.positions))) for one in honest[1]]
        report(name, forged, honest[:1], tolerances[0])
    for name in ("Q8_0", "Q4_0"):
        with Engine(files[name], threads=2) as engine:
            report(f"{name} in its place", lists_of(engine, texts, len(texts)), honest[:1], tolerances[0])
    return charged == 0


def main() -> int:
    parts = {"accuracy": measure_accuracy, "time": measure_time, "votes": measure_votes}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", nargs="?", choices=parts, help="default: all")
    parser.add_argument("--texts", type=int, default=64, choices=range(3, 65), metavar="N", help="from 3 to 64")
    options = parser.parse_args()
    texts = default_texts()[: options.texts]
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        files = {kind: quantize(SMOL_F32, folder / f"{kind}.gguf", kind) for kind in TYPES}
        passed = [run(files, texts, folder) for part, run in parts.items() if options.part in (None, part)]
    return int(not all(passed))


if __name__ == "__main__":
    sys.exit(main())
