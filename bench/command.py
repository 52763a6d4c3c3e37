"""Times the whole `muster run --local` beside the whole `lm_eval` command, in float32 on this machine's CPU.

muster's first run starts with an empty cache directory, and its later runs keep it. No run reuses an answer.
lm_eval first evaluates one document untimed, so that neither program waits for the disk or for Python's compiler.
Exits with 1 if the scores differ.
"""

import argparse
import json
import math
import os
import statistics
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from bench.contenders.cases import DEPS, ROOT, SMOL
from bench.engine import cpu_name, names_from, positive
from tests.support.programs import WITH_LM_EVAL


@dataclass(frozen=True)
class Case:
    title: str
    task: str
    items: int
    batch_size: int  # lm-eval's.
    flags: tuple[str, ...] = ()


CASES = {
    "scoring": Case("Multiple choice", "arc_easy", 100, 16),
    "chat": Case("Chat", "gsm8k", 80, 40, ("--apply_chat_template", "--gen_kwargs=max_gen_toks=160")),
}


@dataclass(frozen=True)
class Run:
    seconds: float
    scores: dict[str, float]
    responses: dict[int, list[Any]]  # By document: a text, or a log-likelihood and a flag, for each request.


@dataclass(frozen=True)
class Comparison:
    lm_eval: Run
    first: Run
    later: list[Run]

    @property
    def later_seconds(self) -> float:
        return statistics.median(run.seconds for run in self.later)


