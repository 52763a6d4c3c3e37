"""Judges another machine's tokens by their slack (docs/internals/engine-protocol.md#drafts)."""

from muster.engine.base.requests import CheckLimits


class DraftCheck:
    """Receives the relative slack of each of a draft's `length` tokens in turn. That of the best token is 0."""

    def __init__(self, limits: CheckLimits, length: int) -> None:
        self.slacks: list[float] = []
        self.is_refuted = False
        self.needs_repair = False
        self.kept = length  # How many tokens a repair keeps.
        self._limits = limits
        self._length = length
        self._spent = 0.0  # In the current block.

    @property
    def is_decided(self) -> bool:
        return self.is_refuted or len(self.slacks) == self._length

    def add(self, slack: float) -> None:
        index = len(self.slacks)
        self.slacks.append(slack)
        in_block = index % self._limits.block
        block_length = min(self._limits.block, self._length - (index - in_block))
        self._spent = (self._spent if in_block else 0.0) + min(slack, 1.0)
        self.is_refuted |= slack > self._limits.refute or self._spent > self._budget(block_length)
        self.needs_repair |= slack > 1
        # The repaired text may end at any later token, and must still pass the next check.
        if slack > 1 or self._spent > self._budget(in_block + 1) / 2:
            self.kept = min(self.kept, index)

    def _budget(self, tokens: int) -> float:
        return self._limits.base + tokens * self._limits.per_token
