"""Continuous batching: a text starts as soon as there is room for it, whichever lease it belongs to."""

import collections
import contextlib
import functools
from collections.abc import Callable, Collection
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any

import torch

from muster.engine.base.errors import EngineError, log
from muster.engine.base.requests import Decoding, Generation, PoolGeneration
from muster.engine.base.throttle import Throttle
from muster.engine.generation import local, unbatched
from muster.engine.generation.batch import Batch, context_keys, known_length
from muster.engine.generation.continuation import Continuation, advance
from muster.engine.scoring.encoding import Prompt, PromptImages
from muster.engine.scoring.fork import PassLimits
from muster.engine.scoring.prefix_cache import PrefixCache
from muster.engine.scoring.probe import Probe
from muster.engine.scoring.rows import State
from muster.engine.scoring.sequences import Tokens

if TYPE_CHECKING:
    from muster.engine.images.vision import Vision

Finished = list[tuple[Prompt, Generation | PoolGeneration | EngineError]]

_LOOKAHEAD = 128  # A text starts only if the batch then has room for this many more steps.
# Shares of the cache's memory. Prefixes get whatever the batch leaves.
_RUNNING_SHARE, _STARTING_SHARE = 0.8, 0.2


@dataclass(frozen=True)
class Capacity:
    """`cache_bytes` returns the memory for the model's cache, given the bytes that the cache already holds.

    After an image, the running texts get one step for every `image_tokens_per_step` tokens before the next one starts.
    """

    tokens: Throttle
    rows: Throttle
    cache_bytes: Callable[[int], int]
    image_tokens_per_step: int


