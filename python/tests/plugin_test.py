"""The lm-eval plugin, on a stand-in for `muster`."""

import functools
import json
import subprocess
import sys
import sysconfig
import types
from pathlib import Path

import lm_eval.tasks
import numpy as np
import pytest
from lm_eval.api.instance import Instance
from lm_eval.api.model import CachingLM
from lm_eval.config.task import TaskConfig
from worker import ENVIRONMENT

from lm_eval_muster import MusterError, MusterLM, client, items
from lm_eval_muster.generation import pool_settings
from muster.chat.prompt import Prompt
from muster.lm_eval_adapter import Evaluation

TEMPLATE = (
    "{% for m in messages %}{% if m.role == 'system' and strict %}{{ raise_exception('no') }}{% endif %}"
    "[{{ m.role }}]{{ m.content }};{% endfor %}{% if add_generation_prompt %}[assistant]{% endif %}"
)


class StandIn:
    def __init__(self, folder):
        self.folder = folder
        script = Path(__file__).with_name("stand_in_muster.py")
        (folder / "muster").write_text(f'#!/bin/sh\nexec "{sys.executable}" -S "{script}" "$@"\n')
        (folder / "muster").chmod(0o755)
        self.plan()

    def plan(self, **plan):
        (self.folder / "plan.json").write_text(json.dumps(plan))

    @property
    def calls(self):
        return [json.loads(line) for line in (self.folder / "calls.jsonl").read_text().splitlines()]

    @property
    def requests(self):
        return [item["requests"] for item in self.calls[-1]["lines"]]

    @property
    def model_args(self):
        return [json.loads(call["arguments"][3]) for call in self.calls]


@pytest.fixture
def muster(tmp_path, monkeypatch):
    monkeypatch.setenv("MUSTER_BIN", str(tmp_path))
    return StandIn(tmp_path)


def instance(*arguments, task="quiz", doc_id=0, doc=None):
    return Instance("loglikelihood", doc or {}, arguments, 0, (task, doc_id, 1))


def test_requests_of_a_document_form_an_item(muster):
    requests = [
        instance("Q", " a", doc={"q": "é"}),
        instance("Q", "b"),
        instance("R\n", ""),
        instance("Q", " cc", doc_id=1, doc={"q": float("nan")}),
    ]
    assert MusterLM("lab/tiny").loglikelihood(requests) == [(-2, False), (-1, True), (-1, True), (-3, False)]
    first, second = muster.calls[0]["lines"]
    assert (first["task"], first["doc"], second["doc_id"], "doc" in second) == ("quiz", {"q": "é"}, 1, False)
    sent = [(request.get("context"), request["continuation"]) for request in first["requests"]]
    assert sent == [("Q", " a"), (None, "b"), ("R", "\n")]


def test_a_progress_bar_counts_the_items(muster, llama, monkeypatch, capsys):
    monkeypatch.setattr(client, "tqdm", functools.partial(client.tqdm, disable=False))  # conftest.py hides all bars.
    MusterLM(str(llama)).loglikelihood([instance("a", " b", doc_id=number) for number in range(3)])
    assert " 3/3 " in capsys.readouterr().err


