"""Turns lm-eval's requests into the input of `muster ask`, within the limits of docs/reference/ask.md."""

import collections
import hashlib
import itertools
import json
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from lm_eval_muster.errors import MusterError
from lm_eval_muster.generation import pool_settings
from lm_eval_muster.labels import item_labels
from muster.chat.prompt import awaits_thinking
from muster.chat.tokens import TurnEnd

MAX_TASKS = 256
MAX_ITEMS = 1_000_000
MAX_JOB_BYTES = 192 << 20
MAX_JOB_MEMORY_BYTES = 900 << 20
MAX_REQUESTS = 256
MAX_TEXT_BYTES = 8 << 20
_MAX_ORDINARY_BYTES = 256 << 10  # Machines of every release take an item of this size.
_MAX_TASK_BYTES = 64
_MAX_DOC_BYTES = 64 << 10  # The document is only shown on the website. A larger one is left out.
_MAX_DOC_DEPTH = 16
_MEMORY_PER_REQUEST, _MEMORY_PER_VALUE = 256, 64

Instance = Any  # lm_eval.api.instance.Instance
# Returns the end of a context that fits into so many bytes and gives the model the same tokens, or None.
Shorten = Callable[[str, int], str | None]


@dataclass(frozen=True)
class Item:
    """One line of input with `size` requests. `place` names its document for the user.

    `memory_bytes` is at least what the item counts towards the limit on a job in memory.
    """

    task: str
    doc_id: int
    place: str
    size: int
    line: bytes
    memory_bytes: int


def pool_task_name(name: str | None) -> str:
    """A name that is too long or not printable is replaced by its beginning and a hash."""
    name = name or "requests"
    if name.isprintable() and _size(name) <= _MAX_TASK_BYTES:
        return name
    suffix = "~" + hashlib.sha256(name.encode(errors="surrogatepass")).hexdigest()[:8]
    beginning = "".join(filter(str.isprintable, name)).encode()[: _MAX_TASK_BYTES - len(suffix)]
    return beginning.decode(errors="ignore") + suffix


@dataclass(frozen=True)
class ItemBuilder:
    """`tasks` are lm-eval's tasks by name. They supply the expected answers, and may be missing."""

    tasks: Mapping[str, Any]
    shorten: Shorten
    think_end_token: str | int | None = None
    may_think: bool = True
    turn_end: TurnEnd | None = None
    defaults: dict[str, Any] | None = None  # For the generation settings that a request lacks.
    answer_end: TurnEnd | None = None

    def loglikelihood(self, instances: list[Instance]) -> list[Item]:
        """The items' requests, one item after the other, correspond to `instances`."""
        items = []
        for _, group in itertools.groupby(instances, key=lambda one: (one.task_name, one.doc_id)):
            document = list(group)
            pairs = [_pair(instance, self.shorten) for instance in document]
            items += [self._item(document[0], requests) for requests in _pack(pairs)]
        return items

    def rolling(self, instances: list[Instance]) -> list[Item]:
        """One item per instance."""
        for instance in instances:
            if _size(instance.args[0]) > MAX_TEXT_BYTES:
                raise _too_large(instance, _size(instance.args[0]))
        return [self._item(one, [{"kind": "loglikelihood_rolling", "text": one.args[0]}]) for one in instances]

    def generation(self, instances: list[Instance], seed: int) -> tuple[list[Item], list[int]]:
        """Returns the items, and the index of each instance's item.

        Greedy repeats of an instance share an item. Equal sampled requests of a task get consecutive repeat numbers.
        """
        items: list[Item] = []
        indices = []
        repeats: collections.Counter[str] = collections.Counter()
        for position, instance in enumerate(instances):
            given = {"defaults": self.defaults} | instance.args[1] if self.defaults else instance.args[1]
            settings = pool_settings(given, instance.task_name)
            if settings["do_sample"] or position == 0 or instance is not instances[position - 1]:
                for end in filter(None, (self.turn_end, self.answer_end)):
                    end.add_to(settings)
                stop_bytes = sum(map(_size, settings["until"]))
                context = _fitting_context(instance, instance.args[0], stop_bytes, self.shorten)
                request = {"kind": "generate_until", "context": context, **settings}
                if settings["do_sample"]:
                    key = json.dumps([instance.task_name, request])
                    request |= {"seed": seed, "repeat": repeats[key]}
                    repeats[key] += 1
                if awaits_thinking(instance.args[0], self.think_end_token, self.may_think):
                    request["think_end_token"] = self.think_end_token
                items.append(self._item(instance, [request]))
            indices.append(len(items) - 1)
        return items, indices

    def _item(self, instance: Instance, requests: list[dict[str, Any]]) -> Item:
        task = pool_task_name(instance.task_name)
        fields: dict[str, Any] = {"task": task, "doc_id": instance.doc_id or 0, "requests": requests}
        fields |= item_labels(self.tasks.get(instance.task_name), instance, len(requests))
        doc = _uploadable(instance.doc)
        if doc:
            fields["doc"] = instance.doc
        try:
            line = _encode(fields) + b"\n"
        except UnicodeEncodeError:
            raise MusterError(f"{_place(instance)}: the text is not valid Unicode") from None
        longest_context = max(_size(request.get("context", "")) for request in requests)
        memory_bytes = len(line) + len(requests) * (longest_context + _MEMORY_PER_REQUEST)
        memory_bytes += _MEMORY_PER_VALUE * sum(map(doc.count, b",[{"))
        memory_bytes += 3 * _MEMORY_PER_VALUE * len(fields.get("messages", ()))
        return Item(task, fields["doc_id"], _place(instance), len(requests), line, memory_bytes)


