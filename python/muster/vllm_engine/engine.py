"""A model in vLLM, ready for all three kinds of request."""

from collections.abc import Callable, Collection
from dataclasses import replace
from typing import Any

import torch
import vllm

from muster.engine import self_check
from muster.engine.backend import Backend, Outcomes, Task
from muster.engine.base.errors import CacheTooSmall, Code, EngineError, GpuFault, as_engine_error, log
from muster.engine.base.options import Options
from muster.engine.model import cards, devices
from muster.engine.scoring.encoding import Encoder, Prompt
from muster.engine.scoring.probe import PROBE_TEXT, probe_tokens
from muster.engine.scoring.sequences import Branch, Sequence, Tokens, distribute, to_branches
from muster.vllm_engine import arguments, placement, reference, tokenizer
from muster.vllm_engine.driver import Driver, configure

_PROBE_TOKENS = 320
_NO_REFERENCE = "vLLM was not compared with transformers, which could not load these quantized weights"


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
        model = replace(self.description, tokenizer=tokenizer.corrected(self.description.tokenizer, options))
        arguments.check_model(options, model)
        self.description = model
        self.encoder = Encoder(model.tokenizer, options.add_bos_token, options.prefix_token_id)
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
        self._placement()  # Refuses a model that is too large before any weights are read.
        gpus = [torch.device("cuda", index) for index in range(torch.cuda.device_count()) if self.device == "cuda"]
        for gpu in gpus:
            devices.use_full_precision()
            self_check.check_arithmetic(gpu, getattr(torch, model.dtype))
        self_check.check_copies(gpus)
        tokens = probe_tokens(self.encoder.encode(PROBE_TEXT), self.vocabulary, min(_PROBE_TOKENS, self.max_input) + 1)
        text = Sequence(tokens[:-1], tokens[1:])
        expected = reference.plain_pass(options, model, self.device, text)
        devices.release_memory()
        config = configure(arguments.for_model(options, model, self.max_input) | self._placement())
        arguments.check_positions(config.model_config, self.max_input)
        self._driver: Driver = Driver(config, model.tokenizer, self.vocabulary)
        room = f"vLLM has room for {self._driver.max_input} of the model's {self.max_input} positions"
        if self._driver.max_input < len(text.tokens):
            raise GpuFault(f"out of memory: {room}")
        if self._driver.max_input < self.max_input:
            self.room_tokens = self._driver.max_input
            log(room)
        self._driver.tolerance = reference.checked_tolerance(self._driver, model, text, expected)
        self.note = "; ".join(expected.notes if expected else [*model.notes, _NO_REFERENCE])

    def _placement(self) -> dict[str, Any]:
        if self.device == "cpu":
            return placement.CPU_ARGUMENTS
        model = self.description
        return placement.for_cards(model.config.get_text_config(), arguments.weight_bytes(model), cards.list_cards())

    def _plain_logits(self, tokens: Tokens) -> torch.Tensor:
        """From one pass without the cache, which is the way that was compared with transformers."""
        return torch.tensor(self._driver.run(tokens), device=self.device)

    def _step_driver(self) -> dict[int, Any]:
        """vLLM cannot recover from a failed step, so all later tasks fail too."""
        if self._fault is None:
            try:
                return self._driver.step()
            except Exception as error:
                self._fault = GpuFault(f"vLLM stopped: {as_engine_error(error)}")
        raise self._fault
