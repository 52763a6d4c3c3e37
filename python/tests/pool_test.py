"""Through a real pool, the lm-eval plugin gives the answers of lm-eval's `hf` backend."""

import json
import os
import shutil
import signal
import sys
import threading
from pathlib import Path

import datasets
import lm_eval
import lm_eval.tasks
import pytest
import tiny
from lm_eval.api.instance import Instance
from lm_eval.models.huggingface import HFLM

from lm_eval_muster import MusterLM
from lm_eval_muster.errors import Detached

os.environ.setdefault("MUSTER_BIN", str(tiny.ROOT / "build/release/bin"))
os.environ.setdefault("MUSTER_MODELS", str(tiny.MODELS))
sys.path.insert(0, str(tiny.ROOT / "tests"))

from pool.processes import Pool
from pool.programs import WITH_TRANSFORMERS
from pool.waiting import eventually

MAX_LENGTH = 160
TEMPLATE = (
    "{% for m in messages %}### {{ m.role }}\n{{ m.content }}\n{% endfor %}"
    "{% if add_generation_prompt %}### assistant\n{% endif %}"
)
FOLDERS = "arc gsm8k hellaswag lambada openbookqa piqa super_glue/boolq truthfulqa wikitext winogrande".split()
PLAIN_TASKS = (
    "arc_easy arc_challenge boolq gsm8k hellaswag lambada_openai openbookqa piqa truthfulqa_mc1 truthfulqa_mc2 "
    "wikitext winogrande capitals"
).split()
CHAT_TASKS = ["arc_easy", "gsm8k", "capitals"]
OWN_TASKS = Path(__file__).with_name("tasks")


@pytest.fixture(scope="module")
def model(tmp_path_factory):
    """pythia-14m with a short context, a chat template and a generation config that changes greedy text."""
    directory = tmp_path_factory.mktemp("model") / "pythia"
    shutil.copytree(tiny.MODELS / "pythia-14m", directory, ignore=shutil.ignore_patterns(".*"))
    tiny.edit_json(directory / "config.json", max_position_embeddings=MAX_LENGTH)
    (directory / "chat_template.jinja").write_text(TEMPLATE)
    (directory / "generation_config.json").write_text(
        json.dumps({"repetition_penalty": 1.002, "eos_token_id": [0, 13]})
    )
    return str(directory)


@pytest.fixture(scope="module")
def pool(tmp_path_factory):
    pool = Pool()
    try:
        pool.start_pool([["--role", "storage"]] * 2 + [["--role", "compute"]] * 2, env=WITH_TRANSFORMERS)
        with pytest.MonkeyPatch.context() as patch:
            for name, value in pool.address().items():
                patch.setenv(name, value)
            patch.setattr(datasets.config, "HF_DATASETS_CACHE", tmp_path_factory.mktemp("datasets"))
            patch.chdir(tiny.ROOT / "build/deps/datasets")  # `datasets` then finds ORG/NAME as a folder.
            yield pool
    finally:
        pool.close()


@pytest.fixture(scope="module")
def manager():
    """Indexing all of lm-eval's tasks would take much longer."""
    own = Path(lm_eval.tasks.__file__).parent
    return lm_eval.tasks.TaskManager(
        include_path=[*(own / name for name in FOLDERS), OWN_TASKS], include_defaults=False
    )


def compare(model, manager, tasks, **arguments):
    """Returns the number of tasks, their output types and the most tokens in a context."""
    oracle = HFLM(model, device="cpu", dtype="float32")
    arguments |= {"task_manager": manager, "limit": 2, "bootstrap_iters": 0, "gen_kwargs": {"max_gen_toks": 16}}
    expected = lm_eval.simple_evaluate(oracle, tasks=tasks, **arguments)
    actual = lm_eval.simple_evaluate("muster", {"pretrained": model}, tasks, **arguments)
    pool_tasks = [task for job in actual["config"]["muster_jobs"] for task in job["tasks"]]
    assert {task["votes"] for task in pool_tasks} == {2}
    tolerances = {task["task"]: task["tolerance"] for task in pool_tasks}
    assert actual["samples"].keys() == expected["samples"].keys() == tolerances.keys()
    longest = 0
    for task, samples in expected["samples"].items():
        for ours, theirs in zip(actual["samples"][task], samples, strict=True):
            assert ours["arguments"] == theirs["arguments"]
            for request, repeats, reference in zip(ours["arguments"], ours["resps"], theirs["resps"], strict=True):
                longest = max(longest, len(oracle.tok_encode(request[0])))
                if isinstance(reference[0], str):
                    assert repeats == reference, task
                    continue
                tokens = len(oracle.tok_encode(request[-1]))
                assert repeats == [pytest.approx(reference[0], abs=tolerances[task] * (1 + tokens))], task
    for name, values in expected["results"].items():
        close = {key: pytest.approx(one, rel=0.02) if isinstance(one, float) else one for key, one in values.items()}
        assert actual["results"][name] == close
    return len(tolerances), {config["output_type"] for config in actual["configs"].values()}, longest


def test_equals_the_hf_backend(pool, model, manager, capsys):
    count, output_types, longest = compare(model, manager, PLAIN_TASKS)
    assert count >= 15 and longest > MAX_LENGTH
    assert output_types == {"multiple_choice", "loglikelihood", "loglikelihood_rolling", "generate_until"}
    assert "not attached" not in capsys.readouterr().err
    assert pool.coordinator.count("does not agree") == 0


def test_equals_the_hf_backend_with_a_chat_template(pool, model, manager):
    chat = {"apply_chat_template": True, "fewshot_as_multiturn": True, "system_instruction": "Be brief."}
    compare(model, manager, CHAT_TASKS, num_fewshot=2, **chat)


def test_sampling_survives_an_interrupt(pool, model):
    def jobs():
        return pool.muster("jobs", "--json").stdout.splitlines()

    def interrupt(count):
        eventually(lambda: len(jobs()) > count, "the job is not accepted")
        signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)

    settings = {"temperature": 2.0, "top_p": 0.9, "max_gen_toks": 8}
    requests = [Instance("generate_until", {}, ("It is a", settings), 0, ("story", 0, 3))] * 3
    for worker in pool.workers[2:]:
        worker.send_signal(signal.SIGSTOP)
    signal.signal(signal.SIGINT, signal.default_int_handler)  # A background process starts with it ignored.
    threading.Thread(target=interrupt, args=[len(jobs())], daemon=True).start()
    with pytest.raises(Detached):
        MusterLM(model, seed=1).generate_until(requests)
    for worker in pool.workers[2:]:
        worker.send_signal(signal.SIGCONT)
    submitted = len(jobs())
    lm = MusterLM(model, seed=1)
    assert len(set(lm.generate_until(requests))) == 3
    (job,) = lm.get_model_info()["muster_jobs"]
    assert (len(jobs()), job["run"], job["tasks"][0]["votes"]) == (submitted, 1, 2)
    assert pool.coordinator.count("does not agree") == 0
