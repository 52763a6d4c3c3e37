"""What the benchmark runs, and what a contender returns."""

import json
import random
import subprocess
from dataclasses import dataclass
from pathlib import Path

from bench.contenders.random_llama import Llama

ROOT = Path(__file__).resolve().parents[2]
DEPS = ROOT / "build/deps"
CHOICES = 4  # Requests per item, in both multiple-choice tasks.
FEW_SHOT_SEED = 1234
PYTHIA, SMOL = "pythia-14m", "SmolLM2-135M-Instruct"


@dataclass(frozen=True)
class Case:
    model: str
    task: str
    items: int
    shots: int = 0
    with_llama_cpp: bool = False


CASES = {
    "pythia-mmlu": Case(PYTHIA, "tinyMMLU", 100),
    "pythia-hellaswag": Case(PYTHIA, "tinyHellaswag", 200),
    "smol-mmlu": Case(SMOL, "tinyMMLU", 30),
    "smol-hellaswag": Case(SMOL, "tinyHellaswag", 100, with_llama_cpp=True),
    "smol-hellaswag-10": Case(SMOL, "tinyHellaswag", 8, shots=10),
    "smol-gsm8k": Case(SMOL, "gsm8k", 32),
    "smol-mmlu-100": Case(SMOL, "tinyMMLU", 100),
}


# The head is the embedding table, so a step reads every weight.
DEEP = Llama(1024, 4096, num_hidden_layers=24, num_attention_heads=16, num_key_value_heads=4, tie_word_embeddings=True)
# At the end of long-texts, its float32 cache is as large as its weights.
SHALLOW = Llama(1024, 4096, num_hidden_layers=6, num_attention_heads=8, num_key_value_heads=4, tie_word_embeddings=True)
# It has the KV cache of Qwen3 8B.
NARROW = Llama(1024, 256, 36, 8, 8, tie_word_embeddings=True, max_position_embeddings=40960)


@dataclass(frozen=True)
class StepCase:
    """Each round generates `steps` tokens for so many texts, each after `context` tokens."""

    texts: int
    context: int
    model: Llama = DEEP
    steps: int = 8
    rounds: int = 5

    def mean_length(self) -> int:
        return self.context + self.steps // 2


STEP_CASES = {
    "texts-1": StepCase(1, 32),
    "texts-4": StepCase(4, 32),
    "texts-16": StepCase(16, 32),
    "texts-64": StepCase(64, 32),
    "context-8192": StepCase(1, 8192),
    # In a second round, the cache would not have to grow.
    "long-texts": StepCase(8, 32, SHALLOW, steps=1536, rounds=1),
}
GENERATION_CASES = ("smol-generate", "gemma3-generate", "qwen3.5-generate")  # Of the transformers engine.
GGUF_CASES = ("gguf-hellaswag", "gguf-texts-1", "gguf-texts-16", "gguf-long-texts", "gguf-limit", "gguf-mmlu")
SLOW_CASES = ("context-8192", "smol-mmlu-100")  # Their peers need many minutes.
DEFAULT_CASES = [name for name in (*STEP_CASES, *GGUF_CASES, *GENERATION_CASES, *CASES) if name not in SLOW_CASES]


@dataclass(frozen=True)
class Item:
    """Without continuations, the item asks for generated text."""

    context: str
    continuations: tuple[str, ...] = ()
    gold: int = 0


@dataclass(frozen=True)
class Work:
    bin: Path
    model: Path
    threads: int
    items: list[Item]
    until: tuple[str, ...] = ()
    max_gen_toks: int = 0

    @property
    def generates(self) -> bool:
        return self.max_gen_toks > 0

    def pairs(self) -> list[tuple[str, str]]:
        return [(item.context, continuation) for item in self.items for continuation in item.continuations]

    def generation_settings(self) -> dict[str, object]:
        return {"until": list(self.until), "max_gen_toks": self.max_gen_toks}

    def cut(self, text: str) -> str:
        for stop in self.until:
            text = text.partition(stop)[0]
        return text


@dataclass(frozen=True)
class Outcome:
    """`scores` has one value per pair, and `texts` one per item, cut at the stop strings."""

    seconds: float
    note: str
    scores: tuple[float, ...] = ()
    texts: tuple[str, ...] = ()


def multiple_choice_items(bin_directory: Path, case: Case) -> list[Item]:
    """A task has 100 items. Further ones get a numbered context, so that no program can reuse an answer."""
    output = subprocess.run([bin_directory / "muster", "requests", case.task], capture_output=True, check=True).stdout
    lines = [json.loads(line) for line in output.splitlines()]
    rows = (DEPS / f"bundle/{case.task}.jsonl").read_bytes().splitlines()
    task = [
        Item(lines[at]["context"], tuple(line["continuation"] for line in lines[at : at + CHOICES]), row["gold"])
        for at, row in zip(range(0, len(lines), CHOICES), map(json.loads, rows), strict=True)
    ]
    chance = random.Random(FEW_SHOT_SEED)
    items = []
    for number in range(case.items):
        item = task[number % len(task)]
        examples = chance.sample([other for other in task if other is not item], case.shots)
        prefix = "".join(f"{other.context}{other.continuations[other.gold]}\n\n" for other in examples)
        prefix = prefix if number < len(task) else f"{number}. {prefix}"
        items.append(Item(prefix + item.context, item.continuations, item.gold))
    return items


def make_work(bin_directory: Path, models: Path, threads: int, case: Case) -> Work:
    model = (models / case.model).resolve()
    if case.task != "gsm8k":
        return Work(bin_directory, model, threads, multiple_choice_items(bin_directory, case))
    # The questions are gsm8k's. The five examples are the tests' invented ones, which are shorter than the real ones.
    flags = [f"--limit={case.items}", f"--data_dir={DEPS / 'datasets'}"]
    done = subprocess.run([bin_directory / "muster", "requests", case.task, *flags], capture_output=True, check=True)
    lines = [json.loads(line) for line in done.stdout.splitlines()]
    items = [Item(line["context"]) for line in lines]
    return Work(bin_directory, model, threads, items, tuple(lines[0]["until"]), lines[0]["max_gen_toks"])
