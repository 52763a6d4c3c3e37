"""muster's part of a vLLM worker. With several cards, each has a process that runs this code on the same logits."""

from typing import Any, ClassVar

import torch
from vllm.compilation.wrapper import remove_bytecode_hooks
from vllm.distributed import get_pp_group
from vllm.model_executor.layers.vocab_parallel_embedding import ParallelLMHead, VocabParallelEmbedding
from vllm.v1.worker.gpu.sample.logits_processor import LogitsProcessor

from muster.engine.generation.continuation import Continuation
from muster.engine.model import devices
from muster.engine.scoring.encoding import Prompt
from muster.engine.scoring.sequences import Branch, Tokens
from muster.vllm_engine.hooks.budget import Budget
from muster.vllm_engine.hooks.open_passes import OpenPasses
from muster.vllm_engine.hooks.readers import LogitsReader, ScoreReader, TextReader

Work = Prompt | Branch | Tokens  # Bare tokens ask for their logits.


class Processor(LogitsProcessor):  # type: ignore[misc]
    """Receives one row per request, in the order of the batch."""

    passes: ClassVar[OpenPasses]

    def __init__(self, *_: object) -> None:
        Processor.passes = OpenPasses()  # vLLM creates the processor, and offers no way to reach it.
        devices.use_full_precision()  # Before CUDA graphs are recorded.

    def apply(self, logits: torch.Tensor, ctx: object) -> torch.Tensor:
        return self.passes.force_tokens(logits)


class Extension:
    """vLLM mixes this class into its worker's, so all names have a prefix."""

    model_runner: Any
    init_snapshot: Any
    requested_memory: int

    def muster_claim_memory(self, budget: Budget) -> None:
        """vLLM took the snapshot after it had connected the cards, which costs several GB on some machines."""
        self.requested_memory = budget.claim(self.init_snapshot.free_memory)

    def muster_release(self) -> None:
        """These hooks keep a compiled model in memory. vLLM removes them only after a complete start."""
        remove_bytecode_hooks(self.model_runner.get_model())

    def muster_attach(self, tokenizer: Any, vocabulary: int) -> None:
        """Shows each forward pass to the readers. A logits processor sees only the last position of an input."""
        self._muster_tokenizer, self._muster_vocabulary = tokenizer, vocabulary
        if not get_pp_group().is_last_rank:
            return
        runner, sample = self.model_runner, self.model_runner.sample_tokens

        def observe_and_sample(grammar_output: object) -> object:
            if (state := runner.execute_model_state) is not None:
                batch = state.input_batch
                positions, lengths = batch.num_computed_tokens_np.tolist(), batch.num_scheduled_tokens.tolist()
                spans = zip(batch.req_ids, positions, lengths, strict=False)
                with torch.inference_mode():
                    Processor.passes.observe(spans, state.hidden_states, runner.model.compute_logits)
            return sample(grammar_output)

        runner.sample_tokens = observe_and_sample

    def muster_exchange(
        self, added: dict[int, Work], dropped: list[int], finished: list[int], tolerance: float
    ) -> tuple[dict[int, object], int]:
        """Returns the events and generated tokens of OpenPasses. Only the last stage of a pipeline has any."""
        if not get_pp_group().is_last_rank:
            return {}, 0
        passes = Processor.passes
        for key, work in added.items():
            if isinstance(work, Prompt):
                row = Continuation(self._muster_tokenizer, work, self._muster_vocabulary, tolerance)
                passes.add(key, TextReader(row))
            else:
                passes.add(key, ScoreReader(work) if isinstance(work, Branch) else LogitsReader(work))
        for key in dropped:
            passes.drop(key)
        return passes.take_events(finished), passes.generated_tokens

    def muster_perturb(self, tokens: Tokens) -> None:
        """Moves these tokens' embeddings by up to one unit in the last place. CUDA graphs would ignore a hook."""
        self._muster_originals = []
        random = torch.Generator().manual_seed(0)
        for table in self.model_runner.get_model().modules():
            if isinstance(table, VocabParallelEmbedding) and not isinstance(table, ParallelLMHead):
                begin, end = table.shard_indices.org_vocab_start_index, table.shard_indices.org_vocab_end_index
                rows = sorted({token - begin for token in tokens if begin <= token < end})
                weight = table.weight.data
                original = weight[rows]
                steps = torch.rand(original.shape, generator=random, dtype=torch.float64).to(weight.device) * 2 - 1
                weight[rows] = (original * (1 + torch.finfo(weight.dtype).eps * steps)).to(weight.dtype)
                self._muster_originals.append((weight, rows, original))

    def muster_restore(self) -> None:
        for weight, rows, original in reversed(self._muster_originals):
            weight[rows] = original
