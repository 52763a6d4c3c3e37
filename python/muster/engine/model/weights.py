"""Loads a model's weights and its adapter onto a device."""

import copy
from dataclasses import dataclass, field
from typing import Any

import torch
from transformers.integrations.accelerate import infer_auto_device_map

from muster.engine.base.errors import Code, EngineError, as_engine_error
from muster.engine.base.options import Options
from muster.engine.model import devices
from muster.engine.model.adapter import apply_adapter
from muster.engine.model.description import Description, head_note, needs_vllm, quantization_of
from muster.engine.model.unused_tensors import unused_in_gguf, unused_notes

_SLACK_PARAMETERS = 100_000_000


@dataclass
class LoadedModel:
    """`notes` are for the job's result, and `log_lines` for this machine's stderr."""

    model: Any
    notes: list[str]
    device: str
    log_lines: list[str] = field(default_factory=list)


def load_model(options: Options, description: Description) -> LoadedModel:
    """With device "auto", any failure on the GPUs leads to an attempt on the CPU."""
    if needs_vllm(description.config):  # transformers would read the quantized numbers as if they were the weights.
        raise EngineError(Code.UNSUPPORTED, f"{options.model_directory}: ModelOpt's weights need the vLLM engine")
    devices.use_full_precision()
    _check_size(options, description)
    if options.device == "cpu":
        return _load(options, description, {})
    try:
        placement = placement_for(description, devices.free_gpu_bytes(), options.tensor_parallel_size or 1)
        loaded = _load(options, description, placement)
        used = sorted({parameter.device.index for parameter in loaded.model.parameters()})
        loaded.log_lines.append("computing on " + ", ".join(map(torch.cuda.get_device_name, used)))
        return loaded
    except EngineError as error:
        if error.code is not Code.FAILED:
            raise
        if options.device == "cuda":
            raise error.within("no GPU to compute on") from error
        reason = str(error)
    devices.release_memory()
    loaded = _load(options, description, {})
    (loaded.notes if devices.has_gpu() else loaded.log_lines).append(f"computing on the CPU: {reason}")
    return loaded


def placement_for(description: Description, free_bytes: list[int], count: int = 1) -> dict[str, Any]:
    placement = devices.gpu_placement(description.weight_bytes, free_bytes, description.block_bytes, count)
    if not description.is_unpacked_late or "max_memory" not in placement:
        return placement
    # transformers would fill the cards by the packed sizes.
    config, dtype = copy.deepcopy(description.config), getattr(torch, description.dtype)
    with torch.device("meta"):
        skeleton = description.auto_class.from_config(config, dtype=dtype, trust_remote_code=False)
    return {"device_map": infer_auto_device_map(skeleton, placement["max_memory"], skeleton._no_split_modules)}


def _check_size(options: Options, description: Description) -> None:
    """transformers allocates missing weights before it reports them, which could exhaust the memory."""
    stored = description.checkpoint.elements
    if stored and not description.is_quantized and description.parameters > 2 * stored + _SLACK_PARAMETERS:
        raise EngineError(
            Code.DATA_LOSS,
            f"{options.model_directory}: config.json asks for {description.parameters} parameters, "
            f"the checkpoint has {stored}",
        )


def _load(options: Options, description: Description, placement: dict[str, Any]) -> LoadedModel:
    try:
        model, report = description.auto_class.from_pretrained(
            options.model_directory,
            config=_loadable_config(description),
            dtype=getattr(torch, description.dtype),
            gguf_file=options.gguf_file,
            trust_remote_code=False,
            weights_only=True,
            local_files_only=True,
            ignore_mismatched_sizes=True,  # _check_report refuses them with a better message.
            output_loading_info=True,
            **placement,
        )
        _check_report(report)
        if placement and any(parameter.device.type != "cuda" for parameter in model.parameters()):
            raise EngineError(Code.FAILED, "the layers do not fit on the GPUs")
    except Exception as error:
        # Whether a quantized model loads depends on the machine's GPU and packages.
        code = Code.FAILED if description.is_quantized else Code.UNSUPPORTED
        raise as_engine_error(error, code).within(options.model_directory) from error
    advice = "check that config.json matches the weights"
    notes = unused_notes(report["unexpected_keys"], advice, description.checkpoint.tensors)
    if options.gguf_file:
        unused = unused_in_gguf(description.checkpoint.files[0], model.config)
        notes += unused_notes(unused, "evaluate the model from safetensors")
    notes += description.notes + _head_notes(model, description)
    if options.peft:
        stored = description.adapter.tensors if options.processor and description.adapter else ()
        is_for_text_class = any(name.startswith("base_model.model.model.layers.") for name in stored)
        is_for_text_class &= hasattr(model.base_model, "language_model")
        try:
            model, adapter_notes = apply_adapter(model, options.peft, len(description.tokenizer), is_for_text_class)
        except Exception as error:
            raise as_engine_error(error, Code.UNSUPPORTED).within(options.peft) from error
        notes = adapter_notes + notes
    return LoadedModel(model, notes, "cuda" if placement else "cpu")


def _loadable_config(description: Description) -> Any:
    """A copy, because transformers changes it, and a failed load may be repeated on the CPU."""
    config = copy.deepcopy(description.config)
    if description.is_dequantized:
        quantization_of(config)["dequantize"] = True
    return config


def _check_report(report: dict[str, Any]) -> None:
    """transformers fills missing and misshapen weights with random numbers."""
    for name, stored, expected in sorted(report["mismatched_keys"]):
        raise EngineError(Code.DATA_LOSS, f"{name} has shape {list(stored)}, config.json asks for {list(expected)}")
    if missing := sorted(report["missing_keys"]):
        more = f", and lacks {len(missing) - 1} more" if len(missing) > 1 else ""
        raise EngineError(Code.DATA_LOSS, f"the checkpoint has no tensor {missing[0]}{more}")


def _head_notes(model: Any, description: Description) -> list[str]:
    """The description finds a separate head only in safetensors."""
    if description.checkpoint.tensors:
        return []
    for head, embedding in model.get_expanded_tied_weights_keys(all_submodels=True).items():
        if model.get_parameter_or_buffer(head) is not model.get_parameter_or_buffer(embedding):
            return [head_note(head, embedding)]
    return []
