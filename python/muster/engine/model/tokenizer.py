"""Loads a tokenizer without running code that came with it."""

from typing import Any

from transformers import AutoTokenizer

from muster.engine.base.errors import Code, EngineError, as_engine_error
from muster.engine.base.options import Options
from muster.engine.model.checkpoint import read_json_object

NEEDS_CODE = "it needs code of its own (auto_map), which muster never runs; use a version that transformers supports"


def load_tokenizer(options: Options, loader: Any = AutoTokenizer) -> Any:
    directory = options.tokenizer_directory
    if not directory.is_dir():  # transformers would take the path for a name on the Hub.
        raise EngineError(Code.NOT_FOUND, f"{directory}: no such directory")
    settings = directory / "tokenizer_config.json"
    if settings.exists() and read_json_object(settings).get("fast_tokenizer_files"):
        raise EngineError(Code.UNSUPPORTED, f"{settings}: fast_tokenizer_files is not supported; remove it")
    arguments: dict[str, Any] = {}
    if options.gguf_file and not options.tokenizer:
        arguments["gguf_file"] = options.gguf_file
    if options.add_bos_token is not None:
        arguments["add_bos_token"] = options.add_bos_token
    try:
        tokenizer = loader.from_pretrained(directory, trust_remote_code=False, local_files_only=True, **arguments)
    except Exception as error:
        needs_code = "trust_remote_code" in str(error)
        failure = EngineError(Code.UNSUPPORTED, NEEDS_CODE) if needs_code else as_engine_error(error, Code.DATA_LOSS)
        raise failure.within(f"{directory}: cannot load the tokenizer") from error
    # Without its files, transformers builds a tokenizer that knows only the special tokens.
    names = {*tokenizer.vocab_files_names.values(), "tokenizer.json", "tokenizer.model", "tekken.json"}
    has_files = "gguf_file" in arguments or any((directory / name).is_file() for name in names)
    if tokenizer.vocab_files_names and not has_files:
        raise EngineError(Code.NOT_FOUND, f"{directory}: no tokenizer.json or other vocabulary; name a tokenizer")
    return tokenizer


def tokenizer_notes(tokenizer: Any) -> list[str]:
    """transformers sets this attribute to False when it warns about the pattern of a Mistral tokenizer."""
    backend = getattr(tokenizer, "backend_tokenizer", None)
    if getattr(backend, "fix_mistral_regex", None) is not False or "fix_mistral_regex" in tokenizer.init_kwargs:
        return []
    return ["the tokenizer may split text wrongly; set fix_mistral_regex to true in tokenizer_config.json"]
