"""Reads the state of NVIDIA's cards from the driver. Unlike CUDA, NVML does not occupy a card to do so."""

import ctypes
from typing import NamedTuple

_LIBRARY = "libnvidia-ml.so.1"
_INSUFFICIENT_SIZE, _GPU_IS_LOST = 7, 15  # Of nvmlReturn_t.
_PROHIBITED, _EXCLUSIVE_PROCESS = 2, 3  # Of nvmlComputeMode_t.


class State(NamedTuple):
    """`problem` is empty if another process can open the card."""

    free_bytes: int
    problem: str = ""


def state_of(uuid: str) -> State | None:
    """None if NVML does not know, as for AMD's cards and for the parts of a divided card."""
    try:
        library = ctypes.CDLL(_LIBRARY)
        if library.nvmlInit_v2():
            return None
        try:
            return _read(library, uuid)
        finally:
            library.nvmlShutdown()
    except (OSError, AttributeError):
        return None


def _read(library: ctypes.CDLL, uuid: str) -> State | None:
    card, mode, processes = ctypes.c_void_p(), ctypes.c_int(), ctypes.c_uint()
    memory = (ctypes.c_ulonglong * 3)()  # Total, free and used.
    status = library.nvmlDeviceGetHandleByUUID(f"GPU-{uuid}".encode(), ctypes.pointer(card))
    status = status or library.nvmlDeviceGetMemoryInfo(card, memory)
    if status:
        return State(0, "the driver has lost it") if status == _GPU_IS_LOST else None
    library.nvmlDeviceGetComputeMode(card, ctypes.pointer(mode))
    if mode.value == _PROHIBITED:
        return State(0, "its compute mode is 'prohibited'")
    if mode.value == _EXCLUSIVE_PROCESS:
        status = library.nvmlDeviceGetComputeRunningProcesses_v3(card, ctypes.pointer(processes), None)
        if status == _INSUFFICIENT_SIZE:  # The empty list has no room for a process.
            return State(0, "another process has it in exclusive mode")
    return State(memory[1])
