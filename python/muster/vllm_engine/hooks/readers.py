"""Turns the logits of vLLM's requests into results, on the device that has them."""

import abc
from dataclasses import dataclass

import numpy as np
import torch

from muster.engine.base.errors import EngineError
from muster.engine.base.requests import PoolGeneration
from muster.engine.generation.continuation import Continuation
from muster.engine.scoring.network import token_scores
from muster.engine.scoring.sequences import Branch, Tokens, TokenScores


@dataclass(frozen=True)
class Pass:
    """A request to vLLM. It either reads the logits from position `first_read` on, or generates `new_tokens`.

    `is_check` marks all passes of a text that came with drafts.
    """

    tokens: Tokens
    first_read: int | None = None
    new_tokens: int = 1
    is_text: bool = False
    is_check: bool = False


class Reader(abc.ABC):
    """Works through one task in one or more passes."""

    @abc.abstractmethod
    def next_pass(self) -> Pass | None:
        """None once there is a result."""

    @abc.abstractmethod
    def read(self, position: int, logits: torch.Tensor) -> bool:
        """Takes the logits from `position` on, in order. Returns False if it needs no more of this pass."""

    @abc.abstractmethod
    def result(self) -> object: ...


class ScoreReader(Reader):
    def __init__(self, branch: Branch) -> None:
        self._pass = Pass(branch.tokens, len(branch.context))
        self._positions, self._targets = branch.positions(), branch.targets()
        self._scores = np.empty((len(self._targets), 3))
        self._missing = len(self._targets)

    def next_pass(self) -> Pass | None:
        return self._pass if self._missing else None

    def read(self, position: int, logits: torch.Tensor) -> bool:
        rows = self._positions - position
        here = (rows >= 0) & (rows < len(logits))
        self._scores[here] = token_scores(logits.float(), rows[here], self._targets[here])
        self._missing -= int(here.sum())
        return self._missing > 0

    def result(self) -> TokenScores:
        return self._scores


class TextReader(Reader):
    """One pass for each draft, and one to generate what is still missing."""

    def __init__(self, row: Continuation) -> None:
        self.row = row

    def next_pass(self) -> Pass | None:
        row, prompt = self.row, self.row.prompt
        if row.draft is not None:
            return Pass(prompt.tokens + row.draft[:-1], len(prompt.tokens) - 1, is_text=True, is_check=True)
        if row.has_ended:
            return None
        missing = prompt.max_new_tokens - len(row.tokens)
        return Pass(prompt.tokens + tuple(row.tokens), new_tokens=missing, is_text=True, is_check=bool(prompt.drafts))

    def read(self, position: int, logits: torch.Tensor) -> bool:
        return self.row.check(logits)

    def result(self) -> PoolGeneration | str:
        """A string is the message of a failure."""
        try:
            return self.row.result()
        except EngineError as error:
            return str(error)


class LogitsReader(Reader):
    """Copies all logits of a short input, for the self-check. Reading from position 0 bypasses the prefix cache."""

    def __init__(self, tokens: Tokens) -> None:
        self._tokens = tokens
        self._blocks: list[torch.Tensor] = []

    def next_pass(self) -> Pass | None:
        return None if self._blocks else Pass(self._tokens, 0)

    def read(self, position: int, logits: torch.Tensor) -> bool:
        self._blocks.append(logits.float().cpu())
        return position + len(logits) < len(self._tokens)

    def result(self) -> object:
        return torch.cat(self._blocks).numpy()
