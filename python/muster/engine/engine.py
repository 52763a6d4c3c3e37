"""A loaded model, ready for all three kinds of request."""

import functools
from collections.abc import Callable, Collection
from typing import TYPE_CHECKING

import torch

from muster import versions
from muster.engine import self_check
from muster.engine.backend import Backend, Outcomes, Task
from muster.engine.base.errors import Code, EngineError, GpuFault, as_engine_error, is_out_of_memory, log
from muster.engine.base.options import Options
from muster.engine.base.requests import Generate
from muster.engine.base.throttle import Throttle
from muster.engine.generation.scheduler import Capacity, Scheduler
from muster.engine.model import cards, devices
from muster.engine.model.weights import load_model
from muster.engine.scoring.encoding import Prompt, PromptImages
from muster.engine.scoring.limits import length_limits
from muster.engine.scoring.network import Network
from muster.engine.scoring.probe import PROBE_TEXT, Probe, probe_tokens
from muster.engine.scoring.queue import ScoreQueue
from muster.engine.scoring.scorer import Scorer
from muster.engine.scoring.sequences import Sequence
from muster.engine.scoring.token_lists import ListQueue

if TYPE_CHECKING:
    from muster.engine.images.vision import Vision

# Tokens in one forward pass. On a CPU, larger passes spend more on masked attention than they gain in the products.
_BATCH_TOKENS = {"cpu": 384, "cuda": 2048}
_MIN_BATCH_TOKENS = 8
_MAX_TEXTS = {"cpu": 64, "cuda": 256}
# Steps between images then cost about a tenth of the images' time.
_IMAGE_TOKENS_PER_STEP = {"cpu": 64, "cuda": 2048}
_NOT_CAUSAL = "this model looks at later tokens; do not compare its log-likelihoods with a causal language model's"


