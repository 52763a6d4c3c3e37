"""The model's cache for a batch whose rows join and leave between passes.

Keys and values are aligned at their ends, and a mask hides the columns before a shorter row. Distances between
columns therefore equal those between tokens, as sliding windows and ALiBi require. Padding never passes through a
recurrent layer before a token does.
"""

import collections
import copy
import sys
from collections.abc import Collection
from dataclasses import dataclass
from typing import Any

import torch
from transformers import cache_utils

from muster.engine.base.transfers import to_device
from muster.engine.scoring.network import Network

SPARE_COLUMNS = 64  # A generating batch copies its keys and values once in this many steps.
# A subclass may hold further state, so types are compared exactly.
_KNOWN_LAYERS = (
    "DynamicLayer",
    "DynamicSlidingWindowLayer",
    "LinearAttentionLayer",
    "LinearAttentionAndFullAttentionLayer",
    "LinearAttentionAndSlidingWindowAttentionLayer",
    "DummyLayer",
)


@dataclass(frozen=True, eq=False)
class State:
    """What the model keeps of the first `length` tokens of one input. It never changes.

    `offset` is added to the positions of later tokens. Qwen gives an image fewer positions than tokens.
    """

    length: int = 0
    content: Any = None
    offset: int = 0

    def size_bytes(self) -> int:
        return size_bytes(self.content)


EMPTY = State()


class Footprint:
    """Predicts the bytes of a row from a state that `Rows` returned."""

    def __init__(self, sample: State) -> None:
        self._fixed = 0
        self._per_token: collections.Counter[int] = collections.Counter()  # By the most tokens that a layer keeps.
        for layer in sample.content:
            self._fixed += sum(states[key].nbytes for states, key in _recurrent_slots(layer))
            if _attends(layer):
                self._per_token[_reach(layer)] += (layer.keys.nbytes + layer.values.nbytes) // layer.keys.shape[-2]

    def __call__(self, length: int) -> int:
        columns = sum(size * (min(length, reach) + SPARE_COLUMNS) for reach, size in self._per_token.items())
        return self._fixed + columns


class Rows:
    """Either all `states` are empty or none is. There is room for `spare` tokens per row before the next copy."""

    def __init__(self, network: Network, states: list[State], spare: int = SPARE_COLUMNS) -> None:
        self._network = network
        self._spare = spare
        self._cache = _Cache(network.base.config)
        self.lengths: list[int] = []
        self._offsets: list[int] = []
        if states and not states[0].length:
            self.lengths, self._offsets = [0] * len(states), [0] * len(states)
        else:
            self.join(states)

    def arguments(self, count: int) -> dict[str, Any]:
        """The model's arguments for a pass of `count` tokens per row. `lengths` then includes those tokens."""
        device, width = self._network.device, max(self.lengths)
        lengths = to_device(self.lengths, device)[:, None]
        arguments = {str(self._network.cache_name): self._cache, "use_cache": True}
        if "position_ids" in self._network.arguments:
            starts = lengths + to_device(self._offsets, device)[:, None] if any(self._offsets) else lengths
            arguments["position_ids"] = starts + torch.arange(count, device=device)
        if self._cache.columns and min(self.lengths) < width:
            arguments["attention_mask"] = (torch.arange(width + count, device=device) >= width - lengths).long()
        self.lengths = [length + count for length in self.lengths]
        return arguments

    def state(self, row: int) -> State:
        length, layers = self.lengths[row], [_shallow_copy(layer) for layer in self._cache.layers]

        def take(tensor: torch.Tensor) -> torch.Tensor:
            part = tensor[row : row + 1, :, -length:]
            # A full buffer is replaced before the next write, so a long input needs no second copy.
            return part if part.nbytes == part.untyped_storage().nbytes() else part.clone()

        for layer in layers:
            for states, key in _recurrent_slots(layer):
                states[key] = states[key][row : row + 1].clone()
            if _attends(layer):
                layer.keys, layer.values = take(layer.keys), take(layer.values)
        return State(length, layers, self._offsets[row])

    def join(self, states: list[State]) -> None:
        """Appends one row per state."""
        if not states:
            return
        had_rows = bool(self.lengths)
        if not had_rows:
            self._cache.layers = [_shallow_copy(layer) for layer in states[0].content]
        self.lengths += [state.length for state in states]
        self._offsets += [state.offset for state in states]
        width = max(self.lengths)
        for index, layer in enumerate(self._cache.layers):
            new = [state.content[index] for state in states]
            for (own, key), *others in zip(*map(_recurrent_slots, [layer, *new]), strict=True):
                own[key] = torch.cat([own[key]] * had_rows + [other[key] for other, _ in others])
            if _attends(layer):
                keys, values = self._cache.columns.setdefault(index, (_Columns(layer.keys), _Columns(layer.values)))
                keys.join([one.keys for one in new], self._spare)
                values.join([one.values for one in new], self._spare)
                self._cache.set_width(index, width)

    def remove(self, rows: Collection[int]) -> list[int]:
        """Moves the last rows into the gaps. Returns the former index of each remaining row."""
        count = len(self.lengths) - len(rows)
        movable = (row for row in range(count, len(self.lengths)) if row not in rows)
        moves = {row: next(movable) for row in rows if row < count}
        order = [moves.get(row, row) for row in range(count)]
        self.lengths = [self.lengths[row] for row in order]
        self._offsets = [self._offsets[row] for row in order]
        if not count:
            self._cache.layers, self._cache.columns = [], {}
        for index, layer in enumerate(self._cache.layers):
            for states, key in _recurrent_slots(layer):
                states[key] = _move_rows(states[key], moves)[:count]
            if _attends(layer):
                for columns in self._cache.columns[index]:
                    _move_rows(columns.view(), moves)
                    columns.rows = count
                self._cache.set_width(index, max(self.lengths))
        return order


