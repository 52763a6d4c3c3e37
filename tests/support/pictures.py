"""Image files for tests, without any library."""

import base64
import hashlib
import random
import struct
import zlib

# The markers of a JPEG file of 3 by 2 pixels. muster's checks accept it, but it has no tables to decode it with.
JPEG = b"\xff\xd8\xff\xc0\x00\x0b\x08\x00\x02\x00\x03\x01\x01\x11\x00\xff\xda\x00\x02\x12\xff\x00\xff\xd9"


def _chunk(kind: bytes, data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))


def png_of(width: int, height: int, pixels: bytes) -> bytes:
    """`pixels` is the chunk's compressed data, which need not be valid."""
    header = struct.pack(">IIBBBBB", width, height, 8, 2, 0, 0, 0)
    return b"\x89PNG\r\n\x1a\n" + _chunk(b"IHDR", header) + _chunk(b"IDAT", pixels) + _chunk(b"IEND", b"")


def png(seed: int, side: int = 16) -> bytes:
    """Random pixels, so the file has about 3 bytes for each."""
    draw = random.Random(seed).randbytes
    return png_of(side, side, zlib.compress(b"".join(b"\0" + draw(3 * side) for _ in range(side)), 0))


def data_url(file: bytes) -> str:
    return f"data:image/{'png' if b'PNG' in file[:4] else 'jpeg'};base64,{base64.b64encode(file).decode()}"


def marker(file: bytes) -> str:
    return f"<image:{hashlib.sha256(file).hexdigest()}>"
