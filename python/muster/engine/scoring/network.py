"""One forward pass, with logits only where they are needed."""

import contextlib
import inspect
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import numpy as np
import numpy.typing as npt
import torch

from muster.engine.base.transfers import to_device
from muster.engine.scoring.products import fast_products, speed_up_products
from muster.engine.scoring.sequences import Indices, Tokens, TokenScores

_MAX_CPU_LOGITS, _MAX_GPU_LOGITS = 1 << 25, 1 << 26  # Elements that the head computes at once.
_MAX_SOFTMAX = 1 << 21  # Elements that are normalized at once, so that they stay in the CPU's cache.
_CACHE_NAMES = ("past_key_values", "cache_params", "state", "cache")  # By architecture and transformers version.


class Network:
    """A transformers model, possibly with an adapter.

    With `selects_rows`, a hook on the head drops the unscored positions. The model's own code still applies whatever
    follows the head, such as a soft cap. The probe turns it on after checking it.
    """

    def __init__(self, model: Any, tick: Callable[[], None], reads_images: bool = False) -> None:
        self.model = model
        self.base = base = model.get_base_model() if hasattr(model, "peft_config") else model
        self.arguments = frozenset(inspect.signature(base.forward).parameters)
        self.cache_name = next((n for n in _CACHE_NAMES if n in self.arguments), None)
        self.embeddings = base.get_input_embeddings()
        self.device: torch.device = next(self.embeddings.parameters()).device
        self.dtype: torch.dtype = base.dtype
        self.vocabulary: int = base.config.get_text_config().vocab_size
        self.kind: str = base.config.get_text_config().model_type
        self.selects_rows = False
        self._max_logits = _MAX_CPU_LOGITS if self.device.type == "cpu" else _MAX_GPU_LOGITS
        self._head = base.get_output_embeddings()
        self._bodies = [
            module
            for module in base.modules()
            if self.embeddings in module.modules() and self._head not in module.modules()
        ]
        self._body_outputs: dict[torch.nn.Module, Any] = {}
        speed_up_products(base, of_any_size=reads_images)  # Jobs without images keep the rounding of their results.
        for layers in base.modules():
            for layer in layers if isinstance(layers, torch.nn.ModuleList) else ():
                if layer is not None:
                    layer.register_forward_pre_hook(lambda *_: tick())

    @contextlib.contextmanager
    def computing(self) -> Iterator[None]:
        with torch.no_grad(), fast_products(self.device, self.dtype):
            yield

    def score(self, inputs: list[Any], rows: Indices, targets: Indices, **arguments: Any) -> tuple[TokenScores, Any]:
        """Runs a batch of equally long `inputs`, and returns the scores of `targets` and the model's cache.

        `rows[i]` is the position that predicts `targets[i]`, counted through the whole batch. Both may be empty.
        """
        ids = torch.tensor(inputs, device=self.device)
        needed, inverse = np.unique(rows, return_inverse=True)
        scores = np.empty((len(rows), 3))
        with self.computing():
            output, blocks = self._forward(ids, needed, {"use_cache": False} | arguments)
            begin = 0
            for block in blocks if len(rows) else ():
                for logits in torch.split(
                    block, max(1, _MAX_SOFTMAX // block.shape[1]) if block.is_cpu else len(block)
                ):
                    here = (inverse >= begin) & (inverse < begin + len(logits))
                    scores[here] = token_scores(logits.float(), inverse[here] - begin, targets[here])
                    begin += len(logits)
        return scores, output.get(self.cache_name)

    def logits(self, inputs: npt.ArrayLike, rows: Sequence[int], **arguments: Any) -> Iterator[torch.Tensor]:
        """Runs a batch at once. The logits of `rows` follow on demand, in blocks of shape (rows, vocabulary)."""
        with self.computing():
            ids = to_device(inputs, self.device)
            _, blocks = self._forward(ids, np.array(rows, np.int64), {"use_cache": False} | arguments)
        return blocks if rows else iter(())

    def last_logits(self, tokens: Tokens, count: int) -> Iterator[torch.Tensor]:
        """The logits of the last `count` positions, in blocks, from one pass."""
        return self.logits([tokens], range(len(tokens) - count, len(tokens)))

    def plain_logits(self, tokens: Tokens) -> torch.Tensor:
        """The logits of all positions, without any shortcut."""
        with self.computing():
            output = self.model(input_ids=torch.tensor([tokens], device=self.device), use_cache=False, return_dict=True)
        logits: torch.Tensor = output.logits[0, -len(tokens) :]
        return logits

    def _forward(
        self, ids: torch.Tensor, rows: Indices, arguments: dict[str, Any]
    ) -> tuple[Any, Iterator[torch.Tensor]]:
        """Returns the model's output, and the logits of `rows` in blocks of shape (rows, vocabulary)."""

        def pick(states: torch.Tensor) -> torch.Tensor:
            if not len(rows):  # Not every GPU kernel accepts an empty input.
                return states[0, : 0 if states.is_cpu and type(self._head) is torch.nn.Linear else 1]
            # An adapter may put virtual tokens before the input.
            return states[:, -ids.shape[1] :].flatten(0, 1)[to_device(rows, states.device)]

        if not self.selects_rows:
            output = self.model(input_ids=ids, return_dict=True, **arguments)
            return output, iter([pick(output.logits)])
        hidden_blocks: list[torch.Tensor] = []

        def keep_first_block(hidden: torch.Tensor) -> torch.Tensor:
            hidden_blocks.extend(torch.split(pick(hidden), max(1, self._max_logits // self.vocabulary)))
            return hidden_blocks[0]

        def logits() -> Iterator[torch.Tensor]:
            yield output.logits[0]
            for hidden in hidden_blocks[1:]:
                yield self._apply_head(hidden, ids[:1, :1])

        output = self._with_head_input(keep_first_block, ids, arguments)
        return output, logits()

    def _apply_head(self, hidden: torch.Tensor, token: torch.Tensor) -> torch.Tensor:
        """Only the model's `forward` reaches the code that follows the head. Its layers run in the first call only."""
        with self.computing(), contextlib.ExitStack() as stack:
            for body in self._bodies:
                stack.enter_context(_replaying(body, self._body_outputs))
            logits: torch.Tensor = self._with_head_input(lambda _: hidden, token, {"use_cache": False}).logits[0]
        return logits

    def _with_head_input(
        self, replace: Callable[[torch.Tensor], torch.Tensor], ids: torch.Tensor, arguments: dict[str, Any]
    ) -> Any:
        with self._head.register_forward_pre_hook(lambda _, inputs: (replace(inputs[0])[None], *inputs[1:])):
            return self.model(input_ids=ids, return_dict=True, **arguments)


@contextlib.contextmanager
def _replaying(module: torch.nn.Module, outputs: dict[torch.nn.Module, Any]) -> Iterator[None]:
    """Makes the module return its entry of `outputs`, which its first call computes."""
    forward = module.forward

    def replay(*arguments: Any, **keywords: Any) -> Any:
        if module not in outputs:
            outputs[module] = forward(*arguments, **keywords)
        return outputs[module]

    module.forward = replay
    try:
        yield
    finally:
        module.forward = forward


def token_scores(logits: torch.Tensor, row_indices: Indices, target_ids: Indices) -> TokenScores:
    rows, targets = (to_device(array, logits.device) for array in (row_indices, target_ids))
    margin = logits.amax(-1)[rows] - logits[rows, targets]
    is_top = margin == 0
    # Sorting is slow, and only the rows in which the target leads or ties need it.
    leaders = is_top.nonzero()[:, 0]
    leading_logits = logits[rows[leaders]]
    best = leading_logits.topk(2).values
    margin[leaders] = best[:, 0] - best[:, 1]
    is_top[leaders] = leading_logits.argmax(-1) == targets[leaders]
    columns = (logits.log_softmax(-1)[rows, targets], is_top.float(), margin)
    return torch.stack(columns, 1).cpu().numpy().astype(np.float64)
