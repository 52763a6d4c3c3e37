"""Builds a tokenizer from a GGUF file's metadata, for any architecture and without PyTorch.

It has llama.cpp's token ids. Where transformers lacks the file's pre-tokenizer, it may split a text differently.
"""

from typing import Any

from muster.chat.gguf_metadata import CONTROL_TOKEN, USER_TOKEN, GgufMetadata


def build_gguf_tokenizer(metadata: GgufMetadata, name: str, add_bos_token: bool | None = None) -> Any:
    """Raises ValueError for a kind of tokenizer that transformers does not know."""
    from tokenizers import AddedToken, processors
    from transformers import PreTrainedTokenizerFast

    backend, config = _backend(metadata), metadata.tokenizer_config()
    kinds = {metadata.tokens[index]: kind for index, kind in metadata.token_types.items()}
    added = [text for text, kind in kinds.items() if kind in (CONTROL_TOKEN, USER_TOKEN)]
    known = [text for text in added if backend.token_to_id(text) is not None]
    backend.add_tokens([AddedToken(text, normalized=False, special=kinds[text] == CONTROL_TOKEN) for text in known])
    tokenizer = PreTrainedTokenizerFast(tokenizer_object=backend, name_or_path=name, **config)
    if config["bos_token"] and (metadata.adds_bos if add_bos_token is None else add_bos_token):
        tokenizer.backend_tokenizer.post_processor = processors.TemplateProcessing(
            single="BOS $A", special_tokens=[("BOS", metadata.setting("bos_token_id"))]
        )
    return tokenizer


def _backend(metadata: GgufMetadata) -> Any:
    """It has no added tokens, because transformers gives some of them ids that the model lacks."""
    from tokenizers import Tokenizer, models

    try:
        from transformers.integrations.gguf import convert_gguf_tokenizer
    except ImportError:  # An older version.
        from transformers.integrations.ggml import convert_gguf_tokenizer

    kind = metadata.setting("model")
    fields = {key.removeprefix("tokenizer.ggml."): value for key, value in metadata.values.items()}
    fields |= {"tokenizer_type": kind, "pre_tokenizer_type": metadata.setting("pre")}
    # llama.cpp puts a space after each special token, as Phi-3 does, or else adds none, as Gemma does.
    family = "gpt2" if kind == "gpt2" else "phi3" if metadata.setting("add_space_prefix", True) else "gemma2"
    converted, _ = convert_gguf_tokenizer(family, fields)
    model = converted.model
    if kind == "gpt2":  # The converter respells special tokens that are not ASCII, such as DeepSeek's.
        merges = [tuple(merge.split(" ")) for merge in metadata.setting("merges", [])]
        model = models.BPE({text: index for index, text in enumerate(metadata.tokens)}, merges)
    backend = Tokenizer(model)
    for step in ("normalizer", "pre_tokenizer", "decoder"):
        setattr(backend, step, getattr(converted, step))
    return backend
