"""muster's own task files for chat models, as muster-lm-eval builds them."""

import hashlib
import shutil
from pathlib import Path

import pytest
import stock_tasks
from tasks_bad_input_test import check_error, sent

from muster.chat.task_files import reply_code
from muster.chat.tasks import CHAT_FOLDER, CHAT_TASKS

# Job ids know a task by its name alone. To change what one asks, add a task with a new name. To correct its scoring,
# raise its version, which gives it a new leaderboard column, and list it under "Scores that change" in
# CHANGELOG.md. Otherwise update a hash only for a change that no request and no score can show.
FROZEN = {
    "_choice": "c62a27fb4c63841e",
    "_math": "26713a8f7aab4bbd",
    "_protocol": "e0cbe7317804c785",
    "documents.py": "4ab2c2efa2dd05b2",
    "muster_aime24.yaml": "ad22b73cefbb36c1",
    "muster_aime25.yaml": "f666ffe545b0e783",
    "muster_gpqa_diamond.yaml": "50d2ec9c3ba778a0",
    "muster_humaneval.yaml": "ff01a2105e52ebfb",
    "muster_ifeval.yaml": "053a6e8636bd1aad",
    "muster_math500.yaml": "389ab7c6a18ba506",
    "muster_mmlu_pro.yaml": "ccaf62b664643d2a",
    "reply_code.py": "6265a54a779653a4",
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
        "```python\nimport math\n```\nHere it is: ```python\ndef f():\n    return math.isqrt(36)```",
    ]
    request = chat() | {"tasks": ["muster_humaneval"], "limit": len(replies), "stock_only": False}
    assert "--confirm_run_unsafe_code" in child.step("resolve", **request)["error"]["message"]
    request["confirm_run_unsafe_code"] = True
    reply = child.score(child.build(**request)[1], lambda item: [[{"text": replies[item["doc_id"]]}]], **request)
    assert [sample["values"] for sample in reply["tasks"][0]["samples"]] == [[1], [1], [1], [0], [0], [1]]


PROBLEM = {"prompt": 'def one():\n    return 1\n\n\ndef f(x):\n    """Doubles x."""\n', "entry_point": "f"}
RIGHT, WRONG = "def f(x):\n    return 2 * x", "def f(x):\n    return x"
HELPER, CALLER = "def twice(x):\n    return 2 * x", "def f(x):\n    return twice(x)"
EXAMPLES = "assert f(1) == 3\nn = int(input())\nprint(f(n))"
FENCE_IN_STRING = 'def f(x):\n    """\n    ```\n    f(1)\n    ```\n    """\n    return 2 * x'


def fenced(*blocks):
    return "".join(f"And then:\n```python\n{block}\n```\n" for block in blocks)


def passes(reply):
    ((program,),) = reply_code.programs([[reply]], [PROBLEM])
    try:
        exec(f"{program}\nassert f(4) == 8", {})
    except Exception:
        return False
    return True


