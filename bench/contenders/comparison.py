"""Runs the contenders on one case, and compares their answers and times."""

from collections.abc import Collection
from functools import cached_property
from typing import TYPE_CHECKING

from bench.contenders import engines, limit, llama_cpp
from bench.contenders.cases import CHOICES, PYTHIA, SMOL, Case, Outcome, Work

if TYPE_CHECKING:
    from bench.contenders.lm_eval_backend import LmEval

# In nats per (1 + tokens): the float32 tolerances of docs/reference/performance.md.
TOLERANCES = {PYTHIA: 2e-3, SMOL: 1e-4}
NEAR_TIE = 1e-3  # In logits.


def show(line: str) -> None:
    print(line, flush=True)


class Comparison:
    def __init__(self, case: Case, work: Work) -> None:
        self.case, self.work = case, work
        self.outcomes: dict[str, Outcome] = {}
        self.passed = True
        self.rate = 0.0  # Of matrix products, around the native engine's fastest run.

    @cached_property
    def lm_eval(self) -> "LmEval":
        from bench.contenders.lm_eval_backend import LmEval  # The import takes seconds.

        return LmEval(self.work)

    @cached_property
    def sequences(self) -> list[limit.Sequence]:
        return limit.token_sequences(self.work, self.first_texts())

    def first_texts(self) -> tuple[str, ...]:
        return next((outcome.texts for outcome in self.outcomes.values()), ())

    def record(self, name: str, outcome: Outcome) -> None:
        """Keeps each contender's fastest run."""
        show(f"  {name:14}{outcome.seconds:8.2f} s  {outcome.note}")
        self.outcomes[name] = min(self.outcomes.get(name, outcome), outcome, key=lambda one: one.seconds)

    def run_native(self) -> None:
        """The host's speed varies, so the limit is measured just before and after."""
        before = limit.matrix_product_rate()
        outcome = engines.time_native(self.work)
        self.record("native", outcome)
        if self.outcomes["native"] is outcome:
            self.rate = (before + limit.matrix_product_rate()) / 2

    def run(self, contenders: Collection[str], batch_sizes: list[int], every_batch_size: bool) -> None:
        (self.work.model / "model.safetensors").read_bytes()  # So that the first contender does not wait for the disk.
        if "native" in contenders:
            self.run_native()
        if "pool" in contenders:
            self.record("pool", engines.time_pool(self.work))
        if "llama.cpp" in contenders and self.case.with_llama_cpp:
            self.record("llama.cpp", llama_cpp.time_llama_cpp(self.work))
        if "transformers" in contenders:
            self.record("transformers", engines.time_transformers(self.work))
        if "lm-eval" in contenders:
            if len(batch_sizes) > 1 and not every_batch_size:
                best, search = self.lm_eval.best_batch_size(batch_sizes, self.first_texts())
                show(f"  lm-eval's batch size, {search}")
                batch_sizes = [best]
            for size in batch_sizes:
                self.record("lm-eval", self.lm_eval.run(size))

    def judge(self, line: str, holds: bool) -> None:
        show(f"  {line}" if holds else f"  {line}: FAILED")
        self.passed &= holds

    def check_answers(self) -> None:
        answered = [(name, outcome) for name, outcome in self.outcomes.items() if outcome.scores or outcome.texts]
        if not answered:
            return
        (first_name, first), *others = answered
        for name, outcome in others:
            label = f"{name} against {first_name}"
            if (first_name, name) == ("native", "pool"):
                same = (outcome.scores, outcome.texts) == (first.scores, first.texts)
                self.judge(f"{label}: {'identical' if same else 'different'} answers", same)
            elif self.work.generates:
                self.compare_texts(label, first, outcome)
            else:
                self.compare_scores(label, first, outcome)
        if "llama.cpp" in self.outcomes:
            show(f"  {first_name}: {self.accuracy_per_token(first):.0%} right by llama.cpp's rule (mean per token)")

    def compare_scores(self, label: str, one: Outcome, other: Outcome) -> None:
        rows = zip(one.scores, other.scores, self.sequences, strict=True)
        differences = [abs(a - b) / (1 + sequence.scored) for a, b, sequence in rows]
        within = all(difference <= TOLERANCES[self.case.model] for difference in differences)
        self.judge(f"{label}: largest difference {max(differences):.1e} per (1 + tokens)", within)

    def compare_texts(self, label: str, one: Outcome, other: Outcome) -> None:
        rows = enumerate(zip(self.work.items, one.texts, other.texts, strict=True))
        different = [(number, item.context, a, b) for number, (item, a, b) in rows if a != b]
        show(f"  {label}: {len(one.texts) - len(different)} of {len(one.texts)} texts are the same")
        for number, context, a, b in different:
            gap = self.lm_eval.gap_at_first_difference(context, a, b)
            verdict = "a near-tie" if gap <= NEAR_TIE else "not a near-tie"
            self.judge(f"  item {number} differs at a gap of {gap:.1e} logits, {verdict}", gap <= NEAR_TIE)

    def accuracy_per_token(self, outcome: Outcome) -> float:
        means = [score / sequence.scored for score, sequence in zip(outcome.scores, self.sequences, strict=True)]
        choices = (means[at : at + CHOICES] for at in range(0, len(means), CHOICES))
        right = [values[item.gold] == max(values) for values, item in zip(choices, self.work.items, strict=True)]
        return sum(right) / len(right)

    def show_speeds(self) -> None:
        if not self.outcomes:
            return
        rate = self.rate or limit.matrix_product_rate()
        operations = limit.necessary_operations(self.work, self.sequences)
        show(f"  {'limit':14}{operations / rate:8.2f} s  {operations / 1e9:.1f} GFLOP at {rate / 1e9:.0f} GFLOP/s")
        seconds = {name: outcome.seconds for name, outcome in self.outcomes.items()} | {"the limit": operations / rate}
        for name, other in (
            ("native", "lm-eval"),
            ("native", "the limit"),
            ("native", "llama.cpp"),
            ("transformers", "lm-eval"),
        ):
            if name in seconds and other in seconds:
                show(f"  {name} has {seconds[other] / seconds[name]:.2f} times the speed of {other}")
        if "pool" in seconds and "native" in seconds:
            show(f"  pool takes {seconds['pool'] / seconds['native']:.2f} times as long as native")
