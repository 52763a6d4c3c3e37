"""Starts engines, and compares their answers."""

import json
import shlex
from pathlib import Path
from typing import Any

import pytest
from worker import Worker

from tests.support.programs import MODELS, ROOT

PYTHON = Path(MODELS).parent / "deps/vllm/bin/python"
PYTHIA = Path(MODELS, "pythia-14m")
CHECK = {"block": 1024, "base": 3, "per_token": 0.01, "refute": 2}
STORY = "The keeper climbed the stairs of the lighthouse every evening, and counted the ships that passed the cape. "
SETTINGS: list[dict[str, Any]] = [
    {"do_sample": False},
    {"do_sample": False, "repetition_penalty": 1.3, "suppressed_tokens": [15, 187]},
    {},
    {"temperature": 0.6, "top_p": 0.95},
    {"top_k": 20, "top_p": 0.95, "presence_penalty": 1.5},
    {"temperature": 1.4, "min_p": 0.05, "frequency_penalty": 0.5},
    {"until": [".", "e "], "end_tokens": [13]},
    {"until": ["a"], "think_end": "t"},
]


def write_program(controls: Path) -> Path:
    """A muster-engine-vllm that runs on_cpu.py."""
    variables = [f"PYTHONPATH={ROOT}/python:{ROOT}", f"MUSTER_TEST_CONTROLS={controls}"]
    variables.append(f"MUSTER_ENGINE_CACHE={controls}")
    command = shlex.join(["env", *variables, str(PYTHON), "-m", "tests.vllm_engine.on_cpu"])
    program = controls / "muster-engine-vllm"
    program.write_text(f'#!/bin/sh\nexec {command} "$@"\n')
    program.chmod(0o755)
    (controls / "arguments.json").write_text("{}")
    return program


class Engine(Worker):  # type: ignore[misc]
    def start(self, model: Path, **fields: object) -> None:
        self.ready = self.load(model, **fields)
        assert self.ready["type"] == "ready", self.ready

    def answers(self, requests: list[Any]) -> list[Any]:
        """Sends each request as an item."""
        self.score({number: [request] for number, request in enumerate(requests)})
        return sorted((self.answer() for _ in requests), key=lambda answer: answer["id"])

    def results(self, requests: list[Any]) -> list[Any]:
        answers = self.answers(requests)
        assert [answer for answer in answers if answer["type"] != "scores"] == []
        self.digest = answers[0]["model_digest"]
        return [answer["results"][0] for answer in answers]


class Vllm(Engine):
    def __init__(self, controls: Path) -> None:
        super().__init__([write_program(controls)])
        self.controls = controls

    def configure(self, **arguments: object) -> None:
        (self.controls / "arguments.json").write_text(json.dumps(arguments))

    def take_records(self, name: str) -> list[str]:
        path = self.controls / name
        lines = path.read_text().splitlines() if path.exists() else []
        path.unlink(missing_ok=True)
        return lines


def generation(context: str = STORY, tokens: int = 16, **settings: object) -> dict[str, Any]:
    request = {"kind": "generate", "context": context, "until": [], "max_gen_toks": tokens, "do_sample": True}
    return request | {"check": CHECK} | settings


def varied_generations(count: int, tokens: int) -> list[dict[str, Any]]:
    contexts = (STORY[index : 40 + 5 * index] for index in range(count))
    return [generation(text, tokens, noise_seed=n, **SETTINGS[n % len(SETTINGS)]) for n, text in enumerate(contexts)]


def assert_same(engine: Engine, reference: Engine, requests: list[Any]) -> list[Any]:
    """Returns the results. Only log-probabilities and margins may differ."""
    results, tolerance = engine.results(requests), engine.ready["tolerance"]
    for found, expected in zip(results, reference.results(requests), strict=True):
        if isinstance(expected, list):
            assert found[0] == pytest.approx(expected[0], abs=tolerance * (1 + expected[2]))
            assert found[1:] == [*expected[1:3], pytest.approx(expected[3], abs=2 * tolerance)]
        else:
            assert found == expected | {
                "logprobs": pytest.approx(expected["logprobs"], abs=2 * tolerance),
                "loglikelihood": pytest.approx(expected["loglikelihood"], abs=tolerance * expected["tokens"]),
            }
    assert engine.digest == reference.digest
    return results