class Commands:
    """Both programs get the same flags. They start in the data directory, where lm-eval finds its data sets."""

    def __init__(self, arguments: argparse.Namespace, scratch: Path) -> None:
        model = os.path.abspath(arguments.model) if os.path.isdir(arguments.model) else arguments.model
        self._data, self._scratch = arguments.data_dir.resolve(), scratch
        self._muster = [str(arguments.bin.resolve() / "muster"), "run", "--local", "--no_keep"]
        self._lm_eval = [str(DEPS / "transformers/bin/lm_eval"), "--model=hf"]
        self._flags = [f"--model_args=pretrained={model},dtype=float32", "--device=cpu", "--num_fewshot=0"]
        self._environment = {name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"}
        self._environment |= WITH_LM_EVAL | {
            "HF_HOME": os.environ.get("HF_HOME", str(Path.home() / ".cache/huggingface")),
            "HF_DATASETS_OFFLINE": "1",
            "HF_DATASETS_CACHE": str(scratch / "datasets"),
            "MUSTER_DATA_DIR": str(self._data),
            "XDG_STATE_HOME": str(scratch / "state"),
        }

    def muster(self, case: Case) -> Run:
        return self._run(self._muster, case, case.items)

    def lm_eval(self, case: Case, items: int) -> Run:
        return self._run([*self._lm_eval, f"--batch_size={case.batch_size}"], case, items)

    def _run(self, program: list[str], case: Case, items: int) -> Run:
        output = Path(tempfile.mkdtemp(dir=self._scratch))
        command = [*program, *self._flags, f"--tasks={case.task}", f"--limit={items}", *case.flags]
        command += [f"--output_path={output}", "--log_samples"]
        environment = self._environment | {"XDG_CACHE_HOME": str(self._scratch / case.task)}
        start = time.perf_counter()
        done = subprocess.run(command, cwd=self._data, env=environment, capture_output=True, text=True, check=False)
        seconds = time.perf_counter() - start
        if done.returncode != 0:
            sys.exit(f"{program[0]} exited with {done.returncode}:\n{done.stderr[-2000:]}")
        row = json.loads(next(output.glob("*/results_*")).read_bytes())["results"][case.task]
        samples = map(json.loads, next(output.glob("*/samples_*")).read_bytes().splitlines())
        return Run(
            seconds,
            {name: value for name, value in row.items() if "," in name and "_stderr," not in name},
            {sample["doc_id"]: [response[0] for response in sample["resps"]] for sample in samples},
        )


def describe_agreement(ours: Run, theirs: Run) -> str:
    pairs = [pair for doc, own in theirs.responses.items() for pair in zip(ours.responses[doc], own, strict=True)]
    if isinstance(pairs[0][0], str):
        return f"{sum(a == b for a, b in pairs)} of {len(pairs)} texts are the same"
    return f"log-likelihoods differ by at most {max(abs(float(a[0]) - float(b[0])) for a, b in pairs):.1e}"


def report(comparison: Comparison) -> bool:
    """Returns whether every run has lm-eval's scores."""
    theirs, runs = comparison.lm_eval, [comparison.first, *comparison.later]
    print(f"  {'lm_eval':20}{theirs.seconds:6.1f} s")
    for name, seconds in (("first run", comparison.first.seconds), ("later runs", comparison.later_seconds)):
        print(f"  {'muster, ' + name:20}{seconds:6.1f} s  {theirs.seconds / seconds:.1f} times as fast")
    print(f"  later runs: {', '.join(f'{run.seconds:.1f} s' for run in comparison.later)}")
    print(f"  {describe_agreement(comparison.first, theirs)}")
    agree = bool(theirs.scores)
    for name, value in theirs.scores.items():
        values = sorted({run.scores.get(name, math.nan) for run in runs})
        is_same = all(math.isclose(own, value) for own in values)
        print(f"  {name}: {value:.4f} " + ("in both" if is_same else f"in lm_eval, but {values} in muster: FAILED"))
        agree &= is_same
    return agree


def plot(comparisons: dict[str, Comparison], model: str, path: Path) -> None:
    from matplotlib import pyplot

    figure, axes = pyplot.subplots(figsize=(6, 2.9), layout="constrained")
    times = {
        "lm_eval": ([one.lm_eval.seconds for one in comparisons.values()], -0.19, "darkgray"),
        "muster run --local": ([one.later_seconds for one in comparisons.values()], 0.19, "tab:blue"),
    }
    for label, (seconds, shift, color) in times.items():
        bars = axes.barh([row + shift for row in range(len(seconds))], seconds, 0.36, color=color, label=label)
        axes.bar_label(bars, fmt="%.0f s", padding=3)
    cases = [CASES[name] for name in comparisons]
    axes.set_yticks(range(len(cases)), [f"{case.title}\n{case.task}, {case.items} items" for case in cases])
    axes.set_title(f"{Path(model).name} on {len(os.sched_getaffinity(0))} CPU cores", fontsize="medium")
    axes.set_xlabel("Seconds for the whole command")
    axes.invert_yaxis()
    axes.margins(x=0.1)
    axes.spines[["top", "right"]].set_visible(False)
    figure.legend(frameon=False, loc="outside lower center", ncols=2)
    figure.savefig(path, dpi=110, metadata={"Software": None})


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("bin", type=Path, help="Directory of muster and muster-engine")
    add("--cases", type=names_from(CASES), default=list(CASES), help=f"{','.join(CASES)} [all]")
    add("--model", default=str(ROOT / "build/models" / SMOL), help=f"A directory or a name on the Hub [{SMOL}]")
    add("--data_dir", type=Path, default=DEPS / "datasets", help="The data sets [the tests' copy, whose rows are real]")
    add("--times", type=positive, default=1, help="Later runs of muster; their median counts [1]")
    add("--plot", type=Path, metavar="FILE", help="Draw lm_eval's times beside those of muster's later runs")
    return parser.parse_args()


def main() -> int:
    arguments = parse_arguments()
    print(f"{cpu_name()}, {len(os.sched_getaffinity(0))} cores, load average {os.getloadavg()[0]:.1f}")
    comparisons, passed = {}, True
    with tempfile.TemporaryDirectory(prefix="muster-bench-") as scratch:
        commands = Commands(arguments, Path(scratch))
        commands.lm_eval(CASES[arguments.cases[0]], 1)
        for name in arguments.cases:
            case = CASES[name]
            print(f"{name}: {case.items} items of 0-shot {case.task}, lm_eval's batch {case.batch_size}", flush=True)
            first, theirs = commands.muster(case), commands.lm_eval(case, case.items)
            comparisons[name] = Comparison(theirs, first, [commands.muster(case) for _ in range(arguments.times)])
            passed &= report(comparisons[name])
    if arguments.plot:
        plot(comparisons, arguments.model, arguments.plot)
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
