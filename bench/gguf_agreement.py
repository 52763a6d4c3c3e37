"""Compares the llama engine's answers across compute paths and across quantizations, by the pool's rules.

Each engine measures its tolerance on its built-in text, before it sees an item.
"""

import itertools
import json
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.llama.engine import Engine, generate
from tests.llama.models import SMOL_F32, quantize
from tests.support.programs import DATASETS, MUSTER

Item = list[tuple[str, str]]
# Items per lease, threads, and the environment.
PATHS: list[tuple[int, int, dict[str, str]]] = [
    (100, 1, {}),
    (1, 1, {}),
    (8, 2, {}),
    (3, 1, {"MUSTER_LLAMA_NO_REPACK": "1"}),
]
OTHERS = ("Q8_0", "Q4_0")
TEXT_TOKENS = 48
CHECK = {"block": 1024, "base": 3, "per_token": 0.01, "refute": 2}


@dataclass(frozen=True)
class Votes:
    tolerance: float
    scores: list[list[Any]]  # By item and choice.
    texts: list[Any]


def read_items(count: int) -> list[Item]:
    command = [MUSTER, "requests", "arc_easy", f"--limit={count}", f"--data_dir={DATASETS}"]
    lines = map(json.loads, subprocess.run(command, capture_output=True, check=True).stdout.splitlines())
    pairs = [(line["context"], line["continuation"]) for line in lines]
    return [list(item) for _, item in itertools.groupby(pairs, key=lambda pair: pair[0])]


def vote(engine: Engine, items: list[Item], prompts: list[Any], lease: int) -> Votes:
    scores, texts = [], []
    for start in range(0, len(items), lease):
        results = iter(engine.ask([pair for item in items[start : start + lease] for pair in item]))
        scores += [[next(results) for _ in item] for item in items[start : start + lease]]
        texts += engine.ask(prompts[start : start + lease])
    return Votes(engine.ready["tolerance"], scores, texts)


def distance(one: list[Any], other: list[Any]) -> float:
    return float(max(abs(a[0] - b[0]) / (1 + a[2]) for a, b in zip(one, other, strict=True)))


def ranking(choices: list[Any]) -> list[int]:
    return sorted(range(len(choices)), key=lambda at: -choices[at][0])


def swap_best_choices(choices: list[Any]) -> list[Any]:
    first, second, *_ = ranking(choices)
    source = {first: second, second: first}
    return [[choices[source.get(at, at)][0], *choice[1:]] for at, choice in enumerate(choices)]


def report_scores(name: str, votes: Votes, others: list[Votes]) -> int:
    """Returns how many of the votes are beyond the tolerance from some other."""
    shares = [
        max(distance(own, other.scores[at]) / min(votes.tolerance, other.tolerance) for other in others)
        for at, own in enumerate(votes.scores)
    ]
    flipped = sum(ranking(a)[0] != ranking(b)[0] for a, b in zip(votes.scores, others[0].scores, strict=True))
    beyond = sum(share > 1 for share in shares)
    print(f"{name}: tolerance {votes.tolerance:.2f}; {beyond} of {len(shares)} votes beyond it, ", end="")
    print(f"at most {max(shares):.2f} of it; {flipped} pick another choice", flush=True)
    return beyond


def report_texts(checker: Engine, prompts: list[Any], votes: Votes) -> int:
    """Returns how many of the texts the checker refutes."""
    drafts = [
        prompt | {"drafts": [text["token_ids"]], "check": CHECK}
        for prompt, text in zip(prompts, votes.texts, strict=True)
    ]
    tolerance, refuted, disputed = min(votes.tolerance, checker.ready["tolerance"]), 0, 0
    for text, check in zip(votes.texts, checker.ask(drafts), strict=True):
        refuted += check["draft"] < 0 and not check["repairable"]
        difference = sum(abs(a - b) for a, b in zip(text["logprobs"], check["logprobs"], strict=False))
        disputed += check["draft"] < 0 or difference > tolerance * (3 + text["tokens"] / 4)
    print(f"  {disputed} of {len(drafts)} texts are not confirmed, and {refuted} of those are refuted", flush=True)
    return refuted


def run(item_count: int, text_count: int) -> bool:
    items = read_items(item_count)
    prompts = [generate(item[0][0], TEXT_TOKENS) for item in items[:text_count]]
    with tempfile.TemporaryDirectory() as folder:
        model, honest, faults = quantize(SMOL_F32, Path(folder, "model.gguf")), [], 0
        for lease, threads, env in PATHS:
            with Engine(model, env, threads=threads) as engine:
                honest.append(vote(engine, items, prompts, lease))
        with Engine(model) as checker:
            for path, votes in zip(PATHS, honest, strict=True):
                faults += report_scores(f"Q4_K_M {path}", votes, [other for other in honest if other is not votes])
                faults += report_texts(checker, prompts, votes)
            swapped = Votes(honest[1].tolerance, list(map(swap_best_choices, honest[1].scores)), [])
            report_scores("swapped choices", swapped, honest[:1])
            for name in OTHERS:
                with Engine(quantize(SMOL_F32, Path(folder, "other.gguf"), name)) as engine:
                    own = vote(engine, items, prompts, len(items))
                disguised = Votes(honest[0].tolerance, own.scores, own.texts)
                report_scores(name, disguised, honest[:1])
                report_texts(checker, prompts, disguised)
    return faults == 0
