"""The step `build`: writes the tasks' requests as items."""

import hashlib
import itertools
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from lm_eval_muster import items
from lm_eval_muster.scores import describe_task
from muster.chat.prompt import Messages
from muster.chat.tasks import is_chat_task, parent_settings
from muster.tasks import sandbox
from muster.tasks.answers import is_sampled
from muster.tasks.errors import Code, TaskError, python_command
from muster.tasks.request import Request
from muster.tasks.selection import Selection
from muster.tasks.template import ChatTemplate

_MAX_SETTING_CHARACTERS = 4096
_MAX_TEMPLATE_BYTES = 32 << 10
_MAX_FILE_BYTES = 16 << 30  # The most that a job can hold.


class _Chat(str):
    """The context of a served model's request: its messages as JSON, as in lm-eval."""

    messages: Messages

    @classmethod
    def of(cls, messages: Messages, add_generation_prompt: bool = True) -> "_Chat":
        chat = cls(json.dumps(messages, ensure_ascii=False))
        chat.messages = messages
        return chat


def build(request: Request, items_file: Path, scratch: Path) -> list[dict[str, Any]]:
    """Returns the description of each task."""
    selection = Selection(request, scratch)
    template = ChatTemplate(request) if request.apply_chat_template and not request.sends_messages else None
    tasks, _ = selection.build(_Chat.of if request.sends_messages else template, selection.tasks)
    descriptions: list[dict[str, Any]] = []
    with items_file.open("wb") as output:
        for name, task in tasks:
            with selection.failures_of(name):
                settings, turn_end, think_end, answer_end = selection.tasks[name].settings, None, None, None
                generates = any(one.request_type == "generate_until" for one in task.instances)
                if template and generates:
                    turn_end = template.turn_end
                    selection.notes[name] += template.generation_notes()
                if is_chat_task(settings) and template and not request.think_end_token:
                    think_end, answer_end = template.think_end_token(selection.notes[name].append), template.answer_end
                if is_chat_task(settings) and not request.apply_chat_template:
                    selection.notes[name].append("it is written for chat models, and ran without the chat template")
                builder = items.ItemBuilder(
                    {task.config.task: task}, lambda *_: None, think_end, turn_end=turn_end, answer_end=answer_end
                )
                output.writelines(item.line for item in _items(task, request.sampling_seed, builder))
                if "punkt_tab" in selection.code[name].words:
                    _check_sentence_data(name, task)
                descriptions.append(_describe(name, task, selection))
                if template and generates:
                    descriptions[-1]["thinking"] = template.named_thinking()
                if is_chat_task(settings):
                    keeps_samples = request.repeats == 1 and not request.single_sample and is_sampled(task.instances[0])
                    descriptions[-1]["config"] |= parent_settings(settings, keeps_samples)
            if output.tell() > _MAX_FILE_BYTES:
                raise TaskError(Code.INVALID, "the requests exceed 16 GiB; split the tasks into jobs, or add --limit")
    # Other users can read the configuration, but not the directory or the GGUF file.
    if template and (request.tokenizer.files or (request.stock_only and request.tokenizer.gguf_file)):
        descriptions[0]["config"]["chat_template_sha"] = hashlib.sha256(template.text.encode()).hexdigest()
    elif template and len(json.dumps(template.text)) <= _MAX_TEMPLATE_BYTES:
        descriptions[0]["config"]["chat_template"] = template.text
    return descriptions


def _describe(name: str, task: Any, selection: Selection) -> dict[str, Any]:
    notes = selection.notes[name]
    if selection.code[name].executes_answers and not sandbox.is_isolated():
        notes = [*notes, "generated code runs without isolation, because bubblewrap is missing or does not work"]
    gated = selection.data.is_gated(task.DATASET_PATH or "")
    group = selection.group_of.get(name, "")
    return describe_task(task) | {"gated": gated, "group": group, "note": "; ".join(notes), "config": _config(task)}


def _items(task: Any, seed: int, builder: items.ItemBuilder) -> Iterator[items.Item]:
    """In the order of the task's instances."""
    # Equal sampled requests are numbered across documents. Otherwise only one document's lines are in memory.
    samples = any(map(is_sampled, task.instances))
    for (kind, _), run in itertools.groupby(task.instances, key=lambda one: (one.request_type, samples or one.doc_id)):
        if kind == "generate_until":
            yield from builder.generation([one for one in run for _ in range(one.repeats or 1)], seed)[0]
        else:
            yield from (builder.loglikelihood if kind == "loglikelihood" else builder.rolling)(list(run))


def _check_sentence_data(name: str, task: Any) -> None:
    """IFEval ignores a failed download of NLTK's data, and would fail only after the pool has generated all texts."""
    import nltk

    try:
        nltk.data.find("tokenizers/punkt_tab")
    except LookupError:
        try:
            for instance in task.instances:  # Only some documents need it.
                task.process_results(instance.doc, ["An answer."])
        except LookupError as error:
            message = f"task {name} needs NLTK's data punkt_tab; run: {python_command('nltk.downloader', 'punkt_tab')}"
            message += " (behind a proxy that you trust, set NLTK_ALLOW_PROXIED_URLOPEN=1)"
            raise TaskError(Code.UNSUPPORTED, message, needs_client=True) from error


def _config(task: Any) -> dict[str, Any]:
    """The settings for results files, without long values, and without paths or addresses of this process."""
    config = task.dump_config()
    metadata = config.get("metadata") or {}
    config["metadata"] = {key: metadata[key] for key in metadata if key not in ("config_source", "pretrained")}
    texts = {key: json.dumps(value, default=_name_of, skipkeys=True) for key, value in config.items()}
    return {
        key: json.loads(text, parse_constant=str) for key, text in texts.items() if len(text) <= _MAX_SETTING_CHARACTERS
    }


def _name_of(value: object) -> str:
    return getattr(value, "__name__", type(value).__name__)
