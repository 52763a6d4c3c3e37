"""muster.run and muster.submit, with the real programs and a pool on loopback."""

import contextlib
import dataclasses
import importlib
import json
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

import muster
from tests.support import stand_in_lm_eval
from tests.support.descendants import processes_with
from tests.support.processes import free_port
from tests.support.programs import BIN, DATASETS, NEOX
from tests.support.waiting import eventually

PYTHON_PATH = {"PYTHONPATH": str(Path(__file__).parents[1])}
SMALL = {"limit": 2, "redundancy": 1}


def write_quiz(path):
    rows = [{"question": f"{n} + 1?", "choices": [str(n + 1), "no"], "answer": str(n + 1)} for n in range(10, 13)]
    path.write_text("".join(json.dumps(row) + "\n" for row in rows))
    return path


def install_program(folder, monkeypatch, script):
    (folder / "muster").write_text(f"#!/bin/sh\n{script}\n")
    (folder / "muster").chmod(0o755)
    monkeypatch.setenv("MUSTER_BIN", str(folder))


def test_import_loads_only_what_is_used():
    script = "import sys; old = {*sys.modules}; import muster; print(*sys.modules.keys() - old); muster.run"
    # Without site-packages, any third-party import fails.
    assert subprocess.check_output([sys.executable, "-S", "-c", script], env=PYTHON_PATH) == b"muster\n"


def test_importing_a_module_of_the_package_does_not_load_the_api():
    script = "import sys; from muster import versions; sys.exit('muster.api' in sys.modules)"
    assert subprocess.run([sys.executable, "-S", "-c", script], env=PYTHON_PATH, check=False).returncode == 0


def test_result_has_the_commands_table_and_values(loopback):
    loopback.start_pool([[]], env={"MUSTER_DATA_DIR": DATASETS})
    tasks = ["tinyMMLU", "gsm8k", "wikitext", "ai2_arc", "mmlu_humanities"]
    options = {"num_fewshot": 0, "gen_kwargs": {"max_gen_toks": 3, "until": ["a,b"]}, "device": "cpu"}
    result = muster.run(Path(NEOX), tasks, **SMALL, **options)
    assert f"{result}\n" == loopback.muster("results", result.job_id, "--verbose").stdout
    assert any("token limit" in note for note in result.notes) and all(note in str(result) for note in result.notes)
    assert any("--device has no effect" in warning for warning in result.warnings)
    assert result.raw["config"]["gen_kwargs"]["until"] == ["a,b"]
    perplexity = result.raw["results"]["wikitext"]["bits_per_byte,none"]
    assert result["wikitext"]["bits_per_byte"] == muster.Metric(perplexity, None, higher_is_better=False)
    assert result.scores["wikitext/bits_per_byte"] == perplexity
    metrics = {"exact_match,strict-match", "exact_match,flexible-extract", "muster_acc,number"}
    assert set(result["gsm8k"].metrics) == metrics
    assert sum(result["gsm8k"].misses.values()) == 2 * (1 - result["gsm8k"]["muster_acc,number"].value)
    group = result["mmlu_humanities"]
    assert (len(group.subtasks), group.items, group.votes, group.num_fewshot) == (13, 26, 1, 0)
    assert group["acc"].stderr == result.raw["groups"]["mmlu_humanities"]["acc_stderr,none"]
    with pytest.raises(KeyError, match="needs all 100 items"):
        result["tinyMMLU"]["acc_norm"]


