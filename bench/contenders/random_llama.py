"""Writes a Llama model with random bfloat16 weights."""

import json
import math
import random
import shutil
import sys
from dataclasses import asdict, dataclass
from pathlib import Path

from tests.support.programs import SMOL

MIB = 1 << 20


@dataclass(frozen=True)
class Llama:
    """The fields are those of config.json. The vocabulary is SmolLM2's."""

    hidden_size: int
    intermediate_size: int
    num_hidden_layers: int
    num_attention_heads: int
    num_key_value_heads: int
    tie_word_embeddings: bool = False
    vocab_size: int = 49152
    max_position_embeddings: int = 32768
    model_type: str = "llama"
    architectures: tuple[str] = ("LlamaForCausalLM",)
    dtype: str = "bfloat16"
    rms_norm_eps: float = 1e-6
    rope_theta: float = 10000.0
    bos_token_id: int = 1
    eos_token_id: int = 2

    def key_size(self) -> int:
        return self.hidden_size // self.num_attention_heads * self.num_key_value_heads

    def tensors(self) -> dict[str, list[int]]:
        hidden, inner = self.hidden_size, self.intermediate_size
        layer = {f"self_attn.{name}_proj": [hidden, hidden] for name in "qo"}
        layer |= {f"self_attn.{name}_proj": [self.key_size(), hidden] for name in "kv"}
        layer |= {"mlp.gate_proj": [inner, hidden], "mlp.up_proj": [inner, hidden], "mlp.down_proj": [hidden, inner]}
        layer |= {"input_layernorm": [hidden], "post_attention_layernorm": [hidden]}
        shapes = {"model.embed_tokens": [self.vocab_size, hidden], "model.norm": [hidden]}
        if not self.tie_word_embeddings:
            shapes["lm_head"] = [self.vocab_size, hidden]
        for number in range(self.num_hidden_layers):
            shapes |= {f"model.layers.{number}.{name}": shape for name, shape in layer.items()}
        return {f"{name}.weight": shape for name, shape in shapes.items()}

    def weight_bytes(self) -> int:
        return 2 * sum(map(math.prod, self.tensors().values()))

    def cache_bytes(self, tokens: int) -> int:
        """A float32 key and value per layer and token."""
        return tokens * self.num_hidden_layers * 2 * self.key_size() * 4


def random_weights() -> bytes:
    """About 8 MB of bfloat16 values whose magnitude is between 1/128 and 1/32. A file repeats them."""
    values = bytearray(random.Random(1).randbytes(2 * 4_000_037))
    values[1::2] = values[1::2].translate(bytes(byte & 0x80 | 0x3C for byte in range(256)))
    return bytes(values)


def write_model(model: Llama, folder: Path) -> None:
    header, size = {}, 0
    for name, shape in model.tensors().items():
        header[name] = {"dtype": "BF16", "shape": shape, "data_offsets": [size, size + 2 * math.prod(shape)]}
        size += 2 * math.prod(shape)
    if (free := shutil.disk_usage(folder).free) < size + 1024 * MIB:
        sys.exit(
            f"the model needs {size / 1e9:.1f} GB and {folder} has {free / 1e9:.1f} GB; set TMPDIR to another disk"
        )
    text, block = json.dumps(header).encode(), random_weights()
    text += b" " * (-len(text) % 64)  # As in most real files, the tensors are then aligned to 8 bytes only.
    with open(folder / "model.safetensors", "wb") as file:
        file.write(len(text).to_bytes(8, "little") + text)
        for written in range(0, size, len(block)):
            file.write(block[: size - written])
    (folder / "config.json").write_text(json.dumps(asdict(model)))
    for name in ("tokenizer.json", "tokenizer_config.json"):
        shutil.copy(Path(SMOL) / name, folder)
