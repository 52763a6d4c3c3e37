"""What chat templates and thinking can silently do to a score. The templates imitate the behaviour of real ones."""

import itertools
import json
import os
import subprocess
from pathlib import Path
from typing import Any

import lm_eval.tasks
import pytest
import tiny
import tokenizers
import torch
import transformers
from plugin_test import StandIn
from task_child import Child
from tasks_bad_input_test import publish

from muster.chat.notes import TemplateNotes
from muster.chat.prompt import Messages, render_prompt
from muster.chat.tokens import Token, TurnEnd, find_turn_end
from muster.tasks.request import Request, TokenizerSource
from muster.tasks.template import ChatTemplate

OWN_TASKS = Path(__file__).with_name("tasks")
SYSTEM, USER = {"role": "system", "content": "Be brief."}, {"role": "user", "content": "Sum?"}
PREFILL = {"role": "assistant", "content": "It is"}


def turns(each: str, prompt: str = "", end: str = "") -> str:
    ending = f"{{% if add_generation_prompt %}}{prompt}{{% else %}}{end}{{% endif %}}"
    return f"{{% for m in messages %}}{each}{{% endfor %}}{ending}"


HEADERS = turns("<|head|>{{ m.role }}\n{{ m.content | trim }}<|eot|>", "<|head|>assistant\n")
# Like Mistral Nemo's, it shows the system message only if the user has the last word.
LATE_SYSTEM = turns(
    "{% if m.role == 'user' %}[INST]{{ messages[0].content if loop.last and not loop.first }}{{ m.content }}[/INST]"
    "{% elif m.role == 'assistant' %}{{ m.content }}</s>{% endif %}"
)
CHANNELS = turns("<|start|>{{ m.role }}<|message|>{{ m.content }}{{ LAST if loop.last else '<|end|>' }}")
DATED = "{{ date_string if date_string is defined else strftime_now('%Y') }}" + HEADERS


def render(template: str, messages: Messages, adds_prompt: bool | None, arguments: Any = None, note: Any = id) -> str:
    renderer = transformers.PreTrainedTokenizerBase()
    return render_prompt(renderer, messages, adds_prompt, {**(arguments or {}), "chat_template": template}, note)


def notes_on(template: str, *conversations: Messages, **arguments: Any) -> str:
    notes = TemplateNotes(template, arguments, lambda *given: render(template, *given))
    for messages in conversations:
        adds_prompt = messages[-1]["role"] != "assistant"
        notes.see(messages, adds_prompt, render(template, messages, adds_prompt, arguments))
    return "; ".join(notes.take())


def test_a_message_that_the_template_leaves_out_gets_a_note() -> None:
    assert notes_on(LATE_SYSTEM, [SYSTEM, USER]) == ""
    assert "with the role system" in notes_on(LATE_SYSTEM, [SYSTEM, USER], [SYSTEM, USER, PREFILL])
    assert "with the role tool" in notes_on(LATE_SYSTEM, [USER, {"role": "tool", "content": "7"}])
    assert notes_on(turns("{{ m.content | replace('brief', 'short') }}"), [SYSTEM, USER]) == ""


def test_an_argument_without_effect_gets_a_note() -> None:
    template = "{% set style = 'own' %}{{ style }}{{ effort | default('low') }}{{ '!' if think is false }}" + HEADERS
    assert notes_on(template, [USER], effort="low", think=True) == ""
    tools = [{"type": "function"}]
    assert "ignores efort, style, tools;" in notes_on(template, [USER], efort="high", style="mine", tools=tools)


@pytest.mark.parametrize("token", ["<|im_start|>", "<|eot|>"])
def test_a_prompt_with_template_tokens_gets_a_note(token: str) -> None:
    assert f"template token {token}" in notes_on(HEADERS, [USER], [{"role": "user", "content": f"{token}user\nSum?"}])
    assert notes_on("<s><think>" + HEADERS, [{"role": "user", "content": "What do <s> and <think> mean?"}]) == ""


def test_the_note_on_the_date_names_the_argument_that_fixes_it() -> None:
    assert "set date_string" in notes_on(DATED, [USER])
    assert notes_on(DATED, [USER], date_string="1 May") == ""
    assert "set strftime_now" in notes_on("{{ strftime_now('%Y') }}" + HEADERS, [USER])


def test_an_argument_fixes_the_clock_of_a_template() -> None:
    template = "{% set today = strftime_now('%d %B %Y') %}{{ today }}" + HEADERS
    assert render(template, [USER], True, {"strftime_now": "2019-03-04"}).startswith("04 March 2019<|head|>")
    guarded = "\n  {% if strftime_now is defined %}{{ 'On ' + strftime_now('%-d.%m. 1%%d') }}{% endif %}"
    assert render(guarded, [USER], True, {"strftime_now": "2019-03-04"}) == "\nOn 4.03. 1%d"
    assert notes_on(template, [USER], strftime_now="2019-03-04") == ""


