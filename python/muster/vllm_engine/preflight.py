"""The checks that need the cards before vLLM takes them. This module does not import vLLM."""

import multiprocessing
from concurrent.futures import ProcessPoolExecutor
from typing import Any

import torch

from muster.engine import environment, self_check
from muster.engine.base.errors import Code, EngineError, as_engine_error
from muster.engine.base.options import Options
from muster.engine.generation import sampling
from muster.engine.model import devices
from muster.engine.model.description import Description
from muster.engine.scoring.sequences import Sequence
from muster.vllm_engine import reference
from muster.vllm_engine.reference import Reference

_SAMPLED_SHAPE = (4, 4096)


def require_dtype(dtype: str, config: Any, count: int) -> None:
    """vLLM would refuse too, but only after transformers has loaded the model. This opens none of the cards."""
    if count and dtype == "float32" and getattr(config, "linear_key_head_dim", None):
        raise EngineError(Code.FAILED, "vLLM cannot compute gated delta layers in float32; use dtype=bfloat16")
    for index in range(count if dtype == "bfloat16" and not torch.version.hip else 0):
        card = torch.cuda.get_device_properties(index)
        if card.major < 8:
            raise EngineError(Code.FAILED, f"vLLM cannot compute in bfloat16 on a {card.name}; use dtype=float16")


def run(options: Options, model: Description, device: str, text: Sequence) -> Reference | None:
    """Checks each card, and scores `text` with transformers. Raises an EngineError if a card computes wrongly."""
    gpus = [torch.device("cuda", index) for index in range(devices.gpu_count()) if device == "cuda"]
    for gpu in gpus:
        devices.use_full_precision()
        self_check.check_arithmetic(gpu, getattr(torch, model.dtype))
        if not sampling.matches_reference(torch.randn(_SAMPLED_SHAPE, generator=torch.manual_seed(0)).to(gpu)):
            raise self_check.failure(f"sampling on {gpu} chooses other tokens than on the CPU")
    self_check.check_copies(gpus)
    expected = reference.plain_pass(options, model, device, text)
    devices.release_memory()
    return expected


def run_in_child(options: Options, model: Description, device: str, text: Sequence) -> Reference | None:
    """Like `run`, but the cards are free afterwards. A card in exclusive mode admits only one process."""
    with ProcessPoolExecutor(1, multiprocessing.get_context("spawn"), environment.prepare) as child:
        outcome = child.submit(_outcome, options, model, device, text).result()
    if isinstance(outcome, str):
        raise EngineError(Code.FAILED, outcome)
    return outcome


def _outcome(options: Options, model: Description, device: str, text: Sequence) -> Reference | str | None:
    """A string is the message of a failure, because not every exception can be pickled."""
    try:
        return run(options, model, device, text)
    except Exception as error:
        return str(as_engine_error(error))
