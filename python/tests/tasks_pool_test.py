"""Through a real pool, `muster run` equals `lm_eval --model hf` on lm-eval's tasks, document by document."""

import json
import os
import shutil

import pytest
import stock_tasks
import tiny
from lm_eval.models.huggingface import HFLM

os.environ.setdefault("MUSTER_BIN", str(tiny.ROOT / "build/release/bin"))
os.environ.setdefault("MUSTER_MODELS", str(tiny.MODELS))

from tests.support.fake_hub import FakeHub
from tests.support.processes import Pool
from tests.support.programs import WITH_LM_EVAL

NAME = "lab/chat"
TOLERANCE = 1e-4  # Per token, and each byte is one.
CHAT = {"apply_chat_template": True, "system_instruction": "Be brief.", "num_fewshot": 2}


@pytest.fixture(scope="module")
def model(tmp_path_factory):
    directory = tiny.save(tiny.model("llama", max_position_embeddings=1024), tmp_path_factory.mktemp("model"))
    (directory / "chat_template.jinja").write_text(stock_tasks.TEMPLATE)
    return directory


@pytest.fixture(scope="module")
def hub(model):
    hub = FakeHub()
    hub.others[NAME] = {path.name: path.read_bytes() for path in model.iterdir()}
    yield hub
    hub.stop()


@pytest.fixture(scope="module")
def run(hub, task_data):
    pool = Pool()
    env = {
        "HF_ENDPOINT": hub.url,
        "HF_HOME": pool.path("hf"),
        "HF_HUB_CACHE": pool.path("hub"),
        "HF_HUB_OFFLINE": "0",
        "TRANSFORMERS_OFFLINE": "0",
        "MUSTER_DATA_DIR": str(task_data),
        "NLTK_DATA": str(task_data),
        **WITH_LM_EVAL,
        "XDG_CACHE_HOME": str(tiny.ROOT / "build/cache"),
    }
    try:
        pool.start_pool([["--role", "storage"]] * 2 + [["--role", "compute"]] * 2, env=env)
        yield lambda *flags: pool.muster("run", "--llm_name", NAME, *flags, env=env, seconds=600)
    finally:
        pool.close()


@pytest.mark.parametrize("settings", [{}, CHAT], ids=["plain", "chat"])
@pytest.mark.parametrize("scorer", ["coordinator", "researcher"])
def test_equals_the_hf_backend(scorer, settings, run, model, task_data, tmp_path):
    settings = settings | {"limit": 2, "gen_kwargs": "max_gen_toks=12"}
    flags = [f"--{name}" if value is True else f"--{name}={value}" for name, value in settings.items()]
    names = stock_tasks.SAFE
    if scorer == "researcher":
        names = [*stock_tasks.UNSAFE, "capitals"]
        flags += ["--confirm_run_unsafe_code", f"--include_path={stock_tasks.OWN_FOLDER}"]
    done = run("--tasks", ",".join(names), *flags, "--output_path", str(tmp_path / "out"), "--log_samples")
    assert done.returncode == 0, done.stderr
    expected = stock_tasks.reference(HFLM(str(model), device="cpu"), names, task_data, tmp_path / "cache", **settings)

    (results,) = (json.loads(path.read_text()) for path in tmp_path.glob("out/**/results_*.json"))
    assert set(results["muster"]["reported"].values()) == {scorer == "researcher"}
    assert results["results"].keys() == expected["results"].keys()
    for name, values in expected["results"].items():
        ours, theirs = ({key: one[key] for key in one if "," in key} for one in (results["results"][name], values))
        ours = {key: value for key, value in ours.items() if not key.startswith("muster_acc")}
        assert ours == pytest.approx(theirs, abs=1e-9), name
    for name, records in expected["samples"].items():
        (path,) = tmp_path.glob(f"out/**/samples_{name}_[0-9]*.jsonl")
        samples = {(one["doc_id"], one["filter"]): one for one in map(json.loads, path.read_bytes().splitlines())}
        assert len(samples) == len(records), name
        for record in records:
            check_document(samples[record["doc_id"], record["filter"]], record)


def test_a_sweep_of_models_with_different_templates_has_one_column_per_task(run, model, tmp_path):
    other = shutil.copytree(model, tmp_path / "other")
    (other / "chat_template.jinja").write_text("Other. " + stock_tasks.TEMPLATE)
    (tmp_path / "sums.csv").write_text("question,target\n1+1=,2\n")
    flags = ["--tasks", f"capitals_text,{tmp_path}/sums.csv", f"--include_path={stock_tasks.OWN_FOLDER}"]
    done = run("--llm_name", str(other), *flags, "--apply_chat_template", "--gen_kwargs=max_gen_toks=2", "--json")
    assert done.returncode == 0, done.stderr
    models = json.loads(done.stdout.splitlines()[-1])["models"]
    assert [sorted(one["scores"]) for one in models] == [["capitals_text", "sums"]] * 2


def check_document(ours, theirs):
    assert ours["doc"] == theirs["doc"]
    requests = zip(ours["arguments"].values(), ours["resps"], theirs["arguments"], theirs["resps"], strict=True)
    for arguments, (response, *_), (context, continuation), (reference, *_) in requests:
        assert arguments["arg_0"] == context
        if isinstance(reference, str):
            assert response == reference
            continue
        assert (arguments["arg_1"], str(response[1])) == (continuation, str(reference[1]))
        assert float(response[0]) == pytest.approx(reference[0], abs=TOLERANCE * (1 + len(continuation.encode())))
    for metric in theirs["metrics"]:
        if not isinstance(theirs[metric], list | tuple):
            assert ours[metric] == pytest.approx(float(theirs[metric]), abs=1e-9)
