"""Compares an engine with a plain computation at load, so that untested hardware cannot give a wrong number.

On a GPU, the load fails as a fault of this machine unless these agree:

- A matrix product and attention on each card, and those of the CPU in float64
- Copies between all pairs of cards, and the original
- A repeated pass and the first, within a fixed limit
- The choice of tokens, and that of `choice.py` on the CPU
- Three scored inputs, four batched texts and their checks, of up to 64 tokens, and plain passes on the GPU, within the
  tolerance
"""

import itertools
import math
import sys
from collections.abc import Callable, Collection
from dataclasses import replace

import numpy as np
import torch
from torch.nn import functional

from muster.engine.backend import Backend, Task
from muster.engine.base.errors import Code, EngineError, as_engine_error
from muster.engine.base.requests import Decoding, PoolGeneration
from muster.engine.generation import sampling
from muster.engine.generation.choice import Choice
from muster.engine.scoring.encoding import Prompt
from muster.engine.scoring.probe import PROBE_TEXT, probe_tokens
from muster.engine.scoring.sequences import LOG_PROBABILITY, Sequence, Tokens

# Returns the logits of all positions from one pass without a cache, in the shape (tokens, vocabulary).
PlainLogits = Callable[[Tokens], torch.Tensor]

_LENGTH = 64  # Of the longest input.
_MIN_LENGTH = 16  # For generation.
_SETTINGS = (
    Decoding(),
    Decoding(temperature=1.3, noise_seed=1),
    Decoding(temperature=1.5, top_k=20, top_p=0.9, min_p=0.02, noise_seed=2),
    Decoding(temperature=1.1, repetition_penalty=1.3, presence_penalty=0.5, noise_seed=3),
)
_MAX_OUTLIERS = 1  # In 16 bits, an honest choice is occasionally beyond the tolerance.
_MAX_RELATIVE_ERROR = {torch.float32: 2e-5, torch.float16: 4e-3, torch.bfloat16: 3e-2}
_MAX_REPEAT_ERROR = {torch.float32: 0.01, torch.float16: 0.25, torch.bfloat16: 0.25}  # In nats per token.


def check_arithmetic(device: torch.device, dtype: torch.dtype) -> None:
    """Compares products and attention with the CPU's. A plain pass on the same device would share their faults."""

    def compute(values: torch.Tensor) -> torch.Tensor:
        products = functional.linear(values[:, :, :, 64:], values[0, 0, 0, :64]) / 8
        return functional.scaled_dot_product_attention(products[0], products[1], products[2], is_causal=True)

    inputs = torch.randn((3, 2, 4, 160, 64), generator=torch.Generator().manual_seed(0)).to(dtype)
    expected = compute(inputs.double())
    error = float((compute(inputs.to(device)).cpu() - expected).norm() / expected.norm())
    if not error <= _MAX_RELATIVE_ERROR[dtype]:
        raise failure(f"matrix products on {device} have a relative error of {error:.2g}")


def check_copies(devices: Collection[torch.device]) -> None:
    """With broken peer-to-peer copies, a model that is spread over cards would agree with its own plain pass."""
    random = torch.Generator().manual_seed(0)
    for source, target in itertools.permutations(devices, 2):
        for size in (1 << 6, 1 << 20):
            values = torch.rand(size, generator=random)  # The target's memory may still hold the previous ones.
            if not torch.equal(values.to(source).to(target).cpu(), values):
                raise failure(f"copies from {source} to {target} are corrupt; check the IOMMU and PCIe ACS settings")


def check_repeatability(plain_logits: PlainLogits, text: Tokens, dtype: torch.dtype) -> None:
    """A noisy kernel widens the measured tolerance. A model that is merely sensitive repeats its scores."""
    first, second = (_logprobs(plain_logits(text[:-1]).cpu().double(), text[1:]) for _ in range(2))
    error, limit = math.dist(first, second) / math.sqrt(len(first)), _MAX_REPEAT_ERROR[dtype]
    if error > limit:
        raise failure(f"two identical passes differ by {error:.2g} per token; the limit is {limit:.2g}")


