"""The counts that `muster serve` prints at its end."""

from dataclasses import dataclass

from muster.api.program import Event


@dataclass
class Summary:
    """Of one model's delivered replies."""

    replies: int = 0
    reused: int = 0
    cut: int = 0
    malformed: int = 0
    fewest_votes: int | None = None

    def add(self, answer: Event, is_malformed: bool) -> None:
        self.replies += 1
        self.reused += answer["reused"]
        self.cut += answer["responses"][0]["ending"] == "limit"
        self.malformed += is_malformed
        self.fewest_votes = min(answer["votes"], answer["votes"] if self.fewest_votes is None else self.fewest_votes)

    def __str__(self) -> str:
        if not self.replies:
            return "no replies"
        return (
            f"{counted(self.replies, 'reply', 'replies')}, {self.reused} reused, {self.cut} cut at the token limit, "
            f"{self.malformed} with a malformed call; fewest votes: {self.fewest_votes}"
        )


def counted(count: int, one: str, many: str) -> str:
    return f"{count} {one if count == 1 else many}"
