"""Reports stored tensors that the loaded model does not use."""

from collections.abc import Container, Iterable
from pathlib import Path
from typing import Any

# Old buffers, encoders of images and sound, and draft heads do not affect a text's score.
# src/engine/program/model_notes.cc has the same list and the same note.
_HARMLESS_PARTS = (
    *("inv_freq.", ".masked_bias.", ".attn.bias.", ".attention.bias.", ".causal_mask.", ".position_ids."),
    *(".cos_cached.", ".sin_cached.", "._extra_state."),
    *("vision", ".visual.", "audio", "projector.", ".mtp", ".medusa"),
)


def unused_notes(unused: Iterable[str], advice: str, stored: Container[str] = ()) -> list[str]:
    """transformers renames some tensors, so the note prefers a name that is `stored` in the files."""
    names = [name for name in unused if not any(part in f".{name}." for part in _HARMLESS_PARTS)]
    shortest = min(names, key=lambda name: (name not in stored, len(name), name), default="")
    return [f"tensors such as {shortest} are unused, so the scores may be wrong; {advice}"] if names else []


def unused_in_gguf(path: Path, config: Any) -> list[str]:
    """transformers drops RoPE factors and surplus layers without reporting them."""
    from gguf import GGUFReader

    layers = tuple(f"blk.{layer}." for layer in range(config.get_text_config().num_hidden_layers))
    names = [tensor.name for tensor in GGUFReader(path).tensors]
    draft_layers = tuple(name.partition("nextn.")[0] for name in names if ".nextn." in name)
    return [name for name in names if name.startswith(("rope_", "blk.")) and not name.startswith(layers + draft_layers)]
