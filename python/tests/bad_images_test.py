"""A bad image fails its item alone, and bad settings of the processor fail the load."""

import io
import json
import struct
import zlib
from dataclasses import replace

import numpy as np
import pytest
import tiny
import tiny_vision
from PIL import Image, ImageOps
from tiny_vision import ask, encoded, image_file, noise, option
from worker import Worker

from muster.engine.base.errors import Code, EngineError
from muster.engine.images import processor as processor_module
from muster.engine.images.decoding import decode
from muster.engine.images.settings import load_processor

GOOD = noise(1)


def claiming(width, height):
    """A PNG whose header has this size. Decoding it would fail, because it lacks the pixels."""
    header = b"IHDR" + struct.pack(">II", width, height) + GOOD.data[24:29]
    return image_file(GOOD.data[:12] + header + struct.pack(">I", zlib.crc32(header)) + GOOD.data[33:])


@pytest.fixture(scope="module")
def idefics(tmp_path_factory):
    directory = tmp_path_factory.mktemp("idefics")
    return directory, *tiny_vision.save("idefics3", directory)


def test_worker_gets_a_failure_for_each_bad_item_and_answers_for_the_rest(tmp_path, llama):
    directory = tiny.save_vision_model(tmp_path / "qwen")
    files = {"preprocessor_config.json": json.loads((directory / "preprocessor_config.json").read_text())}
    jpeg, forged = encoded(decode(GOOD), "JPEG"), replace(noise(2), data=GOOD.data)
    context, sent = f"{tiny.QWEN_IMAGE}?", {}

    def request(*images, **fields):
        sent.update({image.digest: image.data for image in images})
        digests = [image.digest for image in images]
        return {"kind": "generate", "context": context, "max_gen_toks": 8, "images": digests} | fields

    bad = [
        (request() | {"images": [noise(3).digest]}, "data loss", "did not come with its item"),
        (request() | {"images": GOOD.digest}, "data loss", "must be a list"),
        (request(forged), "data loss", "do not match its digest"),
        (request(encoded(decode(GOOD), "GIF")), "unsupported", "not a valid PNG or JPEG"),
        (request(image_file(b"")), "unsupported", "not a valid PNG or JPEG"),
        (request(claiming(8000, 5001)), "unsupported", "more than 40 megapixels"),
        (request(claiming(100_000, 100_000)), "unsupported", "more than 40 megapixels"),
        (request(*[claiming(8000, 5000)] * 8, context=context * 8), "data loss", "cannot decode the image"),
        (request(*[claiming(8000, 5000)] * 8, GOOD, context=context * 9), "unsupported", "the limit is 320 in total"),
        (request(*[GOOD] * 20, context=context * 20), "unsupported", "tokens after image 10 of 20"),
        (request(image_file(GOOD.data[:-200])), "data loss", "cannot decode the image"),
        (request(image_file(jpeg.data[:-50])), "data loss", "cannot decode the image"),
        (request(noise(4, 500, 2)), "unsupported", "the processor refuses the images: ValueError: absolute aspect"),
        (request(GOOD, GOOD), "unsupported", "in the prompt is 1, but that of its images is 2"),
        (request(), "unsupported", "in the prompt is 1, but that of its images is 0"),
        (request(GOOD, context=context + "<|video_pad|>"), "unsupported", "video and sound"),
        (request(GOOD, context="x" * 45 + context), "unsupported", "leaves no room for 8 more"),
        (request(GOOD, context="x" * 50 + context, fit_context=True), "unsupported", "leaves no room"),
    ]
    red, blue = (encoded(Image.new("RGB", (40, 30), colour)) for colour in ("red", "blue"))
    good = [request(GOOD), request(jpeg), request(red), request(blue), request(context="No image")]
    items = [{"id": index, "requests": [one]} for index, one in enumerate([*(case[0] for case in bad), *good])]
    with Worker() as worker:
        refusal = worker.load(llama, processor=option(files))
        assert (refusal["code"], refusal["message"]) == ("unsupported", "this llama model cannot read images")
        assert worker.load(directory)["type"] == "ready"
        worker.send(type="score", items=items[len(bad) : len(bad) + 1], images=sent)
        refusal = worker.answer()
        assert refusal["code"] == "unsupported" and "lacks the model option processor" in refusal["message"]

        assert worker.load(directory, processor=option(files), max_length=64)["type"] == "ready"
        worker.send(type="score", items=items, images=sent)
        answers = sorted((worker.answer() for _ in items), key=lambda answer: answer["id"])
    for (_, code, message), answer in zip(bad, answers, strict=False):
        assert answer["code"] == code and message in answer["message"], answer
    texts = [answer["results"][0]["text"] for answer in answers[len(bad) :]]
    assert len(set(texts[2:])) == 3


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"image_seq_len": 5}, "the model cannot read the images"),
        ({"size": {"longest_edge": 4000}, "max_image_size": {"longest_edge": 30_000}}, "needs more than 1 GiB"),
    ],
)
def test_settings_that_fail_on_an_image_spare_the_running_text(idefics, arguments, message, monkeypatch):
    monkeypatch.setattr(processor_module, "_MAX_BYTES", 1 << 30)
    directory, made, processor, files = idefics
    engine = tiny.load(directory, processor=option(files, do_image_splitting=False, **arguments))
    text = ask(processor, "No image")
    (answer,), failure = tiny.answers(engine, [[text], [ask(processor, "@?", GOOD)]])
    assert failure.code is Code.UNSUPPORTED and message in str(failure)
    assert answer.token_ids == tiny_vision.reference(made, processor, text)[0]


