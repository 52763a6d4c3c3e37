"""Times the native engine, a pool, llama.cpp, the transformers engine and lm-eval on the same requests, in float32.

The native engine and llama.cpp are timed as whole processes, and the pool as one `muster run`. lm-eval's hf backend and
the transformers engine are timed from the first request to the last answer, tokenizing included.
The cases texts-N and context-N time a few generation steps, beside their limit and llama.cpp in BF16.
long-texts times whole texts instead, including the growth of the KV cache.
The cases gguf-* compare the llama engine with llama.cpp's own programs, on SmolLM2-1.7B-Instruct in Q4_K_M.
gguf-long-texts has the texts and model of long-texts. gguf-limit compares two token limits on a narrow one.
The cases MODEL-generate time the transformers engine beside lm-eval.
Exits with 1 if the answers differ.

The long texts are 8 whole texts of 1,536 tokens after prompts of 32, on a random Llama with 6 layers of width 1,024.
llama-batched-bench has a separate cache for each text. One run on an Intel Xeon (2 GHz, AVX-512) gave:

    case                                   tokens/s   llama.cpp   speed        on one thread, by CPU time
    long-texts (native, bfloat16)          131        88          1.49 times   1.66 times
    gguf-long-texts (llama engine, Q4_K_M)  61        70          0.87 times   0.99 times

The benchmark runs each program in turn on two threads, so a machine whose speed varies distorts the ratio. For the last
column, `muster-engine generate` and llama.cpp shared one core at the same time, which cancels that variation.
Without its sorted cache, which hybrid models and GPUs do not get, the llama engine has 0.86 times llama.cpp's speed on
one thread.

On two cores of an AMD EPYC (Zen 3), gguf-limit generates 16 short replies on a narrow model with the KV cache of
Qwen3 8B. They take 8.1 s of CPU time, whether the limit is 256 tokens or 32,768. For the 570 items of 5-shot MMLU in
gguf-mmlu, the llama engine computes as many tokens as the native one. A worker adds about 300 at each load, to measure
the tolerance.
"""

import argparse
import os
import re
import sys
from collections.abc import Callable, Collection
from dataclasses import replace
from pathlib import Path

from bench.contenders.cases import CASES, DEFAULT_CASES, GENERATION_CASES, GGUF_CASES, SLOW_CASES, STEP_CASES

CONTENDERS = ("native", "pool", "llama.cpp", "transformers", "lm-eval")


def names_from(known: Collection[str]) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        if text == "all":
            return list(known)
        if unknown := set(text.split(",")) - set(known):
            raise argparse.ArgumentTypeError(f"unknown name '{min(unknown)}'; choose from {', '.join(known)}")
        return text.split(",")

    return parse


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"'{text}' is not a whole number above 0")
    return int(text)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("bin", type=Path, help="Directory of muster and muster-engine")
    add("models", type=Path, help="Directory of the models")
    cases = [*STEP_CASES, *GGUF_CASES, *GENERATION_CASES, *CASES]
    choices = f"{','.join(cases)} [all but {' and '.join(SLOW_CASES)}]"
    add("--cases", type=names_from(cases), default=DEFAULT_CASES, help=choices)
    add(
        "--contenders",
        type=names_from(CONTENDERS),
        help=f"{','.join(CONTENDERS)} or all [native, with llama.cpp for generation steps and the pool for gsm8k]",
    )
    add(
        "--batch_sizes",
        type=lambda text: [positive(size) for size in text.split(",")],
        default=[1, 4, 16, 32],
        help="lm-eval's batch sizes. The one that is fastest on a sample runs the whole case [1,4,16,32]",
    )
    add("--every_batch_size", action="store_true", help="Run the whole case at each batch size instead")
    add("--items", type=positive, help="Items per case [the case's own number]")
    add("--times", type=positive, default=1, help="Run the contenders so many times in turn; the fastest counts [1]")
    add("--threads", type=positive, default=len(os.sched_getaffinity(0)), help="Threads [all cores]")
    return parser.parse_args()


def cpu_name() -> str:
    found = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    return found[1] if found else os.uname().machine


def main() -> int:
    arguments = parse_arguments()
    os.environ.update(OMP_NUM_THREADS=str(arguments.threads), HF_HUB_OFFLINE="1", HF_HUB_DISABLE_PROGRESS_BARS="1")
    # PyTorch and NumPy read OMP_NUM_THREADS when they are imported.
    from bench.contenders import llama_engine, transformers_generation
    from bench.contenders.cases import make_work
    from bench.contenders.comparison import Comparison, show
    from bench.contenders.step_comparison import compare_steps

    show(f"{cpu_name()}, {arguments.threads} threads, load average {os.getloadavg()[0]:.1f}")
    passed = []
    if names := [name for name in arguments.cases if name in STEP_CASES]:
        compare_steps(names, arguments.contenders or CONTENDERS, arguments.bin.resolve(), arguments.threads)
    for name in filter(GGUF_CASES.__contains__, arguments.cases):
        llama_engine.run(name, arguments.bin.resolve(), arguments.threads, arguments.items or 10)
    if "transformers" in (arguments.contenders or CONTENDERS):
        for name in filter(GENERATION_CASES.__contains__, arguments.cases):
            passed.append(transformers_generation.run(name, arguments.bin, arguments.models, arguments.threads))
    for name in filter(CASES.__contains__, arguments.cases):
        case = replace(CASES[name], items=arguments.items or CASES[name].items)
        show(f"{name}: {case.items} items, load average {os.getloadavg()[0]:.1f}")
        comparison = Comparison(case, make_work(arguments.bin.resolve(), arguments.models, arguments.threads, case))
        contenders = arguments.contenders or (["native", "pool"] if comparison.work.generates else ["native"])
        for _ in range(arguments.times):
            comparison.run(contenders, arguments.batch_sizes, arguments.every_batch_size)
        comparison.check_answers()
        comparison.show_speeds()
        passed.append(comparison.passed)
    if not all(passed):
        show(f"the answers differ in {passed.count(False)} of {len(passed)} cases")
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
