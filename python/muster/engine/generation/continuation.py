"""The tokens that follow one prompt of the pool. The caller runs the model and supplies the logits."""

import math
from collections.abc import Sequence
from typing import Any, NamedTuple

import torch

from muster.engine.base.errors import NOT_FINITE, Code, EngineError
from muster.engine.base.requests import Decoding, PoolGeneration
from muster.engine.base.transfers import Download, to_device
from muster.engine.generation.draft_check import DraftCheck
from muster.engine.generation.sampling import UNDECIDED, History, block_rows, choose
from muster.engine.generation.slack import relative_slacks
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
        self._logprobs: list[float] = []
        self._is_greedy = True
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
        logprobs = tuple(self._logprobs)
        return PoolGeneration(
            text=text,
            tokens=len(self.tokens),
            token_ids=tuple(self.tokens),
            loglikelihood=math.fsum(logprobs),
            draft=self._accepted,
            is_greedy=self._is_greedy,
            logprobs=logprobs,
            ending=self._stop_rule.ending,
            text_offset=text_offset,
            answer_offset=answer_offset,
            repairable=tuple(self._repairs),
        )

    def _new_history(self) -> History:
        known = (token for token in self.prompt.tokens if token < self._vocabulary)  # An image token may lie beyond.
        return History(self.prompt.decoding or Decoding(), known, self.prompt.prefix)

    def _start_draft(self, first: int) -> None:
        """Skips the drafts that can be refuted without the model. After the last one, starts the repair."""
        for index, draft in enumerate(self.prompt.drafts[first:], first):
            is_known = draft and min(draft) >= 0 and max(draft) < self._vocabulary
            if is_known and (ended := self._stop_rule.ended_by(draft)):
                self.draft, self._draft_index, self._rule_after_draft = draft, index, ended
                self._verdict: DraftCheck = DraftCheck(self.prompt.check, len(draft))
                self._draft_history = self._new_history()
                self._checked: list[_Token] = []
                return
        for token in next(iter(self._repairs.values()), []):
            self._is_greedy &= token.is_best
            self._append(token.id, token.logprob)

    def _check_block(self, logits: torch.Tensor) -> None:
        done = len(self._checked)
        tokens, steps = self.prompt.drafts[self._draft_index][done : done + len(logits)], []
        for token in tokens:
            steps.append(self._draft_history.step())
            self._draft_history.append(token)
        pairs = torch.stack([to_device(tokens, logits.device), choose(steps, logits)], 1)
        _, best, logprobs, best_logprobs = _with_logprobs(logits, pairs).wait()
        # A draft can cause an overflow that the model's own text would not, so it is only refuted.
        slacks = [0.0 if math.isfinite(logprob) else math.inf for logprob in logprobs]
        if rows := [row for row, token in enumerate(tokens) if token != best[row] and not slacks[row]]:
            found = relative_slacks(
                [steps[row] for row in rows],
                logits.index_select(0, to_device(rows, logits.device)),
                [tokens[row] for row in rows],
                self._tolerance,
                self.prompt.check.refute,
            )
            for row, slack in zip(rows, found, strict=True):
                slacks[row] = slack
        for row, token in enumerate(tokens):
            self._checked.append(_Token(token, logprobs[row], not slacks[row]))
            self._verdict.add(slacks[row])
            if self._verdict.is_refuted:
                return
            if self._verdict.kept == done + row:
                # A decode step rounds differently, and could choose the rejected token again.
                self._replacement = _Token(int(best[row]), best_logprobs[row])

    def _finish_draft(self) -> None:
        self.draft = None
        if not self._verdict.is_refuted and not self._verdict.needs_repair:
            self._accepted, self._stop_rule, self.has_ended = self._draft_index, self._rule_after_draft, True
            self.tokens += [token.id for token in self._checked]
            self._logprobs += [token.logprob for token in self._checked]
            self._is_greedy = all(token.is_best for token in self._checked)
            return
        if not self._verdict.is_refuted:
            self._repairs[self._draft_index] = [*self._checked[: self._verdict.kept], self._replacement]
        self._start_draft(self._draft_index + 1)

    def _append(self, token: int, logprob: float) -> None:
        self.tokens.append(token)
        if not math.isfinite(logprob):
            self.has_ended = True
            return
        self._logprobs.append(logprob)
        self._history.append(token)
        self._stop_rule.append(token)
        self.has_ended = self._stop_rule.ending is not None


class NextTokens:
    """Chooses one token for each row. `logits` has the shape (rows, vocabulary), and is not needed afterwards.

    `on_device` can go into the next forward pass at once. Call `append` before the rows are used again.
    """

    def __init__(self, rows: Sequence[Continuation], logits: torch.Tensor) -> None:
        self._rows = rows
        chosen = choose([row._history for row in rows], logits)
        self.on_device = chosen.clamp(min=0)
        self._download = _with_logprobs(logits, chosen[:, None])

    def append(self) -> list[int]:
        """Waits for the tokens. A row whose logits are not finite ends, and its `result` raises an EngineError.

        An UNDECIDED row gets no token, and its place in `on_device` is wrong. Its later choices are never undecided.
        """
        ids, logprobs = self._download.wait()
        tokens = list(map(int, ids))
        for row, token, logprob in zip(self._rows, tokens, logprobs, strict=True):
            if token == UNDECIDED:
                row._history.may_wait = True
            else:
                row._append(token, logprob)
        return tokens


def advance(rows: Sequence[Continuation], logits: torch.Tensor) -> list[int]:
    """Appends one token to each row, and returns these tokens."""
    tokens = NextTokens(rows, logits).append()
    if undecided := [row for row, token in enumerate(tokens) if token == UNDECIDED]:
        again = advance([rows[row] for row in undecided], logits[to_device(undecided, logits.device)])
        for row, token in zip(undecided, again, strict=True):
            tokens[row] = token
    return tokens


def _with_logprobs(logits: torch.Tensor, tokens: torch.Tensor) -> Download:
    """The columns of `tokens` and then their log-probabilities, as floats in a single copy."""
    size = block_rows(logits)
    blocks = zip(torch.split(logits, size), torch.split(tokens.clamp(min=0), size), strict=True)
    logprobs = torch.cat([rows.float().log_softmax(1).gather(1, ids) for rows, ids in blocks])
    return Download(torch.cat([tokens.T.double(), logprobs.T.double()]))
