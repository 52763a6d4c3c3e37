"""Through a real pool, the lm-eval plugin gives the answers of lm-eval's `hf` backend."""

import functools
import json
import os
import shutil
import signal
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import datasets
import lm_eval
import lm_eval.tasks
import peft
import pytest
import tiny
from lm_eval.api.instance import Instance
from lm_eval.models.huggingface import HFLM

from lm_eval_muster import MusterLM
from lm_eval_muster.errors import Detached
from muster.engine.base.requests import Loglikelihood

os.environ.setdefault("MUSTER_BIN", str(tiny.ROOT / "build/release/bin"))
os.environ.setdefault("MUSTER_MODELS", str(tiny.MODELS))

from tests.support import formula_engine, stand_in_engine
from tests.support.fake_hub import FakeHub
from tests.support.processes import Pool
from tests.support.programs import NEOX, WITH_TRANSFORMERS
from tests.support.waiting import eventually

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
WITH_FORMULA = {"MUSTER_TRANSFORMERS_ENGINE": formula_engine.PROGRAM}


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
def hub():
    hub = FakeHub()
    yield hub
    hub.stop()


@pytest.fixture(scope="module")
def running_pool(hub, tmp_path_factory):
    pool = Pool()
    env = {**WITH_TRANSFORMERS, "HF_ENDPOINT": hub.url, "HF_HUB_CACHE": pool.path("hub"), "HF_HUB_OFFLINE": "0"}
    try:
        pool.start_pool([["--role", "storage"]] * 2 + [["--role", "compute"]] * 2, env=env)
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(datasets.config, "HF_DATASETS_CACHE", tmp_path_factory.mktemp("datasets"))
            patch.chdir(tiny.ROOT / "build/deps/datasets")  # `datasets` then finds ORG/NAME as a folder.
            yield pool
    finally:
        pool.close()


@pytest.fixture
def pool(running_pool, monkeypatch):
    """Set for each test, because conftest.py gives each one a new state directory."""
    for name, value in running_pool.address().items():
        monkeypatch.setenv(name, value)
    return running_pool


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


def with_adapter(folder):
    tiny.save(tiny.model("llama"), folder / "base")
    adapter = peft.LoraConfig(target_modules=["q_proj", "down_proj"], init_lora_weights=False, task_type="CAUSAL_LM")
    made = peft.get_peft_model(tiny.model("llama"), adapter).eval()
    made.save_pretrained(folder / "adapter")
    return made, {"pretrained": folder / "base", "peft": folder / "adapter"}


def in_gguf_file(folder):
    made = tiny.model("qwen2", vocab_size=261)
    (folder / "gguf").mkdir()
    for name in ("another.gguf", "chosen.gguf"):
        made.model.norm.weight.data += 0.5
        tiny.write_gguf(made, folder / "gguf" / name)
    return made, {"pretrained": folder / "gguf", "gguf_file": "chosen.gguf"}


def in_subfolder(folder):
    made = tiny.model("llama")
    tiny.save(made, folder / "steps")
    made.model.norm.weight.data += 0.5
    tiny.save(made, folder / "steps/last")
    return made, {"pretrained": folder / "steps", "subfolder": "last"}


def with_tokenizer(folder):
    made = tiny.model("llama")
    made.save_pretrained(folder / "weights")
    tiny.tokenizer().save_pretrained(folder / "tokenizer")
    return made, {"pretrained": folder / "weights", "tokenizer": folder / "tokenizer"}


def publish(hub, directory):
    files = [path for path in directory.rglob("*") if path.is_file()]
    hub.others[f"lab/{directory.name}"] = {str(path.relative_to(directory)): path.read_bytes() for path in files}
    return f"lab/{directory.name}"


@pytest.mark.parametrize("save", [with_adapter, in_gguf_file, in_subfolder, with_tokenizer])
def test_model_options_select_the_weights(save, pool, hub, tmp_path):
    """Without its option, each model has other weights or no tokenizer."""
    made, arguments = save(tmp_path)
    arguments |= {name: publish(hub, value) for name, value in arguments.items() if isinstance(value, Path)}
    request = Loglikelihood("A ferry left at dawn, and it", " sank")
    lm = MusterLM(**arguments, redundancy=1)
    ((score, _),) = lm.loglikelihood([Instance("loglikelihood", {}, (request.context, request.continuation), 0)])
    encode = functools.partial(tiny.tokenizer().encode, add_special_tokens=save is not in_gguf_file)
    expected, _, tokens, _ = tiny.plain_score(made, encode, request)
    assert score == pytest.approx(expected, abs=1e-4 * (1 + tokens))


def cause_three_failures(pool):
    """Kills a computing worker, the coordinator and a storage node. The job cannot finish before the last step."""
    stuck = stand_in_engine.StandInEngine(pool.path("stuck"))
    stuck.scores.close()
    flags = ("worker", "--engine", "transformers")
    worker = pool.start(*flags, env={**stuck.env, "MUSTER_TRANSFORMERS_ENGINE": stand_in_engine.PROGRAM})
    worker.wait_for(r"lease \d+: ")
    worker.kill()
    pool.server.wait_for("machine .* is gone")

    pool.coordinator.kill()
    pool.server.wait_for("machine .* is gone", 2)
    pool.start("coordinator", state=pool.coordinator.state).wait_for("taking over")

    pool.workers[0].wait_for(r"storage: \d+ records? of .* stored")
    pool.workers[1].kill()
    pool.server.wait_for("storage node .* is down")
    for _ in range(2):
        pool.start(*flags, env=WITH_FORMULA)
    pool.server.wait_for("becomes a storage node", 3)


def test_survives_the_three_failures_of_the_manual(manager, monkeypatch, request, capsys):
    def interrupt_on_failure(future):
        if future.exception():
            signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)

    pool = Pool()
    request.addfinalizer(pool.close)
    pool.start_pool([["--role", "storage"]] * 2 + [["--engine", "transformers"]], env=WITH_FORMULA)
    pool.server.wait_for("copies 2 of 2")
    for name, value in pool.address().items():
        monkeypatch.setenv(name, value)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    arguments = {"pretrained": NEOX, "quorum_wait": 600}
    with ThreadPoolExecutor(1) as thread:
        failures = thread.submit(cause_three_failures, pool)
        failures.add_done_callback(interrupt_on_failure)
        try:
            results = lm_eval.simple_evaluate("muster", arguments, ["capitals_choice"], task_manager=manager)
        finally:
            failures.result()
    samples = results["samples"]["capitals_choice"]
    assert samples and all(
        sample["filtered_resps"] == [formula_engine.loglikelihood(*pair) for pair in sample["arguments"]]
        for sample in samples
    )
    (job,) = results["config"]["muster_jobs"]
    assert (job["run"], job["tasks"][0]["votes"]) == (1, 2)
    assert "not attached" not in capsys.readouterr().err
