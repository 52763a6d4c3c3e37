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

        def run(*flags, model=NAME):
            return pool.muster("run", "--llm_name", model, *flags, env=env, seconds=600)

        run.pool = pool
        yield run
    finally:
        pool.close()


@pytest.mark.parametrize(
    ("scorer", "settings", "is_directory"),
    [
        pytest.param("coordinator", {}, False, id="coordinator-plain"),
        pytest.param("coordinator", CHAT, False, id="coordinator-chat"),
        pytest.param("coordinator", CHAT, True, id="coordinator-directory"),
        pytest.param("researcher", {}, False, id="researcher-plain"),
        pytest.param("researcher", CHAT, False, id="researcher-chat"),
    ],
)
def test_equals_the_hf_backend(scorer, settings, is_directory, run, model, task_data, tmp_path):
    settings = settings | {"limit": 2, "gen_kwargs": "max_gen_toks=12"}
    flags = [f"--{name}" if value is True else f"--{name}={value}" for name, value in settings.items()]
    names = stock_tasks.SAFE
    if scorer == "researcher":
        names = [*stock_tasks.UNSAFE, "capitals"]
        flags += ["--confirm_run_unsafe_code", f"--include_path={stock_tasks.OWN_FOLDER}"]
    flags += ["--output_path", str(tmp_path / "out"), "--log_samples"]
    done = run("--tasks", ",".join(names), *flags, model=str(model) if is_directory else NAME)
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


def test_a_directorys_template_gives_the_same_run_on_the_coordinator_and_here(run, model, tmp_path):
    """The end of a turn is an added token at which the model does not stop."""
    own = shutil.copytree(model, tmp_path / "own")
    template = "{# unpublished #}" + stock_tasks.TEMPLATE.replace("{{ eos_token }}", "<|eot|>")
    (own / "chat_template.jinja").write_text(template)
    settings = json.loads((own / "tokenizer.json").read_text())
    token = next(text for text, number in settings["model"]["vocab"].items() if number == 200)
    settings["model"]["vocab"]["<|eot|>"] = settings["model"]["vocab"].pop(token)
    settings["added_tokens"].append(settings["added_tokens"][0] | {"id": 200, "content": "<|eot|>"})
    (own / "tokenizer.json").write_text(json.dumps(settings))
    flags = ["--tasks=gsm8k_cot_zeroshot", "--apply_chat_template", "--limit=2", "--gen_kwargs=max_gen_toks=8"]
    flags += ["--log_samples", "--output_path"]
    seen = []
    for more in ([], ["--score_locally"]):
        out = tmp_path / f"out{len(more)}"
        done = run(*flags, str(out), *more, model=str(own))
        assert done.returncode == 0, done.stderr
        (results,) = (json.loads(path.read_text()) for path in out.glob("**/results_*.json"))
        assert results["muster"]["uploaded"] == bool(more) and results["chat_template"] == template
        samples = [path.read_text() for path in out.glob("**/samples_*")]
        seen.append([results["results"], results["chat_template_sha"], results["muster"]["task_notes"], samples])
    assert seen[0] == seen[1]
    assert "texts stop at <|eot|>" in str(seen[0][2])
    shutil.rmtree(own)  # As for any other user.
    (results,) = (json.loads(path.read_text()) for path in tmp_path.glob("out0/**/results_*.json"))
    later = run.pool.muster("results", results["muster"]["job"], "--json").stdout
    assert "unpublished" not in later and results["chat_template_sha"] in later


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
