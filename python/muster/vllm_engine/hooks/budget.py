"""The memory that a worker of vLLM may claim."""

from dataclasses import dataclass

SAMPLING_BYTES = 1_500_000_000  # vLLM does not count muster's sampling.


@dataclass(frozen=True)
class Budget:
    """The memory of each card before vLLM starts."""

    free_bytes: int
    cache_bytes: int  # An estimate of what the weights leave.

    def claim(self, measured_bytes: int) -> int:
        """What vLLM may use if it finds `measured_bytes` free. On unified memory, it counts the host's margin too."""
        return max(0, min(self.free_bytes, measured_bytes) - SAMPLING_BYTES)
