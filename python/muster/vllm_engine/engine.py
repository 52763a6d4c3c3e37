"""A model in vLLM, ready for all three kinds of request."""

from collections.abc import Callable, Collection
from typing import Any

import torch
import vllm
from vllm.distributed import cleanup_dist_env_and_memory

from muster.engine import self_check
from muster.engine.backend import Backend, Outcomes, Task
from muster.engine.base.errors import CacheTooSmall, Code, EngineError, GpuFault, as_engine_error, log
from muster.engine.base.options import Options
from muster.engine.base.requests import Request
from muster.engine.model import devices
from muster.engine.scoring.encoding import Prompt
from muster.engine.scoring.probe import PROBE_TEXT, probe_tokens
from muster.engine.scoring.sequences import Branch, Sequence, Tokens, distribute, to_branches
from muster.vllm_engine import arguments, cache_size, compile_cache, installation, placement, preflight, reference
from muster.vllm_engine.driver import Driver, configure
from muster.vllm_engine.hooks.budget import Budget
from muster.vllm_engine.memory_share import list_cards

_PROBE_TOKENS = 320


def load(options: Options, tick: Callable[[], None]) -> Backend:
    """Every failure has the code FAILED, because another engine may be able to run the model."""
    try:
        Driver.shut_down()
        return VllmEngine(options, tick)
    except EngineError as error:
        raise EngineError(Code.FAILED, str(error)) from error
    except Exception as error:
        raise EngineError(Code.FAILED, f"vLLM cannot load the model: {as_engine_error(error)}") from error


class VllmEngine(Backend):
    name = "vllm"

    def __init__(self, options: Options, tick: Callable[[], None]) -> None:
        self.device = arguments.device_for(options)
        arguments.check_options(options)
        super().__init__(options, tick)
        torch.set_num_threads(self._share.threads())
        model = self.description
        arguments.check_model(options, model)
        # With several cards, each has a process of vLLM's, and this one must not open them.
        self._is_spread = self.device == "cuda" and devices.gpu_count() > 1
        self.max_input = arguments.longest_input(model)
        self.memory_bytes = model.memory_bytes - model.weight_bytes + arguments.weight_bytes(model)
        self.numeric_class = f"approximate-{model.dtype}-{self.device}-vllm{vllm.__version__.partition('+')[0]}"
        self._work: dict[int, Prompt | Branch] = {}  # By the driver's key.
        self._wanted: set[Task] = set()
        self._refused: Outcomes = {}
        self._fault: GpuFault | None = None
        self._start()
        self_check.check(self, self._plain_logits)

    def tolerance(self) -> float:
        return self._driver.tolerance

    def capacity(self) -> tuple[int, int]:
        return self._driver.max_texts, self.room_tokens or self._driver.cache_tokens

    def load(self) -> tuple[int, int]:
        return self._driver.running_texts(), self._driver.generated_tokens

    def tasks(self, request: Request) -> list[Task]:
        room, tasks = self.room_tokens, super().tasks(request)
        return [task.within(room) if room and isinstance(task, Prompt) else task for task in tasks]

    def add(self, tasks: list[Task]) -> None:
        self._wanted.update(tasks)
        for task in tasks:
            length = len(task.tokens) + (task.max_new_tokens - 1 if isinstance(task, Prompt) else 0)
            if length > (room := self._driver.max_input):
                message = f"a request has {length} tokens, vLLM has room for {room}"
                self._refused[task] = CacheTooSmall(f"{message}; use more GPUs or max_length={room}")
        fitting = [task for task in tasks if task not in self._refused]
        work: list[Prompt | Branch] = [*to_branches([task for task in fitting if isinstance(task, Sequence)])]
        work += [task for task in fitting if isinstance(task, Prompt)]
        self._work.update({self._driver.add(one): one for one in work})

    def drop(self, tasks: Collection[Task]) -> None:
        self._wanted.difference_update(tasks)
        for key, work in list(self._work.items()):
            if self._wanted.isdisjoint(work.members if isinstance(work, Branch) else [work]):
                del self._work[key]
                self._driver.drop(key)

    def step(self) -> Outcomes:
        outcomes, self._refused = self._refused, {}
        for key, result in self._step_driver().items():
            work = self._work.pop(key)
            if isinstance(work, Branch):
                outcomes.update(distribute([work], result))
            else:
                outcomes[work] = EngineError(Code.FAILED, result) if isinstance(result, str) else result
        outcomes = {task: outcome for task, outcome in outcomes.items() if task in self._wanted}
        self._wanted.difference_update(outcomes)
        self._tick()
        return outcomes

    def _start(self) -> None:
        options, model = self._options, self.description
        count = devices.gpu_count() if self.device == "cuda" else 0
        preflight.require_dtype(model.dtype, model.config.get_text_config(), count)
        compile_cache.use_for(options.model_directory)
        config, budget = self._configure()  # Refuses a model that is too large before any weights are read.
        arguments.check_positions(config.model_config, self.max_input)
        if problem := installation.missing_kernels():
            arguments.check_experts(config.model_config, problem)
            log(problem)
        tokens = probe_tokens(self.encoder.encode(PROBE_TEXT), self.vocabulary, min(_PROBE_TOKENS, self.max_input) + 1)
        text = Sequence(tokens[:-1], tokens[1:])
        expected = (preflight.run_in_child if self._is_spread else preflight.run)(options, model, self.device, text)
        self._driver: Driver = self._start_driver(cache_size.fitting_texts(config, budget))
        room = f"vLLM has room for {self._driver.max_input} of the model's {self.max_input} positions"
        if self._driver.max_input < len(text.tokens):
            raise GpuFault(f"out of memory: {room}")
        if self._driver.max_input < self.max_input:
            self.room_tokens = self._driver.max_input
            log(room)
        self._driver.tolerance, notes = reference.checked_tolerance(self._driver, model, text, expected)
        self.note = "; ".join(notes + arguments.notes(model) + devices.dtype_notes(model.dtype, self.device))

    def _start_driver(self, texts: int) -> Driver:
        tokenizer = self.description.tokenizer
        try:
            return Driver(*self._configure(max_num_seqs=texts), tokenizer, self.vocabulary)
        except cache_size.TooFewBlocks as error:
            texts = error.texts
            log(f"{error}; loading again for {texts} texts at once")
        cleanup_dist_env_and_memory()  # Until here, the traceback held the model.
        return Driver(*self._configure(max_num_seqs=texts), tokenizer, self.vocabulary)

    def _configure(self, **changes: int) -> tuple[Any, Budget]:
        for_machine, budget = self._placement()
        for_model = arguments.for_model(self._options, self.description, self.max_input)
        return configure(for_model | for_machine | changes), budget

    def _placement(self) -> tuple[dict[str, Any], Budget]:
        if self.device == "cpu":
            return placement.for_cpu()
        model, found = self.description, list_cards(opens=not self._is_spread)
        return placement.for_cards(model.config.get_text_config(), arguments.weight_bytes(model), found)

    def _plain_logits(self, tokens: Tokens) -> torch.Tensor:
        """From one pass without the cache, which is the way that was compared with transformers."""
        return torch.tensor(self._driver.run(tokens), device="cpu" if self._is_spread else self.device)

    def _step_driver(self) -> dict[int, Any]:
        """vLLM cannot recover from a failed step, so all later tasks fail too."""
        if self._fault is None:
            try:
                return self._driver.step()
            except Exception as error:
                self._fault = GpuFault(f"vLLM stopped: {as_engine_error(error)}")
        raise self._fault