@pytest.mark.parametrize(
    "reply",
    [
        f"Here it is: ```python\n{RIGHT}\n```",
        f"Here it is: ```\n{RIGHT}\n```\nOr call it: ```f(1)```",
        f"```python\n{RIGHT}```",
        f"```python\n{RIGHT}``` That's it:\n```\nf(1)\n```",
        f"```python\n{RIGHT}  # Done```\nThat's it.",
        f"```python {RIGHT}\n```",
        "Try ```def f(x): return 2 * x```.",
        f"I put it between ``` and ```\n\n{fenced(RIGHT)}",
        f"Call ```f(1)``` so\n{RIGHT}\nUse ```f(2)``` too",
        f"```python\n{RIGHT}\n\nDone",
        f"Begin with ```python\nimport math\n```\n{RIGHT}\n```",
        f"~~~python\n{WRONG}\n~~~\nNo:\n~~~\n{RIGHT}\n~~~",
        f"Solution\n~~~~~~~~\n```python\n{RIGHT}\n```",
        f"````markdown\n```python\n{RIGHT}\n```\n````",
        "1. The function:\r\n   ```python\r\n   def f(x):\r\n\r\n       return 2 * x\r\n   ```",
        f"```python\n{RIGHT}\n\nthat's all",
        f"```python\n{HELPER}\n```python\n{CALLER}\n```",
        f"```python\n{RIGHT}\n```python\nThat is all.",
        f"{RIGHT}\n```",
        f"```bash\npip install nothing```\n{fenced(RIGHT)}```\n>>> f(1)\n2\n```",
        f"```sh\n$ python\n```\n{RIGHT}\n**Note:** it's linear.",
        f"{RIGHT}\n\nComplexity: linear\n\n{WRONG}",
        f"{RIGHT}<eos>",
        f"{RIGHT}</s></s>",
        f"```python\n{RIGHT}<|im_end|>\n<|im_start|>user",
        f"```python\n{RIGHT}\n<end_of_turn>\n```",
        f"```python\n{RIGHT}```<|im_end|>",
        "    return 2 * x<eos>",
        "    return 2 * x\n```\nThat's it.",
        fenced(FENCE_IN_STRING),
        FENCE_IN_STRING,
        fenced('def f(x):\n    # Not ```\n    return x * len("```<eos>") // 4'),
        fenced('def f(x):\n    """Never closed', RIGHT),
        fenced(WRONG, RIGHT),
        fenced(RIGHT, "def f(x):", "def f(x)", PROBLEM["prompt"]),
        fenced("pip install nothing", "return 2 * x"),
        fenced("f = lambda x: 2 * x"),
    ],
)
def test_the_code_of_a_reply_is_found(reply):
    assert passes(reply)


@pytest.mark.parametrize(
    "reply",
    [
        fenced(HELPER, CALLER),
        fenced(CALLER, HELPER),
        fenced(HELPER, "return twice(x)"),
        f"First:\n{HELPER}\nAnd then:\n{CALLER}\nThat's it.",
        f"    return twice(x)\n\n{HELPER}",
        "Let\nTWO = 2\ndef f(x):\n    return TWO * x",
        fenced("import absent, os\nimport operator", "def twice(x):\n    return operator.add(x, x)", CALLER),
        fenced("from operator import *", "def f(x):\n    return add(x, x)", "from solution import *"),
        fenced("try:\n    from absent import twice\nexcept ImportError:\n    twice = lambda x: 2 * x", CALLER),
        fenced("from __future__ import annotations", "def f(x: Number):\n    return 2 * x"),
        fenced(f"{HELPER}\n{WRONG}\n{EXAMPLES}", CALLER, EXAMPLES),
        fenced(f"{HELPER}\n>>> twice(1)\n2", CALLER, "from solution import f, twice"),
        fenced("def twice(x):\n    return x", CALLER, HELPER),
        fenced(f"{CALLER}\nassert f(1) == 2", HELPER),
        fenced(f"from functools import cache\n{CALLER}\nf(1)", f"@cache\n{HELPER}"),
        fenced("twice = lambda x: f(x - 1) + 2 if x else 0", CALLER),
        fenced("T = []\nfor i in range(9):\n    T.append(2 * i)\nassert not T.pop()", "return T[x]", "T = []"),
        fenced("def ask():\n    return input()\nn = 2\nn = ask()\nn = f(0)", "def f(x):\n    return n * x"),
        # What the answer, the prompt or Python defines is never replaced.
        fenced(f"{HELPER}\n{CALLER}", "def twice(x):\n    return x"),
        fenced("one = abs = None", "def f(x):\n    return abs(2 * x) * one()"),
        fenced("x = 1 / 0", f"{RIGHT}\nif __name__ == '__main__':\n    f(x)"),
    ],
)
def test_other_blocks_supply_only_the_definitions_that_are_needed(reply):
    assert passes(reply)


@pytest.mark.parametrize(
    "reply",
    [
        "",
        fenced(CALLER),
        fenced(RIGHT, WRONG),
        fenced(RIGHT, "def f(x):\n    return (2 *"),
        f"```python\n{RIGHT}\n    if x >",
        f"{RIGHT}\n    x +\nThat's it.",
        pytest.param(fenced("def f(x):\n    return " + "-" * 9000 + "y"), id="nested"),
        pytest.param(fenced(f"{CALLER}\0\ud800"), id="not text"),
    ],
)
def test_wrong_code_stays_wrong(reply):
    assert not passes(reply)
