"""What to load, and how."""

from dataclasses import dataclass
from pathlib import Path

DEVICES = ("auto", "cpu", "cuda")
DTYPES = ("auto", "float32", "bfloat16", "float16")


@dataclass(frozen=True)
class Options:
    """The fields of a `load` message. Those from `tokenizer` to `prefix_token_id` have lm-eval's meaning."""

    model: Path
    device: str = "auto"
    dtype: str = "auto"
    threads: int = 0
    tokenizer: Path | None = None
    peft: Path | None = None
    subfolder: str = ""
    gguf_file: str | None = None
    max_length: int | None = None
    add_bos_token: bool | None = None
    prefix_token_id: int | None = None
    safetensors_only: bool = False

    @property
    def model_directory(self) -> Path:
        return self.model / self.subfolder

    @property
    def tokenizer_directory(self) -> Path:
        """lm-eval applies `subfolder` to a separate tokenizer too."""
        return (self.tokenizer or self.model) / self.subfolder
