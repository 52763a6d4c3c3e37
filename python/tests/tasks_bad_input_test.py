"""muster-lm-eval answers bad input with one message, and on a coordinator does nothing of a researcher's choosing."""

import json
import os
import shutil
import subprocess
import sys
import uuid

import pytest
import stock_tasks

from muster.tasks import sandbox

CONVERSATION = [{"role": "system", "content": "S"}, {"role": "user", "content": "U"}]
WITHOUT_BUBBLEWRAP = "from muster.tasks import sandbox; sandbox.is_isolated = lambda: False"


def publish(child, **settings):
    """Returns the `tokenizer` of a new model on the Hub."""
    name = f"lab/{uuid.uuid4().hex}"
    for revision in ("main", "c" * 40):
        child.hub.pages[f"/{name}/resolve/{revision}/tokenizer_config.json"] = json.dumps(settings)
    return {"name": name}


def sent(**settings):
    """Returns the `tokenizer` of a directory, as a job carries it."""
    return {"name": "./checkpoint", "files": {"tokenizer_config.json": settings}}


def render(child, tokenizer, **request):
    return child.step(
        "render", **{"tokenizer": tokenizer, "conversations": [CONVERSATION], "stock_only": True} | request
    )


def check_error(reply, code, message, needs_client=False):
    assert message in reply["error"]["message"] and "\n" not in reply["error"]["message"]
    assert (reply["error"]["code"], reply["error"]["needs_client"]) == (code, needs_client)


@pytest.mark.parametrize(
    ("template", "message"),
    [
        (None, "has no chat template; pass --apply_chat_template auto"),
        ("{% for a in range(99999) %}{% for b in range(99999) %}{% endfor %}{% endfor %}", "did not finish within"),
        ("{{ 9 ** (9 ** 9) }}", "did not finish within"),
        ("{{ 'a' * 2 ** 30 }}", "more than 256 MiB"),
        ("{{ messages[0].content * 2 ** 20 }}", "adds more than"),
        ("{% macro m() %}{{ m() }}{% endmacro %}{{ m() }}", "recursion"),
        ("{{ raise_exception('two\nlines') }}", "failed: two lines"),
        ("{% if %}", "failed"),
        ("{% include 'request.json' %}", "failed"),
        ("{{ raise_exception.__globals__.keys() }}", "tries to reach Python objects"),
    ],
)
def test_bad_templates(template, message, child):
    before = "from muster.tasks import template; template.MAX_CPU_SECONDS = 0.2" if "finish" in message else ""
    for model in (publish(child, chat_template=template), sent(chat_template=template)):
        check_error(render(child, model, before=before), "invalid argument", message)


def test_a_coordinator_limits_the_time_of_all_conversations(child):
    before = "from muster.tasks import template as t; t.MAX_TOTAL_CPU_SECONDS = 1e-6; t._CPU_SECONDS_PER_PART = 0"
    request = {"conversations": [CONVERSATION] * 2, "before": before}
    check_error(render(child, sent(chat_template="a"), **request), "unsupported", "too slow", True)
    assert render(child, sent(chat_template="a"), stock_only=False, **request)["prompts"] == ["a", "a"]


def test_a_directorys_excerpts_are_all_that_a_coordinator_reads(child):
    (folder := child.folder / "lab/sent").mkdir(parents=True)
    (folder / "chat_template.jinja").write_text("on the disk")
    child.hub.asked.clear()
    model = sent(chat_template="{{ bos_token }}", bos_token="<s>") | {"name": "lab/sent"}
    reply = render(child, model, has_adapter=True, adapter=sent(chat_template="another"))
    assert reply["prompts"] == ["<s>"] and "the adapter has its own chat template" in reply["note"]
    check_error(render(child, model | {"files": {"a": 1}}), "invalid argument", "has no chat template")
    model["files"]["tokenizer_config.json"] = [1]
    check_error(render(child, model), "invalid argument", "not a JSON object")
    assert not child.hub.asked


