"""Finds and checks the weight files that transformers would load, before it does."""

import io
import json
import math
import pickle
import zipfile
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import safetensors
import torch

from muster.engine.base.errors import Code, EngineError, as_engine_error
from muster.engine.base.options import Options

_MAX_JSON_BYTES = 100 << 20


@dataclass(frozen=True)
class StoredTensor:
    """A tensor in a safetensors file. `dtype` is the format's name, such as BF16."""

    dtype: str
    shape: tuple[int, ...]
    path: Path
    offset: int
    size_bytes: int


@dataclass(frozen=True)
class Checkpoint:
    """`tensors` is empty unless `files` are safetensors. `packed_weight` names a quantized weight, if any."""

    files: list[Path]
    tensors: dict[str, StoredTensor] = field(default_factory=dict)
    packed_weight: str | None = None

    @property
    def size_bytes(self) -> int:
        return sum(path.stat().st_size for path in self.files)

    @property
    def elements(self) -> int:
        return sum(math.prod(tensor.shape) for tensor in self.tensors.values())


def read_json_object(path: Path) -> dict[str, Any]:
    if path.stat().st_size > _MAX_JSON_BYTES or not path.is_file():
        raise EngineError(Code.DATA_LOSS, f"{path}: not a file of at most 100 MiB")
    try:
        value = json.loads(path.read_bytes())
    except (ValueError, RecursionError) as error:
        raise EngineError(Code.DATA_LOSS, f"{path}: not valid JSON: {error}") from None
    if not isinstance(value, dict):
        raise EngineError(Code.DATA_LOSS, f"{path}: not a JSON object")
    return value


def open_checkpoint(options: Options) -> Checkpoint:
    """Prefers safetensors to pickles and one file to shards, as transformers does."""
    directory = options.model_directory
    _refuse_other_weights(directory)
    if options.gguf_file:
        path = directory / options.gguf_file
        path.stat()
        return Checkpoint([path])
    for name in ("model.safetensors", "pytorch_model.bin"):
        if (directory / name).is_file():
            return _open([directory / name], name, options)
        if (directory / f"{name}.index.json").is_file():
            return _open(_shards(directory / f"{name}.index.json"), name, options)
    raise EngineError(Code.NOT_FOUND, f"{directory}: no model.safetensors or pytorch_model.bin, and no index of shards")


def open_adapter(directory: Path, options: Options) -> Checkpoint:
    config = read_json_object(directory / "adapter_config.json")
    # The first imports a module that the file names; the second loads further adapters.
    if config.get("megatron_config") or config.get("peft_type") == "XLORA":
        raise EngineError(Code.UNSUPPORTED, f"{directory}: Megatron and X-LoRA adapters are not supported")
    if (task := config.get("task_type")) in ("SEQ_CLS", "TOKEN_CLS"):
        problem = f"a {task} adapter has a classification head, and muster evaluates only models that generate text"
        raise EngineError(Code.UNSUPPORTED, f"{directory}: {problem}")
    for name in ("adapter_model.safetensors", "adapter_model.bin"):
        if (directory / name).is_file():
            return _open([directory / name], name, options)
    raise EngineError(Code.NOT_FOUND, f"{directory}: no adapter_model.safetensors or adapter_model.bin")


def read_bytes(tensor: StoredTensor) -> bytes:
    with tensor.path.open("rb") as file:
        file.seek(tensor.offset)
        return file.read(tensor.size_bytes)


def _refuse_other_weights(directory: Path) -> None:
    """transformers would load these without being asked, and the digest would not cover them."""
    if (directory / "adapter_config.json").exists():
        raise EngineError(
            Code.UNSUPPORTED,
            f"{directory} holds an adapter; name its base model as the model, and the adapter with peft",
        )
    for path in directory.glob("shard-*-model-*.safetensors"):
        raise EngineError(
            Code.UNSUPPORTED, f"{path}: distributed checkpoints are not read; save the model with save_pretrained()"
        )


