"""Image files for tests, without any library."""

import base64
import hashlib
import random
import struct
import zlib

# A grey JPEG file of 3 by 2 pixels: its table of steps, its frame, two codes of one bit, and one block.
JPEG = b"".join([
    b"\xff\xd8\xff\xdb\x00\x43\x00" + b"\x01" * 64,
    b"\xff\xc0\x00\x0b\x08\x00\x02\x00\x03\x01\x01\x11\x00",
    *(b"\xff\xc4\x00\x14" + table + b"\x01" + bytes(16) for table in (b"\x00", b"\x10")),
    b"\xff\xda\x00\x08\x01\x01\x00\x00\x3f\x00\x3f\xff\xd9",
])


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


def with_metadata(file: bytes, text: str) -> bytes:
    """Adds a comment to a PNG file."""
    return file[:-12] + _chunk(b"tEXt", b"Comment\0" + text.encode()) + file[-12:]


def data_url(file: bytes) -> str:
    return f"data:image/{'png' if b'PNG' in file[:4] else 'jpeg'};base64,{base64.b64encode(file).decode()}"


def marker(file: bytes) -> str:
    return f"<image:{hashlib.sha256(file).hexdigest()}>"