def test_a_token_that_the_excerpts_may_omit_is_left_to_the_client(child):
    model = sent(chat_template="{% for m in messages %}{{ m.content }}<end{{ 1 + 1 }}>{% endfor %}")
    parts = [{"conversations": 1, "generates": True}]
    assert render(child, model, parts=parts)["stop_string"] == "<end2>"
    model["files"]["tokenizer.json"] = {"added_tokens": [], "omits_numbered_tokens": True}
    check_error(render(child, model, parts=parts), "unsupported", "composes the token <end2>", True)


def test_notes_on_a_dropped_system_message_and_on_the_date(child):
    template = "{{ raise_exception('no') if messages[1] }}{{ messages[0].content }}{{ strftime_now('%%') }}"
    reply = render(child, publish(child, chat_template=template))
    assert reply["prompts"] == ["U%"] and "without the system message" in reply["note"] and "date" in reply["note"]


def test_a_huge_timeout_still_reaches_the_hub(child, tmp_path):
    name = publish(child)["name"]
    fetch = f"import huggingface_hub as hub; hub.hf_hub_download({name!r}, 'tokenizer_config.json')"
    variables = {"HF_ENDPOINT": child.hub.url, "HF_HOME": str(tmp_path), "HF_HUB_ETAG_TIMEOUT": str(10**10)}
    code = f"from muster.tasks import process; process.prepare(); {fetch}"
    subprocess.run([sys.executable, "-c", code], env=os.environ | variables | {"HF_HUB_OFFLINE": "0"}, check=True)
    assert list(tmp_path.rglob("tokenizer_config.json"))


def test_only_a_404_means_that_a_file_is_absent(child):
    model = publish(child, chat_template="old")
    path = f"/{model['name']}/resolve/main/chat_template.jinja"
    offline = "import huggingface_hub; huggingface_hub.constants.HF_HUB_OFFLINE = True"
    check_error(render(child, model, before=offline), "not found", "HF_HUB_OFFLINE", True)
    for page, code, message in (
        ((503, ""), "try later", "does not answer"),
        ((403, "GatedRepo"), "not found", "gated"),
    ):
        child.hub.pages[path] = page
        check_error(render(child, model), code, message, True)
    child.hub.pages[path] = (404, "")
    assert render(child, model)["prompts"] == render(child, model, before=offline)["prompts"] == ["old"]


def test_named_templates(child):
    model = publish(child, chat_template=[{"name": name, "template": name} for name in ("default", "rag")])
    assert [render(child, model, template_name=name)["prompts"] for name in ("", "rag")] == [["default"], ["rag"]]
    check_error(render(child, model, template_name="../rag"), "invalid argument", "no chat template named")


def test_a_models_settings_are_only_data(child, tmp_path):
    (tmp_path / "vocabulary").write_text("not JSON")
    files = {"fast_tokenizer_files": [str(tmp_path / "vocabulary")], "auto_map": {"AutoTokenizer": ["code.Own", None]}}
    model = publish(child, chat_template="{{ bos_token }}", bos_token={"content": "<s>"}, **files)
    assert render(child, model)["prompts"] == ["<s>"]
    asked = {path.rpartition("/")[2] for path in child.hub.asked if model["name"] in path}
    assert asked == {"tokenizer_config.json", "special_tokens_map.json", "chat_template.jinja"}


def test_only_the_researcher_loads_a_whole_tokenizer_or_their_own_template(child, llama):
    model, own = publish(child, chat_template="{{ unk_token }}"), {"template_args": {"chat_template": "own"}}
    check_error(render(child, model), "unsupported", "whole tokenizer", True)
    check_error(render(child, model, **own), "unsupported", "model's own template", True)
    check_error(render(child, model, template_args={"tokenize": True}), "invalid argument", "cannot set tokenize")
    assert render(child, model, stock_only=False, **own)["prompts"] == ["own"]
    settings = {"tokenizer_class": "GPT2Tokenizer", "chat_template": "{{ unk_token }}"}
    (llama / "tokenizer_config.json").write_text(json.dumps(settings))
    (llama / "config.json").unlink()
    assert render(child, {"name": str(llama)}, stock_only=False)["prompts"] == ["<|endoftext|>"]


