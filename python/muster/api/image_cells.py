"""Writes the images among a caller's questions in the forms that a benchmark file can have."""

import base64
import contextlib
import io
import json
import os
import re
import shutil
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from muster.api.errors import UsageError

# The program takes only PNG, JPEG and WebP, but it must see the others to refuse them.
_SIGNATURE = re.compile(rb"\x89PNG|\xff\xd8\xff|GIF8|RIFF....WEBP|BM....\0\0\0\0|II\*\0|MM\0\*|....ftyp[ah]", re.DOTALL)
# As in src/eval/files/images. A path that these miss is reported as missing.
_IMAGE_WORD = re.compile("image|img|photo|picture|screenshot", re.IGNORECASE)
_PATH_KEYS = ("image", "images", "image_url", "url", "path", "src")
_IMAGE_FILE = re.compile(r"\.(png|jpe?g|jfif|webp|gif|bmp|tiff?|heic|avif)$", re.IGNORECASE)
_PNG_MODES = ("1", "L", "LA", "I;16", "P", "RGB", "RGBA")
_FORMATS = ("PNG", "JPEG", "WEBP")
_MAX_ITEM_BYTES = 8 << 20  # The program's limit for a prompt's images and text.
_TEMPLATE_BYTES = 64 << 10  # Room for the text that the program adds.
_JPEG_QUALITIES = (95, 90, 80, 70, 50)
_EXIF_ORIENTATION = 0x0112


@dataclass(frozen=True)
class ImageObject:
    """A file's bytes, or an image of Pillow. It is encoded only when its row is written."""

    value: Any
    unsupported_type: str  # For the program's message, if the cell is used as text.


def is_image_object(value: object) -> bool:
    if isinstance(value, bytes | bytearray):
        return _SIGNATURE.match(value) is not None
    return _is_pil_image(value)


def rows_with_files(rows: Iterable[Any]) -> list[Any]:
    """The rows. A Dataset of the package datasets discards an image's file as it decodes it, so this puts it back."""
    source: Any = rows
    if not _is_a(source, "datasets.arrow_dataset", "Dataset") or "Image(" not in repr(source.features):
        return list(source)
    stored = (table.to_pylist()[0] for table in source.with_format("arrow").iter(batch_size=1))
    return [_with_files(row, cells) for row, cells in zip(source, stored, strict=True)]


class ImageWriter:
    """For a benchmark file in `folder`. `options` are those of the run."""

    def __init__(self, folder: Path, options: Mapping[str, object]) -> None:
        self._folder = folder
        self._is_off = options.get("image_column") == ""
        self._named = str(options.get("image_column") or "").split(",")
        self._prompt = str(options.get("prompt") or "")

    def line(self, row: Mapping[str, Any]) -> str:
        """The row in JSON. An image becomes an object that can never pass for text."""
        cells = {column: self._cell(column, cell) for column, cell in row.items()}
        images: list[ImageObject] = []
        line = json.dumps(cells, default=images.append)
        if not images:
            return line
        try:
            files = iter(() if self._is_off else _files_of([image.value for image in images], len(line)))
        except (OSError, ValueError) as error:  # Pillow reads a file only now.
            raise UsageError(f"an image of questions cannot be read: {error}") from error

        def encode(image: ImageObject) -> dict[str, str]:
            cell = {"unsupported_type": image.unsupported_type}
            if self._is_off:
                return cell
            # The program ignores the URL's type.
            return cell | {"bytes": f"data:image/png;base64,{base64.b64encode(next(files)).decode()}"}

        return json.dumps(cells, default=encode)

    def _cell(self, column: str, cell: Any) -> Any:
        """The program looks for a relative path beside the file, whereas the caller means the working directory."""
        if self._is_off:
            return cell
        if column in ("image", "images") and self._named == [""] and _is_unreadable(cell):
            raise UsageError(
                f"the column {column} of questions needs paths, data URLs, files' bytes or PIL images; "
                "convert its cells, or pass image_column='' to ask without them"
            )
        is_named = column in self._named
        return self._with_paths(cell, is_named or column in self._prompt or bool(_IMAGE_WORD.search(column)), is_named)

    def _with_paths(self, value: Any, may_be_path: bool, is_named: bool) -> Any:
        if isinstance(value, list):
            return [self._with_paths(one, may_be_path, is_named) for one in value]
        if isinstance(value, dict):
            return {key: self._with_paths(one, key in _PATH_KEYS, is_named) for key, one in value.items()}
        if not (may_be_path and isinstance(value, str) and not os.path.isabs(value) and os.path.isfile(value)):
            return value
        if is_named:  # Only such a column may lead out of the file's folder.
            return os.path.abspath(value)
        if _IMAGE_FILE.search(value):
            self._copy(Path(value))
        return value

    def _copy(self, path: Path) -> None:
        """The program does not follow a symbolic link out of the folder, and neither does this."""
        copy = self._folder / path
        if ".." in path.parts or not path.resolve().is_relative_to(Path.cwd()):
            raise UsageError(f"{path} is outside the working directory; to allow that, name its column as image_column")
        if copy.exists():
            return
        copy.parent.mkdir(parents=True, exist_ok=True)
        try:
            os.link(path.resolve(), copy)
        except OSError:  # It is on another file system.
            shutil.copyfile(path, copy)