def check(backend: Backend, plain_logits: PlainLogits, max_one_pass: int = sys.maxsize) -> None:
    """Checks the scores, sampling, batched generation and draft checks of an idle engine.

    `max_one_pass` is the longest input for which one pass gives the same logits as generation does.
    Raises an EngineError with the code FAILED, which marks a fault of this machine.
    """
    text = probe_tokens(backend.encoder.encode(PROBE_TEXT), backend.vocabulary, 2 * _LENGTH)
    length = min(_LENGTH, backend.max_input)
    try:
        _check_scores(backend, plain_logits, text, length)
        if not sampling.matches_reference(plain_logits(text[:length])[-4:]):
            raise EngineError(Code.FAILED, "sampling chooses other tokens than on the CPU")
        if min(length, max_one_pass) >= _MIN_LENGTH:
            _check_generation(backend, plain_logits, text, min(length, max_one_pass))
    except Exception as error:
        raise failure(str(as_engine_error(error))) from error


def failure(reason: str) -> EngineError:
    return EngineError(Code.FAILED, f"the self-check failed: {reason}")


def _check_scores(backend: Backend, plain_logits: PlainLogits, text: Tokens, length: int) -> None:
    half = (length + 1) // 2
    wholes = (text[: length + 1], text[:half] + text[-half:], text[length : length + half + 1])
    sequences = [Sequence(whole[:-1], whole[-half:]) for whole in wholes]
    outputs, differences = backend.compute([*sequences]), []
    for sequence in sequences:
        expected = _logprobs(plain_logits(sequence.tokens)[-half:].cpu().double(), sequence.targets)
        differences += (np.asarray(outputs[sequence])[:, LOG_PROBABILITY] - expected).tolist()
    _require_close("scores", differences, backend.tolerance())


def _check_generation(backend: Backend, plain_logits: PlainLogits, text: Tokens, length: int) -> None:
    """The prompts differ in length, two are equal, and the texts end at different steps."""
    long, short = text[: 3 * length // 4], text[length : length + length // 4]
    prompts = [
        Prompt(tokens, (), length // 4 - index, decoding, ())
        for index, (tokens, decoding) in enumerate(zip((long, short, long, long[:-3]), _SETTINGS, strict=True))
    ]
    answers = _generate(backend, [*prompts])
    differences, outliers = [], 0
    for prompt, decoding, answer in zip(prompts, _SETTINGS, answers, strict=True):
        tokens = answer.token_ids
        logits = plain_logits(prompt.tokens + tokens[:-1])[-len(tokens) :].cpu().double()
        differences += np.subtract(answer.logprobs, _logprobs(logits, tokens)).tolist()
        for at, token in enumerate(tokens):
            choice = Choice(decoding, logits[at].numpy(), at, {*prompt.tokens, *tokens[:at]}, tokens[:at])
            outliers += not choice.allows(token, backend.tolerance())
    _require_close("the log-probabilities of generated tokens", differences, backend.tolerance())
    if outliers > _MAX_OUTLIERS:
        raise EngineError(Code.FAILED, f"{outliers} of {len(differences)} generated tokens differ from a plain pass")
    pairs = list(zip(prompts, answers, strict=True))
    checks = _generate(backend, [replace(prompt, drafts=(answer.token_ids,)) for prompt, answer in pairs])
    accepted = [(one, answer) for one, answer in zip(checks, answers, strict=True) if one.draft == 0]
    if len(accepted) < len(answers) - _MAX_OUTLIERS:
        raise EngineError(Code.FAILED, "the engine rejects its own texts as drafts")
    differences = [value for one, answer in accepted for value in np.subtract(one.logprobs, answer.logprobs)]
    _require_close("the log-probabilities of drafts", differences, backend.tolerance())


def _generate(backend: Backend, prompts: list[Task]) -> list[PoolGeneration]:
    outputs = backend.compute(prompts)
    return [output for output in map(outputs.get, prompts) if isinstance(output, PoolGeneration)]


def _logprobs(logits: torch.Tensor, tokens: Tokens) -> list[float]:
    return logits.log_softmax(-1).gather(1, torch.tensor(tokens)[:, None])[:, 0].tolist()


def _require_close(subject: str, differences: list[float], tolerance: float) -> None:
    error = math.sqrt(np.mean(np.square(differences)))
    if not error <= tolerance:
        message = f"{subject} differ from a plain pass by {error:.2g} per token; the tolerance is {tolerance:.2g}"
        raise EngineError(Code.FAILED, message)
