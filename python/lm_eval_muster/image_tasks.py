"""Explains how to run one of lm-eval's tasks with images. The plugin and muster-lm-eval both refuse those."""

import shlex
from collections.abc import Mapping
from typing import Any

_ADDRESS = "127.0.0.1:8000"
# By default, lm-eval sends one request at a time, and only a question's first image.
_CLIENT = f"base_url=http://{_ADDRESS}/v1/chat/completions,num_concurrent=16,max_images=99"


def refusal_of_media(name: str, settings: Mapping[str, Any], tasks: str, model: str = "MODEL") -> str:
    """Empty if the task `name` has only text. `tasks` is the value of --tasks that selects it."""
    if settings.get("doc_to_audio"):
        return f"task {name} has audio, which muster does not evaluate"
    if not settings.get("doc_to_image"):
        return ""
    if settings.get("output_type", "generate_until") != "generate_until":
        return f"task {name} needs log-likelihoods with images, which muster does not compute"
    serve = ["muster", "serve", "--images", "--local", "--llm_name", model, "--listen", _ADDRESS]
    harness = ["lm_eval", "--tasks", tasks, "--apply_chat_template", "--model", "local-chat-completions"]
    command = shlex.join([*serve, "--", *harness, "--model_args", _CLIENT])
    return f"task {name} has images, so it needs muster's endpoint; install lm_eval[api] and run: {command}"
