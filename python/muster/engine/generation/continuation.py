"""The tokens that follow one prompt of the pool. The caller runs the model and supplies the logits."""

import math
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

import torch

from muster.engine.base.errors import NOT_FINITE, Code, EngineError
from muster.engine.base.requests import Decoding, PoolGeneration
from muster.engine.generation.draft_check import DraftCheck, relative_slack
from muster.engine.generation.sampling import History, block_rows, choose
from muster.engine.generation.stop_rule import StopRule
from muster.engine.scoring.encoding import Prompt


class _Token(NamedTuple):
    id: int
    logprob: float
    is_best: bool = True


class Continuation:
    """Checks the drafts of one segment, and generates what is still missing.

    1. While `draft` is not None, pass the logits that predict its tokens to `check`.
    2. Until `has_ended`, pass the logits after `prompt.tokens` and `tokens` to `advance`. After a repair, `tokens`
       starts with a part of a draft and the token that the check chose after it.

    `tolerance` is in logits, and matters only for drafts.
    """

    def __init__(self, tokenizer: Any, prompt: Prompt, vocabulary: int, tolerance: float = 0.0) -> None:
        self.prompt = prompt
        self.tokens: list[int] = []
        self.draft: tuple[int, ...] | None = None
        self.has_ended = False
        self._vocabulary = vocabulary
        self._tolerance = tolerance
        self._stop_rule = StopRule(tokenizer, prompt)
        self._history = self._new_history()
        self._taken: list[_Token] = []
        self._accepted = -1
        self._repairs: dict[int, list[_Token]] = {}  # How the repair of each repairable draft would start.
        self._start_draft(0)

    def check(self, logits: torch.Tensor) -> bool:
        """Takes the logits of the draft's next positions, of shape (positions, vocabulary).

        Returns False once this draft is decided, which can be before its end.
        """
        for block in torch.split(logits, block_rows(logits)):
            self._check_block(block)
            if self._verdict.is_decided:
                self._finish_draft()
                return False
        return True

    def result(self) -> PoolGeneration:
        if self._stop_rule.ending is None:
            raise EngineError(Code.FAILED, NOT_FINITE)
        text_offset, text, answer_offset = self._stop_rule.text()
        logprobs = tuple(token.logprob for token in self._taken)
        return PoolGeneration(
            text=text,
            tokens=len(self.tokens),
            token_ids=tuple(self.tokens),
            loglikelihood=math.fsum(logprobs),
            draft=self._accepted,
            is_greedy=all(token.is_best for token in self._taken),
            logprobs=logprobs,
            ending=self._stop_rule.ending,
            text_offset=text_offset,
            answer_offset=answer_offset,
            repairable=tuple(self._repairs),
        )

    def _new_history(self) -> History:
        return History(self.prompt.decoding or Decoding(), self.prompt.tokens, self.prompt.prefix)

    def _start_draft(self, first: int) -> None:
        """Skips the drafts that can be refuted without the model. After the last one, starts the repair."""
        for index, draft in enumerate(self.prompt.drafts[first:], first):
            if all(0 <= token < self._vocabulary for token in draft) and self._stop_rule.ends_exactly(draft):
                self.draft, self._draft_index = draft, index
                self._verdict: DraftCheck = DraftCheck(self.prompt.check, len(draft))
                self._draft_history = self._new_history()
                self._checked: list[_Token] = []
                return
        self._take(next(iter(self._repairs.values()), []))

    def _check_block(self, logits: torch.Tensor) -> None:
        done = len(self._checked)
        tokens, steps = self.prompt.drafts[self._draft_index][done : done + len(logits)], []
        for token in tokens:
            steps.append(self._draft_history.step())
            self._draft_history.append(token)
        best = choose(steps, logits).tolist()
        logprobs = _logprobs(logits, torch.tensor(tokens, device=logits.device))
        for row, token in enumerate(tokens):
            # A draft can cause an overflow that the model's own text would not, so it is only refuted.
            slack = 0.0 if math.isfinite(logprobs[row]) else math.inf
            if not slack and token != best[row]:
                slack = relative_slack(steps[row].reference(logits[row]), token, self._tolerance, self.prompt.check)
            self._checked.append(_Token(token, logprobs[row], not slack))
            self._verdict.add(slack)
            if self._verdict.is_refuted:
                return
            if self._verdict.kept == done + row:
                # A decode step rounds differently, and could choose the rejected token again.
                (logprob,) = _logprobs(logits[row : row + 1], torch.tensor([best[row]], device=logits.device))
                self._replacement = _Token(best[row], logprob)

    def _finish_draft(self) -> None:
        self.draft = None
        if not self._verdict.is_refuted and not self._verdict.needs_repair:
            self._accepted = self._draft_index
            self._take(self._checked)
            return
        if not self._verdict.is_refuted:
            self._repairs[self._draft_index] = [*self._checked[: self._verdict.kept], self._replacement]
        self._start_draft(self._draft_index + 1)

    def _take(self, tokens: Iterable[_Token]) -> None:
        for token in tokens:
            self.tokens.append(token.id)
            if not math.isfinite(token.logprob):
                self.has_ended = True
                return
            self._taken.append(token)
            self._history.append(token.id)
            self._stop_rule.append(token.id)
        self.has_ended = self._stop_rule.ending is not None


def advance(rows: Sequence[Continuation], logits: torch.Tensor) -> list[int]:
    """Appends one token to each row, and returns these tokens. `logits` has the shape (rows, vocabulary).

    A row whose logits are not finite ends, and its `result` raises an EngineError.
    """
    chosen = choose([row._history.step() for row in rows], logits)
    tokens: list[int] = chosen.tolist()
    for row, token, logprob in zip(rows, tokens, _logprobs(logits, chosen), strict=True):
        row._take([_Token(token, logprob)])
    return tokens


def _logprobs(logits: torch.Tensor, tokens: torch.Tensor) -> list[float]:
    size = block_rows(logits)
    blocks = zip(torch.split(logits, size), torch.split(tokens[:, None], size), strict=True)
    values: list[float] = torch.cat([rows.float().log_softmax(1).gather(1, ids)[:, 0] for rows, ids in blocks]).tolist()
    return values
