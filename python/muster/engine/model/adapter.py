"""Applies a PEFT adapter to a loaded model."""

import dataclasses
from pathlib import Path
from typing import Any

import torch

from muster.engine.base.errors import Code, EngineError
from muster.engine.model.checkpoint import read_json_object
from muster.engine.model.unused_tensors import unused_notes

_NAME = "default"


def apply_adapter(
    model: Any, directory: Path, tokenizer_size: int, is_for_text_class: bool = False
) -> tuple[Any, list[str]]:
    """Returns the adapted model, and notes on the parts of the adapter that have no effect.

    With `is_for_text_class`, the model has a vision tower but the adapter was trained on its class for text.
    """
    from peft import PeftModel  # Takes a second to import.

    torch.manual_seed(0)  # New embedding rows are random until the adapter replaces them.
    vocabulary = model.config.get_text_config().vocab_size
    if vocabulary != tokenizer_size:
        model.resize_token_embeddings(tokenizer_size)  # As lm-eval does.
    new_rows = _embedding_rows(model, vocabulary, tokenizer_size)
    arguments: dict[str, Any] = {"torch_device": "cpu", "local_files_only": True}
    if is_for_text_class:
        arguments["key_mapping"] = {r"^model\.": "model.language_model."}
    adapted = PeftModel.from_pretrained(model, str(directory), **arguments).eval()
    # from_pretrained() does not return this report.
    report = adapted.load_adapter(str(directory), _NAME, **arguments)
    if report.missing_keys:
        raise EngineError(Code.DATA_LOSS, "the adapter lacks weights for this model; check that it is the right base")
    unused = [name.replace(f".{_NAME}.", ".") for name in report.unexpected_keys]
    notes = unused_notes(unused, "check that the adapter matches its base model and adapter_config.json")
    known = {field.name for field in dataclasses.fields(adapted.peft_config[_NAME])}
    settings = read_json_object(directory / "adapter_config.json")
    if ignored := [name for name, value in settings.items() if value and name not in known]:
        notes.append(f"PEFT ignores {ignored[0]} in adapter_config.json; merge the adapter where it was trained")
    if len(new_rows) and torch.equal(new_rows, _embedding_rows(model, vocabulary, tokenizer_size)):
        notes.append("the tokenizer's added tokens have random embeddings; save the embeddings with the adapter")
    return adapted, notes


def _embedding_rows(model: Any, begin: int, end: int) -> torch.Tensor:
    with torch.no_grad():
        rows: torch.Tensor = model.get_input_embeddings()(torch.arange(min(begin, end), end, device=model.device))
    return rows
