"""Computes a shared prefix once, and continues from copies of the model's own cache.

This serves recurrent layers and inputs beyond an attention window, for which a tree mask is not enough.
"""

import copy
from typing import Any

import numpy as np
import torch

from muster.engine.scoring.network import Network
from muster.engine.scoring.prefix_cache import PrefixCache
from muster.engine.scoring.sequences import Branch, Indices, Passes, Tokens, common_length, distribute

_NOTHING = np.empty(0, dtype=np.int64)


class ForkRunner:
    """Forks only where branches share at least `min_shared` more tokens, since each fork costs passes of its own."""

    def __init__(self, network: Network, cache_bytes: int, min_shared: int = 32) -> None:
        self._network = network
        self._min_shared = min_shared
        self.prefixes: PrefixCache[Any] = PrefixCache(cache_bytes, can_cut=False)

    def groups(self, branches: list[Branch], depth: int = 0) -> list[list[Branch]]:
        """Divides sorted branches, which have `depth` tokens in common, into groups that share more."""
        groups: list[list[Branch]] = []
        for branch in branches:
            if not groups or common_length(groups[-1][-1].context, branch.context) < depth + self._min_shared:
                groups.append([])
            groups[-1].append(branch)
        return groups

    def saves_work(self, group: list[Branch]) -> bool:
        return len(group) > 1 or self.prefixes.find(group[0].context)[0] > 0

    def run(self, group: list[Branch], depth: int = 0, cache: Any = None) -> Passes:
        """Scores one of the `groups`. `cache` holds its first `depth` tokens and is not changed."""
        first = group[0].context
        shared = first[: min(common_length(first, branch.context) for branch in group)]
        known, state = self.prefixes.find(shared)
        if known > depth:
            depth, cache = known, state
        if len(group) == 1:
            branch = group[0]
            scores, _ = self._continue(cache, depth, branch.tokens, branch.positions(), branch.targets())
            yield distribute(group, scores)
            return
        if len(shared) > depth:
            _, cache = self._continue(cache, depth, shared, _NOTHING, _NOTHING)
            if cache is None:
                raise TypeError("the model returns no cache")
            self.prefixes.add(shared, cache, _size_bytes(cache, set()))
            yield []
        for subgroup in self.groups(group, len(shared)):
            yield from self.run(subgroup, len(shared), cache)

    def _continue(
        self, cache: Any, depth: int, tokens: Tokens, positions: Indices, targets: Indices
    ) -> tuple[Any, Any]:
        arguments = {str(self._network.cache_name): copy.deepcopy(cache), "use_cache": True}
        if "position_ids" in self._network.arguments:  # Some models would count from 0 again.
            arguments["position_ids"] = torch.arange(depth, len(tokens), device=self._network.device)[None]
        return self._network.score([tokens[depth:]], positions - depth, targets, **arguments)


def _size_bytes(value: object, seen: set[int]) -> int:
    """The memory of all tensors that `value` refers to."""
    if id(value) in seen:
        return 0
    seen.add(id(value))
    if isinstance(value, torch.Tensor):
        return value.untyped_storage().nbytes()
    if isinstance(value, list | tuple):
        return sum(_size_bytes(inner, seen) for inner in value)
    fields = value if isinstance(value, dict) else {} if isinstance(value, type) else getattr(value, "__dict__", {})
    return sum(_size_bytes(inner, seen) for inner in fields.values())
