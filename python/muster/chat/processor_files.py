"""Finds the settings of a model's image processor, for the model option `processor`."""

from collections.abc import Callable
from typing import Any

_FILES = ("preprocessor_config.json", "processor_config.json", "video_preprocessor_config.json")
_VISION_WORDS = ("vision", "visual", "image")

# Returns the object in a JSON file, which is empty if there is no such file.
ReadSettings = Callable[[str], dict[str, Any]]


def find_processor_files(of_model: ReadSettings, of_tokenizer: ReadSettings) -> dict[str, Any]:
    """The files by name, or nothing if the model cannot read images. A separate tokenizer's take precedence."""
    # A language model that was extracted from a larger one often keeps that one's processor.
    if not any(word in key for key in of_model("config.json") for word in _VISION_WORDS):
        return {}
    for read in (of_tokenizer, of_model):
        files = {name: settings for name in _FILES if (settings := read(name))}
        if _FILES[0] in files or "image_processor" in files.get(_FILES[1], {}):
            # muster never runs code that comes with a model.
            return {name: {k: v for k, v in own.items() if k != "auto_map"} for name, own in files.items()}
    return {}
