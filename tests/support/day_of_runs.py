"""A researcher's day: eleven commands on twelve tasks and fourteen tiny models, with different limits and settings."""

from pathlib import Path

from .byte_model import write_byte_model

MODELS = ["models/small", "models/medium", "models/large"]
QUANTIZED = ["q/model-f32", "q/model-Q8_0", "q/model-Q4_K_M"]
TRAININGS = {name: [f"{name}/checkpoint-{step}" for step in (0, 8, 16, 24)] for name in ("runA", "runB")}
SUITE = ["arithmetic_easy", "commonsense", "physics", "pronouns", "last_word_prediction"]
MARKUP_NAME = "<b>50%_of|it"


def _write_tasks(folder: Path) -> None:
    for shift, task in enumerate([*SUITE, "mc", "choices", "topics"]):
        rows = [f"{n} plus {shift} is,{n + shift},{n + shift + 1},A" for n in range(12)]
        (folder / f"{task}.csv").write_text("\n".join(["question,A,B,answer", *rows, ""]))
    (folder / "questions.csv").write_text("question,answer\n" + "".join(f"Say {n}.,{n}\n" for n in range(4)))


def day_of_runs(folder: Path) -> list[list[str]]:
    """Writes the models and files, and returns the arguments of each `muster run`, which starts in `folder`."""
    for seed, model in enumerate([*MODELS, *QUANTIZED, *TRAININGS["runA"], *TRAININGS["runB"]]):
        (folder / model).parent.mkdir(exist_ok=True)
        write_byte_model(folder / model, 2048, seed=0 if model.endswith("checkpoint-0") else seed + 1)
    _write_tasks(folder)
    small, medium, _ = MODELS
    bundled = ["--num_fewshot", "0", "--limit", "2"]
    commands: list[tuple[list[str], str, list[str]]] = [
        ([small], "tinyMMLU,tinyHellaswag", bundled),
        ([small, medium], ",".join(f"{task}.csv" for task in SUITE), ["--name", "suite"]),
        ([small], "mc.csv", ["--limit", "6"]),
        ([small], "choices.csv,topics.csv", ["--name", MARKUP_NAME]),
        ([medium], "questions.csv", ["--gen_kwargs", "max_gen_toks=2"]),
        ([small], "questions.csv", ["--gen_kwargs", "max_gen_toks=3"]),
        ([small], "mc.csv", [*(f"--vary=num_fewshot={shots}" for shots in range(3)), "--name", "shots"]),
        (QUANTIZED, "kl_divergence", ["--limit", "3", "--name", "quantized"]),
        (TRAININGS["runA"], "mc.csv", ["--name", "lr3"]),
        (TRAININGS["runB"], "mc.csv", ["--name", "lr4"]),
        (MODELS, "mc.csv", ["--name", "sizes"]),
    ]
    return [["--llm_name", *(f"./{m}" for m in models), "--tasks", tasks, *flags] for models, tasks, flags in commands]
