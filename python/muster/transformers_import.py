"""Shortens the import of transformers."""

import importlib
from pathlib import Path

_SCAN = "create_import_structure_from_path"


def import_transformers() -> None:
    """Imports `transformers` and `transformers.models` with one scan of the models' source files instead of two.

    Both list their exports by reading every file in the folder `models`. The result is cached by path, but the first
    passes the folder and the second its __init__.py. A version that works differently is imported as usual.
    """
    utilities = importlib.import_module("transformers.utils.import_utils")
    if not (scan := getattr(utilities, _SCAN, None)):
        return
    folder = Path(str(utilities.__file__)).parents[1] / "models"
    setattr(utilities, _SCAN, lambda path: scan(folder if path == str(folder / "__init__.py") else path))
    try:
        importlib.import_module("transformers.models")
    finally:
        setattr(utilities, _SCAN, scan)
