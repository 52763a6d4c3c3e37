"""muster's own task files for chat models, as muster-lm-eval builds them."""

import hashlib
import shutil
from pathlib import Path

import pytest
import stock_tasks
from tasks_bad_input_test import check_error, sent

from muster.chat.tasks import CHAT_FOLDER, CHAT_TASKS

# Job ids and the leaderboard know a task by its name alone. To change what one asks or how it is scored, add a task
# with a new name. Update a hash only for a change that no request and no score can show.
FROZEN = {
    "_choice": "c62a27fb4c63841e",
    "_math": "26713a8f7aab4bbd",
    "_protocol": "e0cbe7317804c785",
    "documents.py": "4ab2c2efa2dd05b2",
    "muster_aime24.yaml": "ad22b73cefbb36c1",
    "muster_aime25.yaml": "f666ffe545b0e783",
    "muster_gpqa_diamond.yaml": "50d2ec9c3ba778a0",
    "muster_humaneval.yaml": "f7010ff78872d765",
    "muster_ifeval.yaml": "053a6e8636bd1aad",
    "muster_math500.yaml": "389ab7c6a18ba506",
    "muster_mmlu_pro.yaml": "ccaf62b664643d2a",
    "reply_code.py": "0045644e523bcc06",
}
REAL_TEMPLATES = Path(__file__).parents[2] / "build/deps/llama-source/models/templates"
CHAT_SET = [name for name in CHAT_TASKS if name != "muster_humaneval"]


def chat(template=stock_tasks.TEMPLATE, **settings):
    tokenizer = sent(chat_template=template, bos_token="<s>", eos_token="</s>", **settings)
    return {"tokenizer": tokenizer, "apply_chat_template": True, "stock_only": True}


def added(is_special, *texts):
    return {"added_tokens_decoder": {str(n): {"content": text, "special": is_special} for n, text in enumerate(texts)}}


def test_the_files_are_frozen():
    files = (path for path in CHAT_FOLDER.iterdir() if path.is_file())
    assert {path.name: hashlib.sha256(path.read_bytes()).hexdigest()[:16] for path in files} == FROZEN


def test_they_read_the_rows_that_lm_evals_own_tasks_read(child):
    tasks, items = child.build(tasks=[*CHAT_SET, "aime24"], **chat())
    configs = {task["task"]: task["config"] for task in tasks}
    assert {name: (one.get("samples"), one.get("scorer")) for name, one in configs.items()} == {
        "muster_aime24": (16, "math"),
        "muster_aime25": (16, "math"),
        "muster_gpqa_diamond": (4, "letter"),
        "muster_ifeval": (1, None),
        "muster_math500": (1, "math"),
        "muster_mmlu_pro": (1, "letter"),
        "aime24": (None, None),
    }
    assert [task["task"] for task in tasks if task["gated"]] == ["muster_gpqa_diamond"]
    first = {item["task"]: item for item in reversed(items)}
    for name in CHAT_SET:
        (request,) = first[name]["requests"]
        assert "What follows 0?" in request["context"]
        sampling = {"do_sample": True, "seed": 1234, "repeat": 0, "think_end_token": "</think>"}
        assert request == request | {"until": [], "max_tokens": 32768, **sampling} and "temperature" not in request
    assert "think_end_token" not in first["aime24"]["requests"][0]
    assert first["muster_mmlu_pro"]["messages"][0]["content"].startswith(
        "What follows 0?\n\nA. 1\nB. 10\nC. 100\nD. 1000\n\nReason step by step."
    )
    assert [first[name]["target"] for name in ("muster_aime24", "muster_math500")] == ["1", r"\frac{2}{2}"]

    gpqa = [item for item in items if item["task"] == "muster_gpqa_diamond"]
    assert all(f"\n{item['target']}. {item['doc_id'] + 1}\n" in item["messages"][0]["content"] for item in gpqa)
    assert len({item["target"] for item in gpqa}) > 1
    assert child.build(tasks=["muster_gpqa_diamond"], python_seed=5, **chat())[1] == gpqa


@pytest.mark.parametrize(
    ("request_", "marker"),
    [
        (chat("{# <|channel|>final<|message|> #}" + stock_tasks.TEMPLATE), "<|channel|>final<|message|>"),
        (chat(**added(False, "<seed:think>", "</seed:think>")), "</seed:think>"),
        (chat(**added(True, "<think>", "</think>")), 1),
        (chat(stock_tasks.TEMPLATE + "<think></think>"), None),
        (chat() | {"think_end_token": "</plan>"}, None),  # The parent adds the user's.
    ],
)
def test_the_end_of_thinking_is_found(child, request_, marker):
    (item,) = child.build(tasks=["muster_aime25"], limit=1, **request_)[1]
    assert item["requests"][0].get("think_end_token") == marker


