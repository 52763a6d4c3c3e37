"""The host's work in a step of 256 texts with a vocabulary of 152,000, for the two Python engines.

It runs on a CPU, with a GPU's block sizes. The time omits the model and the tensor operations, but not the Python
code between them. The steps run twice: with these operations, and with their recorded results. Only the first run
suffers from the CPU's kernels evicting its caches.

Every step waits once to read its tokens, which vLLM does only after it has queued the next step.

Each text has a prompt of 150 tokens and 500 generated ones, and the stop strings of gsm8k.
"""

import argparse
import ctypes
import itertools
import statistics
import tempfile
from dataclasses import replace
from pathlib import Path
from typing import Any

import torch
import transformers

from muster.engine.base.options import Options
from muster.engine.base.requests import Decoding, Generate
from muster.engine.engine import Engine
from muster.engine.generation.pieces import pieces_of
from tests.support.programs import ROOT, SMOL
from tests.support.step_meter import Cost, Meter, transformers_steps, vllm_steps

TEXTS, VOCABULARY = 256, 152_000
PROMPT_TOKENS, EARLIER_TOKENS = 150, 500
RIVALS = 40  # The tokens that are likely at each step. They come from this project's documentation.
STOPS = ("Question:", "</s>", "<|im_end|>")
SETTINGS = {
    "greedy": Decoding(),
    "top-p": Decoding(temperature=0.6, top_p=0.95),
    "top-k, top-p, thinking": Decoding(temperature=0.6, top_k=20, top_p=0.95, think_end="</think>"),
    "top-k, top-p, penalty": Decoding(temperature=0.7, top_k=20, top_p=0.8, presence_penalty=1.5),
}
ENGINES = {"vllm": vllm_steps, "transformers": transformers_steps}
M_TRIM_THRESHOLD, M_MMAP_MAX = -1, -4


def small_engine(folder: Path, tokenizer: Any) -> Engine:
    sizes = {"hidden_size": 8, "intermediate_size": 8, "num_hidden_layers": 1, "num_attention_heads": 1}
    model: Any = transformers.AutoModelForCausalLM
    model.from_config(transformers.AutoConfig.for_model("llama", vocab_size=VOCABULARY, **sizes)).save_pretrained(
        folder
    )
    tokenizer.save_pretrained(folder)
    return Engine(Options(folder, device="cpu"))


def milliseconds(costs: list[Cost]) -> str:
    times = [1e3 * cost.seconds for cost in costs]
    return f"{statistics.median(times):.1f} ms ({min(times):.1f} to {max(times):.1f})"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--steps", type=int, default=5, help="Steps to measure for each row")
    parser.add_argument("--engine", choices=ENGINES, help="Measure only this engine")
    arguments = parser.parse_args()
    # Like a GPU's allocator, malloc must keep freed tensors. Returning them to the kernel would count as Python.
    ctypes.CDLL(None).mallopt(M_MMAP_MAX, 0)
    ctypes.CDLL(None).mallopt(M_TRIM_THRESHOLD, -1)
    torch.manual_seed(0)
    tokenizer = transformers.AutoTokenizer.from_pretrained(SMOL)
    pages = "".join(page.read_text() for page in sorted(Path(ROOT, "docs").rglob("*.md")))
    corpus = [token for token in tokenizer.encode(pages, verbose=False) if token not in tokenizer.added_tokens_decoder]
    words, values = torch.tensor(corpus), torch.empty(TEXTS, VOCABULARY)
    unlikely = torch.randn(VOCABULARY)

    def logits() -> torch.Tensor:
        rivals = words[torch.randint(len(words), (TEXTS, RIVALS))]
        return values.copy_(unlikely).scatter_(1, rivals, 30 + 2 * torch.randn(TEXTS, RIVALS))

    context, prefix = tokenizer.decode(corpus[:PROMPT_TOKENS]), tuple(corpus[PROMPT_TOKENS:][:EARLIER_TOKENS])
    with tempfile.TemporaryDirectory() as folder:
        engine = small_engine(Path(folder), tokenizer)
    pieces = pieces_of(engine.description.tokenizer)
    for token in words[torch.randint(len(words), (TEXTS * EARLIER_TOKENS,))].tolist():
        pieces[token]  # The engine has seen the earlier tokens of its texts.
    known = dict(pieces)
    print("| Engine | Settings | Python alone | Between CPU kernels | Tensor operations | Waits |")
    print("| --- " * 6 + "|")
    for (name, measure), (label, decoding) in itertools.product(ENGINES.items(), SETTINGS.items()):
        if arguments.engine not in (None, name):
            continue
        seeded = (replace(decoding, noise_seed=seed) for seed in range(TEXTS))
        requests = [Generate(context, STOPS, 1024, one, prefix=prefix) for one in seeded]
        meter, runs = Meter(), []
        for _ in range(2):
            pieces.clear()
            pieces.update(known)
            runs.append(measure(engine, requests, logits, arguments.steps, meter))
            meter.replay()
        operations, waits = max(cost.operations for cost in runs[0]), max(cost.waits for cost in runs[0])
        cells = (name, label, milliseconds(runs[1]), milliseconds(runs[0]), operations, waits)
        print("|", " | ".join(map(str, cells)), "|", flush=True)


if __name__ == "__main__":
    main()
