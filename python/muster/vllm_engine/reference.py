"""Compares vLLM's version of a model with transformers' own, and measures the tolerance."""

import math
from dataclasses import dataclass, replace

import numpy as np
import torch

from muster.engine.base.errors import NOT_FINITE, Code, as_engine_error
from muster.engine.base.options import Options
from muster.engine.model.description import Description
from muster.engine.model.weights import load_model
from muster.engine.scoring.limits import length_limits
from muster.engine.scoring.network import Network
from muster.engine.scoring.probe import Probe, tolerance_for
from muster.engine.scoring.sequences import LOG_PROBABILITY, Branch, Sequence, TokenScores
from muster.engine.self_check import failure
from muster.vllm_engine.driver import Driver

_MAX_SHARE_OF_TOLERANCE = 0.5  # Of the root mean square difference. Single tokens differ by more.
_MAX_SHARE_OF_GUESSING = 0.75  # Of the loss of a uniform guess. Trained models have less than half.


@dataclass(frozen=True)
class Reference:
    scores: TokenScores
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
    probe = Probe(network, text.tokens + text.targets[-1:], length_limits(loaded.model, model.max_length))
    scores, _ = network.score([text.tokens], np.arange(len(text.tokens)), np.array(text.targets))
    return Reference(scores, probe.tolerance(model.parameters), loaded.notes)


def checked_tolerance(driver: Driver, model: Description, text: Sequence, reference: Reference | None) -> float:
    """Raises an EngineError if vLLM's scores of `text` are wrong."""
    branch = Branch(text.tokens, [text])
    scores = driver.run(branch)
    with driver.perturbed_embeddings(text.tokens):
        noise = _difference(scores, driver.run(branch))
    if not math.isfinite(noise):
        raise failure(NOT_FINITE)
    tolerance = tolerance_for(noise, getattr(torch, model.dtype))
    if reference is None:
        guessing = math.log(model.config.get_text_config().vocab_size)
        if -scores[:, LOG_PROBABILITY].mean() > _MAX_SHARE_OF_GUESSING * guessing:
            raise failure("in vLLM, the quantized model predicts plain English hardly better than chance")
        return tolerance
    tolerance = max(tolerance, reference.tolerance)
    # A noisy kernel must not widen its own limit. Quantized kernels may also round the activations.
    limit = _MAX_SHARE_OF_TOLERANCE * (tolerance if model.is_quantized else reference.tolerance)
    if not (error := _difference(scores, reference.scores)) <= limit:
        raise failure(f"vLLM's scores differ from transformers' by {error:.2g} per token; the limit is {limit:.2g}")
    return tolerance


def _difference(first: TokenScores, second: TokenScores) -> float:
    return math.sqrt(np.mean((first - second)[:, LOG_PROBABILITY] ** 2))
