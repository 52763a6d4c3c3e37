"""The counts that `muster serve` prints at its end."""

from collections import Counter
from dataclasses import dataclass, field

from muster.serve.replies import Choice


@dataclass
class Summary:
    """Of one model's delivered replies."""

    replies: int = 0
    sampled: int = 0
    reused: int = 0
    cut: int = 0
    malformed: int = 0
    fewest_votes: int | None = None
    rare: Counter[str] = field(default_factory=Counter)  # These are shown only if they occur.

    def add(self, choice: Choice, is_sampled: bool) -> None:
        parsed, votes = choice.parsed, min(answer["votes"] for answer in choice.answers)
        self.replies += 1
        self.sampled += is_sampled
        self.reused += all(answer["reused"] for answer in choice.answers)
        self.cut += parsed.is_cut
        self.malformed += parsed.is_malformed
        self.fewest_votes = votes if self.fewest_votes is None else min(votes, self.fewest_votes)
        self.rare["with only thinking"] += parsed.has_only_thinking
        self.rare["with an argument of the wrong type"] += parsed.is_mistyped
        self.rare["retried for the required format"] += choice.retries > 0
        self.rare["not in the required format"] += bool(parsed.misfit)

    def __str__(self) -> str:
        if not self.replies:
            return "no replies"
        rare = "".join(f", {count} {what}" for what, count in self.rare.items() if count)
        return (
            f"{counted(self.replies, 'reply', 'replies')}, {self.reused} reused, {self.cut} cut at the token limit, "
            f"{self.malformed} with a malformed call{rare}; fewest votes: {self.fewest_votes}"
        )


def counted(count: int, one: str, many: str) -> str:
    return f"{count} {one if count == 1 else many}"