def test_submitted_job_with_a_file_equals_a_local_run(loopback, tmp_path, monkeypatch, capsys):
    tasks = ["tinyMMLU", write_quiz(tmp_path / "quiz.jsonl")]
    options = {"prompt": "--force $(x) {question}", "gold_format": "text", "quiet": True, **SMALL}
    options["group_by"] = "answer"
    local = muster.run(NEOX, tasks, local=True, **options)
    loopback.start_pool([[]])
    monkeypatch.setenv("MUSTER_SERVER", f"127.0.0.1:{free_port()}")
    address = {"ip": "127.0.0.1", "port": loopback.port}
    job = muster.submit(NEOX, tasks, **address, **options)
    result = job.wait(output_path=tmp_path / "out", log_samples=True)
    assert result.tasks == local.tasks and len(result.tasks) == 2
    assert [row["correct"] for row in local.answers("quiz")] == [
        row["response"] != "no" for row in result.answers("quiz")
    ]
    groups = result["quiz"].groups["answer"]
    assert list(groups) == ["11", "12"] and groups["11"].interval[0] < groups["11"].interval[1]
    assert sum(group.value for group in groups.values()) / 2 == result["quiz"][groups["11"].metric].value
    assert "--force $(x) 10 + 1?" in next(tmp_path.glob("out/*/samples_quiz*")).read_text()
    assert (result.job_id, muster.Job(job.id, **address).state(), job.cancel()) == (job.id, "done", False)
    assert muster.Job(job.id, **address).wait(quiet=True, group_by="answer").tasks == result.tasks
    assert capsys.readouterr() == ("", "")
    job.wait(quiet=False, output_path=tmp_path / "out")
    assert "written to" in capsys.readouterr().err


def test_a_local_runs_choices_follow_the_main_metric(loopback, capsys):
    result = muster.run(NEOX, ["tinyHellaswag"], local=True, limit=8, num_fewshot=0)
    answers = result.answers()
    assert [row["correct"] for row in answers] == [row["acc_norm"] == 1 for row in answers]
    assert [row["correct"] for row in answers] == [row["answer"] == row["target"] for row in answers]
    assert "cross-checked" not in capsys.readouterr().err and "cross-checked" in result.warnings[-1]


def test_a_notebook_passes_questions_and_gets_answers(loopback):
    loopback.start_pool([[]])
    rows = [{"question": f"<b>{n}?", "answer": "Paris", "reason": f"r{n}"} for n in range(2)]
    options = {"gen_kwargs": {"max_gen_toks": 2}, "keep_columns": ["reason"], **SMALL}
    first = muster.run(NEOX, questions=rows, name="my run", **options)
    assert first["questions"]["muster_acc"] == first["questions"]["muster_acc,contains"]
    answers = first.answers()
    assert [(row["target"], row["correct"], row["column_reason"]) for row in answers] == [
        ("Paris", False, "r0"),
        ("Paris", False, "r1"),
    ]
    assert "<b>1?" in answers[1]["question"] and answers[1]["response"]
    assert muster.Job("my run").wait().answers("questions") == answers
    columns = {name: [row[name] for row in rows] for name in rows[0]}
    assert muster.submit(NEOX, questions=columns, **options).id == first.job_id

    second = muster.run(NEOX, questions=rows, **options | {"gen_kwargs": {"max_gen_toks": 3}})
    comparison = muster.compare("my run", second)
    assert (comparison["questions"].metric, comparison["questions"].difference) == ("muster_acc,contains", 0)
    assert [row["response_a"] for row in comparison.answers("all")] == [row["response"] for row in answers]
    page = dataclasses.replace(first, model="<script>")._repr_html_()
    assert "&lt;script&gt;" in page and "<td>muster_acc,contains</td><td>0.0000</td>" in page
    for unusable in ([], [{"colour": "red", "answer": "x"}]):
        with pytest.raises(muster.UnsupportedError, match="questions.jsonl"):
            muster.run(NEOX, questions=unusable)
    with pytest.raises(muster.UsageError, match="questions="):
        muster.run(NEOX, rows)


def test_a_function_scores_in_this_python(loopback, tmp_path, monkeypatch):
    loopback.start_pool([[]])
    (tmp_path / "own.csv").write_text("question,answer\nOne?,1\nTwo?,2\n")
    code = f"import sys\ndef check(response, target):\n    return target == '1' and sys.prefix == {sys.prefix!r}\n"
    (tmp_path / "own_grades.py").write_text(code)
    monkeypatch.syspath_prepend(tmp_path)
    options = {"scorer": importlib.import_module("own_grades").check, "gen_kwargs": {"max_gen_toks": 2}, **SMALL}
    job = muster.submit(NEOX, tmp_path / "own.csv", **options)
    for result in (job.wait(), muster.run(NEOX, tmp_path / "own.csv", **options)):
        assert result.scores["own/muster_acc,own_grades.py:check"] == 0.5
    assert [row["correct"] for row in result.answers()] == [True, False]
    with pytest.raises(muster.UsageError, match="another .py file"):
        muster.run(NEOX, "gsm8k", scorer=lambda response, target: True)