def _shards(index: Path) -> list[Path]:
    weight_map = read_json_object(index).get("weight_map")
    if not isinstance(weight_map, dict) or not weight_map:
        raise EngineError(Code.DATA_LOSS, f"{index}: weight_map must be an object, and not empty")
    # transformers chooses the reader by the suffix, so a safetensors index must not name a pickle.
    suffix = ".safetensors" if ".safetensors" in index.name else ".bin"
    for name in weight_map.values():
        if not isinstance(name, str) or "/" in name or "\0" in name or not name.endswith(suffix):
            raise EngineError(Code.DATA_LOSS, f"{index}: weight_map must name {suffix} files beside it, not {name!r}")
    return [index.with_name(name) for name in sorted(set(weight_map.values()))]


def _open(files: list[Path], kind: str, options: Options) -> Checkpoint:
    tensors: dict[str, StoredTensor] = {}
    types: dict[str, str] = {}
    for path in files:
        if kind.endswith(".bin"):
            types |= _pickled_types(path, options)
            continue
        for name, tensor in _read_header(path).items():
            if name in tensors and read_bytes(tensors[name]) != read_bytes(tensor):
                raise EngineError(Code.DATA_LOSS, f"{path}: its tensor {name} differs from that in another shard")
            tensors[name] = tensor
            types[name] = tensor.dtype if len(tensor.shape) > 1 else ""
    return Checkpoint(files, tensors, _packed_weight(types))


def _packed_weight(types: dict[str, str]) -> str | None:
    """8-bit floats are the weights themselves unless they come with a scale. Integers never are.

    `types` has every tensor's name. The type is that of safetensors or PyTorch for a matrix, and otherwise empty.
    """
    floats = ("F8", "torch.float8") if any("scale" in name for name in types) else ()
    packed = ("I", "U", "torch.int", "torch.uint", *floats)
    return min(
        (name for name, kind in types.items() if name.endswith("weight") and kind.startswith(packed)), default=None
    )


def _read_header(path: Path) -> dict[str, StoredTensor]:
    with path.open("rb") as file:
        try:
            with safetensors.safe_open(path, framework="numpy"):  # Checks the header against the file's size.
                pass
        except safetensors.SafetensorError as error:
            message = f"{path}: the file is truncated or damaged, fetch it again ({error})"
            raise EngineError(Code.DATA_LOSS, message) from None
        size = int.from_bytes(file.read(8), "little")
        header = json.loads(file.read(size))
    header.pop("__metadata__", None)
    tensors = {}
    for name, entry in header.items():
        begin, end = entry["data_offsets"]
        tensors[name] = StoredTensor(entry["dtype"], tuple(entry["shape"]), path, 8 + size + begin, end - begin)
    return tensors


def _pickled_types(path: Path, options: Options) -> dict[str, str]:
    if options.safetensors_only:
        # Not UNSUPPORTED, because another machine may accept the file.
        raise EngineError(Code.FAILED, f"{path}: pickled weights are refused (--safetensors_only); convert them")
    content = read_pickle(path)
    entries = content.items() if isinstance(content, dict) else ()
    return {str(name): str(value.dtype) if getattr(value, "ndim", 0) > 1 else "" for name, value in entries}


def read_pickle(path: Path) -> object:
    """Reads tensors and plain containers, and runs no code."""
    try:
        return torch.load(path, map_location="cpu", weights_only=True, mmap=zipfile.is_zipfile(path))
    except pickle.UnpicklingError:
        if not zipfile.is_zipfile(path) and not _reads_legacy_pickles():
            # Not UNSUPPORTED, because another machine may read the file.
            reason = f"PyTorch {torch.__version__} reads only zipped pickles"
            raise EngineError(Code.FAILED, f"{path}: {reason}; use safetensors, or PyTorch 2.6 to 2.11") from None
        message = f"{path}: the pickle holds more than tensors and could run code; save the weights as safetensors"
        raise EngineError(Code.UNSUPPORTED, message) from None
    except Exception as error:
        failure = as_engine_error(error, Code.DATA_LOSS)
        if failure.code is not Code.DATA_LOSS:
            raise failure from None
        raise EngineError(Code.DATA_LOSS, f"{path}: the file is truncated or damaged, fetch it again") from None


def _reads_legacy_pickles() -> bool:
    """Whether weights_only accepts the format from before PyTorch 1.6."""
    file = io.BytesIO()
    torch.save({}, file, _use_new_zipfile_serialization=False)
    try:
        torch.load(io.BytesIO(file.getvalue()), weights_only=True)
    except pickle.UnpicklingError:
        return False
    return True
