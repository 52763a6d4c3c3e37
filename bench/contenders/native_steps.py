"""Times a C++ engine's generation steps through the engine protocol, with the prompts already in its cache."""

import socket
import string
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import BinaryIO

from bench.contenders.engines import receive, send


class Steps:
    def __init__(self, connection: socket.socket, stream: BinaryIO, end_token: int) -> None:
        self.connection, self.stream = connection, stream
        self.suppressed = {end_token}
        self.computed_tokens = 0

    def generate(self, prompts: list[str], tokens: int) -> int:
        """Returns how many tokens the engine computed. No text starts like an earlier one, so none is cached."""
        request = {"kind": "generate", "until": [], "max_gen_toks": tokens, "suppressed_tokens": list(self.suppressed)}
        items = [{"id": at, "requests": [{**request, "context": prompt}]} for at, prompt in enumerate(prompts)]
        send(self.connection, type="score", items=items)
        answers = [receive(self.stream) for _ in items]
        self.suppressed |= {answer["results"][0]["token_ids"][0] for answer in answers}
        before, self.computed_tokens = self.computed_tokens, int(answers[-1]["computed_tokens"])
        return self.computed_tokens - before

    def seconds_per_step(self, prompts: list[str], steps: int) -> float:
        start = time.perf_counter()
        computed = self.generate(prompts, steps)
        seconds = time.perf_counter() - start
        if computed != steps * len(prompts):
            sys.exit(f"the engine computed {computed} tokens in {steps} steps of {len(prompts)} texts")
        return seconds / steps


def distinct_prompts(texts: int, tokens: int) -> list[str]:
    """Each has so many of SmolLM2's tokens, and no two share a prefix."""
    starts = string.ascii_letters + string.digits + string.punctuation
    return [starts[text] + " a" * (tokens - 1) for text in range(texts)]


@contextmanager
def native_steps(bin_directory: Path, model: Path, threads: int, end_token: int) -> Iterator[Steps]:
    ours, theirs = socket.socketpair()
    command = [str(bin_directory / "muster-engine"), "serve", "--fd", str(theirs.fileno())]
    command += ["--engine", "native" if model.is_dir() else "llama"]
    process = subprocess.Popen(command, pass_fds=[theirs.fileno()])
    theirs.close()
    with process, ours, ours.makefile("rb") as stream:
        send(ours, type="load", id=0, model=str(model), device="cpu", threads=threads)
        receive(stream)
        yield Steps(ours, stream, end_token)
