"""Lets engines that compute differently check each other's long texts, and those of two cheats.

The engines judge the drafts. Their log-probabilities are compared here, by the coordinator's rule and thresholds.

There are 20 sampled texts of 1,024 tokens, from SmolLM2-135M-Instruct in bfloat16. The native engine and transformers
with `sdpa` and `eager` attention each generate in batches, and the other two check each text alone. The results:

- Honest machines had 0 of 40 checks refuted, with 2 repairs. Log-probabilities differed by at most 0.40 of the limit.
- One that takes another allowed token whenever it can had 8 of 8 texts refuted by both checkers.
- One that guesses -0.5 per token was caught in 20 of 20 texts, at 4.4 times the limit or more.
- One that guesses the text's true median was caught in 20 of 20 texts, at 1.5 times the limit or more.
"""

import contextlib
import os
import random
import re
import socket
import statistics
import subprocess
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, NamedTuple, cast
from unittest import mock

from muster.engine import environment

environment.prepare()

import torch

from muster.engine.base.options import Options
from muster.engine.base.requests import Decoding, Generate, PoolGeneration, parse_protocol_request, to_protocol
from muster.engine.engine import Engine
from muster.engine.generation import continuation, sampling
from muster.engine.model.tokenizer import load_tokenizer
from tests.support.engine_loop import receive, send
from tests.support.programs import ENGINE

Fields = dict[str, Any]

HEADER = (Path(__file__).parents[1] / "src/wire/generation_limits.h").read_text()
LIMITS = {name: float(value) for name, value in re.findall(r"k(\w+) = ([\d.]+)", HEADER.split("struct TextCheck")[1])}
CHECK = {
    "block": int(LIMITS["BlockTokens"]),
    "base": LIMITS["BaseSlack"],
    "per_token": LIMITS["SlackPerToken"],
    "refute": LIMITS["RefutingSlack"],
}
# From the model cards of DeepSeek-R1 and Qwen3.5.
SETTINGS: list[Fields] = [
    {"temperature": 0.6, "top_p": 0.95},
    {"temperature": 1.0, "top_p": 0.95, "top_k": 20, "presence_penalty": 1.5},
]
QUESTIONS = [
    "Write a long story about a lighthouse keeper.",
    "Explain in detail how a compiler works.",
    "Prove step by step that there are infinitely many primes.",
    "Tell the history of Rome.",
    "Plan a journey of two weeks through Japan.",
    "Write an essay on why the seasons change.",
    "A train covers 150 km in 100 minutes. How long does it need for 400 km? Think step by step.",
]
GENERATORS = ["sdpa", "sdpa", "native", "native", "eager"]  # Of the texts in turn, so the batch sizes differ.
SWAPPER = "sdpa"  # It also generates a dishonest version of each of its texts.
SWAP_CANDIDATES = 20
GUESS = -0.5


class Machine(NamedTuple):
    tolerance: float
    answer: Callable[[list[Fields]], list[Fields]]


class Swapping(Decoding):
    """Marks the requests that are answered dishonestly."""


@contextlib.contextmanager
def native_machine(options: Options) -> Iterator[Machine]:
    ours, theirs = socket.socketpair()

    def call(**message: object) -> Fields:
        send(ours, message)
        while (reply := receive(ours))["type"] == "progress":
            pass
        if reply["type"] == "failed":
            raise RuntimeError(reply["message"])
        return dict(reply)

    def answer(batch: list[Fields]) -> list[Fields]:
        return list(call(type="score", items=[{"id": 1, "requests": batch}])["results"])

    with subprocess.Popen([ENGINE, "serve", "--fd", str(theirs.fileno())], pass_fds=[theirs.fileno()]), ours:
        theirs.close()
        ready = call(type="load", id=0, model=str(options.model), device="cpu", threads=1, dtype=options.dtype)
        yield Machine(ready["tolerance"], answer)


def transformers_machine(options: Options, attention: str, swaps: list[bool]) -> Machine:
    """For a request with the key `swap`, it takes another allowed token whenever it can, and notes that in `swaps`."""
    with mock.patch.dict(os.environ, MUSTER_ATTENTION=attention):
        engine = Engine(options)
    tolerance = engine.tolerance()

    def choose(steps: Sequence[sampling.Step], logits: torch.Tensor) -> torch.Tensor:
        tokens = sampling.choose(steps, logits)
        for row, (step, best) in enumerate(zip(steps, tokens.tolist(), strict=True)):
            if isinstance(step.decoding, Swapping):
                choice, leaders = step.reference(logits[row]), logits[row].topk(SWAP_CANDIDATES).indices.tolist()
                tokens[row] = next((one for one in leaders if one != best and choice.allows(one, tolerance)), best)
                swaps.append(int(tokens[row]) != best)
        return tokens

    def parse(fields: Fields) -> Generate:
        request = cast(Generate, parse_protocol_request(fields))
        return replace(request, decoding=Swapping(**vars(request.decoding))) if "swap" in fields else request

    def answer(batch: list[Fields]) -> list[Fields]:
        tasks = [task for fields in batch for task in engine.tasks(parse(fields))]
        with mock.patch.object(continuation, "choose", choose):
            outputs = engine.compute(tasks)
        return [cast(Fields, to_protocol(cast(PoolGeneration, outputs[task]))) for task in tasks]

    return Machine(tolerance, answer)


