"""Runs vLLM one step at a time."""

import contextlib
import itertools
from collections import deque
from collections.abc import Iterator
from concurrent.futures import Future
from typing import Any, ClassVar

from vllm import EngineArgs, LLMEngine, SamplingParams
from vllm.inputs import tokens_input
from vllm.sampling_params import RequestOutputKind

from muster.engine.scoring.sequences import Tokens
from muster.vllm_engine.cache_size import executor_class
from muster.vllm_engine.hooks.budget import Budget
from muster.vllm_engine.hooks.readers import Pass
from muster.vllm_engine.hooks.scheduler import AsyncPrefixScheduler, PrefixScheduler
from muster.vllm_engine.hooks.worker import Extension, Processor, Work

# vLLM's queues to and from a worker hold 10 messages each, and a step sends 3. If both filled up, it would hang.
_MAX_PENDING_EXCHANGES = 4


def configure(arguments: dict[str, Any]) -> Any:
    """Adds muster's hooks to vLLM's engine arguments. Loads no weights."""
    config = EngineArgs(
        logits_processors=[Processor],
        worker_extension_cls=f"{Extension.__module__}.{Extension.__name__}",
        scheduling_policy="priority",  # Checks first, and otherwise in order of arrival.
        enable_batch_sharded_sampling=False,  # Every card's readers need all rows.
        enable_extensible_kv_cache=False,  # It would grow beyond the bound of BoundedExecutor.
        **arguments,
    ).create_engine_config()
    config.model_config.original_max_model_len = -1  # Shortens the context if the KV cache cannot hold it.
    return config


class Driver:
    """Submits the passes that the workers' readers ask for. After an exception it must not be used again."""

    _running: ClassVar[list[Any]] = []

    @classmethod
    def shut_down(cls) -> None:
        """Frees the previous model. vLLM hides its objects from the garbage collector."""
        while cls._running:
            cls._running.pop().engine_core.shutdown()

    def __init__(self, config: Any, budget: Budget, tokenizer: Any, vocabulary: int) -> None:
        scheduling = config.scheduler_config
        scheduling.scheduler_cls = AsyncPrefixScheduler if scheduling.async_scheduling else PrefixScheduler
        self._vllm = LLMEngine(config, executor_class(config, budget), log_stats=False)
        self._running.append(self._vllm)
        self._vllm.collective_rpc("muster_attach", args=(tokenizer, vocabulary))
        self.max_input: int = config.model_config.max_model_len - 1
        self.max_texts: int = scheduling.max_num_seqs
        self.cache_tokens: int = config.cache_config.kv_cache_size_tokens or 0
        self.generated_tokens = 0
        self.tolerance = 0.0
        self._numbers = itertools.count()
        self._salt: str | None = None  # Requests with different salts share no cached prefixes.
        self._added: dict[int, Work] = {}
        self._dropped: list[int] = []
        self._requests: dict[int, str] = {}  # The id of each task's current pass.
        self._passes: dict[int, int] = {}  # How many passes each open task has submitted.
        self._pending: deque[tuple[Future[Any], set[str]]] = deque()  # Exchanges, and the requests that had ended.

    def add(self, work: Work) -> int:
        """Returns the key under which `step` reports the result."""
        key = next(self._numbers)
        self._added[key], self._passes[key] = work, 0
        return key

    def drop(self, key: int) -> None:
        self._dropped.append(key)
        self._passes.pop(key, None)

    def running_texts(self) -> int:
        """Any thread may call it."""
        running = self._vllm.engine_core.engine_core.scheduler.running
        return sum(request.sampling_params.extra_args["is_text"] for request in list(running))

    def step(self) -> dict[int, Any]:
        """On one card, new work takes part in this step if the batch has room."""
        results = self._exchange(set()) if self._added or self._dropped else {}
        if self._requests:
            results |= self._exchange({output.request_id for output in self._vllm.step()})
        return results

    def run(self, work: Work) -> Any:
        """Computes one task while there are no others."""
        key = self.add(work)
        while key not in (results := self.step()):
            pass
        return results[key]

    @contextlib.contextmanager
    def perturbed_embeddings(self, tokens: Tokens) -> Iterator[None]:
        self._vllm.collective_rpc("muster_perturb", args=(tokens,))
        self._salt = "perturbed"
        yield
        self._salt = None
        self._vllm.collective_rpc("muster_restore")

    def _exchange(self, ended: set[str]) -> dict[int, Any]:
        """Sends the news to the workers, and handles the replies that have arrived.

        With several cards, a reply follows the results of all queued steps, so waiting for it would leave the cards
        idle. vLLM collects it with the result of a later step.
        """
        for key in self._dropped:
            self._abort(key)
        finished = [key for key, request in self._requests.items() if request in ended]
        news, self._added, self._dropped = (self._added, self._dropped, finished, self.tolerance), {}, []
        reply = self._vllm.model_executor.collective_rpc("muster_exchange", args=news, non_block=True)
        self._pending.append((reply, ended))
        results: dict[int, Any] = {}
        while self._pending and (self._pending[0][0].done() or self._must_wait()):
            results |= self._receive(*self._pending.popleft())
        return results

    def _must_wait(self) -> bool:
        return len(self._pending) > _MAX_PENDING_EXCHANGES or not self._vllm.has_unfinished_requests()

    def _receive(self, reply: Future[Any], ended: set[str]) -> dict[int, Any]:
        events, self.generated_tokens = reply.result()[-1]
        results = {}
        for key, event in events.items():
            if key not in self._passes:  # It was dropped while the reply was in flight.
                continue
            self._abort(key)
            if isinstance(event, Pass):
                self._submit(key, event)
            else:
                results[key] = event
                del self._passes[key]
        if ended and not ended.isdisjoint(self._requests.values()):
            raise RuntimeError("a request ended before it had a result")
        return results

    def _submit(self, key: int, request: Pass) -> None:
        settings = SamplingParams(
            temperature=0,
            max_tokens=request.new_tokens,
            ignore_eos=True,
            detokenize=False,
            output_kind=RequestOutputKind.FINAL_ONLY,
            extra_args={"first_read": request.first_read, "is_text": request.is_text},
        )
        self._requests[key] = f"{key}-{self._passes[key]}"
        self._passes[key] += 1
        tokens = tokens_input(list(request.tokens), cache_salt=self._salt)
        self._vllm.add_request(self._requests[key], tokens, settings, priority=0 if request.is_check else 1)

    def _abort(self, key: int) -> None:
        if key in self._requests:
            self._vllm.abort_request([self._requests.pop(key)])