class Engine(Backend):
    """Loads and probes a model. `tick` is called at least once per request and once per layer."""

    name = "transformers"

    def __init__(self, options: Options, tick: Callable[[], None] = lambda: None) -> None:
        super().__init__(options, tick)
        if options.processor and (problem := versions.unmet(versions.IMAGES, "images")):
            raise EngineError(Code.FAILED, f"this engine cannot read images: {problem}")
        self._take_cores()
        loaded = load_model(options, self.description)
        self._network = Network(loaded.model, tick, reads_images=bool(options.processor))
        self._devices = {parameter.device for parameter in loaded.model.parameters()}
        self_check.check_copies(self._devices)
        self.device = loaded.device
        self.numeric_class = devices.numeric_class(self.description.dtype, self.device)
        self.memory_bytes = self.description.memory_bytes
        self.batch_tokens = Throttle(_MIN_BATCH_TOKENS, _BATCH_TOKENS[self.device])
        limits = length_limits(loaded.model, self.description.max_length)
        self.vocabulary, self.max_input = self._network.vocabulary, limits.input
        try:
            self._probe = Probe(self._network, self.encoder.encode(PROBE_TEXT), limits)
            self.scorer = Scorer(self._probe, devices.cache_bytes(self._devices) // 4)
        except Exception as error:
            raise as_engine_error(error).within(options.model) from error
        self._tolerance = functools.cache(functools.partial(self._probe.tolerance, self.description.parameters))
        cache_bytes = functools.partial(devices.cache_bytes, self._devices)
        self._vision = self._load_vision(options.processor) if options.processor else None
        rows = Throttle(1, _MAX_TEXTS[self.device])
        capacity = Capacity(self.batch_tokens, rows, cache_bytes, _IMAGE_TOKENS_PER_STEP[self.device])
        self._scores = ScoreQueue(self.scorer, self.batch_tokens, cache_bytes)
        self._lists = ListQueue(self._network)
        self._texts = Scheduler(self._probe, self.description.tokenizer, self._tolerance, capacity, self._vision)
        if self.device == "cuda":
            for device in self._devices:
                self_check.check_arithmetic(device, self._network.dtype)
            text = probe_tokens(self.encoder.encode(PROBE_TEXT), self.vocabulary, min(self.max_input, 64) + 1)
            self_check.check_repeatability(self._network.plain_logits, text, self._network.dtype)
            self_check.check(self, self._network.plain_logits, limits.stable if self._probe.is_causal else 0)
        notes = loaded.notes + devices.dtype_notes(self.description.dtype, self.device)
        self.note = "; ".join(notes + ([] if self._probe.is_causal else [_NOT_CAUSAL]))
        for line in loaded.log_lines + ([f"note: {self.note}"] if self.note else []):
            log(line)

    def tolerance(self) -> float:
        return self._tolerance()

    def capacity(self) -> tuple[int, int]:
        return self._texts.limits(self.max_input)

    def load(self) -> tuple[int, int]:
        return self._texts.running_texts, self._texts.generated_tokens

    def has_room(self) -> bool:
        return self._vision is None or self._vision.processor.has_room

    def add(self, tasks: list[Task]) -> None:
        self._scores.add([task for task in tasks if isinstance(task, Sequence) and not task.lists_tokens])
        self._lists.add([task for task in tasks if isinstance(task, Sequence) and task.lists_tokens])
        self._texts.add([task for task in tasks if isinstance(task, Prompt)])

    def drop(self, tasks: Collection[Task]) -> None:
        self._scores.drop(set(tasks))
        self._lists.drop(set(tasks))
        self._texts.drop(set(tasks))

    def step(self) -> Outcomes:
        """Scoring and generation each get a step, so neither starves the other."""
        self._take_cores()
        # Some quantizers' tensor types do not support inference mode.
        with torch.no_grad() if self.description.is_quantized else torch.inference_mode():
            return self._step(self._scores) | self._step(self._lists) | self._step(self._texts)

    def _load_vision(self, option: str) -> "Vision":
        """These modules need Pillow."""
        from muster.engine.images.processor import Processor
        from muster.engine.images.settings import load_processor
        from muster.engine.images.vision import BATCHED_FAMILIES, Vision

        model = self.description
        loaded = load_processor(option, model.config, model.tokenizer)
        is_separable = self._network.base.config.model_type in BATCHED_FAMILIES
        processor = Processor(loaded, self.encoder, model.image_token, model.max_length, is_separable, self._tick)
        return Vision(self._network, processor, devices.cache_bytes(self._devices) // 8)

    def _images(self, request: Generate) -> PromptImages | None:
        return self._vision.processor.encode(request) if self._vision else None

    def _step(self, work: ScoreQueue | ListQueue | Scheduler) -> Outcomes:
        try:
            return {} if work.is_idle else {task: outcome for task, outcome in work.step()}  # noqa: C416
        except Exception as error:  # Its traceback holds the pass's tensors until this block ends.
            failure, is_shortage = as_engine_error(error), is_out_of_memory(error)
        if not is_shortage:
            self._require_devices()
            return dict.fromkeys(work.recover(failure, is_shortage), failure)
        failed = work.recover(failure, is_shortage)
        self.scorer.clear_caches()
        self._texts.prefixes.clear()
        if self._vision:
            self._vision.features.clear()
        devices.release_memory()
        return {task: self._shortage(task, failure) for task in failed}

    def _shortage(self, task: Task, error: EngineError) -> EngineError:
        """Images that are too large say nothing against the card, and a new engine would fail on them again."""
        if not (isinstance(task, Prompt) and task.images):
            return GpuFault("the GPU is out of memory even for one request") if self.device == "cuda" else error
        code, device = (Code.UNSUPPORTED, "GPU") if self.device == "cuda" else (Code.FAILED, "machine")
        return EngineError(
            code,
            f"the {device} is out of memory for a prompt of {len(task.images.tokens)} tokens with its images; "
            "lower max_pixels in --model_args, or the image size in processor_args if the model has no max_pixels",
        )

    def _require_devices(self) -> None:
        try:
            for device in self._devices:
                cards.try_kernel(device)
        except Exception as error:
            raise GpuFault(f"the GPU has stopped working: {cards.first_line(error)}") from error

    def _take_cores(self) -> None:
        threads = self._share.threads()
        if threads != torch.get_num_threads():
            torch.set_num_threads(threads)