def test_large_input_is_split_into_items_and_jobs(muster, monkeypatch):
    lm = MusterLM("lab/tiny")
    lengths = range(1, 301)
    assert lm.loglikelihood([instance("Q", "a" * n) for n in lengths]) == [(-n, n == 1) for n in lengths]
    assert [(len(requests), requests[0]["context"]) for requests in muster.requests] == [(256, "Q"), (44, "Q")]
    lm.loglikelihood([instance(letter * 50_000, "!") for letter in "ééàè"])
    assert [len(requests) for requests in muster.requests] == [3, 1]
    rolling = [instance("a" * n, task="é" * 40 + str(n)) for n in lengths]
    assert lm.loglikelihood_rolling(rolling) == [-n for n in lengths]
    names = [{item["task"] for item in call["lines"]} for call in muster.calls[2:]]
    assert [len(job) for job in names] == [256, 44]
    assert max(len(name.encode()) for name in names[0]) <= 64
    monkeypatch.setattr(items, "MAX_JOB_BYTES", 2500)
    lm.loglikelihood_rolling([instance("a" * 1000)] * 3)
    assert [len(call["lines"]) for call in muster.calls[4:]] == [2, 1]
    monkeypatch.setattr(items, "MAX_JOB_MEMORY_BYTES", 2500)
    lm.loglikelihood([instance("Q" * 300, "a", doc_id=number // 3) for number in range(6)])
    assert [len(call["lines"]) for call in muster.calls[6:]] == [1, 1]


def test_a_huge_context_is_cut_only_where_the_model_would_not_see_it(muster, llama, monkeypatch):
    context = "é" * 140_000 + "end"
    MusterLM(str(llama)).loglikelihood([instance(context, "a"), instance(context, "bb")])
    ((first, second),) = muster.requests
    assert context.endswith(first["context"]) and 250_000 < len(first["context"].encode()) < 256 << 10
    assert "context" not in second
    MusterLM(str(llama), max_length=270_000).loglikelihood([instance(context, "a")])
    assert muster.requests[-1][0]["context"] == context
    monkeypatch.setattr("lm_eval_muster.items.MAX_TEXT_BYTES", 265_000)
    with pytest.raises(MusterError, match="task quiz, document 0: a request has 280004 bytes"):
        MusterLM(str(llama), max_length=270_000).loglikelihood([instance(context, "a")])


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ({}, {}),
        ({"until": "\n", "max_new_tokens": 9, "num_beams": 1}, {"until": ["\n"], "max_tokens": 9}),
        ({"until": ["", None], "do_sample": False, "temperature": 0.7, "top_p": 0.9, "min_p": 0.1}, {}),
        ({"do_sample": True, "temperature": 0, "repetition_penalty": 1.2}, {"repetition_penalty": 1.2}),
        ({"temperature": 0.7, "top_k": 5, "top_p": None}, {"do_sample": True, "temperature": 0.7, "top_k": 5}),
        ({"temperature": 1, "top_k": -1, "min_length": 1}, {"do_sample": True, "temperature": 1, "top_k": 0}),
        ({"max_tokens": 5, "defaults": {"max_gen_toks": 9}}, {"max_tokens": 5}),
        ({"do_sample": True, "defaults": {"top_k": 0, "max_gen_toks": 9}}, {"do_sample": True, "max_tokens": 9}),
        ({"num_beams": 10}, "'num_beams' is not supported"),
        ({"temperature": 1, "min_p": 0.1}, {"do_sample": True, "temperature": 1, "min_p": 0.1}),
        ({"presence_penalty": 1.5, "suppress_tokens": [3]}, {"presence_penalty": 1.5, "suppress_tokens": [3]}),
        ({"temperature": 1, "typical_p": 0.1}, "'typical_p' is not supported"),
        ({"max_length": 50}, "'max_length' is not supported"),
        ({"max_gen_toks": 32768}, {"max_tokens": 32768}),
        ({"max_gen_toks": 0}, "at least 1"),
        ({"temperature": "warm"}, "malformed"),
    ],
)
def test_generation_settings(given, expected):
    if isinstance(expected, str):
        with pytest.raises(MusterError, match=expected):
            pool_settings(given, "quiz")
    else:
        assert pool_settings(given, "quiz") == {"until": [], "max_tokens": 256, "do_sample": False} | expected


def test_repeats_are_sampled_anew_with_the_seed_of_lm_eval(muster):
    greedy, sampled = instance("Q", {"until": [" "]}), instance("Q", {"temperature": 1.0})
    np.random.seed(77)
    assert MusterLM("lab/tiny").generate_until([greedy] * 2 + [sampled] * 2) == ["one", "one", "one two0", "one two1"]
    assert [(one.get("seed"), one.get("repeat")) for (one,) in muster.requests] == [(None, None), (77, 0), (77, 1)]
    np.random.random()
    for arguments, seed in (({}, 1234), ({"seed": 5}, 5)):
        MusterLM("lab/tiny", **arguments).generate_until([sampled])
        assert muster.requests[0][0]["seed"] == seed


@pytest.mark.parametrize(("marker", "sent"), [("|", "|"), ("7", 7), (0, 0)])
def test_muster_removes_the_thinking(marker, sent, muster):
    muster.plan(response={"text": "a| b", "answer": " c| d. e"})
    lm = MusterLM("lab/tiny", think_end_token=marker)
    assert lm.generate_until([instance("Q", {"until": ["."]})]) == [" c| d. e"]
    assert (f"--strip_thinking={sent}" in muster.calls[0]["arguments"]) == isinstance(sent, str)
    assert muster.requests[0][0]["think_end_token"] == sent


@pytest.mark.parametrize("marker", ["</think>", 7])
def test_no_end_of_thinking_is_awaited_where_the_model_writes_none(marker, muster):
    def prefilled(start):
        prompt = Prompt("Q")
        prompt.messages = [{"role": "assistant", "content": start}]
        return prompt

    prompts = ["Q", prefilled("<think>"), "Q</think>\n\n", prefilled("def f():\n"), prefilled("<think></think>So")]
    requests = [instance(prompt, {}) for prompt in prompts]
    MusterLM("lab/tiny", think_end_token=marker).generate_until(requests)
    assert ["think_end_token" in item[0] for item in muster.requests] == [True, True, False, False, False]
    off = MusterLM("lab/tiny", think_end_token=marker, enable_thinking=False)
    off.generate_until([instance("Q", {}), instance("Q<think>\n", {})])
    assert ["think_end_token" in item[0] for item in muster.requests] == [False, True]


def test_unexpected_thinking_ends_at_a_special_token(muster, llama):
    tokenizer = MusterLM(str(llama)).tokenizer
    thinking, answer = (tokenizer.encode(text, add_special_tokens=False) for text in ("hm", " 42. So"))
    muster.plan(response={"answer": "hm 42", "token_ids": [*thinking, tokenizer.eos_token_id, *answer]})
    lm = MusterLM(str(llama), think_end_token=tokenizer.eos_token_id, enable_thinking=False)
    assert lm.generate_until([instance("Q", {"until": ["."]})]) == ["42"]


def test_the_samples_of_a_task_do_not_depend_on_other_tasks(muster):
    first, second = ([instance("Q", {"temperature": 1.0}, task=task)] * 2 for task in "ab")
    assert MusterLM("lab/tiny").generate_until(first + second) == ["one two0", "one two1"] * 2


def test_the_models_limit_replaces_only_the_default(muster):
    default, limited = instance("Q", {"until": [" "]}), instance("Q", {"max_new_tokens": 3})
    assert MusterLM("lab/tiny").generate_until([default, limited, default]) == ["one", "one two", "one"]
    assert ["--prefer_model_limit" in call["arguments"] for call in muster.calls] == [True, False]


def test_vllms_arguments_and_defaults_yield_to_the_task(muster):
    arguments = "pretrained=lab/tiny,backend=vllm,max_model_len=64,lora_local_path=lab/a,max_gen_toks=3,swap_space=1"
    lm = MusterLM.create_from_arg_string(arguments)
    lm.generate_until([instance("Q", {"temperature": 1, "top_p": 0.5}), instance("R", {"max_gen_toks": 2})])
    (sampled,), (greedy,) = muster.requests
    assert [sampled[key] for key in ("top_k", "top_p", "repetition_penalty", "max_tokens")] == [0, 0.5, 1, 3]
    assert (greedy["repetition_penalty"], greedy["max_tokens"], lm.max_length) == (1, 2, 64)
    assert muster.model_args == [{"pretrained": "lab/tiny", "max_length": 64, "peft": "lab/a", "swap_space": 1}]
    assert "--prefer_model_limit" not in muster.calls[0]["arguments"]


def test_thinking_is_refused_for_loglikelihoods(muster):
    with pytest.raises(MusterError, match="run quiz without it"):
        MusterLM("lab/tiny", enable_thinking=True, think_end_token="|").loglikelihood([instance("Q", "a")])


def test_a_cache_remembers_the_model_and_the_notes(muster, capsys):
    def run(model, continuation="a"):
        lm = CachingLM(MusterLM(model), str(muster.folder / "cache.db"))
        lm.loglikelihood([instance("Q", continuation)])
        return lm.get_model_info(), capsys.readouterr().err

    muster.plan(note="odd")
    run("lab/tiny")
    info, printed = run("lab/tiny")
    assert (len(muster.calls), info["model_sha"], info["muster_notes"]) == (1, "c" * 40, ["odd"])
    assert "note: odd" in printed
    assert "answers of another model" in run("lab/other")[1]
    muster.plan(commit="d" * 40)
    assert "answers of another model" in run("lab/tiny", "b")[1]


def test_chat_template(muster, llama):
    chat = [{"role": "system", "content": "S"}, {"role": "user", "content": "U"}]
    with pytest.raises(MusterError, match="no chat template"):
        MusterLM(str(llama)).apply_chat_template(chat)
    (llama / "chat_template.jinja").write_text(TEMPLATE)
    lm = MusterLM(str(llama))
    assert (lm.chat_template(True), lm.max_length) == (TEMPLATE, 512)
    assert lm.apply_chat_template(chat) == "[system]S;[user]U;[assistant]"
    assert lm.apply_chat_template([*chat, {"role": "assistant", "content": "A"}], False).endswith("[assistant]A")
    assert MusterLM(str(llama), chat_template_args={"strict": True}).apply_chat_template(chat) == "[user]U;[assistant]"


def test_the_reasoning_effort_reaches_the_template(muster, llama):
    (llama / "chat_template.jinja").write_text("Reasoning: {{ reasoning_effort | default('medium') }}")
    chat = [{"role": "user", "content": "U"}]
    lm = MusterLM.create_from_arg_string(f"pretrained={llama},reasoning_effort=high")
    assert lm.apply_chat_template(chat) == "Reasoning: high"
    with pytest.raises(MusterError, match="another value in chat_template_args"):
        MusterLM(str(llama), reasoning_effort="high", chat_template_args={"reasoning_effort": "low"})


def test_local_keeps_a_first_card_that_the_user_chose(muster, monkeypatch, tmp_path):
    monkeypatch.setattr("lm_eval_muster.model._GPU_DRIVERS", (tmp_path,))
    monkeypatch.setitem(sys.modules, "lm_eval._cli", None)
    for words in ([], ["--device", "cuda:0"]):
        monkeypatch.setattr(sys, "argv", ["lm_eval", *words])
        MusterLM("lab/tiny", local=True, device="cuda:0").loglikelihood([instance("Q", "a")])
    assert [call["arguments"][-1] for call in muster.calls] == ["--device=auto", "--device=cuda:0"]


def test_local_passes_the_device_unless_it_is_the_default_of_lm_eval(muster, monkeypatch):
    monkeypatch.setattr("lm_eval_muster.model._GPU_DRIVERS", ())
    for device in ("cuda:0", "cpu"):
        lm = MusterLM.create_from_arg_string("pretrained=lab/tiny,local=True", {"device": device})
        lm.loglikelihood([instance("Q", "a")])
    assert [call["arguments"][4:] for call in muster.calls] == [
        ["--local", "--device=auto"],
        ["--local", "--device=cpu"],
    ]
    with pytest.raises(MusterError, match="remove either"):
        MusterLM("lab/tiny", local=True, server="pool")


def test_arguments_and_one_commit_for_all_jobs(muster):
    arguments = (
        "pretrained=lab/tiny,revision=7,peft=lab/lora,dtype=float16,redundancy=3,force=True,private=True,server=pool:1,token=t"
    )
    lm = MusterLM.create_from_arg_string(arguments, {"batch_size": 1, "device": "cuda:0"})
    for _ in range(2):
        lm.loglikelihood([instance("Q", "a")])
    assert muster.calls[0]["arguments"][4:] == ["--redundancy=3", "--force", "--private"]
    assert muster.calls[0]["server"] == "pool:1"
    common = {"pretrained": "lab/tiny", "dtype": "float16"}
    pinned = {"revision": "c" * 40, "peft": "lab/lora@7"}
    assert muster.model_args == [common | {"revision": "7", "peft": "lab/lora"}, common | pinned]
    info = lm.get_model_info()
    assert (info["model_revision"], info["model_sha"], len(info["muster_jobs"])) == ("7", "c" * 40, 2)
    muster.plan(commit="d" * 40)
    with pytest.raises(MusterError, match="changed during the run"):
        lm.loglikelihood([instance("Q", "a")])


def test_the_pool_gets_the_commit_of_the_tokenizer(muster, llama, monkeypatch):
    repository, commit = muster.folder / "hub/models--lab--tiny", "c" * 40
    for folder in ("snapshots", "refs"):
        (repository / folder).mkdir(parents=True)
    llama.rename(repository / "snapshots" / commit)
    (repository / "refs/step1").write_text(commit)
    monkeypatch.setattr("huggingface_hub.constants.HF_HUB_CACHE", str(repository.parent))
    monkeypatch.setattr("transformers.utils.hub.TRANSFORMERS_CACHE", str(repository.parent), raising=False)  # Before 5.
    lm = MusterLM("lab/tiny@step1")
    assert lm.tokenizer_name == "lab__tiny"
    lm.loglikelihood([instance("Q", "a")])
    assert muster.model_args == [{"pretrained": "lab/tiny", "revision": commit}]


@pytest.mark.parametrize(
    ("plan", "message", "exit_code"),
    [
        ({"ask_error": "standard input: line 2: too long"}, "task quiz, document 8: too long", 78),
        ({"reason": "no such model"}, "job 0123abcd failed: no such model", 1),
        ({"omits": 1}, "answers of job 0123abcd are missing", 1),
    ],
)
def test_failures(plan, message, exit_code, muster):
    muster.plan(**plan)
    with pytest.raises(MusterError, match=message) as raised:
        MusterLM("lab/tiny").loglikelihood([instance("Q", "a", doc_id=doc_id) for doc_id in (7, 8)])
    assert raised.value.exit_code == exit_code


def test_bad_arguments(muster, monkeypatch):
    for arguments in ({"truncation": True}, {"enable_thinking": True}, {"seed": -1}, {"tokenizer": object()}):
        with pytest.raises(MusterError, match=next(iter(arguments))):
            MusterLM("lab/tiny", **arguments)
    monkeypatch.setenv("MUSTER_BIN", str(muster.folder / "muster"))
    with pytest.raises(MusterError, match="not a folder"):
        MusterLM("lab/tiny")
    monkeypatch.delenv("MUSTER_BIN")
    monkeypatch.setenv("PATH", str(muster.folder))
    MusterLM("lab/tiny")
    monkeypatch.setenv("PATH", str(muster.folder / "absent"))
    with pytest.raises(MusterError, match="not on PATH"):
        MusterLM("lab/tiny")


def test_cache_keeps_the_jobs_before_a_failure(muster, monkeypatch):
    monkeypatch.setattr(items, "MAX_ITEMS", 1)
    lm = CachingLM(MusterLM("lab/tiny"), str(muster.folder / "cache.db"))
    requests = [instance("Q", "a" * (doc_id + 1), doc_id=doc_id) for doc_id in range(2)]
    add = lm.lm.cache_hook.add_partial
    monkeypatch.setattr(lm.lm.cache_hook, "add_partial", lambda *entry: (add(*entry), muster.plan(reason="gone")))
    with pytest.raises(MusterError):
        lm.loglikelihood(requests)
    muster.plan()
    assert lm.loglikelihood(requests) == [(-1, True), (-2, False)]
    assert [call["lines"][0]["doc_id"] for call in muster.calls] == [0, 1, 1]


def test_each_job_gets_its_conversations_and_the_scores_of_its_documents(muster, llama):
    (llama / "chat_template.jinja").write_text(TEMPLATE)
    muster.plan(text="Paris, I think")
    manager = lm_eval.tasks.TaskManager(include_path=Path(__file__).with_name("tasks"), include_defaults=False)
    settings = {"apply_chat_template": True, "system_instruction": "S", "gen_kwargs": {"max_gen_toks": 9}}
    evaluate = functools.partial(lm_eval.simple_evaluate, "muster", {"pretrained": str(llama)}, task_manager=manager)
    cache = {"use_cache": str(muster.folder / "cache"), "log_samples": False}
    assert "samples" not in evaluate(["capitals_text", "capitals_choice"], **settings, log_samples=False)
    texts, _, (report,), (other,) = (call["lines"] for call in muster.calls)
    assert texts[0]["target"] == "Paris"
    assert [one["role"] for one in texts[0]["messages"]] == ["system", *["user", "assistant"] * 2, "user"]
    assert report["settings"] == settings | {"fewshot_as_multiturn": True, "template_args": {}}
    (task,) = report["tasks"]
    assert (task["filters"], task["metrics"][0]["value"], task["metrics"][0]["is_mean"]) == (["first-word"], 0.5, True)
    assert task["samples"] == [{"doc_id": n, "values": [1 - n], "answers": ["Paris"]} for n in range(2)]
    assert [task["task"] for task in other["tasks"]] == ["capitals_choice"]
    evaluate(["capitals_text"], **settings, fewshot_random_seed=5)
    assert muster.calls[-1]["lines"][0]["tasks"][0]["definition"] != task["definition"]

    for limit in (1, 2):  # The second job lacks the cached document.
        evaluate(["capitals_text"], limit=limit, **cache)
    (task,) = muster.calls[-1]["lines"][0]["tasks"]
    assert ([one["doc_id"] for one in task["samples"]], task["metrics"][0]["is_mean"]) == ([1], False)


@pytest.mark.parametrize("is_applied", [False, True])
def test_an_unused_template_gets_a_note(is_applied, muster, llama):
    (llama / "chat_template.jinja").write_text(TEMPLATE)
    muster.plan(has_chat_template=True)
    manager = lm_eval.tasks.TaskManager(include_path=Path(__file__).with_name("tasks"), include_defaults=False)
    results = lm_eval.simple_evaluate(
        "muster", {"pretrained": str(llama)}, ["capitals_text"], task_manager=manager, apply_chat_template=is_applied
    )
    assert ("add --apply_chat_template" in str(results["config"]["muster_notes"])) != is_applied


WITHOUT_TORCH = """
import importlib.util, json, signal, site, sys
signal.signal(signal.SIGINT, signal.default_int_handler)
site.addsitedir(sys.argv[3])
assert not any(name.startswith("lm_eval.") or name == "lm_eval_muster" for name in sys.modules)
assert importlib.util.find_spec("torch") is None
import datasets, lm_eval, lm_eval.tasks
from lm_eval.api.registry import model_registry

rows = datasets.Dataset.from_list([{"q": "Which?"}])
task = {"task": "quiz", "custom_dataset": lambda **_: {"test": rows}, "test_split": "test", "doc_to_text": "q",
        "output_type": "multiple_choice", "doc_to_choice": ["a", "bb"], "doc_to_target": 0}
manager = lm_eval.tasks.TaskManager(include_defaults=False)
for plan in ({"report_error": "too old"}, {"interrupts": True}):
    with open(sys.argv[2], "w") as file:
        json.dump(plan, file)
    results = lm_eval.simple_evaluate("muster", {"pretrained": sys.argv[1]}, [dict(task)], task_manager=manager,
                                      apply_chat_template=True)
    print(results["results"]["quiz"]["acc,none"], results["max_length"], "hf" in model_registry)
"""


def test_installed_plugin_runs_without_torch_and_detaches_on_an_interrupt(muster, llama):
    (llama / "chat_template.jinja").write_text(TEMPLATE)
    packages = muster.folder / "site-packages"  # dill pickles modules in other folders by value.
    packages.mkdir()
    for package in Path(sysconfig.get_path("purelib")).iterdir():
        if not package.name.startswith(("torch", "accelerate", "peft")):
            (packages / package.name).symlink_to(package)
    command = [sys.executable, "-S", "-c", WITHOUT_TORCH, llama, muster.folder / "plan.json", packages]
    done = subprocess.run(
        command, capture_output=True, text=True, env=ENVIRONMENT | {"MUSTER_BIN": str(muster.folder)}, timeout=300
    )
    assert (done.returncode, done.stdout) == (130, "1.0 512 True\n"), done.stderr
    assert "warning: the metrics were not attached to job 0123abcd: too old" in done.stderr
    assert "keeps running" in done.stderr and "Traceback" not in done.stderr
    first, report, second = muster.calls
    assert first["lines"][0]["requests"][0]["context"] == "[user]Which?;[assistant]"
    assert (first["lines"][0]["gold"], first["lines"][0]["lengths"]) == (0, [1, 2])
    assert report["arguments"] == ["report", "0123abcd", "--run", "1"]
    assert report["lines"][0]["tasks"][0]["metrics"][0]["value"] == 1
    assert (second["arguments"], second["lines"]) == (first["arguments"], first["lines"])
    assert not Path(f"/proc/{second['pid']}").exists()


def test_the_hook_imports_nothing_and_tolerates_another_lm_eval(tmp_path):
    (tmp_path / "lm_eval/models").mkdir(parents=True)
    (tmp_path / "lm_eval/models/__init__.py").write_text("VALUE = 3")
    script = (
        "import sys; before = set(sys.modules); import lm_eval_muster_hook as hook; hook.install(); hook.install();"
        "print(*set(sys.modules) - before, len(sys.meta_path)); import lm_eval.models; print(lm_eval.models.VALUE)"
    )
    command = [sys.executable, "-S", "-c", script]
    done = subprocess.run(command, capture_output=True, text=True, env=ENVIRONMENT, cwd=tmp_path, timeout=60)
    assert (done.stdout, done.stderr) == ("lm_eval_muster_hook 4\n3\n", "")


def test_a_task_with_images_is_refused_with_the_command_that_works(muster):
    def begin(**settings):
        task = types.SimpleNamespace(config=TaskConfig(task="charts", **settings))
        MusterLM("lab/tiny").begin(Evaluation({"charts": task}, [], {}, {}))

    with pytest.raises(MusterError, match="muster serve --images --local --llm_name lab/tiny .* --tasks charts "):
        begin(doc_to_image=["image"])
    with pytest.raises(MusterError, match="log-likelihoods with images"):
        begin(doc_to_image=["image"], output_type="multiple_choice")