def test_decoding_is_under_the_guard(idefics, monkeypatch):
    monkeypatch.setattr(processor_module, "_MAX_BYTES", 0)
    monkeypatch.setattr(processor_module, "decode", lambda file: bytearray(1 << 30))
    directory, _, processor, files = idefics
    (failure,) = tiny.answers(tiny.load(directory, processor=option(files)), [[ask(processor, "@?", GOOD)]])
    assert failure.code is Code.UNSUPPORTED and "needs more than 0 GiB" in str(failure)


def settings(idefics, own=(), for_images=(), **arguments):
    own = idefics[3]["processor_config.json"] | dict(own)
    return option(
        {"processor_config.json": own | {"image_processor": own["image_processor"] | dict(for_images)}}, **arguments
    )


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"max_pixels": 1000}, "would ignore the argument max_pixels"),
        ({"do_center_crop": True}, "would ignore the argument do_center_crop"),
        ({"do_resize": None}, "would ignore the argument do_resize"),
        ({"trust_remote_code": True}, "would ignore the argument trust_remote_code"),
        ({"tokenizer": "other"}, "would ignore the argument tokenizer"),
        ({"do_image_splitting": "false"}, "do_image_splitting"),
        ({"image_seq_len": 10**9}, "at most 65536"),
        ({"own": {"processor_class": "pipeline"}}, "pipeline is not a processor"),
        ({"for_images": {"image_processor_type": "LayoutLMv3ImageProcessor"}}, "LayoutLMv3ImageProcessor is not a"),
    ],
)
def test_settings_are_refused(idefics, changes, message):
    with pytest.raises(EngineError, match=message) as raised:
        load_processor(settings(idefics, **changes), idefics[1].config, idefics[2].tokenizer)
    assert raised.value.code is Code.UNSUPPORTED


@pytest.mark.parametrize("text", ["{", "[]", "{}", '{"files": {"preprocessor_config.json": 1}}', "[" * 100_000])
def test_malformed_option_is_refused(idefics, text):
    with pytest.raises(EngineError, match="cannot use the processor's settings") as raised:
        load_processor(text, idefics[1].config, idefics[2].tokenizer)
    assert raised.value.code is Code.UNSUPPORTED


def test_settings_that_name_code_or_files_are_dropped(idefics, tmp_path):
    foreign = {"auto_map": {"AutoProcessor": "own.Processor", "AutoImageProcessor": "own.Images"}}
    sound = {"audio_tokenizer_class": "DacModel", "audio_tokenizer_name_or_path": str(tmp_path / "absent")}
    own = foreign | {"processor_class": "OwnProcessor", "audio_tokenizer": sound}
    text = settings(idefics, own, foreign | {"image_processor_type": "OwnImages", "resize": 1})
    loaded = load_processor(text, idefics[1].config, idefics[2].tokenizer)
    assert type(loaded) is type(idefics[2]) and type(loaded.image_processor).__name__ == "Idefics3ImageProcessorPil"
    assert loaded.image_processor.to_dict() == idefics[2].image_processor.to_dict()


def test_qwens_limits_on_pixels_apply_and_hide_size(tmp_path):
    made, processor, _ = tiny_vision.save("qwen2_5_vl", tmp_path)
    files = {"preprocessor_config.json": {"min_pixels": 256, "max_pixels": 1024}}
    loaded = load_processor(option(files, max_pixels=512), made.config, processor.tokenizer)
    assert dict(loaded.image_processor.size) == {"shortest_edge": 256, "longest_edge": 512}
    with pytest.raises(EngineError, match="would override the argument size"):
        load_processor(option(files, size={"shortest_edge": 64, "longest_edge": 512}), made.config, processor.tokenizer)


@pytest.mark.parametrize("orientation", range(1, 9))
def test_photo_is_turned_upright(orientation):
    exif = Image.Exif()
    exif[0x0112] = orientation
    photo = encoded(decode(GOOD), "JPEG", exif=exif)
    assert np.array_equal(decode(photo), ImageOps.exif_transpose(Image.open(io.BytesIO(photo.data))))


@pytest.mark.parametrize(
    ("file", "colour"),
    [
        (encoded(Image.new("RGBA", (2, 2), (0, 0, 0, 0))), (255, 255, 255)),
        (encoded(Image.new("LA", (2, 2), (0, 51))), (204, 204, 204)),
        (encoded(Image.new("P", (2, 2), 0), transparency=0), (255, 255, 255)),
        (encoded(Image.new("I;16", (2, 2), 100 * 257)), (100, 100, 100)),
        (encoded(Image.new("CMYK", (2, 2), (0, 255, 255, 0)), "JPEG"), (255, 0, 0)),
    ],
)
def test_colours_are_those_that_a_viewer_shows(file, colour):
    assert decode(file).getpixel((0, 0)) == colour
