"""Decodes a client's image."""

import contextlib
import io
import math
from collections.abc import Iterator, Sequence

from PIL import Image, UnidentifiedImageError

from muster.engine.base.errors import Code, EngineError, is_out_of_memory, printable
from muster.engine.base.requests import ImageFile

_FORMATS = ("PNG", "JPEG")  # Pillow's rarely used decoders have had memory errors.
_MAX_MEGAPIXELS, _MAX_ITEM_MEGAPIXELS = 40, 320  # The client has the same limits.
_EXIF_ORIENTATION = 0x0112
_TURNS = {
    2: Image.Transpose.FLIP_LEFT_RIGHT,
    3: Image.Transpose.ROTATE_180,
    4: Image.Transpose.FLIP_TOP_BOTTOM,
    5: Image.Transpose.TRANSPOSE,
    6: Image.Transpose.ROTATE_270,
    7: Image.Transpose.TRANSVERSE,
    8: Image.Transpose.ROTATE_90,
}


def check_sizes(files: Sequence[ImageFile]) -> None:
    """Raises an EngineError if a prompt's images have too many pixels. It reads only their headers."""
    pixels = {}
    for file in dict.fromkeys(files):
        with _opened(file) as image:
            pixels[file] = image.width * image.height
    if (total := sum(pixels[file] for file in files)) > _MAX_ITEM_MEGAPIXELS * 1_000_000:
        raise EngineError(
            Code.UNSUPPORTED,
            f"the item's {len(files)} images have {math.ceil(total / 1_000_000)} megapixels, "
            f"and the limit is {_MAX_ITEM_MEGAPIXELS} in total; scale them down",
        )


def decode(file: ImageFile) -> Image.Image:
    """Returns the image as a viewer shows it: upright, in RGB and on white. Raises an EngineError."""
    with _opened(file) as image:
        image.load()
        turn = _TURNS.get(image.getexif().get(_EXIF_ORIENTATION, 1))
        return _to_rgb(image if turn is None else image.transpose(turn))


@contextlib.contextmanager
def _opened(file: ImageFile) -> Iterator[Image.Image]:
    """Reads the header, and translates the errors of the block too."""
    too_large = f"{file} has more than {_MAX_MEGAPIXELS} megapixels; scale it down"
    try:
        image = Image.open(io.BytesIO(file.data), formats=_FORMATS)
        if image.width * image.height > _MAX_MEGAPIXELS * 1_000_000:
            raise EngineError(Code.UNSUPPORTED, too_large)
        yield image
    except Image.DecompressionBombError:
        raise EngineError(Code.UNSUPPORTED, too_large) from None
    except UnidentifiedImageError:
        raise EngineError(Code.UNSUPPORTED, f"{file} is not a valid PNG or JPEG file; convert it") from None
    except Exception as error:  # Pillow reports a damaged file in many different ways.
        if isinstance(error, EngineError) or is_out_of_memory(error):
            raise
        raise EngineError(Code.DATA_LOSS, f"cannot decode {file}: {printable(str(error), 200)}") from error


def _to_rgb(image: Image.Image) -> Image.Image:
    if image.mode == "I;16":  # A conversion alone would turn every value above 255 white.
        return image.point(lambda value: value / 257).convert("RGB")
    if image.has_transparency_data:
        image = Image.alpha_composite(Image.new("RGBA", image.size, "white"), image.convert("RGBA"))
    return image.convert("RGB")
