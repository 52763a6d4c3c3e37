"""Tasks of lm-eval whose score would be wrong or misleading without a word."""

import json
import random
import shutil
import subprocess
import sys
import types

import pyarrow.parquet
import pytest
import stock_tasks
from plugin_test import StandIn

from lm_eval_muster import MusterLM, compile_check
from muster.scoring_log import ScoringLog

SUMS = "dataset_path: math-ai/aime25\ntest_split: test\ndoc_to_text: problem\ndoc_to_target: answer\n"
EXACT = SUMS + "metric_list: [{metric: exact_match}]\n"
BAD_ESCAPE = 'description: "Put it in \\(x\\)"\n'


def write(folder, **files):
    """In a name, `_yaml` and `_py` stand for the suffix. Returns the part of a request that reads the folder."""
    for name, text in files.items():
        (folder / ".".join(name.rsplit("_", 1))).write_text(text)
    return {"include_path": str(folder)}


def scored(child, task, texts, **request):
    """`texts` has the samples of each document. The right answer of document n is n + 1."""
    request = {"tasks": [task], "limit": len(texts), "confirm_run_unsafe_code": True} | request
    _, items = child.build(**request)
    reply = child.score(items, lambda item: [[{"text": text}] for text in texts[item["doc_id"]]], **request)
    assert "error" not in reply, reply["error"]["message"]
    return reply["tasks"][0]


def votes_of(task, metric):
    index = [one["metric"] for one in task["metrics"]].index(metric)
    return [sample["votes"][index] for sample in task["samples"]]


def test_a_filter_that_damages_code_is_named(child):
    texts = [["def f(): return 1\n```"], ["\ndef f(): return 2\n```"], ["\ndef f(: 3\n```"], ["def f(): return 4"]]
    task = scored(child, "mbpp_instruct", texts)
    damaged, right, broken, lost = task["samples"]
    assert [sample["values"] for sample in task["samples"]] == [[0], [1], [0], [0]]
    assert (damaged["program"], right["program"]) == (" f(): return 1", "def f(): return 2")
    assert damaged["compile_error"].startswith("IndentationError in line 1")
    assert "compile_error" in broken and "compile_error" not in right and "program" not in lost
    for part in ("2 of 4 programs do not compile", "in 1 of them the task's filter damaged", "no code in 1 of 4"):
        assert part in task["note"]


def test_a_fence_in_a_completion_names_the_variant_for_chat(child):
    task = scored(child, "humaneval", [["```python\n    return 1\n```"], ["    return 0  # " + "é" * 9000]])
    fenced, wrong = task["samples"]
    assert fenced["program"].startswith("def f():") and "compile_error" in fenced
    assert len(wrong["program"].encode()) <= 8 << 10 and "compile_error" not in wrong
    assert "1 of 2 programs" in task["note"] and "run muster_humaneval" in task["note"]


RUNS_CODE = """
def run(doc, results):
    names = {}
    try:
        exec("import math", names)
        exec(results[0].removeprefix("Code:"), names)
        exec(f"assert x == {doc['answer']}", names)
    except Exception:
        return {"acc": 0}
    return {"acc": 1}
"""


def test_the_programs_of_a_task_that_runs_them_itself(child, tmp_path):
    settings = f"task: own\nunsafe_code: true\nprocess_results: !function own.run\n{SUMS}"
    task = scored(
        child, "own", [["Code:x = 1"], ["Code:x = ("]], **write(tmp_path, own_yaml=settings, own_py=RUNS_CODE)
    )
    assert [sample["values"] for sample in task["samples"]] == [[1], [0]]
    assert task["samples"][1]["program"] == "x = (" and "1 of 2 programs do not compile" in task["note"]


def test_the_compile_check_runs_nothing_and_survives_hostile_text(tmp_path):
    sources = [f"open({str(tmp_path / 'ran')!r}, 'w')", "(" * (1 << 20), "1+" * (1 << 17) + "1", "a\0", "9**9**9**9"]
    lines = "".join(f"{json.dumps(source)}\n" for source in sources)
    output = subprocess.check_output([sys.executable, "-IS", compile_check.__file__], input=lines, text=True)
    assert [bool(json.loads(line)) for line in output.splitlines()] == [False, True, True, True, False]
    assert not list(tmp_path.iterdir())


