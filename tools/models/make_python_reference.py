#!/usr/bin/env python3
"""Writes what Python, NumPy and SciPy compute for the parts of src/eval that imitate them.

    make_python_reference.py tests/data/python.json

The item response model is invented. Its gp-IRT estimates come from SciPy's BFGS, which tinyBenchmarks also uses.
"""

import json
import pickle
import random
import re
import sys
from pathlib import Path
from typing import Any

import numpy as np
from scipy.optimize import minimize
from scipy.special import expit

Case = dict[str, Any]

PATTERNS = [
    r"(-?[$0-9.,]{2,})|(-?[0-9]+)", r"(?s).*#### ", r"\.$", r"^\w+", r"(?m)^\w+$", r"\S+\Z", r"\s+", r"[^\W\d]+",
    r"\b\w", r"\B.", r"\d*", r"|a", r"a*?", r"(a)|(b)|c", r"(?P<x>\w)(?P=x)(.)", r"(?i)strasse|CAFÉ", r"(?a)\w+",
    r"[]&[a]+", r"[^]\s]{,2}", r"(?<=: )\(?([A-D])\)?", r"a++a|\u00e9", r"(?x) \d + # digits",
]  # fmt: skip
TEXTS = [
    "", "aab c", "x: (B) $1,234.\n#### -5.\n", "Straße café\u0301 ½ ٣\x1f_é\u00a0水水!", "[a&&b]\r\nend",
]  # fmt: skip
ANCHORS, ITEMS, DIMENSIONS = 100, 130, 3


def pattern_cases() -> list[Case]:
    return [
        {
            "pattern": pattern,
            "matches": [[[match[0], *match.groups("")] for match in re.finditer(pattern, text)] for text in TEXTS],
            "erased": [re.sub(pattern, "", text) for text in TEXTS],
        }
        for pattern in PATTERNS
    ]


def random_cases() -> list[Case]:
    cases = []
    # The sizes lie on both sides of those at which sample() changes its method.
    for seed, size, count in [(0, 1, 1), (1234, 21, 5), (1234, 22, 5), (7, 85, 6), (7, 86, 6), (2**40 + 3, 39905, 25)]:
        rng = random.Random(seed)
        sample, choices = rng.sample(range(size), count), rng.choices(range(size), k=count)
        cases.append({"seed": seed, "size": size, "sample": sample, "choices": choices, "random": rng.random()})
    return cases


def pickle_cases() -> Case:
    grid = np.arange(-3, 9).reshape(2, 3, 2) * 1.25
    values: dict[str, Any] = {
        "f8": grid,
        "fortran": np.asfortranarray(grid, dtype="f4"),
        "big_endian": np.array([-2, 70000], dtype=">i4"),
        "empty": np.zeros(0),
        "scalar": np.float32(0.5),
        "list": [0, 255, 65535, -7, -(2**40), 1e-3, True, np.int64(-9), np.float64(2.5)],
    }
    values["shared"] = values["list"]
    return {
        "pickles": [pickle.dumps({"in": values, "other": {1, None}}, protocol).hex() for protocol in range(2, 6)],
        "numbers": {
            key: {"shape": np.shape(value), "values": np.ravel(value).tolist()} for key, value in values.items()
        },
    }


def irt_entry(scenarios: dict[str, int], rng: np.random.Generator) -> Case:
    """An entry of tinyBenchmarks.pkl, given each scenario's number of sub-scenarios."""
    columns = {name: list(range(i * ITEMS, (i + 1) * ITEMS)) for i, name in enumerate(scenarios)}
    seen = [rng.choice(own, ANCHORS, replace=False).tolist() for own in columns.values()]
    seen[-1][19] = seen[-1][9]  # tinyArc, too, has one item twice.
    total = ITEMS * len(scenarios)
    return {
        "seen_examples": sum(seen, []),
        "examples_weights": {name: rng.dirichlet(np.ones(ANCHORS)) for name in scenarios},
        "irt_parameters": {
            "A": rng.normal(0.5, 1, (1, DIMENSIONS, total)).astype("f4"),
            "B": rng.normal(0, 0.5, (1, 1, total)).astype("f4"),
        },
        "optimal_lambdas": {name: np.float64(rng.uniform(0.2, 0.6)) for name in scenarios},
        "scenarios_position": columns,
        "subscenarios_position": {
            name: {
                f"part{i}": part.tolist() for i, part in enumerate(np.split(np.array(columns[name]), [10, 50][: n - 1]))
            }
            for name, n in scenarios.items()
        },
    }


def gp_irt(entry: Case, scenario: str, answers: list[float]) -> float:
    first = ANCHORS * list(entry["scenarios_position"]).index(scenario)
    seen = entry["seen_examples"][first : first + ANCHORS]
    unseen = sorted(set(entry["scenarios_position"][scenario]) - set(seen))
    latest = dict(zip(seen, answers, strict=True))
    y = np.array([latest[column] for column in seen])
    a, b = (entry["irt_parameters"][key][0].astype(float) for key in "AB")
    parts = entry["subscenarios_position"][scenario].values()
    balance = np.ones(a.shape[1])
    for part in parts:
        balance[part] = ITEMS / len(parts) / len(part)

    def chances(ability: Any) -> Any:
        return expit((a * ability[:, None] - b).clip(-30, 30).sum(0))

    def loss(ability: Any) -> Any:
        p = chances(ability)[seen]
        return -(y @ np.log(p + 1e-10) + (1 - y) @ np.log(1 - p + 1e-10))

    ability = minimize(loss, np.zeros(DIMENSIONS), method="BFGS").x
    p_irt = np.average(
        [np.mean(balance[seen] * y), np.mean((balance * chances(ability))[unseen])], weights=[ANCHORS, ITEMS - ANCHORS]
    )
    share = entry["optimal_lambdas"][scenario]
    return float(share * (entry["examples_weights"][scenario] @ y) + (1 - share) * p_irt)


def irt_cases() -> Case:
    rng = np.random.default_rng(1)
    file = {"lb": irt_entry({"truthfulqa": 1, "arc": 1}, rng), "mmlu": irt_entry({"mmlu": 3}, rng)}
    cases = []
    for scenario, rate in [("truthfulqa", 0.4), ("arc", 0), ("arc", 0.3), ("arc", 0.8), ("mmlu", 0.5), ("mmlu", 1)]:
        draws = rng.random(ANCHORS)
        answers = (draws.round(2) if scenario == "truthfulqa" else (draws < rate) * 1).tolist()
        if rate == 0.3:
            answers[9], answers[19] = 0, 1
        estimate = gp_irt(file["mmlu" if scenario == "mmlu" else "lb"], scenario, answers)
        cases.append({"scenario": scenario, "values": answers, "gp_irt": estimate})
    return {"pickle": pickle.dumps(file, 4).hex(), "cases": cases}


def main() -> None:
    reference = {
        "texts": TEXTS,
        "patterns": pattern_cases(),
        "lower": [[text, text.lower()] for text in ["ÀB ẞ Ǆ", "İSTANBUL", "ΟΔΟΣ Σ ΑΣΑ Α'Σ. ΑΣ'Α"]],
        "random": random_cases(),
        "pickle": pickle_cases(),
        "irt": irt_cases(),
    }
    Path(sys.argv[1]).write_text(json.dumps(reference, separators=(",", ":")) + "\n")


if __name__ == "__main__":
    main()
