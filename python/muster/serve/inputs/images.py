"""Reads the image parts of messages. Nothing is fetched or decoded here; `muster ask` prepares the files."""

import base64
import hashlib
import re
from typing import NamedTuple

from muster.chat.images import MARKER
from muster.serve.inputs.errors import ApiError
from muster.serve.inputs.settings import Json

# An image within a message's content. check_json refuses half a surrogate pair, so no client can type this.
PLACE = re.compile("\ud800[0-9a-f]{64}")

_DATA_URL = re.compile(r"data:[^,]{0,200};base64,", re.IGNORECASE)
_SIGNATURES = {"image/png": rb"\x89PNG\r\n\x1a\n", "image/jpeg": rb"\xff\xd8\xff", "image/webp": rb"(?s)RIFF....WEBP"}
_WORD_JOINER = "\u2060"


class Image(NamedTuple):
    digest: str  # The SHA-256 of the file.
    url: str

    @property
    def place(self) -> str:
        return f"\ud800{self.digest}"


def read_image(part: Json, path: str) -> Image:
    """`part` has the type image_url. The file's first bytes decide its format, because clients often misstate it."""
    given, where = part.get("image_url"), f"{path}.image_url.url"
    url = given.get("url") if isinstance(given, dict) else given
    if not isinstance(url, str) or not (head := _DATA_URL.match(url)):
        raise ApiError(f"'{where}' must begin like data:image/png;base64, because muster fetches no address", where)
    try:
        data = base64.b64decode("".join(url[head.end() :].split()), validate=True)
    except ValueError:
        raise ApiError(f"'{where}' is not valid base64", where) from None
    kind = next((kind for kind, signature in _SIGNATURES.items() if re.match(signature, data)), None)
    if not kind:
        raise ApiError(f"'{where}' is not a PNG, JPEG or WebP file; convert the image", where)
    return Image(hashlib.sha256(data).hexdigest(), f"data:{kind};base64,{base64.b64encode(data).decode()}")


def with_markers(message: Json) -> Json:
    """The message as a job stores it. An invisible character keeps a marker that the client typed from being one."""
    content = MARKER.sub(lambda typed: typed[0].replace(":", f"{_WORD_JOINER}:"), message["content"])
    return message | {"content": PLACE.sub(lambda place: f"<image:{place[0][1:]}>", content)}
