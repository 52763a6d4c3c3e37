"""Imports transformers' chat templates without its `__init__.py`, which reads the source of every model."""

import importlib.metadata
import importlib.util
import sys


def import_only_chat_templates() -> None:
    """Afterwards, names such as `transformers.AutoTokenizer` may be missing for the rest of the process.

    It changes nothing if transformers is already imported, or if the installed version cannot render this way.
    """
    if "transformers" in sys.modules or not (spec := importlib.util.find_spec("transformers")):
        return
    package = sys.modules["transformers"] = importlib.util.module_from_spec(spec)
    try:
        vars(package)["__version__"] = importlib.metadata.version("transformers")
        tokenizer = importlib.import_module("transformers.tokenization_utils_base").PreTrainedTokenizerBase()
        tokenizer.apply_chat_template([{"role": "user", "content": ""}], chat_template="trial", tokenize=False)
    except Exception:
        for name in [name for name in sys.modules if name.partition(".")[0] == "transformers"]:
            del sys.modules[name]
