"""A batch size that halves when memory runs out, and recovers."""

_MIN_DELAY, _MAX_DELAY = 8, 512


class Throttle:
    """`value` doubles after a number of successes. That number doubles whenever a larger value fails again."""

    def __init__(self, minimum: int, maximum: int) -> None:
        self.value = self.maximum = maximum
        self._minimum = minimum
        self._delay = _MIN_DELAY
        self._successes = 0
        self._has_grown = False

    def shrink(self, used: int | None = None) -> bool:
        """Halves `used`, which is `value` by default. Returns False if that is already the minimum."""
        used = self.value if used is None else used
        if used <= self._minimum:
            return False
        if self._has_grown:
            self._delay = min(_MAX_DELAY, 2 * self._delay)
        self.value, self._successes, self._has_grown = max(self._minimum, used // 2), 0, False
        return True

    def record_success(self) -> None:
        """Only work that no later shortage undoes may count. Otherwise an oversized input would be retried forever."""
        self._successes += 1
        if self._successes >= self._delay and self.value < self.maximum:
            self.value, self._successes, self._has_grown = min(self.maximum, 2 * self.value), 0, True

    def reset(self) -> None:
        self.value = self.maximum
