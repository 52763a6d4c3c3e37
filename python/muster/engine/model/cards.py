"""Lists the GPUs that PyTorch can use. This module does not import transformers."""

import platform
import re
import warnings
from typing import TypedDict

import torch

from muster.engine.base.cgroups import free_memory
from muster.engine.base.errors import is_out_of_memory, printable
from muster.engine.model import nvml

# The pool admits jobs by the same rule.
_RESERVED_BYTES = 1_500_000_000
_WEIGHTS_FACTOR = 1.1
_CONTEXT_BYTES = 500_000_000  # An estimate of what a process takes by opening a card.
_HOST_SHARE = 0.1  # Of unified memory. It stays free for the system and other programs.
_FIRST_DRIVERS = {"12": 525, "13": 580}  # By CUDA's major version.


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


def list_cards(opens: bool = True) -> Cards:
    """Has one entry per torch.cuda ordinal.

    A process keeps each card that it has opened, and in exclusive mode no other can use it. Without `opens`, a card
    is opened only if NVML does not know it.
    """
    runtime = f"torch {torch.__version__.partition('+')[0]}"
    if torch.version.hip or torch.version.cuda:
        runtime += f", ROCm {torch.version.hip}" if torch.version.hip else f", CUDA {torch.version.cuda}"
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        if not torch.cuda.is_available():
            # PyTorch explains an outdated or broken driver in a warning.
            problem = _driver_problem(str(caught[0].message)) if caught else "PyTorch finds no GPU"
            return Cards(runtime=runtime, problem=problem, cards=[])
        found = [_card(index, opens) for index in range(torch.cuda.device_count())]
        return Cards(runtime=runtime, problem="", cards=found)


def free_bytes_of(device: torch.device) -> int:
    """This may open the card."""
    unified = _unified_bytes(device.index)
    return torch.cuda.mem_get_info(device)[0] if unified is None else unified


def _unified_bytes(index: int) -> int | None:
    """The free memory of a card that uses the host's RAM, or else None. CUDA counts the page cache as used."""
    card = torch.cuda.get_device_properties(index)
    # AMD's integrated GPUs and those under WSL have a budget of their own.
    if not card.is_integrated or torch.version.hip or "microsoft" in platform.release().lower():
        return None
    free = free_memory()
    return None if free is None else max(0, int(min(free, card.total_memory) - _HOST_SHARE * card.total_memory))


def _driver_problem(warning: str) -> str:
    """PyTorch's warning does not name the driver that it needs, and is too long for a job's note."""
    needed = str(torch.version.cuda).partition(".")[0]
    if "driver on your system is too old" not in warning or needed not in _FIRST_DRIVERS:
        return first_line(warning)
    return f"the NVIDIA driver is too old for CUDA {needed}; install driver {_FIRST_DRIVERS[needed]} or later"


def try_kernel(device: torch.device) -> None:
    """Raises if the device cannot compute."""
    if torch.ones(2, device=device).sum().item() != 2:
        raise RuntimeError("a test sum is wrong")


def _require_kernels(major: int, minor: int) -> None:
    built = [int(found[0]) for name in torch.cuda.get_arch_list() if (found := re.search(r"\d+", name))]
    if 10 * major + minor < min(built, default=0):
        raise RuntimeError("this build of PyTorch has no kernels for it")


def _card(index: int, opens: bool) -> Card:
    card = Card(name=f"GPU {index}", total_bytes=0, free_bytes=0, problem="")
    capability = ""
    try:
        properties = torch.cuda.get_device_properties(index)
        card["name"], card["total_bytes"] = properties.name, properties.total_memory
        capability = f" (compute capability {properties.major}.{properties.minor})"
        if not opens and (state := nvml.state_of(str(properties.uuid))):
            _require_kernels(properties.major, properties.minor)
            unified = None if state.problem else _unified_bytes(index)
            free_bytes = state.free_bytes if unified is None else unified
            card["free_bytes"], card["problem"] = max(0, free_bytes - _CONTEXT_BYTES), state.problem
            return card
        try_kernel(torch.device("cuda", index))
        card["free_bytes"] = free_bytes_of(torch.device("cuda", index))
    except Exception as error:  # PyTorch raises several types while it initializes a card.
        card["problem"] = "its memory is full" if is_out_of_memory(error) else first_line(error) + capability
    return card


def first_line(message: object) -> str:
    return printable(str(message).strip().partition("\n")[0], 300) or type(message).__name__