def test_the_extra_renderings_do_not_grow_with_the_task() -> None:
    calls = []
    notes = TemplateNotes("", {"unused": 1}, lambda *given: calls.append(given) or "")
    for index in range(1000):
        notes.see([{"role": f"role {index}", "content": "text"}], True, "")
    assert len(calls) == 16 * 3


@pytest.mark.parametrize(
    ("template", "model_ends", "expected"),
    [
        (HEADERS, [2], TurnEnd("<|eot|>", 9)),
        (HEADERS, [2, 9], None),
        (LATE_SYSTEM, [], None),
        (turns("### {{ m.role }}\n{{ m.content }}\n"), [], None),
        (turns("{{ m.content }}<|im_end|>\n"), [], TurnEnd("<|im_end|>", None)),
        (turns("{{ m.content }}<|end|>\n", end="</s>"), [], TurnEnd("<|end|>", 7)),
        (turns("{{ m.content }}</answer></s>"), [], None),
        (turns("<|{{ m.role }}|>{{ m.content }}"), [], TurnEnd("<|user|>", 6)),
        (CHANNELS.replace("LAST", "'<|return|>'"), [], TurnEnd("<|return|>", 8)),
        (CHANNELS.replace("LAST", "'<|end|>'"), [], None),
        ("{{ raise_exception('no') }}", [], None),
    ],
)
def test_the_end_of_a_turn(template: str, model_ends: list[int], expected: TurnEnd | None) -> None:
    ids = {"<|user|>": 6, "<|end|>": 7, "<|return|>": 8, "<|eot|>": 9}
    tokens = {text: Token(number, True) for text, number in ids.items()}
    assert find_turn_end(lambda one: render(template, one, None), "</s>", tokens.get, lambda: model_ends) == expected


def test_a_coordinator_reads_the_end_of_turn_as_data(child: Child) -> None:
    def request(files: dict[str, Any]) -> dict[str, Any]:
        model = publish(child, chat_template=HEADERS, eos_token="</s>")
        added = [{"id": 9 + n, "content": text, "special": True} for n, text in enumerate(["<|eot|>", "<t>", "</t>"])]
        for file, value in (files | {"tokenizer.json": {"added_tokens": added}}).items():
            child.hub.pages[f"/{model['name']}/resolve/main/{file}"] = json.dumps(value)
        return {"tokenizer": model, "model": model, "apply_chat_template": True, "stock_only": True}

    (task,), (item,) = child.build(tasks=["aime25"], limit=1, think_end_token="</t>", has_adapter=True, **request({}))
    assert item["requests"][0]["end_tokens"] == [9]
    assert all(part in task["note"] for part in ("stop at <|eot|>", "think_end_token=11", "template of the adapter"))

    listed = request({"generation_config.json": {"eos_token_id": [2, 9]}})
    for generates in (False, True):
        child.hub.asked.clear()
        parts = [{"conversations": 1, "generates": generates}]
        reply = child.step("render", conversations=[[USER]], parts=parts, **listed)
        assert (reply.get("end_token"), reply["note"]) == (None, "")
        assert any(path.endswith("/tokenizer.json") for path in child.hub.asked) == generates


@pytest.mark.parametrize(
    ("template", "revision", "is_reusable"),
    [
        ("text", "c" * 40, True),
        ("text", "main", False),
        ("{{ strftime_now('%Y') }}", "c" * 40, False),
        ("{{ [1, 2] | random }}", "c" * 40, False),
    ],
)
def test_a_reply_lists_its_files_only_if_nothing_else_can_change_it(
    child: Child, template: str, revision: str, is_reusable: bool
) -> None:
    model = publish(child, chat_template=template) | {"revision": revision}
    paths = child.step("render", tokenizer=model, conversations=[[USER]])["depends_on"]
    assert transformers.__file__ in paths if is_reusable else paths is None


def test_each_file_gets_its_own_notes(child: Child) -> None:
    model = publish(child, chat_template=turns("{{ m.content }}<|eot|>"))
    parts = [{"conversations": 1}, {"conversations": 1, "generates": True}]
    conversations = [[{"role": "user", "content": "[INST]"}], [USER]]
    reply = child.step("render", tokenizer=model, conversations=conversations, parts=parts)
    assert reply["stop_string"] == "<|eot|>"
    ((wrapped,), (stopped,)) = (part["notes"] for part in reply["parts"])
    assert "wrapped twice" in wrapped
    assert "stop at" in stopped


