"""Compares the CPU time to check a generation with that to generate it, on 5-shot gsm8k prompts."""

import argparse
import time
from dataclasses import replace
from pathlib import Path

ROOT = Path(__file__).parents[1]

from muster.engine import environment

environment.prepare()

import pyarrow.parquet

from muster.engine.base.options import Options
from muster.engine.base.requests import Decoding, Generate, PoolGeneration
from muster.engine.engine import Engine

SHOTS = 5


def prompts(count: int) -> list[str]:
    path = ROOT / "build/deps/datasets/openai/gsm8k/main/test-00000-of-00001.parquet"
    rows = pyarrow.parquet.read_table(path).to_pylist()
    groups = (rows[begin : begin + SHOTS + 1] for begin in range(0, count * (SHOTS + 1), SHOTS + 1))
    return [
        "".join(f"Question: {row['question']}\nAnswer: {row['answer']}\n\n" for row in examples)
        + f"Question: {last['question']}\nAnswer:"
        for *examples, last in groups
    ]


def timed(engine: Engine, request: Generate) -> tuple[PoolGeneration, float]:
    began = time.process_time()
    (answer,) = engine.compute(engine.tasks(request)).values()
    assert isinstance(answer, PoolGeneration)
    return answer, time.process_time() - began


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--model", type=Path, default=ROOT / "build/models/SmolLM2-135M-Instruct")
    parser.add_argument("--items", type=int, default=4)
    parser.add_argument("--threads", type=int, default=1)
    arguments = parser.parse_args()
    engine = Engine(Options(arguments.model, threads=arguments.threads))
    engine.tolerance()
    generating = checking = 0.0
    for prompt in prompts(arguments.items):
        request = Generate(prompt, ("Question:",), 256, Decoding())
        first, generation_s = timed(engine, request)
        second, check_s = timed(engine, replace(request, drafts=(first.token_ids,)))
        print(
            f"{len(engine.tasks(request)[0].tokens)} + {first.tokens} tokens: generation {generation_s:.2f} s, "
            f"check {check_s:.2f} s, {'accepted' if second.draft == 0 else 'REJECTED'}, "
            f"log-likelihoods differ by {abs(first.loglikelihood - second.loglikelihood):.1e}"
        )
        generating += generation_s
        checking += check_s
    print(f"two votes cost {1 + checking / generating:.2f} generations")


if __name__ == "__main__":
    main()
