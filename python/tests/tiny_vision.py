"""Tiny random models of the families that read images, their processors, and requests with images."""

import hashlib
import io
import json
from unittest import mock

import numpy as np
import tiny
import torch
import transformers
from PIL import Image

from muster.engine.base.requests import Decoding, Generate, ImageFile

MIXED = {"layer_types": ["sliding_attention", "full_attention"]}
LINEAR = {"layer_types": ["linear_attention", "full_attention"]}
POSITIONS = {"num_position_embeddings": 16}
DEEP_STACK = POSITIONS | {"deepstack_visual_indexes": [0, 1]}
SQUARE = {"height": 16, "width": 16}
_FILES = ("preprocessor_config.json", "processor_config.json", "video_preprocessor_config.json")


def _model(model_type, words, text, text_fields, vision, **fields):
    configuration = transformers.CONFIG_MAPPING[model_type](
        text_config=tiny.config(text, vocab_size=len(words), **text_fields), vision_config=vision, **fields
    )
    return tiny.from_config(configuration, transformers.AutoModelForImageTextToText)


def _tower(model_type, **fields):
    return tiny.config(model_type, image_size=16, patch_size=4, **fields)


def _idefics3():
    names = {"image_token": "<image>", "around": "<fake_token_around_image>", "end": "<end_of_utterance>"}
    words = tiny.vision_tokenizer(**names)
    images = transformers.Idefics3ImageProcessorPil(size={"longest_edge": 32}, max_image_size={"longest_edge": 16})
    tower = _tower("idefics3_vision")
    made = _model("idefics3", words, "llama", {}, tower, image_token_id=words.image_token_id, pad_token_id=0)
    return made, transformers.Idefics3Processor(images, words, image_seq_len=4)


def _smolvlm():
    _, similar = _idefics3()
    words, sizes = similar.tokenizer, {"size": {"longest_edge": 32}, "max_image_size": {"longest_edge": 16}}
    tower = _tower("smolvlm_vision")
    made = _model("smolvlm", words, "llama", {}, tower, image_token_id=words.image_token_id, pad_token_id=0)
    images, videos = transformers.SmolVLMImageProcessorPil(**sizes), transformers.SmolVLMVideoProcessor()
    with mock.patch("transformers.models.smolvlm.processing_smolvlm.num2words", str):
        return made, transformers.SmolVLMProcessor(images, words, videos, image_seq_len=4)


def _llava():
    words = tiny.vision_tokenizer(image_token="<image>")
    images = transformers.CLIPImageProcessorPil(size={"shortest_edge": 16}, crop_size=SQUARE)
    made = _model("llava", words, "llama", {}, _tower("clip_vision_model"), image_token_index=words.image_token_id)
    return made, transformers.LlavaProcessor(images, words, 4, "default", num_additional_image_tokens=1)


def _llava_next():
    words, grids = tiny.vision_tokenizer(image_token="<image>"), [[16, 32], [32, 16]]
    images = transformers.LlavaNextImageProcessorPil(
        size={"shortest_edge": 16}, crop_size=SQUARE, image_grid_pinpoints=grids
    )
    fields = {"image_token_index": words.image_token_id, "image_grid_pinpoints": grids}
    made = _model("llava_next", words, "llama", {}, _tower("clip_vision_model"), **fields)
    return made, transformers.LlavaNextProcessor(images, words, 4, "default", num_additional_image_tokens=1)


def _mistral3():
    words = tiny.vision_tokenizer(image_token="[IMG]", line="[IMG_BREAK]", end="[IMG_END]")
    images = transformers.PixtralImageProcessorPil(size={"longest_edge": 32}, patch_size=4)
    tower = tiny.config("pixtral", image_size=32, patch_size=4)
    made = _model("mistral3", words, "mistral", {}, tower, image_token_index=words.image_token_id)
    return made, transformers.PixtralProcessor(images, words, patch_size=4, spatial_merge_size=2)


