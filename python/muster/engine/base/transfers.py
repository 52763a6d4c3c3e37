"""Copies between the host and a GPU that do not wait for the GPU's queued work."""

from typing import Any

import numpy as np
import numpy.typing as npt
import torch


def to_device(values: npt.ArrayLike, device: torch.device) -> torch.Tensor:
    """Unlike `torch.tensor(values, device=device)`, it returns at once. On a CPU, it shares an array's memory."""
    tensor = torch.from_numpy(np.asarray(values))
    return (tensor.pin_memory() if device.type == "cuda" else tensor).to(device, non_blocking=True)


class Download:
    """Starts to copy a tensor to the host. `wait` does not wait for work that was queued later."""

    def __init__(self, tensor: torch.Tensor) -> None:
        self._copy = tensor.to("cpu", non_blocking=True)
        self._arrival = torch.cuda.current_stream(tensor.device).record_event() if tensor.is_cuda else None

    def wait(self) -> list[Any]:
        if self._arrival is not None:
            self._arrival.synchronize()
        return self._copy.tolist()