def test_a_coordinator_takes_no_name_for_a_path_or_an_address(child):
    (folder := child.folder / "lab/local").mkdir(parents=True)
    (folder / "chat_template.jinja").write_text("private")
    assert render(child, {"name": "lab/local"}, stock_only=False)["prompts"] == ["private"]
    check_error(render(child, {"name": "lab/local"}), "invalid argument", "no chat template")
    child.hub.asked.clear()
    for part in ({"name": str(folder)}, {"name": child.hub.url}, {"subfolder": str(folder)}, {"revision": "a/../../b"}):
        check_error(render(child, {"name": "lab/a"} | part), "invalid argument", "invalid repository", True)
    assert not child.hub.asked


@pytest.mark.parametrize(
    ("request_", "error"),
    [
        ({"tasks": ["ifevall"]}, ("not found", "did you mean ifeval?")),
        ({"tasks": ["ifeval"], "repeats": 4}, ("unsupported", "ifeval: --repeats needs sampling")),
        ({"tasks": ["mmlu_pro"], "repeats": 2, "gen_kwargs": {"temperature": 1}}, ("unsupported", "needs sampling")),
        ({"tasks": ["gsm8k_cot_self_consistency"], "repeats": 2}, ("unsupported", "already has several requests")),
        (
            {"tasks": ["global_mmlu_full_*", "mmmlu_*", "afri*_prompt_?", "include_base_44_*"]},
            ("invalid argument", "more than 4096"),
        ),
        ({"tasks": ["sciq"], "task_fewshot": {"copa": 1}}, ("invalid argument", "names 'copa', which --tasks")),
        ({"tasks": ["sciq"], "metadata": {"a": 1}}, ("unsupported", "--metadata", True)),
        ({"tasks": "ifeval"}, ("invalid argument", "tasks must be")),
        ({"tasks": [str(stock_tasks.OWN_FOLDER / "capitals_text.yaml")]}, ("not found", "--include_path")),
        ({"tasks": ["capitals"], "include_path": str(stock_tasks.OWN_FOLDER)}, ("unsupported", "own tasks", True)),
        ({"tasks": ["aime25"], "gen_kwargs": {"custom_generate": "lab/a"}}, ("unsupported", "custom_generate")),
        ({"tasks": ["sciq"], "template_args": {"enable_thinking": True}}, ("invalid argument", "run sciq without")),
        ({"tasks": ["chartqa"]}, ("unsupported", "muster serve --images --local")),
        ({"tasks": ["humaneval"], "stock_only": False}, ("invalid argument", "add --confirm_run_unsafe_code")),
        ({"tasks": ["humaneval"], "confirm_run_unsafe_code": True}, ("unsupported", "executes generated", True)),
        # lm-eval marks none of these as unsafe.
        ({"tasks": ["score_prompt_robustness_math"]}, ("unsupported", "executes generated", True)),
        ({"tasks": ["slr_bench_basic"]}, ("unsupported", "executes generated", True)),
        ({"tasks": ["realtoxicityprompts"]}, ("unsupported", "contacts a service", True)),
        ({"tasks": ["niah_single_1"]}, ("unsupported", "further code", True)),
        ({"tasks": ["squadv2"]}, ("unsupported", "further code", True)),
    ],
)
def test_refused_tasks(request_, error, child):
    check_error(child.step("resolve", **{"stock_only": True} | request_), *error)


def test_the_look_up_accepts_another_letter_case_and_repeats_that_sample(child):
    sampling = {"repeats": 4, "gen_kwargs": {"do_sample": True, "temperature": 0.6}}
    assert child.step("resolve", tasks=["IFEval", "SciQ"], stock_only=True, **sampling)["tasks"] == ["ifeval", "sciq"]
    assert child.step("resolve", tasks=["sciq"], stock_only=True, repeats=4)["tasks"] == ["sciq"]


def test_absent_packages_and_their_data(child):
    request = {"tasks": ["minerva_math500"], "stock_only": True}
    reply = child.step("resolve", before="import sys; sys.modules['antlr4'] = None", **request)
    check_error(reply, "unsupported", "-m pip install 'lm_eval[math]'", True)
    reply = child.step("build", before="import nltk; nltk.data.path.clear()", tasks=["ifeval"])
    check_error(reply, "unsupported", "-m nltk.downloader punkt_tab")
    check_error(reply, "unsupported", "NLTK_ALLOW_PROXIED_URLOPEN=1")


