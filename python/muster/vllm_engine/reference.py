"""Compares vLLM's version of a model with transformers' own, and measures the tolerance."""

import math
import os
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

import numpy as np
import torch

from muster.engine.base.errors import NOT_FINITE, Code, as_engine_error, is_out_of_memory
from muster.engine.base.options import Options
from muster.engine.model.description import Description
from muster.engine.model.weights import load_model
from muster.engine.scoring.limits import LengthLimits, length_limits
from muster.engine.scoring.network import Network
from muster.engine.scoring.probe import Probe, probe_tokens, tolerance_for
from muster.engine.scoring.sequences import LOG_PROBABILITY, Branch, Sequence, TokenScores
from muster.engine.self_check import check_repeatability, failure

if TYPE_CHECKING:
    from muster.vllm_engine.driver import Driver

_MAX_SHARE_OF_TOLERANCE = 0.5  # Of the root mean square difference. Single tokens differ by more.
_MAX_SHARE_OF_GUESSING = 0.75  # Of the loss of a uniform guess. Trained models have less than half.
# A noisy kernel must not widen its own tolerance without bound.
_MAX_MULTIPLE_OF_REFERENCE, _MAX_TOLERANCE_WITHOUT_REFERENCE = 3.0, 1.0
_MAX_CHECKED_WINDOW = 8192
_NO_REFERENCE = "vLLM was not compared with transformers, which could not load these quantized weights"


@dataclass(frozen=True)
class Reference:
    scores: dict[Sequence, TokenScores]
    tolerance: float
    notes: list[str]


def plain_pass(options: Options, model: Description, device: str, text: Sequence) -> Reference | None:
    """Call this before vLLM takes the memory. None for a quantized model that transformers cannot run here."""
    try:
        return _plain_pass(replace(options, device=device), model, text)
    except Exception as error:
        if not model.is_quantized or as_engine_error(error).code is Code.DATA_LOSS:
            raise
        return None


def _plain_pass(options: Options, model: Description, text: Sequence) -> Reference:
    loaded = load_model(options, model)
    network = Network(loaded.model, lambda: None)
    limits = length_limits(loaded.model, model.max_length)
    tolerance = Probe(network, text.tokens + text.targets[-1:], limits).tolerance(model.parameters)
    check_repeatability(network.plain_logits, text.tokens[:1] + text.targets[:64], network.dtype)
    scores = {text: _score(network, text)}
    if longer := _beyond_window(text, limits, network.vocabulary):
        try:
            scores[longer] = _score(network, longer)
        except Exception as error:
            if not is_out_of_memory(error):
                raise
    return Reference(scores, tolerance, loaded.notes)


def _beyond_window(text: Sequence, limits: LengthLimits, vocabulary: int) -> Sequence | None:
    """Puts `text` after a filler. The filler is reversed, because even a faulty model would predict a repetition."""
    if not len(text.tokens) // 2 < limits.window <= min(_MAX_CHECKED_WINDOW, limits.input - 1):
        return None
    filler = probe_tokens(text.tokens[::-1], vocabulary, min(limits.window, limits.input - len(text.tokens)))
    return Sequence(filler + text.tokens, text.targets)


def _score(network: Network, text: Sequence) -> TokenScores:
    rows = np.arange(len(text.tokens))[-len(text.targets) :]
    return network.score([text.tokens], rows, np.array(text.targets))[0]


def checked_tolerance(
    driver: "Driver", model: Description, text: Sequence, reference: Reference | None
) -> tuple[float, list[str]]:
    """The tolerance, and the notes for the job. Raises an EngineError if vLLM's scores of `text` are wrong."""
    branch = Branch(text.tokens, [text])
    scores = driver.run(branch)
    with driver.perturbed_embeddings(text.tokens):
        noise = _difference(scores, driver.run(branch))
    if not math.isfinite(noise):
        raise failure(NOT_FINITE)
    tolerance = tolerance_for(noise, getattr(torch, model.dtype))
    if reference is None:
        doubts = _doubts(scores, model, tolerance)
        # Sound models can exceed both limits, and where nobody votes, no other machine can suffer from that.
        if doubts and os.environ.get("MUSTER_NO_CROSS_CHECK") != "1":
            raise failure(f"{doubts[0]}; 'muster run --local' runs it with a warning")
        return tolerance, [*doubts, _NO_REFERENCE, *model.notes]
    # The pool may use transformers' tolerance, so this also applies to kernels that quantize the activations.
    limit = _MAX_SHARE_OF_TOLERANCE * reference.tolerance
    for one, expected in reference.scores.items():
        if len(one.tokens) > driver.max_input:
            continue
        found = scores if one.tokens == text.tokens else driver.run(Branch(one.tokens, [one]))
        if not (error := _difference(found, expected)) <= limit:
            raise failure(f"vLLM's scores differ from transformers' by {error:.2g} per token; the limit is {limit:.2g}")
    return min(max(tolerance, reference.tolerance), _MAX_MULTIPLE_OF_REFERENCE * reference.tolerance), reference.notes


def _doubts(scores: TokenScores, model: Description, tolerance: float) -> list[str]:
    """The signs of a fault that need no reference."""
    doubts, guessing = [], math.log(model.config.get_text_config().vocab_size)
    if -scores[:, LOG_PROBABILITY].mean() > _MAX_SHARE_OF_GUESSING * guessing:
        doubts.append("in vLLM, the quantized model predicts plain English hardly better than chance")
    if tolerance > (limit := _MAX_TOLERANCE_WITHOUT_REFERENCE):
        doubts.append(f"vLLM's rounding noise needs a tolerance of {tolerance:.3g}, above the limit of {limit:.2g}")
    return doubts


def _difference(first: TokenScores, second: TokenScores) -> float:
    return math.sqrt(np.mean((first - second)[:, LOG_PROBABILITY] ** 2))