def _is_unreadable(cell: Any) -> bool:
    """An array of pixels, or an object of an unknown kind. The program would not take its column for images."""
    if isinstance(cell, list):
        return any(isinstance(one, list) or _is_unreadable(one) for one in cell)
    return isinstance(cell, dict) and "unsupported_type" in cell


def _is_a(value: object, module: str, name: str) -> bool:
    """The module need not be installed."""
    return any((kind.__module__, kind.__name__) == (module, name) for kind in type(value).__mro__)


def _is_pil_image(value: object) -> bool:
    return _is_a(value, "PIL.Image", "Image")


def _with_files(value: Any, stored: Any) -> Any:
    """A transform may have changed `value` in any way, so a file replaces only an image that equals it."""
    if _is_pil_image(value) and isinstance(stored, dict):
        return _file_of(value, [stored.get("bytes"), stored.get("path")]) or value
    if isinstance(value, Mapping) and isinstance(stored, dict):
        return {key: _with_files(one, stored.get(key)) for key, one in value.items()}
    if isinstance(value, list) and isinstance(stored, list) and len(value) == len(stored):
        return list(map(_with_files, value, stored))
    return value


def _files_of(images: list[Any], text_bytes: int) -> list[bytes]:
    """The files of a row's images. One that has none becomes a PNG, or a JPEG if the row would be too large."""
    own = [_file_of(one, _origins(one)) if _is_pil_image(one) else bytes(one) for one in images]
    files = [file or _png(image) for file, image in zip(own, images, strict=True)]
    without_file = [index for index, file in enumerate(own) if not file]
    for quality in _JPEG_QUALITIES:
        for index in sorted(without_file, key=lambda index: -len(files[index])):
            if sum(map(len, files)) + text_bytes + _TEMPLATE_BYTES <= _MAX_ITEM_BYTES:
                return files
            files[index] = min(files[index], _jpeg(images[index], quality), key=len)
    return files


def _origins(image: Any) -> Iterator[object]:
    """The bytes and paths from which Pillow may have read the image. Only a PNG keeps its stream after loading."""
    for name in ("fp", "_fp"):
        data = None
        with contextlib.suppress(AttributeError, OSError, ValueError):  # The stream is absent or closed.
            stream = getattr(image, name)
            position = stream.tell()
            stream.seek(0)
            data = stream.read(_MAX_ITEM_BYTES + 1)
            stream.seek(position)
        yield data
    yield getattr(image, "filename", None)


def _file_of(image: Any, origins: Iterable[object]) -> bytes | None:
    """The first of these files that the program accepts, and that shows exactly what the image shows now."""
    from PIL import Image

    for origin in origins:
        with contextlib.suppress(OSError, ValueError, SyntaxError):  # It is gone, or has another format.
            data = origin
            if isinstance(origin, str | os.PathLike) and os.path.isfile(origin):
                with open(origin, "rb") as stream:
                    data = stream.read(_MAX_ITEM_BYTES + 1)
            if isinstance(data, bytes) and len(data) <= _MAX_ITEM_BYTES:
                stored = Image.open(io.BytesIO(data), formats=_FORMATS)
                is_animation = stored.format != "MPO" and getattr(stored, "is_animated", False)
                if not is_animation and _appearance(image, image) == _appearance(stored, image):
                    return data
    return None


def _appearance(image: Any, given: Any) -> tuple[object, ...]:
    """Nobody has changed the pixels of a `given` image that is not loaded yet, except through its palette.

    Loading it would close its stream, so that the next run on the same images would not find their files.
    """
    from PIL import ImageOps

    if vars(given).get("_im") is None and vars(given).get("im") is None and given.mode != "P":
        has_exif = image.format != "PNG" or "exif" in image.info  # A search in the rest of a PNG would load it.
        orientation = image.getexif().get(_EXIF_ORIENTATION) if has_exif else None
        return image.mode, image.size, image.tell(), image.info.get("transparency"), orientation
    upright: Any = ImageOps.exif_transpose(image)
    return upright.mode, upright.size, upright.getpalette("RGBA"), upright.info.get("transparency"), upright.tobytes()


def _png(image: Any) -> bytes:
    from PIL import ImageOps

    upright: Any = ImageOps.exif_transpose(image)
    (upright if upright.mode in _PNG_MODES else upright.convert("RGB")).save(file := io.BytesIO(), "PNG")
    return file.getvalue()


def _jpeg(image: Any, quality: int) -> bytes:
    """A JPEG has neither transparency nor 16 bits, so this converts the image as the program would."""
    from PIL import Image, ImageOps

    upright: Any = ImageOps.exif_transpose(image)
    if upright.mode == "I;16":
        upright = upright.point(lambda value: value / 257)
    elif upright.mode in ("LA", "P", "PA", "RGBA") or "transparency" in upright.info:
        upright = Image.alpha_composite(Image.new("RGBA", upright.size, "white"), upright.convert("RGBA"))
    upright.convert("RGB").save(file := io.BytesIO(), "JPEG", quality=quality)
    return file.getvalue()
