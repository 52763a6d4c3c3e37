"""Chooses for each sequence the fastest way of scoring that is known to be right for the model."""

import numpy as np

from muster.engine.base.errors import is_out_of_memory, log
from muster.engine.scoring.fork import PassLimits
from muster.engine.scoring.forked_scores import run_forked
from muster.engine.scoring.plain import run_plain
from muster.engine.scoring.prefix_cache import PrefixCache
from muster.engine.scoring.probe import Probe, collect
from muster.engine.scoring.rows import State
from muster.engine.scoring.sequences import Passes, Sequence, TokenScores, to_branches
from muster.engine.scoring.tree import TreeRunner


class Scorer:
    """Tries a tree, then forks of the model's cache, then padded batches, then one input at a time.

    Prefixes are kept between calls in at most `cache_bytes`. `packs` says whether trees are used.
    """

    def __init__(self, probe: Probe, cache_bytes: int) -> None:
        self._network = network = probe.network
        self._probe = probe
        self._limits = limits = probe.limits
        self.packs = probe.allows_tree
        self._forks = True
        uses_both = self.packs and limits.window < limits.input
        self._tree = TreeRunner(network, limits.packed, cache_bytes // 2 if uses_both else cache_bytes)
        self._states: PrefixCache[State] = PrefixCache(cache_bytes // 2 if uses_both else cache_bytes, can_cut=False)

    def run(self, sequences: list[Sequence], limits: PassLimits) -> Passes:
        """Only trees and forks divide an input that is longer than a pass."""
        remaining = dict.fromkeys(sequences)
        try:
            for finished in self._run(sequences, limits):
                checked = [(sequence, self._checked(sequence, scores)) for sequence, scores in finished]
                for sequence, _ in checked:
                    del remaining[sequence]
                yield checked
            return
        except Exception as error:
            if is_out_of_memory(error) or not (self.packs or self._forks):
                raise
            reason = f"{type(error).__name__}: {error}"
        # If plain passes fail too, the input is at fault and sharing stays on.
        yield from run_plain(self._network, to_branches(list(remaining), merge_prefixes=False), 0)
        self.packs = self._forks = False
        self.clear_caches()
        log(f"sharing prefixes failed for this model; continuing without it ({reason})")

    def clear_caches(self) -> None:
        self._tree.prefixes.clear()
        self._states.clear()

    def _checked(self, sequence: Sequence, scores: TokenScores) -> TokenScores:
        """A mask does not stop a NaN, so it may have come from another sequence of the pass."""
        if np.isfinite(scores).all():
            return scores
        self.clear_caches()
        return collect(run_plain(self._network, to_branches([sequence]), 0))[sequence]

    def _run(self, sequences: list[Sequence], limits: PassLimits) -> Passes:
        # The window bounds a tree's pass, but only each row of a batch of forks.
        prefers_forks = self._limits.window < limits.tokens and self._may_fork(0) and self._probe.footprint
        packed, forked, padded, alone = [], [], [], []
        for sequence in sequences:
            length = len(sequence.tokens)
            if self.packs and length <= self._limits.packed and not prefers_forks:
                packed.append(sequence)
            elif length > self._limits.stable or not self._probe.allows_padding:
                alone.append(sequence)
            elif self._may_fork(length):
                forked.append(sequence)
            else:
                padded.append(sequence)
        yield from self._tree.run(to_branches(packed), limits.tokens)
        if forked:
            yield from run_forked(self._probe.fork_runner(self._states), to_branches(forked), limits)
        yield from run_plain(self._network, to_branches(padded), 2 * limits.tokens)
        yield from run_plain(self._network, to_branches(alone, merge_prefixes=False), 0)

    def _may_fork(self, length: int) -> bool:
        return self._forks and self._probe.allows_fork and self._probe.allows_cache_of(length)