@pytest.mark.parametrize(
    ("name", "arguments", "marker", "until"),
    [
        ("Cohere2MoE", {}, "<|END_THINKING|>", []),
        ("Cohere2MoE", {"reasoning": False}, None, []),
        ("thinkingmachines-Inkling", {}, "<|content_text|>", []),
        ("Apertus-8B-Instruct", {"enable_thinking": True}, "<|inner_suffix|>", []),
        ("IFM-K2-Horizon", {}, "</ifm|think>", []),
        ("IFM-K2-Horizon", {"reasoning_effort": "low"}, "</ifm|think_faster>", []),
        ("tencent-Hy3", {"reasoning_effort": "high"}, "</think:opensource>", []),
        ("Apriel-1.6-15b-Thinker-fixed", {}, "[BEGIN FINAL RESPONSE]", []),
        ("unsloth-Apriel-1.5", {}, "[BEGIN FINAL RESPONSE]", ["[END FINAL RESPONSE]"]),
        ("Kimi-K3", {}, "<|close|>think<|sep|><|open|>response<|sep|>", []),
    ],
)
def test_the_markers_of_real_templates(child, name, arguments, marker, until):
    template = (REAL_TEMPLATES / f"{name}.jinja").read_text()
    model = chat(template, pad_token="<pad>")
    (task,), (item,) = child.build(tasks=["muster_aime25"], limit=1, template_args=arguments, **model)
    request = item["requests"][0]
    assert request.get("think_end_token") == marker
    assert [stop for stop in request["until"] if not stop.startswith("<")] == until
    assert ("thinking is unknown" in str(task)) == (name == "Kimi-K3")


@pytest.mark.parametrize("given", [{"repeats": 2}, {"single_sample": True}, {"gen_kwargs": {"temperature": 0}}])
def test_the_users_settings_replace_the_number_of_samples(child, given):
    (task,) = child.build(tasks=["muster_aime25"], limit=1, **chat(), **given)[0]
    assert "samples" not in task["config"]


def test_a_pattern_selects_none_of_them(child):
    assert child.step("resolve", tasks=["*aime25"])["tasks"] == ["aime25"]


def test_refusals_say_what_to_run_instead(child, tmp_path):
    reply = child.step("resolve", tasks=CHAT_SET, **chat(None))
    check_error(reply, "invalid argument", "for a base model run --tasks muster_finetune")

    data = shutil.copytree(child.data, tmp_path / "data", ignore=shutil.ignore_patterns("Idavidrein"))
    api = "/api/datasets/Idavidrein/gpqa"
    child.hub.pages |= {api: '{"id": "Idavidrein/gpqa", "gated": "auto"}', f"{api}/auth-check": (403, "GatedRepo")}
    reply = child.step("resolve", tasks=CHAT_SET, data_dir=str(data), **chat())
    check_error(reply, "not found", "accept its terms on the Hugging Face Hub and set HF_TOKEN", True)
    others = [name for name in CHAT_SET if "gpqa" not in name]
    assert reply["error"]["message"].endswith(f"pass --tasks {','.join(others)}")


def test_humaneval_runs_the_code_of_a_reply(child):
    replies = [
        "Sure:\n```python\nfrom __future__ import annotations\ndef f():\n    return 1\n```\nUse it:\n```\nf(\n```",
        "Here it is.\nimport math\ndef f():\n    return math.isqrt(4)\n\nIt returns two.",
        "```python\nreturn 3\n```",
        "```python\ndef f():\n    return 4\n```\nOr:\n```python\ndef f():\n    return 0\n```",
        "I cannot.",
    ]
    request = chat() | {"tasks": ["muster_humaneval"], "limit": len(replies), "stock_only": False}
    assert "--confirm_run_unsafe_code" in child.step("resolve", **request)["error"]["message"]
    request["confirm_run_unsafe_code"] = True
    reply = child.score(child.build(**request)[1], lambda item: [[{"text": replies[item["doc_id"]]}]], **request)
    assert [sample["values"] for sample in reply["tasks"][0]["samples"]] == [[1], [1], [1], [0], [0]]
