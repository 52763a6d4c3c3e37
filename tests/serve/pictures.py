"""Small PNG files for the tests of `muster serve --images`. It needs only Python."""

import base64
import struct
import zlib

from tests.serve.support import Json

_SIDE = 32


def png(red: int, green: int, blue: int) -> bytes:
    def chunk(body: bytes) -> bytes:
        return struct.pack(">I", len(body) - 4) + body + struct.pack(">I", zlib.crc32(body))

    header = struct.pack(">IIBBBBB", _SIDE, _SIDE, 8, 2, 0, 0, 0)
    rows = (b"\0" + bytes((red, green, blue)) * _SIDE) * _SIDE
    return b"\x89PNG\r\n\x1a\n" + b"".join(map(chunk, (b"IHDR" + header, b"IDAT" + zlib.compress(rows), b"IEND")))


def data_url(file: bytes, kind: str = "image/png") -> str:
    return f"data:{kind};base64,{base64.b64encode(file).decode()}"


def image_part(url: str) -> Json:
    return {"type": "image_url", "image_url": {"url": url, "detail": "auto"}}