def test_polling_scores_a_job_that_this_machine_has_built(loopback, monkeypatch):
    def poll():
        with contextlib.suppress(muster.WaitTimeoutError):
            return job.wait(0)

    loopback.start_pool([[]])
    monkeypatch.setenv("MUSTER_LM_EVAL", stand_in_lm_eval.PROGRAM)
    job = muster.submit(NEOX, "score_dawdles", confirm_run_unsafe_code=True, **SMALL)
    assert not job.wait(score_locally=False).scores
    assert eventually(poll, "the job was not scored").scores == {"score_dawdles/acc": 0.5}


def test_wait_times_out_and_cancel_ends_only_its_run(loopback):
    loopback.start_pool([["--role", "storage"]])
    job = muster.submit(NEOX, "tinyMMLU", **SMALL)
    with pytest.raises(TimeoutError):
        job.wait(0)
    assert (job.state(), job.cancel(), job.state()) == ("running", True, "cancelled")
    again = muster.submit(NEOX, "tinyMMLU", **SMALL)
    assert (job.cancel(), again.state()) == (False, "running")
    with pytest.raises(muster.JobCancelledError):
        job.wait()


@pytest.mark.parametrize(
    ("arguments", "kind", "text"),
    [
        ({}, muster.UnavailableError, "server"),
        ({"tasks": "mmlu", "num_fewshot": 9}, muster.UnsupportedError, "5 few-shot examples"),
        ({"tasks": []}, muster.UsageError, "tasks is empty"),
        ({"model": "run/checkpoint-*"}, muster.UsageError, "one model"),
        ({"limt": 3}, muster.UsageError, "limt"),
        ({"local": True}, muster.UsageError, "muster.run"),
    ],
)
def test_errors_have_types(loopback, arguments, kind, text):
    with pytest.raises(kind, match=text):
        muster.submit(**{"model": NEOX} | arguments)


def test_slurm_arguments_come_last_and_stay_text(tmp_path, monkeypatch):
    install_program(tmp_path, monkeypatch, 'printf "<%s>" "$@" >&2; echo >&2; exit 77')
    with pytest.raises(muster.PermissionDeniedError) as raised:
        muster.run("gpt2", sbatch_args=["--comment", "a $b"], slurm=8, num_fewshot=0, force=False)
    assert str(raised.value) == "<run><--json><--llm_name=gpt2><--slurm=8><--num_fewshot=0><--><--comment><a $b>"


def test_typed_options_are_flags_of_the_program():
    flags = subprocess.check_output([Path(BIN, "muster"), "run", "--help"], text=True).split()
    assert [name for name in muster.SubmitOptions.__annotations__ if f"--{name}" not in flags] == []


@pytest.mark.parametrize("how", [signal.SIGINT, signal.SIGKILL])
def test_program_ends_with_python(loopback, tmp_path, how):
    loopback.start_pool([["--role", "storage"]])  # The job never finishes.
    script = "import muster, signal, sys; signal.signal(2, signal.default_int_handler); muster.run(*sys.argv[1:])"
    env = os.environ | PYTHON_PATH | {"MARK": str(tmp_path)}
    with subprocess.Popen([sys.executable, "-c", script, NEOX, "tinyMMLU"], env=env, stderr=subprocess.PIPE) as python:
        assert any(b"accepted" in line for line in python.stderr)
        running = processes_with(f"MARK={tmp_path}")
        python.send_signal(how)
        eventually(lambda: not processes_with(f"MARK={tmp_path}"), "the program keeps running")
    assert len(running) == 2
    assert json.loads(loopback.muster("jobs", "--json").stdout)["state"] == "running"


def test_every_error_is_in_the_module_of_errors():
    errors = importlib.import_module("muster.api.errors")
    assert [name for name in muster.api.__all__ if name.endswith("Error") and not hasattr(errors, name)] == []
