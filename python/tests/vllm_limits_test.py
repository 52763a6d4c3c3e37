"""The limits of vLLM's check at load, with a stand-in for vLLM."""

import contextlib
from collections.abc import Iterator
from types import SimpleNamespace
from typing import Any

import numpy as np
import pytest
import torch
import transformers

from muster.engine.base.errors import EngineError
from muster.engine.scoring.probe import tolerance_for
from muster.engine.scoring.sequences import Sequence, TokenScores
from muster.vllm_engine.reference import Reference, checked_tolerance

TEXT = Sequence((1, 2, 3), (2, 3, 4))
MODEL: Any = SimpleNamespace(dtype="bfloat16", notes=[], config=transformers.LlamaConfig(vocab_size=262_144))


def scores(loss: float) -> TokenScores:
    return np.full((len(TEXT.targets), 3), -loss)


class Driver:
    max_input = 100

    def __init__(self, loss: float, tolerance: float) -> None:
        self._loss, self._noise = loss, tolerance / tolerance_for(1, torch.bfloat16)

    def run(self, _: object) -> TokenScores:
        return scores(self._loss)

    @contextlib.contextmanager
    def perturbed_embeddings(self, _: object) -> Iterator[None]:
        self._loss += self._noise
        yield


def check(loss: float, tolerance: float, reference: Reference | None = None) -> tuple[float, list[str]]:
    driver: Any = Driver(loss, tolerance)
    return checked_tolerance(driver, MODEL, TEXT, reference)


@pytest.mark.parametrize(("loss", "tolerance", "doubt"), [(3, 1.25, "tolerance of 1.25"), (9.5, 0.5, "than chance")])
def test_only_a_run_without_a_cross_check_may_exceed_them(
    loss: float, tolerance: float, doubt: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    with pytest.raises(EngineError, match=f"{doubt}.*--local"):
        check(loss, tolerance)
    monkeypatch.setenv("MUSTER_NO_CROSS_CHECK", "1")
    found, notes = check(loss, tolerance)
    assert found == pytest.approx(tolerance)
    assert len(notes) == 2 and doubt in notes[0] and "not compared with transformers" in notes[1]


def test_wrong_scores_are_always_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("MUSTER_NO_CROSS_CHECK", "1")
    assert len(check(3, 0.5)[1]) == 1
    assert check(9.5, 0.5, Reference({TEXT: scores(9.5)}, 0.5, []))[1] == []
    with pytest.raises(EngineError, match="differ from transformers'"):
        check(3, 0.5, Reference({TEXT: scores(4)}, 0.5, []))
    with pytest.raises(EngineError, match="finite"):
        check(float("nan"), 0.5)
