"""Writes the images among a caller's questions in the forms that a benchmark file can have."""

import base64
import io
import os
import re
import shutil
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from muster.api.errors import UsageError

# The program takes only the first two formats, but it must see the others to refuse them.
_SIGNATURE = re.compile(rb"\x89PNG|\xff\xd8\xff|GIF8|RIFF....WEBP|BM....\0\0\0\0|II\*\0|MM\0\*|....ftyp[ah]", re.DOTALL)
# As in src/eval/files/images. A path that these miss is reported as missing.
_IMAGE_WORD = re.compile("image|img|photo|picture|screenshot", re.IGNORECASE)
_PATH_KEYS = ("image", "images", "image_url", "url", "path", "src")
_IMAGE_FILE = re.compile(r"\.(png|jpe?g|jfif|webp|gif|bmp|tiff?|heic|avif)$", re.IGNORECASE)
_PNG_MODES = ("1", "L", "LA", "I;16", "P", "RGB", "RGBA")


@dataclass(frozen=True)
class ImageObject:
    """A file's bytes, or an image of Pillow. It is encoded only when its row is written."""

    value: Any
    unsupported_type: str  # For the program's message, if the cell is used as text.

    def file(self) -> bytes:
        if isinstance(self.value, bytes | bytearray):
            return bytes(self.value)
        from PIL import ImageOps

        file = io.BytesIO()
        upright: Any = ImageOps.exif_transpose(self.value)
        (upright if upright.mode in _PNG_MODES else upright.convert("RGB")).save(file, "PNG")
        return file.getvalue()


def is_image_object(value: object) -> bool:
    if isinstance(value, bytes | bytearray):
        return _SIGNATURE.match(value) is not None
    return any((kind.__module__, kind.__name__) == ("PIL.Image", "Image") for kind in type(value).__mro__)


class ImageWriter:
    """For a benchmark file in `folder`. `options` are those of the run."""

    def __init__(self, folder: Path, options: Mapping[str, object]) -> None:
        self._folder = folder
        self._is_off = options.get("image_column") == ""
        self._named = str(options.get("image_column") or "").split(",")
        self._prompt = str(options.get("prompt") or "")

    def cell(self, column: str, cell: Any) -> Any:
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

    def encode(self, image: ImageObject) -> dict[str, str]:
        """The `default` of json.dumps. This object can never pass for text. The program ignores the URL's type."""
        cell = {"unsupported_type": image.unsupported_type}
        if self._is_off:
            return cell
        try:
            return cell | {"bytes": f"data:image/png;base64,{base64.b64encode(image.file()).decode()}"}
        except (OSError, ValueError) as error:  # Pillow reads a file only now.
            raise UsageError(f"an image of questions cannot be read: {error}") from error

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
