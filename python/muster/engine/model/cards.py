"""Lists the GPUs that PyTorch can use. This module does not import transformers."""

import warnings
from typing import TypedDict

import torch

from muster.engine.base.errors import is_out_of_memory, printable

# The pool admits jobs by the same rule.
_RESERVED_BYTES = 1_500_000_000
_WEIGHTS_FACTOR = 1.1


class Card(TypedDict):
    """`problem` is empty if the card can compute."""

    name: str
    total_bytes: int
    free_bytes: int
    problem: str


class Cards(TypedDict):
    """`problem` says why there are no cards."""

    runtime: str
    problem: str
    cards: list[Card]


def room(free_bytes: int) -> int:
    """The bytes of weights that a card can hold."""
    return int(max(0, free_bytes - _RESERVED_BYTES) / _WEIGHTS_FACTOR)


def list_cards() -> Cards:
    """Has one entry per torch.cuda ordinal."""
    runtime = f"torch {torch.__version__.partition('+')[0]}"
    if torch.version.hip or torch.version.cuda:
        runtime += f", ROCm {torch.version.hip}" if torch.version.hip else f", CUDA {torch.version.cuda}"
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        if not torch.cuda.is_available():
            # PyTorch explains an outdated or broken driver in a warning.
            problem = first_line(caught[0].message) if caught else "PyTorch finds no GPU"
            return Cards(runtime=runtime, problem=problem, cards=[])
        return Cards(runtime=runtime, problem="", cards=[_card(index) for index in range(torch.cuda.device_count())])


def try_kernel(device: torch.device) -> None:
    """Raises if the device cannot compute."""
    if torch.ones(2, device=device).sum().item() != 2:
        raise RuntimeError("a test sum is wrong")


def _card(index: int) -> Card:
    card = Card(name=f"GPU {index}", total_bytes=0, free_bytes=0, problem="")
    capability = ""
    try:
        properties = torch.cuda.get_device_properties(index)
        card["name"], card["total_bytes"] = properties.name, properties.total_memory
        capability = f" (compute capability {properties.major}.{properties.minor})"
        try_kernel(torch.device("cuda", index))
        card["free_bytes"] = torch.cuda.mem_get_info(index)[0]
    except Exception as error:  # PyTorch raises several types while it initializes a card.
        card["problem"] = "its memory is full" if is_out_of_memory(error) else first_line(error) + capability
    return card


def first_line(message: object) -> str:
    return printable(str(message).strip().partition("\n")[0], 300) or type(message).__name__