def test_math_verify_votes_with_the_expression_that_it_read(child):
    texts = [r"So \boxed{\frac{1}{2}}", r"We get $\boxed{0.5}$.", r"\boxed{1}", "I do not know"]
    task = scored(child, "minerva_math500", [texts], stock_only=True)
    half, same, right, missing = votes_of(task, "math_verify")
    assert half == same != right != missing == "" and "note" not in task


CHECKERS = """
def is_equiv(a, b):
    return a == b

def compares(doc, results):
    answer = results[0].split()[-1]
    return {"acc": answer == "one" or is_equiv(doc["answer"], answer), "is_long": len(results[0]) > 4}

def hides(doc, results):
    return {"acc": results[0].endswith(("one", doc["answer"]))}
"""


@pytest.mark.parametrize(("function", "classes"), [("compares", [0, 0, 2, 3, 4]), ("hides", [0, 0, 0, 3, 3])])
def test_a_main_metric_with_its_own_extraction_has_votes(function, classes, child, tmp_path):
    settings = f"task: own\nprocess_results: !function own.{function}\n{SUMS}"
    texts = ["So 7", "It is 7", "So 8", "So 1", "So one"]
    task = scored(child, "own", [texts], **write(tmp_path, own_yaml=settings, own_py=CHECKERS))
    votes = votes_of(task, "acc")
    assert all(votes) and [votes.index(vote) for vote in votes] == classes
    assert ("counts all wrong samples as one answer" in task.get("note", "")) == (function == "hides")


@pytest.mark.parametrize(
    ("more", "note"),
    [
        ("generation_kwargs: {do_sample: true, temperature: 1}", "only the first text of each document is scored"),
        ("filter_list: [{name: f, filter: [{function: majority_vote}, {function: take_first}]}]", "does not sample"),
        (
            "generation_kwargs: {do_sample: true, temperature: 1}\n"
            "filter_list: [{name: f, filter: [{function: custom, filter_fn: !function own.last},"
            " {function: take_first}]}]",
            None,
        ),
    ],
)
def test_repeats_in_a_tasks_settings(more, note, child, tmp_path):
    code = "def last(resps, docs):\n    return [texts[-1:] for texts in resps]"
    request = write(tmp_path, own_yaml=f"task: own\nrepeats: 3\n{EXACT}{more}", own_py=code) | {"tasks": ["own"]}
    _, items = child.build(limit=1, **request)
    (task,) = child.score(items, lambda item: [[{"text": str(items.index(item))}]], limit=1, **request)["tasks"]
    assert note in task["note"] if note else "note" not in task


@pytest.fixture
def random_letters(tmp_path):
    """A --data_dir with eight equal rows of IFEval, whose checker replaces `#` with a random letter."""
    arguments = {"letter": "#", "let_frequency": 1, "let_relation": "at least"}
    row = {"prompt": "Use a #.", "instruction_id_list": ["keywords:letter_frequency"], "kwargs": [arguments]}
    (folder := tmp_path / "google/IFEval").mkdir(parents=True)
    table = pyarrow.Table.from_pylist([row | {"key": key} for key in range(8)])
    pyarrow.parquet.write_table(table, folder / "train.parquet")
    return tmp_path


def test_equal_texts_get_equal_verdicts(child, random_letters):
    task = scored(child, "ifeval", [["# abcdefghijklm"] * 2] * 8, data_dir=str(random_letters))
    assert len({tuple(sample["values"]) for sample in task["samples"]}) == 1
    assert "16 of 16 verdicts depend on random numbers" in task["note"]


def test_the_plugin_reports_equal_verdicts_and_programs(task_data, random_letters, llama, monkeypatch):
    monkeypatch.setenv("MUSTER_BIN", str(random_letters))
    monkeypatch.setattr("nltk.download", lambda *_, **__: False)
    pool = StandIn(random_letters)
    pool.plan(text="# abcdefghijklm\n(")
    shutil.copytree(task_data / "openai", random_letters / "openai")
    stock_tasks.reference(MusterLM(str(llama)), ["ifeval", "humaneval"], random_letters, random_letters / "cache")
    tasks = {task["task"]: task for task in pool.calls[-1]["lines"][0]["tasks"]}
    assert len({tuple(sample["values"]) for sample in tasks["ifeval"]["samples"]}) == 1
    assert "8 of 8 programs do not compile" in tasks["humaneval"]["note"]


