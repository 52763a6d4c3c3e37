"""The names under which a checkpoint stores the tensors that the native engine reads (src/engine/model)."""

from collections.abc import Container, Iterator
from typing import Any


def stored_name(names: Container[str], weight: str, base: str, model_type: str) -> str | None:
    """A checkpoint may add or omit the `base` prefix. Of several candidates, the first in sorted order counts."""
    candidates = [weight, base + weight, weight.removeprefix(base)]
    if model_type == "gpt_neox" and weight in ("lm_head.weight", "embed_out.weight"):
        candidates = ["lm_head.weight", base + "lm_head.weight", "embed_out.weight"]
    return min((name for name in candidates if name in names), default=None)


def native_tensor_names(config: Any, names: Container[str]) -> list[str] | None:
    """The tensors that the native engine uses; None if it cannot read the model."""
    if config.model_type not in _FAMILIES or getattr(config, "quantization_config", None) is not None:
        return None
    base, embedding, modules = _FAMILIES[config.model_type]
    tables = [stored_name(names, name, base, config.model_type) for name in (embedding, "lm_head.weight")]
    if config.tie_word_embeddings and any(tables):
        tables = [name for name in tables if name]
    weights = [f"{base}{module}.{part}" for module, bias in modules(config) for part in ("weight", "bias")[: 1 + bias]]
    used = tables + [stored_name(names, weight, base, config.model_type) for weight in weights]
    return [name for name in used if name] if all(used) else None


def _llama_modules(config: Any) -> Iterator[tuple[str, bool]]:
    """Yields each module's name, and whether it has a bias."""
    yield "norm", False
    for layer in range(config.num_hidden_layers):
        yield from ((f"layers.{layer}.{name}_layernorm", False) for name in ("input", "post_attention"))
        yield from ((f"layers.{layer}.self_attn.{name}_proj", config.attention_bias) for name in "qkvo")
        yield from ((f"layers.{layer}.mlp.{name}_proj", config.mlp_bias) for name in ("gate", "up", "down"))


def _gpt_neox_modules(config: Any) -> Iterator[tuple[str, bool]]:
    yield "final_layer_norm", True
    for layer in range(config.num_hidden_layers):
        yield from ((f"layers.{layer}.{name}_layernorm", True) for name in ("input", "post_attention"))
        yield from ((f"layers.{layer}.attention.{n}", config.attention_bias) for n in ("query_key_value", "dense"))
        yield from ((f"layers.{layer}.mlp.dense_{name}", True) for name in ("h_to_4h", "4h_to_h"))


_FAMILIES = {
    "llama": ("model.", "model.embed_tokens.weight", _llama_modules),
    "gpt_neox": ("gpt_neox.", "gpt_neox.embed_in.weight", _gpt_neox_modules),
}