def test_too_many_shots_name_the_remedy(child):
    check_error(child.step("build", tasks=["sciq"], num_fewshot=9), "invalid argument", "hellaswag=10,mmlu=5")


def test_a_coordinator_checks_the_size_of_data_before_it_downloads(child):
    child.hub.pages["/rows.jsonl"] = json.dumps({"problem": "x" * 1000, "answer": "1"})
    source = f"""
import datasets, shutil, types
from muster.tasks import downloads
load = datasets.load_dataset
datasets.load_dataset = lambda *_, **__: load("json", data_files={{"test": "http://localhost:{child.hub.server_port}/rows.jsonl"}})
"""
    request = {"tasks": ["aime25"], "data_dir": "", "stock_only": True}
    small_limit = "downloads.MAX_DOWNLOAD_BYTES = 1000"
    small_disk = "shutil.disk_usage = lambda _: types.SimpleNamespace(free=2000)"
    for change, message in ((small_limit, "that a coordinator downloads"), (small_disk, "free on the coordinator")):
        check_error(child.step("build", before=source + change, **request), "unsupported", message, True)
    assert not list(child.folder.glob("hub/datasets/downloads/*"))
    assert child.build(before=source, **request) == child.build(before=source + small_limit, **request)


def test_broken_tasks_of_the_researcher(child, tmp_path):
    request = {"tasks": ["own"], "include_path": str(tmp_path), "memory_bytes": 2 << 30}
    (tmp_path / "own.yaml").write_text("task: [own")
    check_error(child.step("resolve", **request), "not found", "own.yaml was skipped")
    (tmp_path / "own.yaml").write_text("{task: own, custom_dataset: !function own.rows}")
    for code, message in (("bytes(3 << 30)", "task own ran out of memory"), ("raise SystemExit(3)", "task own failed")):
        (tmp_path / "own.py").write_text(code)
        check_error(child.step("build", **request), "failed", message)


def test_gated_missing_and_damaged_data(child, tmp_path):
    request, api = {"tasks": ["aime25"], "data_dir": str(tmp_path), "stock_only": True}, "/api/datasets/math-ai/aime25"
    check_error(child.step("build", **request), "not found", "math-ai/aime25 is missing", True)
    child.hub.pages[api] = (503, "")
    check_error(child.step("resolve", **request), "try later", "MUSTER_DATA_DIR", True)
    child.hub.pages |= {api: '{"id": "math-ai/aime25", "gated": "auto"}', f"{api}/auth-check": (403, "GatedRepo")}
    check_error(child.step("resolve", **request), "not found", "is gated; accept its terms", True)
    child.hub.pages[f"{api}/auth-check"] = ""
    reply = child.step("resolve", **request)
    assert (reply["tasks"], reply["depends_on"]) == (["aime25"], None)  # The Hub may withdraw the access.

    folder = shutil.copytree(child.data / "math-ai/aime25", tmp_path / "math-ai/aime25")
    (folder / "README.md").write_text("---\nextra_gated_prompt: Do not publish.\n---\n")
    assert child.build(**request)[0][0]["gated"]
    (folder / "default/test.parquet").write_text("damaged")
    reply = child.step("build", **request)
    check_error(reply, "failed", "math-ai/aime25 in --data_dir", True)
    assert str(tmp_path) not in reply["error"]["message"]


def test_a_coordinators_errors_do_not_quote_gated_documents(child):
    model = publish(child, chat_template="{{ raise_exception(messages[-1].content) }}")
    for task, is_gated in (("aime25", False), ("gpqa_diamond_cot_zeroshot", True)):
        reply = child.step("build", tasks=[task], tokenizer=model, apply_chat_template=True, stock_only=True)
        check_error(reply, "invalid argument", "chat template")
        assert ("What follows" in reply["error"]["message"]) != is_gated


def score_texts(child, texts, **request):
    request = {"limit": len(texts), "confirm_run_unsafe_code": True} | request
    return child.score(child.build(**request)[1], lambda item: [[{"text": texts[item["doc_id"]]}]], **request)


def values(reply):
    assert "error" not in reply, reply["error"]["message"]
    return [sample["values"][-1] for sample in reply["tasks"][0]["samples"]]


