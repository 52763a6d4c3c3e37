"""Times the whole `muster run --local` beside the whole `lm_eval` command, and compares their scores.

On the CPU, lm-eval has `--model hf`, and the scores must be equal. With `--device cuda` it has `--model vllm`, and
both use the first visible card. 16-bit rounding and sampling then change single answers, so a sign test over the
documents must find no difference. Exits with 1 if the scores differ, or if muster did not use the expected engine.

In the case `labels`, muster builds the prompts of a plain `text,label` file and lm-eval those of a task file, so these
must be equal too. The same holds for `images`, in which lm-eval has `--model hf-multimodal`. That case also runs
`one_question`, in which no two questions share an image.

muster's first run starts with an empty cache directory, and its later runs keep it. No run reuses an answer.
lm_eval first evaluates one document untimed, so that neither program waits for a download, the disk or Python's
compiler. That also fills vLLM's cache of kernels, so muster's later runs are the fair comparison.
"""

import argparse
import collections
import functools
import json
import math
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from bench import command_images, command_labels
from bench.contenders.cases import DEPS, ROOT, SMOL
from bench.engine import cpu_name, names_from, positive

_MAX_SIGMAS = 3.3  # Equal programs exceed it in at most about one comparison of 1,000.
_OPTIONAL_ENGINES = ("MUSTER_TRANSFORMERS_ENGINE", "MUSTER_VLLM_ENGINE", "MUSTER_LLAMA_LIBRARY")


@dataclass(frozen=True)
class Case:
    title: str
    model: str
    task: str
    items: int
    batch_size: str  # lm-eval's.
    flags: tuple[str, ...] = ()
    engine: str = ""  # What muster's numeric class must contain.
    # Writes muster's benchmark file and lm-eval's task into a folder, and returns the former. Their prompts must match.
    write_task: Callable[[Path], Path] | None = None
    has_images: bool = False


_INSTRUCT, _BASE = str(ROOT / "build/models" / SMOL), str(DEPS / "bench-models/SmolLM2-135M")
_FOR_GPU = "Qwen/Qwen2.5-1.5B-Instruct"
_ALL_ARC_EASY, _ALL_GSM8K = 2376, 1319
_CHAT = ("--apply_chat_template", "--gen_kwargs=max_gen_toks=160")
_LABELS = ("--apply_chat_template", f"--gen_kwargs=max_gen_toks={command_labels.TOKEN_LIMIT}")
# For a setting that is not given, muster would take the model's and lm-eval would take vLLM's.
_SAMPLED = (
    "--apply_chat_template",
    "--gen_kwargs=max_gen_toks=1024,do_sample=True,temperature=0.6,top_k=20,top_p=0.95,repetition_penalty=1.0",
)


def _image_case(title: str, task: str, questions: int) -> Case:
    model, items = str(DEPS / "bench-models/SmolVLM-256M-Instruct"), command_images.IMAGES * questions
    flags = ("--apply_chat_template", f"--gen_kwargs=max_gen_toks={command_images.TOKEN_LIMIT}")
    write_task = functools.partial(command_images.write_task, questions=questions)
    return Case(title, model, task, items, "8", flags, write_task=write_task, has_images=True)


CASES = {
    "cpu": {
        "whole": Case("A whole benchmark", _BASE, "arc_easy", _ALL_ARC_EASY, "16"),
        "scoring": Case("Multiple choice", _INSTRUCT, "arc_easy", 100, "16"),
        "chat": Case("Chat", _INSTRUCT, "gsm8k", 80, "40", _CHAT),
        "labels": Case(
            "Classification",
            _INSTRUCT,
            command_labels.TASK,
            command_labels.ROWS,
            "16",
            _LABELS,
            write_task=command_labels.write_task,
        ),
        "images": _image_case("Images", "charts", command_images.QUESTIONS),
        "one_question": _image_case("One question per image", "charts_once", 1),
    },
    "cuda": {
        "scoring": Case("Multiple choice", _FOR_GPU, "arc_easy", _ALL_ARC_EASY, "auto", engine="cuda"),
        "chat": Case("Sampled chat", _FOR_GPU, "gsm8k", _ALL_GSM8K, "auto", _SAMPLED, engine="vllm"),
    },
}


@dataclass(frozen=True)
class Run:
    seconds: float
    scores: dict[str, float]
    values: dict[str, dict[int, float]]  # By score and document.
    responses: dict[int, list[Any]]  # By document: a text, or a log-likelihood and a flag, for each request.
    prompts: dict[int, list[str]]  # By document, for each request.
    classes: list[str]  # muster's numeric classes, which name the engine.


