"""How a chat template gets the images of a conversation. The templates imitate the behaviour of real ones."""

import json
from pathlib import Path
from typing import Any

import pytest
import transformers

from muster.tasks.errors import Code, TaskError
from muster.tasks.request import Request, TokenizerSource
from muster.tasks.template import ChatTemplate, render_conversations

FIRST, SECOND = f"<image:{'a' * 64}>", f"<image:{'0' * 64}>"
PARTS = "{% for p in m.content %}{{ image_token if p.type == 'image' else '(' + p.text + ')' }}{% endfor %}"


def turns(content: str) -> str:
    each = f"<|{{{{ m.role }}}}|>{content}<|eot|>"
    return f"{{% for m in messages %}}{each}{{% endfor %}}{{{{ '<|assistant|>' if add_generation_prompt }}}}"


def said(role: str, content: str) -> dict[str, str]:
    return {"role": role, "content": content}


def source(folder: Path, template: str) -> TokenizerSource:
    settings = {"chat_template": template, "eos_token": "</s>", "extra_special_tokens": {"image_token": "<pic>"}}
    (folder / "tokenizer_config.json").write_text(json.dumps(settings))
    return TokenizerSource(str(folder))


def render(folder: Path, template: str, *messages: dict[str, str], **request: Any) -> dict[str, Any]:
    request = {"tokenizer": source(folder, template), "has_images": True} | request
    return render_conversations(Request(conversations=[list(messages)], **request))


def test_placeholders_replace_the_markers_in_their_places(tmp_path: Path) -> None:
    messages = [said("system", "Look."), said("user", f"{FIRST}{SECOND}Or {FIRST}? <image:a>"), said("assistant", "It")]
    reply = render(tmp_path, turns(PARTS), *messages, parts=[{"conversations": 1, "generates": True}])
    user = "<|user|><pic><pic>(Or )<pic>(? <image:a>)<|eot|>"
    assert reply["prompts"] == [f"<|system|>(Look.)<|eot|>{user}<|assistant|>(It"]


def test_a_marker_is_text_in_a_request_without_images(tmp_path: Path) -> None:
    (tmp_path / "chat_template.json").write_text(json.dumps({"chat_template": turns(PARTS)}))
    reply = render(tmp_path, turns("{{ m.content }}"), said("user", FIRST), has_images=False)
    assert reply["prompts"] == [f"<|user|>{FIRST}<|eot|><|assistant|>"]


def test_the_template_is_the_one_that_a_processor_loads(tmp_path: Path) -> None:
    request = Request(tokenizer=source(tmp_path, "tokenizer"), has_images=True)
    assert ChatTemplate(request).text == "tokenizer"
    for name in ("chat_template.jinja", "chat_template.json", "processor_config.json"):
        (tmp_path / name).write_text(json.dumps({"chat_template": name}) if name.endswith("json") else name)
        expected = transformers.ProcessorMixin.get_processor_dict(tmp_path)[0]["chat_template"]
        assert ChatTemplate(request).text == expected == name


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        ("{{ m.content }}", "prints a message's list of parts"),
        ("{{ m.content | tojson }}", "prints a message's list of parts"),
        ("{{ m.content if m.role == 'system' }}" + PARTS, "prints a message's list of parts"),
        ("{{ m.content + '.' }}", "expects a string"),
        ("{{ m.content.strip() }}", "expects a string"),
        ("{{ m.content if m.content is string }}", "leaves out an image"),
        ("{% for p in m.content %}{{ p.text }} {% endfor %}", "leaves out an image"),
        ("{% if m.role == 'user' %}" + PARTS + "{% endif %}", "leaves out an image in a message with the role system"),
        ("{{ image_token if m.content | selectattr('type', 'eq', 'image') | list }}", "leaves out an image"),
        ("{{ raise_exception('No system') if m.role == 'system' }}" + PARTS, "system message has an image"),
    ],
)
def test_a_template_that_cannot_take_images_is_refused(tmp_path: Path, content: str, reason: str) -> None:
    with pytest.raises(TaskError, match=f"chat template of .* cannot take images: it .*{reason}") as caught:
        render(tmp_path, turns(content), said("system", f"Like {FIRST}"), said("user", f"{FIRST}{SECOND}Equal?"))
    assert caught.value.code == Code.INVALID


@pytest.mark.parametrize("system", ["{{ m.content | trim }}", "{{ m.content + '' }}"])
def test_a_system_message_stays_a_string_if_the_template_needs_that(tmp_path: Path, system: str) -> None:
    template = turns(f"{{% if m.role == 'system' %}}{system}{{% else %}}{PARTS}{{% endif %}}")
    reply = render(tmp_path, template, said("system", "Look."), said("user", f"{FIRST}Sum?"))
    assert reply["prompts"] == ["<|system|>Look.<|eot|><|user|><pic>(Sum?)<|eot|><|assistant|>"]


def test_a_question_may_quote_a_list_of_parts(tmp_path: Path) -> None:
    quoted = """[{'type': 'image'}, {"type": "text"}]"""
    assert quoted in render(tmp_path, turns(PARTS), said("user", FIRST + quoted))["prompts"][0]


def test_notes_thinking_and_the_end_of_turn_are_found_with_parts(tmp_path: Path) -> None:
    thought = "{{ m.reasoning_content + '[DONE]' if m.reasoning_content }}"
    text = "{% for p in m.content if m.role != 'system' %}{{ p.text or image_token }}{% endfor %}"
    template = ChatTemplate(Request(tokenizer=source(tmp_path, turns(thought + text)), has_images=True))
    template([said("system", "Look."), said("user", f"{FIRST}Sum?")])
    assert ["role system" in note for note in template.take_notes()] == [True]
    assert template.turn_end and template.turn_end.text == "<|eot|>"
    assert template.think_end_token(lambda _: None) == "[DONE]"