@pytest.mark.parametrize(
    ("action", "message"),
    [
        ("__import__('os').system('true')", "does not allow os.system"),
        ("__import__('socket').socket().connect(('127.0.0.1', PORT))", "does not allow socket.connect"),
        ("__import__('sympy').parse_expr('open(\"request.json\")')", "not a mathematical expression"),
    ],
)
def test_a_checker_that_is_misled_on_a_coordinator_fails(action, message, child):
    action = action.replace("PORT", str(child.hub.server_port))
    before = f"from lm_eval.api.task import ConfigurableTask as Task; Task.process_results = lambda *_: {action}"
    task = "minerva_math500" if "sympy" in action else "aime25"
    check_error(score_texts(child, ["1"], tasks=[task], stock_only=True, before=before), "failed", message)


@pytest.mark.parametrize("isolated", [True, False])
def test_generated_programs_are_bounded(isolated, child):
    if isolated and not sandbox.is_isolated():
        pytest.skip("bubblewrap does not work here")
    bodies = [
        "return 1 + len(os.environ.get('HF_TOKEN', ''))",
        "while True: pass",
        "os.fork(); return 3",
        "bytes(3 << 30); return 4",
        "os._exit(0)",
        f"open({str(child.folder / 'request.json')!r}); return 6",
        f"import socket; socket.socket().connect(('127.0.0.1', {child.hub.server_port})); return 7",
    ]
    before = "from muster.tasks.code_eval import CodeEval; CodeEval.compute.__defaults__ = ([1], 1)\n"
    before += "" if isolated else WITHOUT_BUBBLEWRAP
    reply = score_texts(child, [f"    import os\n    {body}" for body in bodies], tasks=["humaneval"], before=before)
    assert values(reply) == [1, 0, 0, 0, 0, not isolated, not isolated]
    assert "did not finish" in reply["tasks"][0]["note"] and "start a process" in reply["tasks"][0]["note"]


def test_tasks_that_execute_answers_themselves_are_scored_in_the_sandbox(child, tmp_path):
    (tmp_path / "own.py").write_text("def run(doc, results):\n    return {'value': eval(results[0])}")
    (tmp_path / "own.yaml").write_text(
        "{task: own, unsafe_code: true, dataset_path: math-ai/aime25, test_split: test, doc_to_text: problem, "
        "doc_to_target: answer, process_results: !function own.run}"
    )
    texts = ["print('noise') or 7", f"__import__('os').path.exists({str(child.folder / 'request.json')!r})"]
    assert values(score_texts(child, texts, tasks=["own"], include_path=str(tmp_path))) == [
        7,
        not sandbox.is_isolated(),
    ]
    assert values(score_texts(child, ["1", "1"], tasks=["cruxeval_output"])) == [1, 0]


@pytest.mark.parametrize(
    ("forks", "seconds", "problem"), [(6, 60, "started more than 32 processes"), (0, 0, "did not finish within 0 s")]
)
def test_the_sandbox_ends_code_that_forks_or_sleeps(forks, seconds, problem):
    code = f"import os, time\nfor _ in range({forks}): os.fork()\ntime.sleep(60)"
    assert sandbox.run_python(["-S", "-c", code], b"", sandbox.Limits(10, seconds, 1 << 30)).problem == problem


def test_the_sandbox_sees_a_linked_package_but_not_the_folder_around_it(tmp_path, monkeypatch):
    for name in ("home/package", "home/secret", "cache/site-packages/other", "own/site-packages"):
        (tmp_path / name).mkdir(parents=True)
    (tmp_path / "own/site-packages/package").symlink_to(tmp_path / "home/package")
    (tmp_path / "own/site-packages/other").symlink_to(tmp_path / "cache/site-packages/other")
    monkeypatch.setattr(sandbox.site, "getsitepackages", lambda: [str(tmp_path / "own/site-packages")])
    assert set(sandbox._linked_packages()) == {str(tmp_path / "home/package"), str(tmp_path / "cache/site-packages")}


def test_the_sandbox_sees_a_python_that_is_installed_outside_the_system(tmp_path, monkeypatch):
    monkeypatch.setattr(sandbox.sys, "base_prefix", str(tmp_path / "versions/3.12"))
    assert str(tmp_path / "versions/3.12") in sandbox._bubblewrap(str(tmp_path / "work"), [])