def requests(options: Options, texts: int, tokens: int) -> Iterator[Fields]:
    """The end token is suppressed, so that every text has the full length."""
    tokenizer = load_tokenizer(options)
    for index in range(texts):
        context = QUESTIONS[index % len(QUESTIONS)]
        if tokenizer.chat_template:
            messages = [{"role": "user", "content": context}]
            context = tokenizer.apply_chat_template(messages, tokenize=False, add_generation_prompt=True)
        yield {
            "kind": "generate",
            "context": context,
            "max_gen_toks": tokens,
            "do_sample": True,
            "noise_seed": index,
            "suppressed_tokens": [tokenizer.eos_token_id],
            "check": CHECK,
            **SETTINGS[index % len(SETTINGS)],
        }


def difference(ours: list[float], theirs: list[float], tolerance: float) -> float:
    """Between the log-probabilities of two votes, as a share of what the coordinator allows."""
    size, source = len(ours), random.Random(0)
    count = min(size, int(LIMITS["ComparedTokens"]))
    positions = [source.randrange(index * size // count, (index + 1) * size // count) for index in range(count)]
    per_token = max(LIMITS["DifferencePerToken"] * tolerance, LIMITS["MinNatsPerToken"])
    allowed = LIMITS["BaseDifference"] * tolerance + count * per_token
    singles = sum(abs(ours[at] - theirs[at]) for at in positions) / allowed
    return max(singles, abs(sum(ours) - sum(theirs)) / (tolerance * (1 + size)))


@dataclass
class Tally:
    tokens: int = 0
    repairs: int = 0
    refuted: int = 0
    swaps: list[bool] = field(default_factory=list)
    caught_swapper: list[bool] = field(default_factory=list)
    # Results of `difference`:
    honest: list[float] = field(default_factory=list)
    guessed: list[float] = field(default_factory=list)
    guessed_median: list[float] = field(default_factory=list)

    def check(self, request: Fields, texts: list[Fields], author: Machine, checker: Machine) -> None:
        """The last of `texts` is honest, and any other is swapped. After a repair, the machines change roles."""
        for _ in range(int(LIMITS["MaxRepairs"]) + 1):
            (vote,) = checker.answer([request | {"drafts": [text["token_ids"] for text in texts]}])
            *swapped, honest = range(len(texts))
            self.caught_swapper += [index not in (vote["draft"], *vote["repairable"]) for index in swapped]
            if vote["draft"] in swapped:
                texts = texts[honest:]
            elif honest in vote["repairable"]:
                self.repairs += 1
                texts, author, checker = [vote], checker, author
            elif vote["draft"] == honest:
                tolerance = min(author.tolerance, checker.tolerance)
                self.honest.append(difference(texts[honest]["logprobs"], vote["logprobs"], tolerance))
                return
            else:
                break
        self.refuted += 1

    def guess(self, logprobs: list[float], tolerance: float) -> None:
        self.guessed.append(difference(logprobs, [GUESS] * len(logprobs), tolerance))
        self.guessed_median.append(difference(logprobs, [statistics.median(logprobs)] * len(logprobs), tolerance))

    def report(self) -> bool:
        charged = self.refuted + sum(share > 1 for share in self.honest)
        print(
            f"honest: {self.tokens} tokens, {len(self.honest) + self.refuted} checks, {self.repairs} repairs, "
            f"{charged} would be charged; the largest difference is {max(self.honest, default=0):.2f} of the limit"
        )
        if self.swaps:
            print(
                f"swapping {statistics.fmean(self.swaps):.1%} of the tokens: refuted in {sum(self.caught_swapper)} "
                f"of {len(self.caught_swapper)} checks"
            )
        for name, shares in ((GUESS, self.guessed), ("the text's true median", self.guessed_median)):
            print(
                f"guessing {name}: caught in {sum(share > 1 for share in shares)} of {len(shares)} texts; "
                f"the smallest difference is {min(shares):.2f} of the limit",
                flush=True,
            )
        return not charged and all(self.caught_swapper) and min(self.guessed) > 1


def run(model: Path, dtype: str, texts: int, tokens: int, generators: list[str]) -> bool:
    """Whether no honest machine would be charged, and both cheats were caught in every text."""
    options, tally = Options(model, "cpu", dtype, threads=1), Tally()
    every = list(requests(options, texts, tokens))
    passed = False
    with native_machine(options) as native:
        machines = {name: transformers_machine(options, name, tally.swaps) for name in ("sdpa", "eager")}
        machines["native"] = native
        for name in generators:
            author = machines[name]
            own = [request for index, request in enumerate(every) if GENERATORS[index % len(GENERATORS)] == name]
            print(f"{name}: tolerance {author.tolerance:.2g}, generating {len(own)} texts", flush=True)
            answers = author.answer([request | {"swap": True} for request in own if name == SWAPPER] + own)
            for index, request in enumerate(own):
                versions = answers[index :: len(own)]
                tally.tokens += versions[-1]["tokens"]
                tally.guess(versions[-1]["logprobs"], author.tolerance)
                for checker in machines.values():
                    if checker is not author:
                        tally.check(request, versions, author, checker)
                print(f"totals after text {request['noise_seed']}:")
                passed = tally.report()
    return passed
