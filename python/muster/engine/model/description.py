"""Everything about a model that can be known without loading its weights."""

import collections
import copy
import os
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import torch
import transformers
from transformers.quantizers import AutoHfQuantizer

from muster.engine.base.errors import Code, EngineError, as_engine_error
from muster.engine.base.options import DTYPES, Options
from muster.engine.model.checkpoint import Checkpoint, open_adapter, open_checkpoint, read_bytes, read_json_object
from muster.engine.model.rope_warnings import rope_warnings
from muster.engine.model.stored_names import stored_name
from muster.engine.model.tokenizer import NEEDS_CODE, load_tokenizer, tokenizer_notes

_MAX_FLOAT32_PARAMETERS = 1_000_000_000
_DEFAULT_MAX_LENGTH = 2048
_UNLIMITED_LENGTH = int(1e30)  # A tokenizer's model_max_length if it has none.
_WORKING_BYTES = 1 << 30
# Computing with these formats takes kernels from the Hub, which the engine never runs.
_DEQUANTIZED_METHODS = ("fp8", "mxfp4")
_STORED_DTYPES = {"F32": "float32", "BF16": "bfloat16", "F16": "float16"}


@dataclass(frozen=True)
class Description:
    """`auto_class` loads the model in `dtype`, which is never "auto". `notes` are shown with the job's result."""

    config: Any
    auto_class: Any
    tokenizer: Any
    checkpoint: Checkpoint
    adapter: Checkpoint | None
    parameters: int
    block_parameters: int  # Of the largest part that must stay on one device.
    dtype: str
    max_length: int
    notes: list[str]

    @property
    def image_token(self) -> int | None:
        return getattr(self.config, "image_token_id", None)

    @property
    def is_quantized(self) -> bool:
        return quantization_of(self.config) is not None

    @property
    def is_dequantized(self) -> bool:
        """Whether transformers unpacks the weights at load."""
        return self.is_quantized and quantization_of(self.config).get("quant_method") in _DEQUANTIZED_METHODS

    @property
    def is_unpacked_late(self) -> bool:
        """Whether the first forward pass unpacks them. Doing so at load would drop the activations' quantization."""
        return self.is_quantized and quantization_of(self.config).get("quant_method") == "compressed-tensors"

    @property
    def weight_bytes(self) -> int:
        if self.is_quantized and not self.is_dequantized and not self.is_unpacked_late:
            return self.checkpoint.size_bytes
        return self.parameters * (4 if self.dtype == "float32" else 2)

    @property
    def block_bytes(self) -> int:
        return self.block_parameters * (4 if self.dtype == "float32" else 2)

    @property
    def memory_bytes(self) -> int:
        return self.weight_bytes + _WORKING_BYTES


def describe(options: Options) -> Description:
    """Raises an EngineError for a model that cannot or must not be loaded."""
    for name, value in (("subfolder", options.subfolder), ("gguf_file", options.gguf_file or "")):
        if Path(value).is_absolute() or ".." in Path(value).parts:
            raise EngineError(Code.UNSUPPORTED, f"{name} must be a path within the model's directory, not {value}")
    directory = options.model_directory
    try:
        with rope_warnings() as warnings:
            config = _load_config(options)
        auto_class = _image_auto_class(config) if options.processor else _auto_class(config)
        with torch.device("meta"):
            skeleton = auto_class.from_config(copy.deepcopy(config), trust_remote_code=False)
    except EngineError:
        raise
    except Exception as error:
        raise as_engine_error(error, Code.UNSUPPORTED).within(f"{directory}: cannot use the configuration") from error
    checkpoint = open_checkpoint(options)
    if checkpoint.packed_weight and quantization_of(config) is None:
        raise EngineError(
            Code.UNSUPPORTED,
            f"{directory}: {checkpoint.packed_weight} is quantized, but config.json has no quantization_config, "
            "so its scales would be ignored; save the model with 16-bit weights",
        )
    adapter = open_adapter(options.peft, options) if options.peft else None
    tokenizer = load_tokenizer(options)
    parameters = sum(parameter.numel() for parameter in skeleton.parameters())
    notes = _head_notes(skeleton, checkpoint) + tokenizer_notes(tokenizer)
    if warnings:
        notes.append(f"check config.json, about which transformers warns: {warnings[0]}")
    if getattr(config, "auto_map", None):
        notes.append(f"the code that came with the model is not run; transformers' own {config.model_type} is used")
    return Description(
        config=config,
        auto_class=auto_class,
        tokenizer=tokenizer,
        checkpoint=checkpoint,
        adapter=adapter,
        parameters=parameters,
        block_parameters=largest_block(skeleton),
        dtype=_automatic_dtype(config, checkpoint, parameters) if options.dtype == "auto" else options.dtype,
        max_length=options.max_length or _max_length(config, tokenizer),
        notes=notes,
    )


def largest_block(skeleton: Any) -> int:
    whole = skeleton._no_split_modules or ()
    parts = (module.parameters(recurse=type(module).__name__ in whole) for module in skeleton.modules())
    return max(sum(int(parameter.numel()) for parameter in part) for part in parts)