def _gemma3():
    words = tiny.vision_tokenizer(image_token="<soft>", boi_token="<start_of_image>", eoi_token="<end_of_image>")
    fields = {"image_token_index": words.image_token_id, "mm_tokens_per_image": 4}
    made = _model("gemma3", words, "gemma3_text", MIXED, _tower("siglip_vision_model"), **fields)
    return made, transformers.Gemma3Processor(transformers.Gemma3ImageProcessorPil(size=SQUARE), words, None, 4)


def _gemma4():
    words = tiny.vision_tokenizer(**{f"{name}_token": f"<|{name}|>" for name in "image boi eoi video boa eoa".split()})
    images = transformers.Gemma4ImageProcessorPil(patch_size=4, max_soft_tokens=70)
    tower = tiny.config("gemma4_vision", patch_size=4, position_embedding_size=80)
    text = MIXED | {"use_bidirectional_attention": "vision", "vocab_size_per_layer_input": len(words)}
    made = _model("gemma4", words, "gemma4_text", text, tower, image_token_id=words.image_token_id)
    sound, videos = transformers.Gemma4AudioFeatureExtractor(), transformers.Gemma4VideoProcessor()
    return made, transformers.Gemma4Processor(sound, images, words, videos)


FAMILIES = {
    "gemma3": _gemma3,
    "gemma4": _gemma4,
    "idefics3": _idefics3,
    "llava": _llava,
    "llava_next": _llava_next,
    "mistral3": _mistral3,
    "qwen2_5_vl": lambda: tiny.qwen_vision("qwen2_5_vl", {}, {"window_size": 16, "fullatt_block_indexes": [1]}),
    "qwen2_vl": lambda: tiny.qwen_vision("qwen2_vl", {}, {"embed_dim": 32}),
    "qwen3_5": lambda: tiny.qwen_vision("qwen3_5", LINEAR, POSITIONS),
    "qwen3_5_moe": lambda: tiny.qwen_vision("qwen3_5_moe", LINEAR, POSITIONS),
    "qwen3_vl": lambda: tiny.qwen_vision("qwen3_vl", {}, DEEP_STACK),
    "qwen3_vl_moe": lambda: tiny.qwen_vision("qwen3_vl_moe", {}, DEEP_STACK),
    "smolvlm": _smolvlm,
}


def save(family, directory):
    """Returns the model, its processor and the option's `files`, which the directory lacks as a worker's may."""
    made, processor = FAMILIES[family]()
    made.save_pretrained(directory)
    processor.save_pretrained(directory)
    files = {name: json.loads((directory / name).read_text()) for name in _FILES if (directory / name).exists()}
    for name in files:
        (directory / name).unlink()
    return made, processor, files


def option(files, **arguments):
    return json.dumps({"files": files, "args": arguments})


def image_file(data):
    return ImageFile(hashlib.sha256(data).hexdigest(), data)


def encoded(image, kind="PNG", **settings):
    image.save(stream := io.BytesIO(), kind, **settings)
    return image_file(stream.getvalue())


def noise(seed, width=32, height=24):
    return encoded(Image.fromarray(np.random.default_rng(seed).integers(0, 256, (height, width, 3), np.uint8)))


def ask(processor, text, *images, count=6):
    """Each @ in `text` is a placeholder."""
    placeholder = tiny.QWEN_IMAGE if processor.image_token in tiny.QWEN_IMAGE else processor.image_token
    return Generate(text.replace("@", placeholder), (), count, Decoding(), images=images)


def reference(made, processor, request, **arguments):
    """The tokens and log-probabilities of transformers' own greedy generation."""
    images = [[Image.open(io.BytesIO(file.data)) for file in request.images]] if request.images else None
    inputs = processor(text=[request.context], images=images, return_tensors="pt", **arguments)
    settings = {"do_sample": False, "output_logits": True, "return_dict_in_generate": True}
    output = made.generate(**inputs, max_new_tokens=request.max_gen_toks, **settings)
    tokens = output.sequences[0, inputs["input_ids"].shape[1] :]
    logprobs = torch.cat(output.logits).log_softmax(-1).gather(1, tokens[:, None])
    return tuple(tokens.tolist()), logprobs[:, 0].tolist()
