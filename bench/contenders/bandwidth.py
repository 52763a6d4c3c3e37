"""The rate at which this machine reads a mapped file from memory."""

import time
import timeit
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import numpy

PASSES = 3
COLUMNS = 16384
BLAS_SPIN_S = 0.15  # OpenBLAS's threads stay busy for a while after a call.


class Bandwidth:
    def __init__(self, file: Path, threads: int) -> None:
        shape = (file.stat().st_size // (4 * COLUMNS), COLUMNS)
        self.matrix = numpy.asarray(numpy.memmap(file, dtype=numpy.float32, mode="r", shape=shape))
        self.threads = threads

    def measure(self) -> float:
        """In bytes per second, of the fastest pass.

        A maximum reads one stream per thread, and a matrix-vector product several. Which is faster depends on the CPU.
        """
        parts = numpy.array_split(self.matrix.view(numpy.uint32), 4 * self.threads)
        with ThreadPoolExecutor(self.threads) as pool:
            times = timeit.repeat(lambda: list(pool.map(numpy.max, parts)), repeat=PASSES, number=1)
        vector = numpy.full(COLUMNS, 1 / COLUMNS, dtype=numpy.float32)
        times += timeit.repeat(lambda: self.matrix @ vector, repeat=PASSES, number=1)
        time.sleep(BLAS_SPIN_S)
        return float(self.matrix.nbytes / min(times))