@dataclass(frozen=True)
class Comparison:
    case: Case
    lm_eval: Run
    first: Run
    later: list[Run]

    @property
    def later_seconds(self) -> float:
        return statistics.median(run.seconds for run in self.later)

    @property
    def label(self) -> str:
        return f"{self.case.task}, {self.case.items:,} items, {Path(self.case.model).name}"

    def gain(self, seconds: float) -> str:
        return f"{self.lm_eval.seconds / seconds:.1f} times as fast"


class Commands:
    """Both programs get the same flags. They start in the data directory, where lm-eval finds its data sets."""

    def __init__(self, arguments: argparse.Namespace, scratch: Path) -> None:
        self._data, self._scratch = arguments.data_dir.resolve(), scratch
        self._device, self._dtype = arguments.device, arguments.dtype
        self._muster = str(arguments.bin.resolve() / "muster")
        # The launchers find this checkout by the path through which they are called, so links stay unresolved.
        transformers, vllm = (arguments.environments.absolute() / name / "bin" for name in ("transformers", "vllm"))
        self._bin: Path = vllm if self._device == "cuda" else transformers
        self._environment = {name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"}
        self._environment |= dict.fromkeys(_OPTIONAL_ENGINES, "") | {
            "MUSTER_LM_EVAL": str(transformers / "muster-lm-eval"),
            "HF_HOME": os.environ.get("HF_HOME", str(Path.home() / ".cache/huggingface")),
            "HF_DATASETS_OFFLINE": "1",
            "HF_DATASETS_CACHE": str(scratch / "datasets"),
            "MUSTER_DATA_DIR": str(self._data),
            "XDG_STATE_HOME": str(scratch / "state"),
        }
        self._with_transformers = {"MUSTER_TRANSFORMERS_ENGINE": str(transformers / "muster-engine-transformers")}
        if self._device == "cuda":
            self._environment |= self._with_transformers | {
                "MUSTER_VLLM_ENGINE": str(vllm / "muster-engine-vllm"),
                # muster would use every card, and lm-eval only one.
                "CUDA_VISIBLE_DEVICES": os.environ.get("CUDA_VISIBLE_DEVICES", "0").partition(",")[0],
                "PATH": f"{vllm}{os.pathsep}{os.environ['PATH']}",  # vLLM looks there for its build tools.
            }

    def hardware(self) -> str:
        """Exits if the card cannot compute."""
        cpu = f"{cpu_name()}, {len(os.sched_getaffinity(0))} cores"
        if self._device == "cpu":
            return cpu
        found = json.loads(self._output([self._environment["MUSTER_VLLM_ENGINE"], "cards"]))
        if problem := found["cards"][0].get("problem") if found["cards"] else found["problem"]:
            sys.exit(f"--device cuda needs a usable card: {problem}")
        card = found["cards"][0]
        return f"{card['name']} with {card['free_bytes'] / 1e9:.0f} GB free ({found['runtime']}); {cpu}"

    def versions(self) -> str:
        packages = ["lm_eval", "torch", "transformers", *(["vllm"] if self._device == "cuda" else [])]
        script = "import sys, importlib.metadata as m; print(*(f'{n} {m.version(n)}' for n in sys.argv[1:]), sep=', ')"
        theirs = self._output([str(self._bin / "python"), "-c", script, *packages])
        return f"{self._output([self._muster, '--version'])}; {theirs}"

    def muster(self, case: Case) -> Run:
        tasks = case.write_task(self._scratch / case.task) if case.write_task else case.task
        program = [self._muster, "run", "--local", "--no_keep", f"--device={self._device}", f"--tasks={tasks}"]
        arguments = json.dumps(command_images.PROCESSOR_ARGUMENTS, separators=(",", ":"))
        return self._run(program, case, f",processor_args={arguments}" if case.has_images else "")

    def lm_eval(self, case: Case) -> Run:
        program = [str(self._bin / "lm_eval"), f"--batch_size={case.batch_size}", f"--tasks={case.task}"]
        if case.write_task:
            program.append(f"--include_path={case.write_task(self._scratch / case.task).parent}")
        if case.has_images:
            model = command_images.with_processor_arguments(Path(case.model), self._scratch / "unsplit")
            return self._run([*program, "--model=hf-multimodal", "--device=cpu"], replace(case, model=str(model)))
        if self._device == "cpu":
            return self._run([*program, "--model=hf", "--device=cpu"], case)
        # vLLM does not reserve the memory for the log-probabilities of prompts.
        return self._run([*program, "--model=vllm"], case, ",gpu_memory_utilization=0.8")

    def _output(self, command: list[str], **variables: str) -> str:
        environment = self._environment | variables
        done = subprocess.run(command, cwd=self._data, env=environment, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            sys.exit(f"{command[0]} exited with {done.returncode}:\n{done.stderr[-2000:]}")
        return done.stdout.strip()

    def _run(self, program: list[str], case: Case, model_args: str = "") -> Run:
        output = Path(tempfile.mkdtemp(dir=self._scratch))
        model_args += ",max_length=4096" if self._device == "cuda" else ""
        command = [*program, f"--model_args=pretrained={case.model},dtype={self._dtype}{model_args}"]
        command += [f"--limit={case.items}", "--num_fewshot=0", *case.flags]
        command += [f"--output_path={output}", "--log_samples"]
        engines = self._with_transformers if case.has_images else {}
        start = time.perf_counter()
        self._output(command, XDG_CACHE_HOME=str(self._scratch / case.title.replace(" ", "-")), **engines)
        return read_run(output, case.task, time.perf_counter() - start)


def _prompt_of(request: dict[str, Any]) -> str:
    """muster's samples name an image by its digest."""
    return re.sub(r"<image:[0-9a-f]{64}>", "<image>", request["arg_0"])


def read_run(output: Path, task: str, seconds: float) -> Run:
    results = json.loads(next(output.glob("*/results_*")).read_bytes())
    samples = list(map(json.loads, next(output.glob("*/samples_*")).read_bytes().splitlines()))
    values: dict[str, dict[int, float]] = collections.defaultdict(dict)
    for sample in samples:
        for metric in sample["metrics"]:
            values[f"{metric},{sample['filter']}"][sample["doc_id"]] = sample[metric]
    return Run(
        seconds,
        {name: value for name, value in results["results"][task].items() if name in values},
        values,
        {sample["doc_id"]: [response[0] for response in sample["resps"]] for sample in samples},
        {sample["doc_id"]: list(map(_prompt_of, sample["arguments"].values())) for sample in samples},
        results.get("muster", {}).get("classes", []),
    )


def describe_agreement(ours: Run, theirs: Run, is_exact: bool) -> str:
    pairs = [pair for doc, own in theirs.responses.items() for pair in zip(ours.responses[doc], own, strict=True)]
    if not isinstance(pairs[0][0], str):
        return f"log-likelihoods differ by at most {max(abs(float(a[0]) - float(b[0])) for a, b in pairs):.1e}"
    if is_exact:
        return f"{sum(a == b for a, b in pairs)} of {len(pairs)} texts are the same"
    own, other = (statistics.mean(map(len, texts)) for texts in zip(*pairs, strict=True))
    return f"a text has on average {other:.0f} characters in lm_eval, and {own:.0f} in muster"


def has_same_score(name: str, ours: Run, theirs: Run, is_exact: bool) -> bool:
    if is_exact or name not in ours.scores:
        return math.isclose(ours.scores.get(name, math.nan), theirs.scores[name])
    changes = [ours.values[name][doc] - value for doc, value in theirs.values[name].items()]
    return bool(changes) and abs(sum(changes)) <= _MAX_SIGMAS * math.hypot(*changes)


def report(comparison: Comparison, is_exact: bool) -> bool:
    """Returns whether every run has the expected engine and lm-eval's scores, and for a file also its prompts."""
    theirs, runs, engine = comparison.lm_eval, [comparison.first, *comparison.later], comparison.case.engine
    classes = sorted({name for run in runs for name in run.classes})
    passed = bool(theirs.scores) and bool(classes) and all(engine in name for name in classes)
    print(f"  muster's arithmetic: {', '.join(classes)}" + ("" if passed else f", but {engine} was expected: FAILED"))
    print(f"  lm_eval: {theirs.seconds:.1f} s; muster: {', '.join(f'{run.seconds:.1f} s' for run in runs)}")
    if comparison.case.write_task:
        same = sum(all(run.prompts.get(doc) == own for run in runs) for doc, own in theirs.prompts.items())
        are_same = same == len(theirs.prompts)
        print(f"  {same} of {len(theirs.prompts)} prompts are the same" + ("" if are_same else ": FAILED"))
        passed &= are_same
    print(f"  {describe_agreement(comparison.first, theirs, is_exact)}")
    for name, value in theirs.scores.items():
        own = " and ".join(sorted({f"{run.scores.get(name, math.nan):.4f}" for run in runs}))
        is_same = all(has_same_score(name, run, theirs, is_exact) for run in runs)
        verdict = "FAILED" if not is_same else "equal" if is_exact else "no clear difference"
        print(f"  {name}: {value:.4f} in lm_eval, {own} in muster: {verdict}", flush=True)
        passed &= is_same
    return passed


def print_table(comparisons: list[Comparison]) -> None:
    print("\n| Job | `lm_eval` (batch size) | muster, first run | muster, later run |\n" + "| --- " * 4 + "|")
    for one in comparisons:
        ours = [f"{seconds:.1f} s ({one.gain(seconds)})" for seconds in (one.first.seconds, one.later_seconds)]
        print("|", " | ".join([one.label, f"{one.lm_eval.seconds:.1f} s ({one.case.batch_size})", *ours]), "|")


def plot(comparisons: list[Comparison], path: Path) -> None:
    """Each case has its own scale."""
    from matplotlib import pyplot

    count = len(comparisons)
    figure, panels = pyplot.subplots(count, squeeze=False, figsize=(7, 0.3 + 1.05 * count), layout="constrained")
    for axes, one in zip(panels[:, 0], comparisons, strict=True):
        seconds = [one.lm_eval.seconds, one.later_seconds]
        bars = axes.barh(["lm_eval", "muster run --local"], seconds, 0.75, color=["darkgray", "tab:blue"])
        axes.bar_label(bars, [f"{seconds[0]:.1f} s", f"{seconds[1]:.1f} s, {one.gain(seconds[1])}"], padding=4)
        axes.set_title(f"{one.case.title}: {one.label}", loc="left", fontsize="medium")
        axes.set(xticks=[], xlim=(0, max(1.15 * seconds[0], 1.7 * seconds[1])))
        axes.tick_params(length=0)
        axes.invert_yaxis()
        axes.spines[["top", "right", "bottom"]].set_visible(False)
    figure.supxlabel("Time of the whole command. Each pair has its own scale.", fontsize="small", color="dimgray")
    figure.savefig(path, dpi=110, metadata={"Software": None})


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    add = parser.add_argument
    add("bin", type=Path, help="Directory of muster and muster-engine")
    add("--device", choices=CASES, default="cpu", help="[cpu]")
    add(
        "--cases",
        default="scoring,chat",
        help="scoring, chat, on a CPU also whole, labels and images, or all [scoring,chat]",
    )
    add("--model", help=f"A directory or a name on the Hub [SmolLM2, and on a GPU {_FOR_GPU}]")
    add("--dtype", help="[float32, and on a GPU bfloat16; a T4 needs float16]")
    add("--items", type=positive, help="The most items per case [the case's own number]")
    add("--data_dir", type=Path, default=DEPS / "datasets", help="The data sets [the tests' copy, whose rows are real]")
    add("--environments", type=Path, default=DEPS, help="Where the environments transformers and vllm are [build/deps]")
    add("--times", type=positive, default=1, help="Later runs of muster; their median counts [1]")
    add("--plot", type=Path, metavar="FILE", help="Draw the table's times of lm_eval and of muster's later runs")
    arguments = parser.parse_args()
    try:
        arguments.cases = names_from(CASES[arguments.device])(arguments.cases)
    except argparse.ArgumentTypeError as error:
        parser.error(f"--cases: {error}")
    if "images" in arguments.cases and "one_question" not in arguments.cases:
        arguments.cases.append("one_question")
    if arguments.model and os.path.isdir(arguments.model):
        arguments.model = os.path.abspath(arguments.model)
    arguments.dtype = arguments.dtype or ("float32" if arguments.device == "cpu" else "bfloat16")
    return arguments


def main() -> int:
    arguments, comparisons, passed = parse_arguments(), [], True
    with tempfile.TemporaryDirectory(prefix="muster-bench-") as scratch:
        commands = Commands(arguments, Path(scratch))
        print(f"{commands.hardware()}, load average {os.getloadavg()[0]:.1f}\n{commands.versions()}")
        for name in arguments.cases:
            case = CASES[arguments.device][name]
            case = replace(case, model=arguments.model or case.model, items=min(case.items, arguments.items or 1 << 30))
            print(f"{name}: {case.items} items of 0-shot {case.task}, {case.model} in {arguments.dtype}", flush=True)
            commands.lm_eval(replace(case, items=1))
            first, theirs = commands.muster(case), commands.lm_eval(case)
            comparisons.append(Comparison(case, theirs, first, [commands.muster(case) for _ in range(arguments.times)]))
            passed &= report(comparisons[-1], is_exact=arguments.device == "cpu")
    print_table(comparisons)
    if arguments.plot:
        plot(comparisons, arguments.plot)
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