def head_note(head: str, embedding: str) -> str:
    return (
        f"config.json ties {head} to {embedding}, but the checkpoint has another one: that one is used, as "
        "transformers does. lm-eval ties them all the same, and gives other scores until tie_word_embeddings is false"
    )


def _load_config(options: Options) -> Any:
    directory = options.model_directory
    if options.gguf_file:
        (directory / options.gguf_file).stat()
    else:
        _check_config_file(directory / "config.json")
    config = transformers.AutoConfig.from_pretrained(
        directory, gguf_file=options.gguf_file, trust_remote_code=False, local_files_only=True
    )
    quantization = quantization_of(config)
    if quantization is not None and not needs_vllm(config) and not AutoHfQuantizer.supports_quant_method(quantization):
        # transformers would read the quantized numbers as if they were the weights.
        raise EngineError(Code.UNSUPPORTED, f"{directory}: transformers does not know this quantization_config")
    attention = os.environ.get("MUSTER_ATTENTION") or "sdpa"
    if attention not in ("eager", "sdpa"):
        raise EngineError(Code.INVALID_ARGUMENT, f"MUSTER_ATTENTION must be eager or sdpa, not {attention}")
    # These replace any kernel that the file names. None means sdpa where the architecture has it.
    config._attn_implementation = "eager" if attention == "eager" else None
    config._experts_implementation = None
    return config


def _check_config_file(path: Path) -> None:
    if not path.exists():
        raise EngineError(Code.NOT_FOUND, f"{path}: no such file; a model is a directory with config.json")
    fields = read_json_object(path)
    model_type = fields.get("model_type")
    if not isinstance(model_type, str) or model_type not in transformers.CONFIG_MAPPING:
        unknown = f"transformers {transformers.__version__} does not know model_type {model_type!r}"
        raise EngineError(Code.UNSUPPORTED, f"{path}: {NEEDS_CODE if fields.get('auto_map') else unknown}")
    for key in ("transformers_weights", "configuration_files"):  # They name files that the digest does not cover.
        if fields.get(key):
            raise EngineError(Code.UNSUPPORTED, f"{path}: {key} is not supported; remove it")


def quantization_of(config: Any) -> Any:
    return getattr(config, "quantization_config", None) or getattr(
        config.get_text_config(), "quantization_config", None
    )


def needs_vllm(config: Any) -> bool:
    """Whether the weights are in a format of NVIDIA's ModelOpt, such as NVFP4, which transformers cannot load."""
    return bool((quantization_of(config) or {}).get("quant_method") == "modelopt")


def _auto_class(config: Any) -> Any:
    if not getattr(config, "is_encoder_decoder", False):
        if type(config) in transformers.MODEL_FOR_CAUSAL_LM_MAPPING:
            return transformers.AutoModelForCausalLM
        if type(config) in transformers.MODEL_FOR_IMAGE_TEXT_TO_TEXT_MAPPING:
            return transformers.AutoModelForImageTextToText
    raise EngineError(Code.UNSUPPORTED, f"model_type {config.model_type} is not a causal language model")


def _image_auto_class(config: Any) -> Any:
    """For some families, the class for text leaves out the vision tower."""
    _auto_class(config)
    has_tower = getattr(config, "vision_config", True) is not None
    if not has_tower or type(config) not in transformers.MODEL_FOR_IMAGE_TEXT_TO_TEXT_MAPPING:
        raise EngineError(Code.UNSUPPORTED, f"this {config.model_type} model cannot read images")
    return transformers.AutoModelForImageTextToText


def _automatic_dtype(config: Any, checkpoint: Checkpoint, parameters: int) -> str:
    if parameters <= _MAX_FLOAT32_PARAMETERS:
        return "float32"
    declared = str(config.dtype or config.get_text_config().dtype).removeprefix("torch.")
    if declared in DTYPES[1:]:
        return declared
    sizes: collections.Counter[str] = collections.Counter({"float32": 0})
    for tensor in checkpoint.tensors.values():
        if tensor.dtype in _STORED_DTYPES:
            sizes[_STORED_DTYPES[tensor.dtype]] += tensor.size_bytes
    return sizes.most_common(1)[0][0]


def _max_length(config: Any, tokenizer: Any) -> int:
    text_config = getattr(config, "text_config", None) or config
    lengths = [getattr(text_config, name, None) for name in ("n_positions", "max_position_embeddings", "n_ctx")]
    lengths.append(tokenizer.model_max_length)
    return next((int(n) for n in lengths if n is not None and 0 < n < _UNLIMITED_LENGTH), _DEFAULT_MAX_LENGTH)


def _head_notes(skeleton: Any, checkpoint: Checkpoint) -> list[str]:
    """Reports tensors that the configuration ties although the checkpoint stores different values for them."""
    notes = []
    base, tensors = f"{skeleton.base_model_prefix}.", checkpoint.tensors
    for pair in skeleton.all_tied_weights_keys.items():
        head, embedding = (stored_name(tensors, name, base, skeleton.config.model_type) for name in pair)
        if head and embedding:
            own, tied = tensors[head], tensors[embedding]
            if own.dtype != tied.dtype or read_bytes(own) != read_bytes(tied):
                notes.append(head_note(head, embedding))
    return notes[:1]
