"""Invented rows in the layouts of lm-eval's own tasks, and lm-eval's results on them."""

import contextlib
import functools
import subprocess
import sys
from pathlib import Path
from unittest import mock

import datasets
import evaluate
import lm_eval
import lm_eval.tasks
import nltk
import pyarrow
import pyarrow.parquet
import yaml

TEMPLATE = (
    "{{ bos_token }}{% for m in messages %}### {{ m.role }}\n{{ m.content }}{{ eos_token }}\n{% endfor %}"
    "{% if add_generation_prompt %}### assistant{{ mood }}\n{% endif %}"
)
# None of them is built in. A coordinator runs the first list.
SAFE = (
    "ifeval mmlu_pro gpqa_diamond_cot_zeroshot gpqa_diamond_zeroshot aime25 minerva_math500 gsm8k_cot_zeroshot "
    "gsm8k_cot_llama triviaqa sciq cb copa"
).split()
UNSAFE = ["humaneval", "humaneval_instruct", "mbpp"]
OWN_FOLDER = Path(__file__).with_name("tasks")
_FOLDERS = "aime cruxeval gpqa gsm8k humaneval ifeval mbpp minerva_math mmlu_pro sciq super_glue triviaqa".split()
_SUBJECTS = (
    "biology,business,chemistry,computer science,economics,engineering,health,history,law,math,other,philosophy,"
    "physics,psychology"
).split(",")


def _rows(n):
    """The rows with number `n`, by repository and configuration. The right answer is n + 1."""
    question, right, wrong = f"What follows {n}?", str(n + 1), [str(n + 10**power) for power in (1, 2, 3)]
    options = [*wrong[: n % 4], right, *wrong[n % 4 :]]
    reasoning = f"A: Let's think step by step. The answer is ({'ABCD'[n % 4]})."
    instructions = {
        "instruction_id_list": ["keywords:existence", "length_constraints:number_sentences"][: 1 + n % 2],
        "kwargs": [{"keywords": [right]}, {"num_sentences": 9, "relation": "less than"}][: 1 + n % 2],
    }
    function = {"prompt": f'def f():\n    """{question}"""\n', "entry_point": "f"}
    return {
        "google/IFEval:default": [{"key": n, "prompt": question, **instructions}],
        "TIGER-Lab/MMLU-Pro:default": [
            {
                "question": question,
                "options": options,
                "answer": "ABCD"[n % 4],
                "cot_content": reasoning,
                "category": one,
            }
            for one in _SUBJECTS
        ],
        "Idavidrein/gpqa:gpqa_diamond": [
            {"Question": question, "Correct Answer": right} | {f"Incorrect Answer {i + 1}": wrong[i] for i in range(3)}
        ],
        "Maxwell-Jia/AIME_2024:default": [{"Problem": question, "Answer": n + 1}],
        "math-ai/aime25:default": [{"problem": question, "answer": right}],
        "HuggingFaceH4/MATH-500:default": [
            {"problem": question, "solution": rf"$\boxed{{\frac{{{2 * n + 2}}}{{2}}}}$"}
        ],
        "openai/gsm8k:main": [{"question": question, "answer": f"Add one.\n#### {right}"}],
        "mandarjoshi/trivia_qa:rc.nocontext": [{"question": question, "answer": {"aliases": ["the next", right]}}],
        "allenai/sciq:default": [
            {"support": " Zählen.", "question": question, "correct_answer": right}
            | {f"distractor{i + 1}": wrong[i] for i in range(3)}
        ],
        "aps/super_glue:cb": [{"premise": question, "hypothesis": right, "label": n % 3}],
        "aps/super_glue:copa": [
            {"premise": f"I had {n}.", "question": "effect", "choice1": "I won.", "choice2": "I lost.", "label": n % 2}
        ],
        "openai/openai_humaneval:default": [{**function, "test": f"def check(g):\n    assert g() == {right}"}],
        "google-research-datasets/mbpp:full": [{"text": question, "test_list": [f"assert f() == {right}"] * 3}],
        "cruxeval-org/cruxeval:default": [{"code": "def f(n):\n    return n + 1", "input": str(n), "output": right}],
    }


def write_data(folder):
    """Fills a --data_dir. It also serves as NLTK_DATA, with a sentence splitter that knows no abbreviations."""
    cards = {}
    for key in _rows(0):
        repository, name = key.split(":")
        (folder / repository / name).mkdir(parents=True)
        files = [{"split": split, "path": f"{name}/{split}.parquet"} for split in ("train", "validation", "test")]
        for file in files:
            table = pyarrow.Table.from_pylist([row for n in range(8) for row in _rows(n)[key]])
            pyarrow.parquet.write_table(table, folder / repository / file["path"])
        cards.setdefault(repository, []).append({"config_name": name, "data_files": files})
    for repository, configs in cards.items():
        (folder / repository / "README.md").write_text(f"---\n{yaml.dump({'configs': configs})}---\n")
    (punkt := folder / "tokenizers/punkt_tab/english").mkdir(parents=True)
    for name in ("collocations.tab", "sent_starters.txt", "abbrev_types.txt", "ortho_context.tab"):
        (punkt / name).touch()
    return folder


class _PlainCodeEval:
    """Stands in for the Hub's metric `code_eval`, for one candidate of one problem."""

    def compute(self, references, predictions, k):
        ((candidate,),), (test,) = predictions, references
        program = f"{candidate}\n{test}".encode()
        done = subprocess.run([sys.executable, "-IS", "-"], input=program, capture_output=True, timeout=60)
        return {"pass@1": float(done.returncode == 0)}, {}


@functools.cache
def _manager():
    stock = Path(lm_eval.tasks.__file__).parent
    return lm_eval.tasks.TaskManager(
        include_path=[*(stock / name for name in _FOLDERS), OWN_FOLDER], include_defaults=False
    )


def reference(model, tasks, data, cache, manager=None, **arguments):
    """lm-eval's own results. `cache` is a new folder for the cache of `datasets`."""
    with (
        contextlib.chdir(data),  # `datasets` then finds OWNER/NAME as a folder.
        mock.patch.object(datasets.config, "HF_DATASETS_CACHE", cache),
        mock.patch.object(nltk.data, "path", [str(data)]),
        mock.patch.object(evaluate, "load", lambda _: _PlainCodeEval()),
        mock.patch("lm_eval.evaluator.add_env_info"),  # It takes seconds.
        mock.patch("signal.alarm"),  # On a busy machine, the math tasks would count a slow comparison as wrong.
    ):
        return lm_eval.simple_evaluate(
            model, tasks=tasks, task_manager=manager or _manager(), confirm_run_unsafe_code=True, **arguments
        )
