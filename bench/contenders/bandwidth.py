"""The rate at which this machine reads a mapped file from memory."""

import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import numpy

PASSES = 4


class Bandwidth:
    def __init__(self, file: Path, threads: int) -> None:
        self.words = numpy.memmap(file, dtype=numpy.uint32, mode="r")
        self.threads = threads

    def measure(self) -> float:
        """In bytes per second, of the fastest pass. Each thread finds the maximum of one part, with SIMD."""
        parts, times = numpy.array_split(self.words, self.threads), []
        with ThreadPoolExecutor(self.threads) as pool:
            for _ in range(PASSES):
                start = time.perf_counter()
                list(pool.map(numpy.max, parts))
                times.append(time.perf_counter() - start)
        return float(self.words.nbytes / min(times))
