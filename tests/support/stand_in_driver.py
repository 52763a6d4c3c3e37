"""Stands in for NVIDIA's driver, as far as muster-engine asks it itself: PyTorch cannot compute with it."""
import os
import subprocess

from .system_programs import require_c_compiler

NAME = "Stand-in GPU"
NO_DEVICE = 100  # The result of cuInit on a machine without a card.
SOURCE = f"""
#include <stdio.h>
int cuInit(unsigned flags) {{ return INIT; }}
int cuDeviceGet(int* device, int ordinal) {{ *device = ordinal; return 0; }}
int cuDeviceGetCount(int* count) {{ *count = 2; return 0; }}
int cuDeviceGetName(char* name, int size, int device) {{ snprintf(name, size, "{NAME}"); return 0; }}
int cuDriverGetVersion(int* version) {{ *version = VERSION; return 0; }}
"""


def make_driver(folder, init=0, version=13000):
    """Into a folder for LD_LIBRARY_PATH. `init`: what cuInit answers."""
    subprocess.run([require_c_compiler(), "-shared", "-fPIC", f"-DINIT={init}", f"-DVERSION={version}",
                    "-o", os.path.join(folder, "libcuda.so.1"), "-x", "c", "-"], input=SOURCE, text=True, check=True)
