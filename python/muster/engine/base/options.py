"""What to load, and how."""

from dataclasses import dataclass, field, fields
from pathlib import Path
from typing import Any

DEVICES = ("auto", "cpu", "cuda")
DTYPES = ("auto", "float32", "bfloat16", "float16")


def _option(kind: type, summary: str, default: str | None = None, least: int = 0) -> Any:
    """An option with lm-eval's meaning, as in src/base/model_options.h. `least` is a number's lower bound."""
    return field(default=default, metadata={"kind": kind, "help": summary, "least": least})


@dataclass(frozen=True)
class Options:
    """The fields of a `load` message."""

    model: Path
    device: str = "auto"
    dtype: str = "auto"
    threads: int = 0
    tokenizer: Path | None = _option(Path, "Directory of another tokenizer than the model's")
    peft: Path | None = _option(Path, "Directory of a PEFT adapter to apply")
    subfolder: str = _option(str, "Folder within the model's and the tokenizer's directory", default="")
    gguf_file: str | None = _option(str, "GGUF file in the model's directory to load")
    max_length: int | None = _option(int, "Longest input, in tokens [the model's limit]", least=1)
    add_bos_token: bool | None = _option(bool, "Add special tokens, true or false [as the tokenizer does]")
    prefix_token_id: int | None = _option(int, "Token for an empty context [begin, else end token]")
    tensor_parallel_size: int | None = _option(int, "GPUs to spread the model over [as few as it needs]", least=1)
    processor: str | None = _option(str, "Settings of the model's processor as JSON, for prompts with images")
    safetensors_only: bool = False

    @property
    def model_directory(self) -> Path:
        return self.model / self.subfolder

    @property
    def tokenizer_directory(self) -> Path:
        """lm-eval applies `subfolder` to a separate tokenizer too."""
        return (self.tokenizer or self.model) / self.subfolder


MODEL_OPTIONS = [option for option in fields(Options) if option.metadata]