def test_scoring_leaves_the_generators_and_the_task_as_they_were():
    class Task:
        config = types.SimpleNamespace(process_results=None, metric_list=[])

        def process_results(self, doc, results):
            return random.random() if doc else 0

    task, state = Task(), random.getstate()
    log = ScoringLog(task)
    with log.recording():
        first, _, other, same = (
            task.process_results(doc, [text]) for doc, text in zip((1, 0, 1, 2), "aaba", strict=True)
        )
    assert first == same != other
    assert (log.drawn_verdicts, random.getstate(), vars(task)) == (3, state, {})


GOOD = {"good_yaml": f"task: good\ntag: mine\n{EXACT}", "both_yaml": "group: both\ntask: [good, bad]"}


@pytest.mark.parametrize(
    ("selected", "files", "error"),
    [
        ("aime25", {"x_yaml": f"task: aime25\n{BAD_ESCAPE}"}, "unknown escape"),
        ("mmlu_pro", {"x_yaml": f"{BAD_ESCAPE}  task: 'mmlu_pro_law'  # Mine."}, "unknown escape"),
        ("aime25", {"x_yaml": "task aime25\ndescription: |\n  group: them"}, "x.yaml"),
        ("both", {"x_yaml": f"task: bad\n{BAD_ESCAPE}"}, "unknown escape"),
        ("both", {"x_yaml": "{task: bad, tag: [a, b], doc_to_text: {{q}} }"}, "x.yaml"),
        ("mine", {"x_yaml": f"tag:\n  - other\n\n  - mine\ntask: bad\n{BAD_ESCAPE}"}, "unknown escape"),
        ("mine", {"x_yaml": "task: bad\ninclude: base.yaml", "base_yaml": f"tag: mine\n{BAD_ESCAPE}"}, "base.yaml"),
        ("mine", {"x_yaml": "task: bad\ninclude: missing.yaml"}, "missing.yaml"),
        ("[gb][oa][od]*", {"x_yaml": f"task: bad\n{BAD_ESCAPE}"}, "unknown escape"),
        ("mmlu_pro", {"x_yaml": f"group: mmlu_pro\ntask:\n  - good\n{BAD_ESCAPE}"}, "unknown escape"),
    ],
)
def test_a_broken_file_that_matters_is_named(selected, files, error, child, tmp_path):
    message = child.step("resolve", tasks=[selected], **write(tmp_path, **GOOD, **files))["error"]["message"]
    assert f"{tmp_path}/x.yaml was skipped" in message and error in message


def test_other_unused_files_get_a_note(child, tmp_path):
    files = {"x_yaml": f"task: x\n{BAD_ESCAPE}", "twin_yaml": GOOD["good_yaml"], "short_yml": "task: aime25"}
    request = write(tmp_path, data_yaml="[1, 2]", **GOOD, **files)
    (good, stock), _ = child.build(tasks=["mine", "aime25"], limit=1, **request)
    assert "cannot read x.yaml in --include_path" in good["note"] and str(tmp_path) not in good["note"]
    assert "twin.yaml in --include_path is not used for good, because good.yaml" in good["note"]
    assert "short.yml in --include_path is not used for aime25" in stock["note"]
    assert (
        "group both has the unknown task 'bad'" in child.step("resolve", tasks=["both"], **request)["error"]["message"]
    )


def test_data_of_another_or_an_unknown_size_gets_a_note(child, tmp_path):
    def notes(**request):
        tasks, _ = child.build(tasks=["aime25", "gsm8k_cot_zeroshot"], limit=1, data_dir=str(tmp_path), **request)
        return [task["note"] for task in tasks]

    for repository in ("math-ai/aime25", "openai/gsm8k"):
        shutil.copytree(child.data / repository, tmp_path / repository)
    assert notes(published_rows={"openai/gsm8k/main, split test": 1319}) == [
        "in --data_dir, math-ai/aime25, split test, has 8 rows, and its published size is unknown",
        "in --data_dir, openai/gsm8k/main, split test, has 8 rows instead of the published 1319",
    ]
    for card, name, rows in (("math-ai/aime25", "default", 30), ("openai/gsm8k", "main", 8)):
        info = {"config_name": name, "splits": [{"name": "test", "num_examples": rows}]}
        path = tmp_path / card / "README.md"
        path.write_text(path.read_text().replace("---\n", f"---\ndataset_info: {json.dumps([info])}\n", 1))
    assert notes() == ["in --data_dir, math-ai/aime25, split test, has 8 rows instead of the published 30", ""]
