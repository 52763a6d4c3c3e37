"""Builds a transformers processor from the option `processor`, which a client wrote.

AutoProcessor would follow class names, code and addresses in these settings. Here they only choose among
transformers' classes for models that read images, and set the values that those classes declare.
"""

import inspect
import json
import sys
from collections.abc import Mapping
from typing import Any, NoReturn

import transformers
from huggingface_hub.dataclasses import validate_typed_dict
from transformers.models.auto.image_processing_auto import IMAGE_PROCESSOR_MAPPING_NAMES
from transformers.models.auto.modeling_auto import MODEL_FOR_IMAGE_TEXT_TO_TEXT_MAPPING_NAMES
from transformers.models.auto.processing_auto import PROCESSOR_MAPPING_NAMES
from transformers.processing_utils import ImagesKwargs

from muster.engine.base.errors import Code, EngineError, as_engine_error

Settings = dict[str, Any]

# LLaVA borrows the processors of its vision towers. UDOP's runs a program, and Pix2Struct's downloads a font.
_FAMILIES = {*MODEL_FOR_IMAGE_TEXT_TO_TEXT_MAPPING_NAMES, "clip", "siglip", "pixtral"} - {"udop", "pix2struct"}
_RESERVED = {"self", "kwargs", "chat_template", "device", "return_tensors", "data_format", "input_data_format"}
_MAX_COUNT = 1 << 16  # Of tokens per image. The tokenizer ends the process if it runs out of memory.


def load_processor(option: str, config: Any, tokenizer: Any) -> Any:
    """Raises an EngineError for settings that are malformed or would have no effect. It may add special tokens."""
    try:
        fields = _as_object(json.loads(option), "the option")
        files, arguments = _object(fields, "files"), _object(fields, "args")
        return _build(files, arguments, config, tokenizer)
    except Exception as error:
        raise as_engine_error(error, Code.UNSUPPORTED).within("cannot use the processor's settings") from error


def _build(files: Settings, arguments: Settings, config: Any, tokenizer: Any) -> Any:
    own = _object(files, "processor_config.json")
    for_images = _object(own, "image_processor") or _object(files, "preprocessor_config.json")
    if not for_images:
        _refuse("neither preprocessor_config.json nor processor_config.json describes the images")
    names = (settings.get("processor_class") for settings in (own, for_images, tokenizer.init_kwargs))
    kind = _choose(next(filter(None, names), None), PROCESSOR_MAPPING_NAMES, config.model_type)
    image_kind = _image_processor_class(for_images, config.model_type)
    own_names = set(inspect.signature(kind.__init__).parameters) - set(kind.get_attributes()) - _RESERVED
    image_names = _effective_names(image_kind)
    for name, value in arguments.items():
        if name not in own_names | image_names or value is None:
            known = ", ".join(sorted(own_names | image_names))
            _refuse(f"{kind.__name__} would ignore the argument {name}; it takes values for {known}")
    image_arguments = _only(arguments, image_names)
    own = _only(own | arguments, own_names)
    for name, value in own.items():
        if isinstance(value, int | float) and value > _MAX_COUNT:
            _refuse(f"{name} is {value}, but may be at most {_MAX_COUNT}")
    parts = {"tokenizer": tokenizer, "image_processor": _image_processor(image_kind, for_images, image_arguments)}
    parts |= {name: _idle_part(name, config) for name in kind.get_attributes() if name not in parts}
    if getattr(module := sys.modules[kind.__module__], "num2words", True) is None:
        vars(module)["num2words"] = str  # SmolVLM2 refuses to load without this package, which only videos need.
    processor = kind(**parts, **own)
    # Some processors pass defaults of their own with every call, as Gemma 3 does for do_pan_and_scan.
    defaults = getattr(processor, "images_kwargs", {})
    processor.images_kwargs = defaults | _only(image_arguments, set(defaults))
    return processor


def _image_processor_class(settings: Settings, model_type: str) -> Any:
    """Prefers Pillow's backend, because torchvision's filters differ between its versions."""
    name = settings.get("image_processor_type") or settings.get("feature_extractor_type")
    if isinstance(name, str):
        name = name.replace("FeatureExtractor", "ImageProcessor").removesuffix("Fast").removesuffix("Pil")
    usual = {
        family: names.get("torchvision") or names["pil"].removesuffix("Pil")
        for family, names in IMAGE_PROCESSOR_MAPPING_NAMES.items()
        if names
    }
    return _choose(name, usual, model_type, "Pil")


def _choose(name: object, usual: Mapping[str, str], model_type: str, preferred_suffix: str = "") -> Any:
    """`usual` has each family's class. Like AutoProcessor, this takes it if transformers lacks the named one."""
    exported = transformers.__all__
    if not isinstance(name, str) or name not in exported:
        name = usual.get(model_type)
    if name is None:
        _refuse(f"they name no class that transformers has for {model_type}")
    if name not in {usual[family] for family in _FAMILIES & set(usual)}:
        _refuse(f"{name} is not a processor of a model that reads images")
    return getattr(transformers, name + preferred_suffix if name + preferred_suffix in exported else name)


def _effective_names(kind: Any) -> set[str]:
    """Every image processor accepts the common settings, but applies only those that its code names."""
    applied = {"do_convert_rgb", *inspect.signature(kind._preprocess).parameters}
    common = set(ImagesKwargs.__annotations__)
    return set(kind.valid_kwargs.__annotations__) - (common - applied) - _RESERVED


def _image_processor(kind: Any, settings: Settings, arguments: Settings) -> Any:
    validate_typed_dict(kind.valid_kwargs, arguments)
    attributes = {name for name in dir(kind) if isinstance(getattr(kind, name), int | float | list | dict | None)}
    declared = {*kind.valid_kwargs.__annotations__, *inspect.signature(kind.__init__).parameters}
    declared |= {name for name in attributes if not name.startswith(("_", "model_"))}
    settings = _only(settings, declared - _RESERVED)
    if "size" in arguments and (settings.get("min_pixels") or settings.get("max_pixels")):
        _refuse("this model's min_pixels and max_pixels would override the argument size; set those instead")
    return kind(**settings | arguments)


def _idle_part(name: str, config: Any) -> Any:
    """A processor needs its parts for video and sound, although they never get an input here."""
    if name == "feature_extractor":
        return transformers.FEATURE_EXTRACTOR_MAPPING[type(config)]()
    if name != "video_processor":
        _refuse(f"a processor with a {name} is not supported")
    backends = transformers.VIDEO_PROCESSOR_MAPPING.get(type(config), {})
    return backends.get("torchvision", transformers.BaseVideoProcessor)()


def _only(settings: Settings, names: set[str]) -> Settings:
    return {name: value for name, value in settings.items() if name in names}


def _object(fields: Settings, name: str) -> Settings:
    return _as_object(fields.get(name, {}), name)


def _as_object(value: object, name: str) -> Settings:
    if not isinstance(value, dict):
        _refuse(f"{name} must be a JSON object")
    return value


def _refuse(message: str) -> NoReturn:
    raise EngineError(Code.UNSUPPORTED, message)
