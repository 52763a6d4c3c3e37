"""Decides whether vLLM can run a model as the other engines do, and with which engine arguments."""

import copy
import math
from typing import Any

import torch
import vllm
from vllm.platforms import current_platform
from vllm.utils import flashinfer
from vllm.utils.torch_utils import get_kv_cache_quant_algo_string

from muster.engine.base.errors import Code, EngineError
from muster.engine.base.options import Options
from muster.engine.model.description import Description, quantization_of
from muster.engine.scoring.limits import length_limits


def device_for(options: Options) -> str:
    device: str = current_platform.device_type
    if device not in ("cpu", "cuda"):
        raise _refusal("finds no GPU and was not built for CPUs; see nvidia-smi")
    if options.device not in ("auto", device):
        raise _refusal(f"was built for the device {device}, not {options.device}")
    return device


def check_options(options: Options) -> None:
    for name in ("peft", "gguf_file"):
        if getattr(options, name):
            raise _refusal(f"is not used with {name}")


def check_model(options: Options, model: Description) -> None:
    architectures = model.config.architectures or [model.config.model_type]
    if set(architectures).isdisjoint(vllm.ModelRegistry.get_supported_archs()):
        raise _refusal(f"lacks the architecture {architectures[0]}")
    # Unlike transformers, vLLM prefers an index to model.safetensors, and reads all files if there is no index.
    single = options.model_directory / "model.safetensors"
    if single.is_file() and (others := set(single.parent.glob("*.safetensors")) - {single}):
        raise _refusal(f"would also read {min(others).name}, which is not part of the model")
    if model.is_quantized and model.dtype == "float32":
        raise _refusal("cannot compute with quantized weights in float32; use dtype=bfloat16 or dtype=float16")


def longest_input(model: Description) -> int:
    with torch.device("meta"):
        skeleton = model.auto_class.from_config(copy.deepcopy(model.config), trust_remote_code=False)
    limits = length_limits(skeleton, model.max_length)
    if limits.stable <= limits.input:  # For LongRoPE, vLLM chooses the frequencies once for all inputs.
        raise _refusal(f"is used for this model only with a max_length below {limits.stable}")
    return limits.input


def check_positions(model_config: Any, max_input: int) -> None:
    """Replaces vLLM's check, which environment.py turns off. Its kernels would read past their RoPE table."""
    declared, _ = model_config.model_arch_config.derived_max_model_len_and_key
    if math.isfinite(declared) and max_input > (positions := model_config.get_and_verify_max_len(-1)):
        raise _refusal(f"is used for this model only with a max_length up to {positions}")


def check_experts(model_config: Any, missing_kernels: str) -> None:
    """On the B200's family, vLLM chooses kernels that FlashInfer would download, which environment.py prevents."""
    would_download = flashinfer.has_flashinfer() and not flashinfer.has_flashinfer_cubin()
    if model_config.is_moe and would_download and current_platform.is_device_capability_family(100):
        raise _refusal(f"cannot run experts on this GPU: {missing_kernels}")


def weight_bytes(model: Description) -> int:
    return model.checkpoint.size_bytes if model.is_quantized else model.weight_bytes


def for_model(options: Options, model: Description, max_input: int) -> dict[str, Any]:
    return {
        "model": str(options.model_directory.absolute()),
        "dtype": model.dtype,
        "kv_cache_dtype": _cache_dtype(model),
        "max_model_len": max_input + 1,
        "hf_overrides": _overrides(model),
        "runner": "generate",
        "config_format": "hf",
        "load_format": "safetensors",
        "generation_config": "vllm",  # Ignores the model's own.
        "trust_remote_code": False,
        "skip_tokenizer_init": True,
        "language_model_only": True,
        "use_tqdm_on_load": False,
        # By default, a quantized checkpoint may lack tensors.
        "model_loader_extra_config": {"enable_weights_track": True} if model.is_quantized else {},
    }


def notes(model: Description) -> list[str]:
    return ["the NVFP4 weights are used with 16-bit activations instead of 4-bit ones"] if _overrides(model) else []


def _overrides(model: Description) -> dict[str, Any]:
    """Only the newest cards would round NVFP4's activations to 4 bits, and that is too noisy for a cross-check."""
    declared = quantization_of(model.config)
    used = _with_wide_activations(declared)
    return {} if used == declared else {"quantization_config": used}


def _with_wide_activations(settings: Any) -> Any:
    """A checkpoint of mixed precision names an algorithm for each layer."""
    if not isinstance(settings, dict):
        return settings
    changed = {"quant_algo": "W4A16_NVFP4"} if settings.get("quant_algo") == "NVFP4" else {}
    return {key: _with_wide_activations(value) for key, value in settings.items()} | changed


def _cache_dtype(model: Description) -> str:
    """Overrides a checkpoint that asks for a quantized cache. Others keep "auto", which some kernels require."""
    for config in (model.config, model.config.get_text_config()):
        quantization = getattr(config, "quantization_config", None) or {}
        if quantization.get("kv_cache_scheme") or get_kv_cache_quant_algo_string(quantization):
            return model.dtype
    return "auto"


def _refusal(reason: str) -> EngineError:
    return EngineError(Code.FAILED, f"vLLM {vllm.__version__} {reason}")