class _Columns:
    """The keys or values of a layer, within a larger buffer of shape (rows, heads, columns, features)."""

    def __init__(self, like: torch.Tensor) -> None:
        self._buffer = like.new_empty((0, like.shape[1], 0, like.shape[3]))
        self.rows = self._begin = self._end = 0

    def view(self) -> torch.Tensor:
        return self._buffer[: self.rows, :, self._begin : self._end]

    def keep_last(self, count: int) -> torch.Tensor:
        self._begin = max(self._begin, self._end - count)
        return self.view()

    def append(self, new: torch.Tensor) -> torch.Tensor:
        count = new.shape[-2]
        if self._end + count > self._buffer.shape[-2]:
            self._reallocate(self.rows, self._end - self._begin, max(count, SPARE_COLUMNS))
        self._buffer[: self.rows, :, self._end : self._end + count] = new
        self._end += count
        return self.view()

    def join(self, rows: list[torch.Tensor], spare: int) -> None:
        width = max(self._end - self._begin, *(row.shape[-2] for row in rows))
        if self.rows + len(rows) > len(self._buffer) or width > self._end - self._begin:
            self._reallocate(self.rows + len(rows), width, spare)
        # A mask does not hide a NaN, so the padding must be cleared.
        padding = width - min(row.shape[-2] for row in rows)
        self._buffer[self.rows : self.rows + len(rows), :, self._begin : self._begin + padding] = 0
        for row in rows:
            self._buffer[self.rows, :, self._end - row.shape[-2] : self._end] = row[0]
            self.rows += 1

    def _reallocate(self, rows: int, width: int, spare: int) -> None:
        old = self.view()
        self._buffer = old.new_empty((rows, old.shape[1], width + spare, old.shape[3]))
        self._buffer[: self.rows, :, : width - old.shape[-2]] = 0
        self._buffer[: self.rows, :, width - old.shape[-2] : width] = old
        self._begin, self._end = 0, width


class _Cache(cache_utils.DynamicCache):  # type: ignore[misc]
    """Appends in place, whereas the base class copies all keys and values at every token."""

    layers: list[Any]

    def __init__(self, config: Any) -> None:
        super().__init__(config=config)
        self.columns: dict[int, tuple[_Columns, _Columns]] = {}  # By layer.
        if any(type(layer).__name__ not in _KNOWN_LAYERS for layer in self.layers):
            raise TypeError("the model's cache has a layer of an unknown type")

    def update(self, key_states: Any, value_states: Any, layer_idx: int, *args: Any, **kwargs: Any) -> Any:
        if layer_idx not in self.columns:
            return super().update(key_states, value_states, layer_idx, *args, **kwargs)
        keys, values = self.columns[layer_idx]
        visible = keys.append(key_states), values.append(value_states)
        self.set_width(layer_idx, self.layers[layer_idx].get_seq_length() + key_states.shape[-2])
        return visible

    def set_width(self, index: int, width: int) -> None:
        """Makes the layer look as if `width` tokens had passed it. transformers builds its masks from that."""
        layer = self.layers[index]
        layer.keys, layer.values = (columns.keep_last(min(width, _reach(layer))) for columns in self.columns[index])
        layer.cumulative_length = width


def _attends(layer: Any) -> bool:
    return getattr(layer, "keys", None) is not None


def _reach(layer: Any) -> int:
    """The most tokens that an attention layer keeps between passes."""
    return int(getattr(layer, "sliding_window", sys.maxsize)) - 1


def _recurrent_slots(layer: Any) -> list[tuple[dict[int, torch.Tensor], int]]:
    """The dictionary and key of each tensor whose size does not depend on the input's length."""
    tables = (getattr(layer, name, {}) for name in ("conv_states", "recurrent_states"))
    return [(states, key) for states in tables for key in states if states[key] is not None]


def _shallow_copy(layer: Any) -> Any:
    copied = copy.copy(layer)
    vars(copied).update({name: dict(value) for name, value in vars(layer).items() if isinstance(value, dict)})
    return copied


def _move_rows(tensor: torch.Tensor, moves: dict[int, int]) -> torch.Tensor:
    for target, source in moves.items():
        tensor[target] = tensor[source]
    return tensor


def size_bytes(value: object) -> int:
    """The memory of all tensors that `value` refers to."""
    return _size_bytes(value, set())


def _size_bytes(value: object, seen: set[int]) -> int:
    if id(value) in seen:
        return 0
    seen.add(id(value))
    if isinstance(value, torch.Tensor):
        return value.untyped_storage().nbytes()
    if isinstance(value, list | tuple):
        return sum(_size_bytes(inner, seen) for inner in value)
    fields = value if isinstance(value, dict) else {} if isinstance(value, type) else getattr(value, "__dict__", {})
    return sum(_size_bytes(inner, seen) for inner in fields.values())
