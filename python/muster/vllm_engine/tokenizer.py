"""Makes the older transformers that vLLM requires choose the tokenizer that the other engines use."""

from typing import Any

import transformers

from muster.engine.base.options import Options
from muster.engine.model.checkpoint import read_json_object
from muster.engine.model.tokenizer import load_tokenizer


def corrected(tokenizer: Any, options: Options) -> Any:
    """Models such as DeepSeek-R1-Distill-Llama declare LlamaTokenizer for a byte-level vocabulary.

    transformers 5.23 then follows tokenizer.json. Earlier versions follow the class, and lose the spaces.
    """
    names = ("tokenizer_config.json", "tokenizer.json")
    settings_file, vocabulary_file = (options.tokenizer_directory / name for name in names)
    if not settings_file.is_file() or not vocabulary_file.is_file():
        return tokenizer
    settings = read_json_object(settings_file)
    if settings.get("tokenizer_class") not in ("LlamaTokenizer", "LlamaTokenizerFast") or settings.get("auto_map"):
        return tokenizer
    is_byte_level = b'"ByteLevel"' in vocabulary_file.read_bytes()
    return load_tokenizer(options, transformers.TokenizersBackend) if is_byte_level else tokenizer
