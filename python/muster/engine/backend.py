"""What the serve loop requires of an engine, and the parts that need no loaded network."""

import abc
from collections.abc import Callable, Collection

from muster.engine.base.errors import Code, EngineError
from muster.engine.base.options import Options
from muster.engine.base.requests import Generate, Generation, Loglikelihood, PoolGeneration, Request, Rolling
from muster.engine.cores import CoreShare
from muster.engine.model.description import describe
from muster.engine.model.digest import model_digest
from muster.engine.scoring.encoding import Encoder, Prompt, PromptImages
from muster.engine.scoring.sequences import ListedScores, Sequence, TokenScores

Task = Sequence | Prompt
Output = TokenScores | ListedScores | Generation | PoolGeneration
Outcomes = dict[Task, Output | EngineError]


class Backend(abc.ABC):
    """A model that computes tasks in steps. `tick` must be called at least once a minute while it computes.

    A subclass sets the attributes below for the `ready` message. It corrects `vocabulary` and `max_input` if the
    loaded model differs from its configuration.
    """

    name: str
    device: str
    numeric_class: str
    memory_bytes: int
    note: str
    room_tokens = 0  # The longest input that fits into the KV cache, if that is below `max_input`.

    def __init__(self, options: Options, tick: Callable[[], None]) -> None:
        self._options = options
        self._tick = tick
        self._share = CoreShare(options.threads)
        self.description = describe(options)
        self.encoder = Encoder(self.description.tokenizer, options.add_bos_token, options.prefix_token_id)
        self.vocabulary: int = self.description.config.get_text_config().vocab_size
        self.max_input = self.description.max_length

    @abc.abstractmethod
    def tolerance(self) -> float:
        """How far two honest machines are expected to differ, in nats per (1 + tokens)."""

    @abc.abstractmethod
    def capacity(self) -> tuple[int, int]:
        """The most texts in a batch, and the tokens that the KV cache holds, or 0 if that is unknown."""

    @abc.abstractmethod
    def load(self) -> tuple[int, int]:
        """The texts and checks in the batch, and all tokens generated so far. Any thread may call it."""

    @abc.abstractmethod
    def add(self, tasks: list[Task]) -> None:
        """Queues the tasks of one lease. Earlier ones may still be running."""

    @abc.abstractmethod
    def drop(self, tasks: Collection[Task]) -> None:
        """Forgets unfinished tasks."""

    @abc.abstractmethod
    def step(self) -> Outcomes:
        """Computes about one batch, and returns the tasks that it finished. An exception fails all open tasks."""

    def has_room(self) -> bool:
        """False while the queued tasks hold so many pixels that further requests should wait unencoded."""
        return True

    def compute(self, tasks: list[Task]) -> dict[Task, Output]:
        """Runs tasks on an idle engine until all are finished. Raises the first failure."""
        outputs: dict[Task, Output] = {}
        self.add(tasks)
        while len(outputs) < len(tasks):
            for task, outcome in self.step().items():
                if isinstance(outcome, EngineError):
                    raise outcome
                outputs[task] = outcome
        return outputs

    def digest(self) -> str:
        """Reads the weights once more, unless the worker has stored their digests."""
        return model_digest(self._options, self.description, self._share.threads())

    def tasks(self, request: Request) -> list[Task]:
        """Encodes a request. Only a rolling request has another number of tasks than one."""
        limit = self.description.max_length
        tasks: list[Task]
        if isinstance(request, Loglikelihood):
            tasks = [self.encoder.loglikelihood(request, limit)]
        elif isinstance(request, Rolling):
            tasks = [*self.encoder.rolling(request, limit)]
        else:
            tasks = [self.encoder.prompt(request, limit, self._images(request))]
        for task in tasks:
            self._check(task)
        self._tick()
        return tasks

    def _images(self, request: Generate) -> PromptImages | None:
        """An engine that reads images overrides this."""
        return None

    def _check(self, task: Task) -> None:
        """An index beyond an embedding table would leave a GPU unusable for this process."""
        tokens = task.tokens + (task.targets if isinstance(task, Sequence) else ())
        if isinstance(task, Prompt) and task.images:  # Some models have no embedding for the image token.
            tokens = tuple({*task.images.tokens} - {self.description.image_token}) + task.prefix
        if max(tokens, default=0) >= self.vocabulary:
            raise EngineError(Code.DATA_LOSS, "the tokenizer gives an id beyond the model's vocabulary")
        length = len(task.tokens) + (0 if isinstance(task, Sequence) else task.max_new_tokens - 1)
        if length > self.max_input:
            message = f"the input has {length} tokens, the model has {self.max_input} positions; lower max_length"
            raise EngineError(Code.UNSUPPORTED, message)