def split_into_jobs(items: Iterable[Item]) -> Iterator[list[Item]]:
    job: list[Item] = []
    tasks: set[str] = set()
    size_bytes = memory_bytes = 0
    for item in items:
        tasks.add(item.task)
        size_bytes += len(item.line)
        memory_bytes += item.memory_bytes
        is_too_large = size_bytes > MAX_JOB_BYTES or memory_bytes > MAX_JOB_MEMORY_BYTES
        if job and (is_too_large or len(job) == MAX_ITEMS or len(tasks) > MAX_TASKS):
            yield job
            job, tasks, size_bytes, memory_bytes = [], {item.task}, len(item.line), item.memory_bytes
        job.append(item)
    if job:
        yield job


def _pair(instance: Instance, shorten: Shorten) -> tuple[str, str]:
    context, continuation = instance.args
    if not continuation:
        # lm-eval scores the context's trailing white space as part of the continuation, and so do the engines.
        stripped = context.rstrip()
        if not stripped or stripped == context:
            raise MusterError(f"{_place(instance)}: the continuation is empty, so there is nothing to score")
        context, continuation = stripped, context[len(stripped) :]
    return _fitting_context(instance, context, _size(continuation), shorten), continuation


def _fitting_context(instance: Instance, context: str, other_bytes: int, shorten: Shorten) -> str:
    size_bytes = _size(context) + other_bytes
    for limit_bytes in (_MAX_ORDINARY_BYTES, MAX_TEXT_BYTES):
        if size_bytes <= limit_bytes:
            return context
        # Rounding gives the choices of a document the same cut, so that they can still share their context.
        room = (limit_bytes - other_bytes) // 4096 * 4096
        if room > 0 and (shortened := shorten(context, room)) is not None:
            return shortened
    raise _too_large(instance, size_bytes)


def _pack(pairs: list[tuple[str, str]]) -> Iterator[list[dict[str, Any]]]:
    """The requests of one document, in as few items as the limits allow. A repeated context is left out."""
    is_ordinary = all(sum(map(_size, pair)) <= _MAX_ORDINARY_BYTES for pair in pairs)
    limit_bytes = _MAX_ORDINARY_BYTES if is_ordinary else MAX_TEXT_BYTES
    requests: list[dict[str, Any]] = []
    size_bytes, previous = 0, None
    for context, continuation in pairs:
        added = _size(continuation) + (0 if context == previous else _size(context))
        if len(requests) == MAX_REQUESTS or size_bytes + added > limit_bytes:
            yield requests
            requests, size_bytes, previous = [], 0, None
            added = _size(continuation) + _size(context)
        own_context = {} if context == previous else {"context": context}
        requests.append({"kind": "loglikelihood", **own_context, "continuation": continuation})
        size_bytes, previous = size_bytes + added, context
    yield requests


def _uploadable(doc: object) -> bytes:
    """The document as JSON. Empty if it is too large, too deeply nested or has other values than JSON's."""
    try:
        text = _encode(doc) if doc else b""
    except (TypeError, ValueError, RecursionError):
        return b""
    return text if len(text) <= _MAX_DOC_BYTES and _is_within_depth(doc, _MAX_DOC_DEPTH) else b""


def _is_within_depth(value: object, depth: int) -> bool:
    if not isinstance(value, dict | list | tuple):
        return True
    children = value.values() if isinstance(value, dict) else value
    return depth > 0 and all(_is_within_depth(child, depth - 1) for child in children)


def _encode(value: object) -> bytes:
    return json.dumps(value, ensure_ascii=False, allow_nan=False).encode()


def _size(text: str) -> int:
    return len(text) if text.isascii() else len(text.encode(errors="surrogatepass"))


def _place(instance: Instance) -> str:
    return f"task {instance.task_name}, document {instance.doc_id}"


def _too_large(instance: Instance, size_bytes: int) -> MusterError:
    return MusterError(
        f"{_place(instance)}: a request has {size_bytes} bytes of text, and the pool's limit is {MAX_TEXT_BYTES}; "
        "run this task with lm_eval --model hf"
    )