class Scheduler:
    """Answers generate requests. `tolerance` returns the model's tolerance, in logits.

    A text that must leave the batch keeps its tokens, and later starts again with them as part of its prompt.
    """

    def __init__(
        self,
        probe: Probe,
        tokenizer: Any,
        tolerance: Callable[[], float],
        capacity: Capacity,
        vision: "Vision | None" = None,
    ) -> None:
        self._probe = probe
        self._network = probe.network
        self._tokenizer = tokenizer
        self._tolerance = tolerance
        self._capacity = capacity
        self._vision = vision
        self._steps_until_image = 0
        self._is_reading_images = False
        self._crowded_out: Prompt | None = None  # Its images did not fit beside running texts, so it waits for them.
        self._retried: Prompt | None = None  # Its images did not fit in the last step, although no text was running.
        self._budget = 0
        self._waiting: collections.deque[Prompt] = collections.deque()
        self._rows: dict[Prompt, Continuation] = {}
        self._active: dict[Continuation, Prompt] = {}  # In the order in which they started.
        self._suspects: set[Prompt] = set()  # Their batch failed, so each runs alone.
        self._batch: Batch | None = None
        self._is_decoding = False
        self.prefixes: PrefixCache[State] = PrefixCache(0, can_cut=False)
        self.generated_tokens = 0  # Without those of drafts.
        self._is_running_alone = False

    @property
    def is_idle(self) -> bool:
        return not self._waiting and not self._active

    @property
    def running_texts(self) -> int:
        return len(self._active) + self._is_running_alone

    def limits(self, length: int) -> tuple[int, int]:
        """The most texts in a batch, and the tokens that its cache holds for texts of `length`, or 0 if unknown."""
        if self._probe.footprint is None:
            return 1, 0
        budget = int(_RUNNING_SHARE * self._capacity.cache_bytes(0))
        return self._capacity.rows.maximum, budget * length // max(1, self._bytes(1, length))

    def add(self, prompts: list[Prompt]) -> None:
        """Checks go before all texts that have not started. Similar prompts of one call start together."""
        self._waiting += sorted(prompts, key=_order)
        if any(prompt.drafts for prompt in prompts):
            self._waiting = collections.deque(sorted(self._waiting, key=self._is_new_text))

    def drop(self, tasks: Collection[object]) -> None:
        """Does not compute, since the device may be lost. The next step removes the rows from the batch."""
        self._waiting = collections.deque(prompt for prompt in self._waiting if prompt not in tasks)
        self._rows = {prompt: row for prompt, row in self._rows.items() if prompt not in tasks}
        self._active = {row: prompt for row, prompt in self._active.items() if prompt not in tasks}
        self._suspects.difference_update(tasks)
        if self._crowded_out in tasks:
            self._crowded_out = None
        if self._retried in tasks:
            self._retried = None
        if not self._active:
            self._batch = None

    def step(self) -> Finished:
        """Runs a pass for the starting texts. If none is left after it, advances the running ones by a token."""
        self._is_decoding = self._is_reading_images = False
        finished = self._step()
        self._retried = None
        return finished

    def _step(self) -> Finished:
        if not self._active and not self._is_batched(self._waiting[0]):
            self._is_running_alone = True
            try:
                return self._run_alone(self._waiting[0])
            finally:
                self._is_running_alone = False
        batch = self._batch = self._batch or Batch(self._probe.fork_runner(self.prefixes))
        if len(batch.starting) + len(batch.running) > len(self._active):
            batch.remove({*batch.starting.values(), *batch.running} - self._active.keys())
        if not batch.starting:
            self._admit(batch)
        left = batch.prefill() if batch.starting else []
        if batch.running and not batch.starting:
            left += self._decode(batch)
        finished: Finished = []
        for row in left:
            if prompt := self._active.pop(row, None):
                if row.has_ended:
                    finished += self._close(prompt)
                else:
                    self._waiting.appendleft(prompt)
        if finished or self._is_decoding:
            self._capacity.tokens.record_success()
            self._capacity.rows.record_success()
        return finished

    def recover(self, error: EngineError, is_shortage: bool) -> list[Prompt]:
        """Plans another attempt after a failed step. Returns the prompt at fault once it has failed alone.

        After a shortage, the caller frees all caches before the next step.
        """
        if self._is_reading_images:
            return self._recover_from_images(self._waiting[0], is_shortage)
        active = list(self._active.values())
        self._waiting.extendleft(reversed(active))
        self._active, self._batch = {}, None
        # A check cannot resume in the middle of a draft.
        self._rows = {prompt: row for prompt, row in self._rows.items() if row.draft is None}
        if active and not is_shortage:
            log(f"a batch failed; generating its {len(active)} texts one at a time ({error})")
            self._suspects.update(active)
            return []
        tokens, rows = self._capacity.tokens, self._capacity.rows
        if is_shortage:
            has_fewer_rows = rows.shrink(len(active))
            if (has_fewer_rows and self._is_decoding) or tokens.shrink() or has_fewer_rows:
                log(f"out of memory; continuing with {rows.value} texts and passes of {tokens.value} tokens")
                return []
            tokens.reset()
        failed = [self._waiting[0]]
        self.drop(failed)
        return failed

    def _recover_from_images(self, prompt: Prompt, is_shortage: bool) -> list[Prompt]:
        """The batch is intact. Smaller passes would not help, because images take one pass of any length."""
        if not is_shortage or prompt is self._retried:
            self.drop([prompt])
            return [prompt]
        if prompt in self._rows and self._rows[prompt].draft is not None:  # It cannot resume in the middle.
            del self._rows[prompt]
        if self._active:
            self._crowded_out = prompt
            log(f"out of memory on an image; trying again after {len(self._active)} running texts")
        else:
            self._retried, self._batch = prompt, None
            log("out of memory on an image; trying again with empty caches")
        return []

    @functools.cached_property
    def _configured(self) -> Decoding | None:
        return local.configured_decoding(self._network)

    @functools.cached_property
    def _can_batch(self) -> bool:
        if self._probe.footprint is None:
            log("batches could not be verified for this model and dtype; generating one text at a time")
        return self._probe.footprint is not None

    def _row(self, prompt: Prompt) -> Continuation:
        if prompt not in self._rows:
            complete = replace(prompt, decoding=prompt.decoding or self._configured)
            tolerance = self._tolerance() if prompt.drafts else 0.0
            self._rows[prompt] = Continuation(self._tokenizer, complete, self._network.vocabulary, tolerance)
        return self._rows[prompt]

    def _is_new_text(self, prompt: Prompt) -> bool:
        return not prompt.drafts and not (prompt in self._rows and self._rows[prompt].tokens)

    def _is_batched(self, prompt: Prompt) -> bool:
        if prompt in self._suspects or not (prompt.decoding or self._configured) or not self._can_batch:
            return False
        if prompt.images and not (self._vision and self._vision.has_state(prompt.images) and self._probe.allows_fork):
            return False
        row = self._row(prompt)
        length = known_length(row)
        return not row.has_ended and length < self._probe.limits.padded and self._probe.allows_cache_of(length)

    def _run_alone(self, prompt: Prompt) -> Finished:
        if prompt.decoding or self._configured:
            max_one_pass = self._probe.limits.stable if self._probe.is_causal else 0
            self._is_reading_images = prompt.images is not None
            with self._showing(prompt.images) as arguments:
                unbatched.finish(self._network, self._row(prompt), max_one_pass, self._advance, **arguments)
            return self._close(self._waiting.popleft())
        generation = local.generate_as_configured(self._network, self._tokenizer, prompt)
        self.generated_tokens += generation.tokens
        return [(self._waiting.popleft(), generation)]

    def _showing(self, images: PromptImages | None) -> contextlib.AbstractContextManager[dict[str, Any]]:
        if images and self._vision:
            return self._vision.showing(images, len(images.tokens))
        return contextlib.nullcontext({})

    def _advance(self, row: Continuation, logits: torch.Tensor) -> int:
        self.generated_tokens += 1
        return advance([row], logits)[0]

    def _admit(self, batch: Batch) -> None:
        """Starts waiting texts in order. One text may always run, whatever its size."""
        if not self._waiting or len(batch.running) >= self._capacity.rows.value:
            return
        held = self._bytes(len(batch.running), max(map(known_length, batch.running), default=0))
        self._budget = self._capacity.cache_bytes(held + self.prefixes.size_bytes)
        width, starting_bytes = max(map(_length_soon, batch.running), default=0), 0
        rows: list[Continuation] = []
        starts: dict[Continuation, State] = {}
        computed: dict[Tokens, State] = {}  # The prefix cache may have no room for it.
        while self._waiting and len(self._active) < self._capacity.rows.value and self._is_batched(self._waiting[0]):
            row = self._row(self._waiting[0])
            if row.draft is None and known_length(row) == 1:  # It has no state yet with which to join.
                self._advance(row, next(self._network.last_logits(row.prompt.tokens, 1)))
                continue
            if not rows or row.draft or row.tokens or row.prompt.keys != rows[-1].prompt.keys:
                starting_bytes += self._bytes(1, known_length(row))
            if rows and starting_bytes > _STARTING_SHARE * self._budget:
                break
            if not self._fits(len(self._active) + 1, max(width, _length_soon(row))):
                break
            if images := row.prompt.images:
                keys = row.prompt.keys[: images.end]
                start = self.prefixes.find(context_keys(row))[1] or computed.get(keys)
                must_wait = self._steps_until_image > 0 or self._waiting[0] is self._crowded_out
                if not start and (rows or (batch.running and must_wait)):
                    break
                if not start:
                    start = computed[keys] = self._read_images(images)
                starts[row] = start
            width = max(width, _length_soon(row))
            self._active[row] = self._waiting.popleft()
            rows.append(row)
        self._leave_rest_to_prefixes(len(self._active), width)
        for keys, state in computed.items():
            self.prefixes.add(keys, state, state.size_bytes())
        batch.start(rows, PassLimits(self._capacity.tokens.value, int(_STARTING_SHARE * self._budget)), starts)

    def _read_images(self, images: PromptImages) -> State:
        """An image can take a minute on a CPU, so texts would not end for a long time if one followed another."""
        assert self._vision is not None
        self._is_reading_images = True
        state = self._vision.state(images)
        self._is_reading_images = False
        self._steps_until_image = images.end // self._capacity.image_tokens_per_step
        return state

    def _decode(self, batch: Batch) -> list[Continuation]:
        """Returns the rows that have left. If the rest has outgrown the memory, the latest to start leave too."""
        self._is_decoding = True
        self._steps_until_image -= 1
        self.generated_tokens += batch.decode()
        limit = self._probe.limits.padded
        lengths = {row: known_length(row) for row in batch.running if not row.has_ended}
        staying = {row: length for row in self._active if (length := lengths.get(row, limit)) < limit}
        while not self._fits(len(staying), width := max(staying.values(), default=0)):
            staying.popitem()
        self._leave_rest_to_prefixes(len(staying), width)
        left = [row for row in batch.running if row not in staying]
        if left:
            batch.remove(set(left))
        return left

    def _bytes(self, rows: int, width: int) -> int:
        assert self._probe.footprint is not None
        return rows * self._probe.footprint(width)

    def _fits(self, rows: int, width: int) -> bool:
        return rows <= 1 or self._bytes(rows, width) <= _RUNNING_SHARE * self._budget

    def _leave_rest_to_prefixes(self, rows: int, width: int) -> None:
        self.prefixes.resize(max(0, self._budget - self._bytes(rows, width)))

    def _close(self, prompt: Prompt) -> Finished:
        self._suspects.discard(prompt)
        try:
            result = self._rows.pop(prompt).result()
        except EngineError as error:
            return [(prompt, error)]
        return [(prompt, result if prompt.decoding else local.to_generation(self._tokenizer, prompt, result.token_ids))]


def _order(prompt: Prompt) -> tuple[object, ...]:
    return prompt.images.digests if prompt.images else (), -len(prompt.tokens), prompt.tokens


def _length_soon(row: Continuation) -> int:
    return min(known_length(row) + _LOOKAHEAD, len(row.prompt.tokens) + row.prompt.max_new_tokens)
