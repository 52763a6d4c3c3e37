"""Token sequences to score, and their per-token results."""

from collections.abc import Iterator
from dataclasses import dataclass

import numpy as np
import numpy.typing as npt

from muster.engine.base.requests import Score

Tokens = tuple[int, ...]
Indices = npt.NDArray[np.int64]
# Shape (scored tokens, 3), with the columns below. The margin of the arg-max is its lead over the runner-up;
# that of another token is its deficit.
TokenScores = npt.NDArray[np.float64]
LOG_PROBABILITY, IS_TOP, MARGIN = range(3)


@dataclass(frozen=True, eq=False)
class Sequence:
    """The model's input. Its last len(targets) positions are scored, each against its target."""

    tokens: Tokens
    targets: Tokens
    is_cut: bool = False  # The start of the context did not fit.
    lists_tokens: bool = False

    @property
    def first_scored(self) -> int:
        return len(self.tokens) - len(self.targets)


@dataclass(frozen=True, eq=False)
class ListedScores:
    """What a sequence with `lists_tokens` yields."""

    scores: TokenScores
    token_lists: bytes


# One element per forward pass: the sequences that it has finished.
Passes = Iterator[list[tuple[Sequence, TokenScores]]]


@dataclass(frozen=True)
class Branch:
    """An input that serves all its `members`, because their tokens are prefixes of it."""

    tokens: Tokens
    members: list[Sequence]

    @property
    def context(self) -> Tokens:
        """The tokens before the first scored position."""
        return self.tokens[: min(member.first_scored for member in self.members)]

    def positions(self) -> Indices:
        """The scored positions of all members, one member after the other."""
        return np.concatenate([np.arange(member.first_scored, len(member.tokens)) for member in self.members])

    def targets(self) -> Indices:
        return np.array([target for member in self.members for target in member.targets], dtype=np.int64)


def to_branches(sequences: list[Sequence], merge_prefixes: bool = True) -> list[Branch]:
    """Merges equal inputs, and optionally those that begin another one. The result is sorted by tokens."""
    branches: list[Branch] = []
    for sequence in sorted(sequences, key=lambda one: one.tokens, reverse=True):
        end = len(sequence.tokens) if merge_prefixes else None
        if branches and branches[-1].tokens[:end] == sequence.tokens:
            branches[-1].members.append(sequence)
        else:
            branches.append(Branch(sequence.tokens, [sequence]))
    return branches[::-1]


def distribute(branches: list[Branch], scores: TokenScores) -> list[tuple[Sequence, TokenScores]]:
    """Gives each member its part of `scores`, which is ordered as the branches' `positions()` are."""
    members = [member for branch in branches for member in branch.members]
    ends = np.cumsum([len(member.targets) for member in members])
    return [(member, scores[end - len(member.targets) : end]) for member, end in zip(members, ends, strict=True)]


def common_length(first: Tokens, second: Tokens) -> int:
    """The length of the longest common prefix."""
    low, high = 0, min(len(first), len(second))
    while low < high:  # Comparing slices is much faster than a loop over tokens.
        middle = (low + high + 1) // 2
        low, high = (middle, high) if first[low:middle] == second[low:middle] else (low, middle - 1)
    return low


def summarize(parts: list[TokenScores]) -> Score:
    """The score of a request from the scores of its sequences."""
    if not parts:
        return Score(0.0, True, 0, 0.0)
    scores = np.concatenate(parts)
    is_top = scores[:, IS_TOP] == 1
    is_greedy = bool(is_top.all())
    margin = scores[:, MARGIN].min() if is_greedy else scores[~is_top, MARGIN].max()
    return Score(float(scores[:, LOG_PROBABILITY].sum()), is_greedy, len(scores), float(margin))
