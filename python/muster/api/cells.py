"""Turns the cells of a DataFrame, or other Python values, into the JSON values that mean what pandas shows."""

import datetime
import enum
import math
import numbers
import os
import re
import struct
import uuid
from collections.abc import Iterable, Mapping, Sequence, Set
from typing import Any

from muster.api.image_cells import ImageObject, is_image_object

_MISSING_TYPES = ("NaTType", "NAType", "MaskedConstant")
# Their str() is what pandas shows. Those of pandas and NumPy are named, because neither need be installed.
_SHOWN_TYPES = (numbers.Number, datetime.timedelta, datetime.time, uuid.UUID, os.PathLike, enum.Enum)
_SHOWN_TYPE_NAMES = ("Period", "Interval", "timedelta64")
_MIDNIGHT = re.compile(r" 00:00(:00)?([+-]\d\d:\d\d)?$")
_MAX_EXACT_INTEGER = 2**53
_MAX_FLOAT32 = 3e38


def plain_column(cells: Iterable[Any], is_from_pandas: bool) -> list[Any]:
    """pandas turns whole numbers into floats if their column has a missing value, and never turns them back."""
    values = [_plain(cell) for cell in cells]
    present = [value for value in values if value is not None]
    are_whole = all(isinstance(one, float) and one.is_integer() and abs(one) < _MAX_EXACT_INTEGER for one in present)
    if are_whole and (is_from_pandas or len(present) < len(values)):
        return [None if value is None else int(value) for value in values]
    return values


def _plain(value: Any) -> Any:
    """A value without a text form becomes an object that the program refuses if its column is used."""
    kind = type(value).__name__
    if value is None or isinstance(value, str | int):
        return value
    if kind in _MISSING_TYPES or (kind in ("datetime64", "timedelta64", "Decimal") and str(value) in ("NaT", "NaN")):
        return None
    if isinstance(value, float) or kind in ("float16", "float32", "longdouble"):
        return _shown_float(float(value if isinstance(value, float) else str(value)))
    if isinstance(value, datetime.date) or kind == "datetime64":
        return _MIDNIGHT.sub("", re.sub(r"\.0+$", "", str(value).replace("T", " ")))
    if isinstance(value, bytes | bytearray):
        try:
            return value.decode()
        except UnicodeDecodeError:
            return _without_text(value, "bytes that are not UTF-8")
    if isinstance(value, Mapping):
        return {str(key): _plain(cell) for key, cell in value.items()}
    if isinstance(value, Set):  # Sorted, so that the job is the same in every process.
        return sorted(map(_plain, value), key=str)
    if isinstance(value, Sequence) or (hasattr(value, "tolist") and getattr(value, "ndim", 0) > 0):
        return plain_column(value, is_from_pandas=False)
    if hasattr(value, "tolist") and kind not in _SHOWN_TYPE_NAMES:  # The other scalars of NumPy and PyTorch
        return _plain(value.tolist())
    if isinstance(value, _SHOWN_TYPES) or kind in _SHOWN_TYPE_NAMES:
        return str(value).removesuffix(" 00:00:00")
    return _without_text(value, kind)


def _without_text(value: object, description: str) -> object:
    return ImageObject(value, description) if is_image_object(value) else {"unsupported_type": description}


def _shown_float(number: float) -> float | None:
    """0.1 for a float32 that became 0.10000000149011612, and 0.3 for 0.1 + 0.2. Other digits stay."""
    if math.isnan(number):
        return None
    single, double = float(f"{number:.7g}"), float(f"{number:.15g}")
    is_single = abs(single) < _MAX_FLOAT32 and struct.unpack("f", struct.pack("f", single))[0] == number
    shown = single if is_single else double
    return shown if len(repr(shown)) + 4 < len(repr(number)) else number
