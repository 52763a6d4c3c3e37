#!/usr/bin/env python3
"""Prints src/base/unicode/assigned_code_points.inc. Needs utf8proc 2.8, which has Unicode 15.0, as on Debian 12."""

import ctypes
import sys
import textwrap


def main() -> None:
    library = ctypes.CDLL("libutf8proc.so.2")
    library.utf8proc_unicode_version.restype = ctypes.c_char_p
    if library.utf8proc_unicode_version() != b"15.0.0":
        sys.exit(__doc__)
    bounds: list[str] = []
    for code in range(0x110000):
        if (library.utf8proc_category(code) != 0) != (len(bounds) % 2 == 1):
            bounds.append(f"{code:#x},")
    print("// Made by tools/models/make_assigned_code_points.py.")
    print(textwrap.fill(" ".join(bounds), 100))


if __name__ == "__main__":
    main()