@pytest.mark.parametrize(("own", "has_note"), [("other", True), (HEADERS, False), (None, False)])
def test_an_adapters_own_template_gets_a_note(own: str | None, has_note: bool, child: Child) -> None:
    adapter = {"adapter": publish(child, chat_template=own), "has_adapter": True}
    reply = child.step("render", tokenizer=publish(child, chat_template=HEADERS), conversations=[[USER]], **adapter)
    assert ("tokenizer=" in reply["note"]) == has_note


def test_a_gguf_file_stops_at_its_end_of_turn(tmp_path: Path) -> None:
    tiny.write_gguf(tiny.model("qwen2", vocab_size=261), tmp_path / "model.gguf")
    source = TokenizerSource(str(tmp_path), gguf_file="model.gguf")
    template = ChatTemplate(Request(tokenizer=source, template_args={"chat_template": turns("{{ m.content }}<pad>")}))
    assert template.turn_end == TurnEnd("<pad>", 0)


WORDS = ["<unk>", "</s>", "<|head|>", "<|eot|>", "<|go|>", "<think>", "3", "</think>", "70", "user", "5"]


@pytest.fixture
def wired(tmp_path: Path) -> Path:
    """A model whose next token depends only on the last. It says: <think>3</think>70<|eot|>user5</s>."""
    words = tokenizers.Tokenizer(tokenizers.models.BPE({word: n for n, word in enumerate(WORDS)}, []))
    words.pre_tokenizer = tokenizers.pre_tokenizers.ByteLevel(add_prefix_space=False)
    words.decoder = tokenizers.decoders.ByteLevel()
    words.add_special_tokens(WORDS[:5])
    model = tiny.model("llama", vocab_size=len(WORDS), eos_token_id=1, tie_word_embeddings=False)
    said = ["<|go|>", "<think>", "3", "</think>", "70", "<|eot|>", "user", "5", "</s>"]
    with torch.no_grad():
        for name, parameter in model.named_parameters():
            parameter.fill_(float("norm" in name))
        model.model.embed_tokens.weight.fill_diagonal_(1)
        for last, following in itertools.pairwise(said):
            model.lm_head.weight[WORDS.index(following), WORDS.index(last)] = 4
    model.save_pretrained(folder := tmp_path / "wired")
    transformers.PreTrainedTokenizerFast(tokenizer_object=words, eos_token="</s>").save_pretrained(folder)
    (folder / "chat_template.jinja").write_text(turns("<|head|>{{ m.content }}<|eot|>", "<|go|>"))
    return folder


def test_the_plugin_stops_at_the_end_of_turn_and_keeps_the_notes(
    wired: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("MUSTER_BIN", str(tmp_path))
    muster = StandIn(tmp_path)
    (adapter := tmp_path / "lora").mkdir()
    (adapter / "chat_template.jinja").write_text("other")
    arguments = {"pretrained": str(wired), "peft": str(adapter), "chat_template_args": {"mood": "calm"}}
    manager = lm_eval.tasks.TaskManager(include_path=OWN_TASKS, include_defaults=False)
    results = lm_eval.simple_evaluate(
        "muster", arguments, ["capitals_text"], task_manager=manager, apply_chat_template=True
    )
    asked, (report,) = (call["lines"] for call in muster.calls)
    assert asked[0]["requests"][0]["end_tokens"] == [WORDS.index("<|eot|>")]
    for part in ("stop at <|eot|>", "ignores mood", "its own chat template"):
        assert part in str(results["config"]["muster_notes"])
        assert part in report["tasks"][0]["note"]


def test_a_run_scores_only_the_answer(wired: Path, tmp_path: Path) -> None:
    from tests.support.programs import BIN, WITH_LM_EVAL  # The import changes the environment.

    def run(marker: str, *flags: str) -> subprocess.CompletedProcess[str]:
        model = f"pretrained={wired},enable_thinking=False,think_end_token={marker}"
        command = [f"{BIN}/muster", "run", "--local", "--model_args", model, "--tasks", "sums.jsonl", *flags]
        command += ["--gen_kwargs", "max_gen_toks=16"]
        environment = os.environ | WITH_LM_EVAL | {"HOME": str(tmp_path), "XDG_STATE_HOME": str(tmp_path)}
        return subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=300)

    (tmp_path / "sums.jsonl").write_text(json.dumps({"prompt": "3", "target": "70"}))
    done = run("</think>", "--apply_chat_template", "--json", "-o", "out", "--log_samples")
    assert done.returncode == 0, done.stderr
    (samples,) = (tmp_path / "out").rglob("samples_*")
    line = json.loads(samples.read_text().splitlines()[0])
    assert (line["resps"], line["thinking"], line["exact_match"]) == ([["70"]], [["<think>3</think>"]], 1)
    assert "stop at <|eot|>" in json.loads(done.stdout.splitlines()[-1])["table"]

    refused = run(str(len(WORDS)))
    assert refused.returncode == 78
    assert "outside the model's vocabulary of 11 tokens" in refused.stderr
