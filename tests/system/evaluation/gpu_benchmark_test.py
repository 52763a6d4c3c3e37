"""`muster doctor --benchmark`, with the real engines on the CPU and with stand-in cards that answer wrongly."""
# ctest: LABELS long needs.torch

import json
import os
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.support.programs import WITH_TRANSFORMERS
from tests.support.stand_in_cards import StandInCards
from tests.support.stand_in_driver import NAME
from tests.support.system_programs import require_c_compiler
from tests.support.test_cases import PoolTest
from tests.support.waiting import eventually

# Skips ten minutes once the file LATER exists. muster hangs at its start if libfaketime moves the monotonic clock.
CLOCK = """
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t clock, struct timespec* time) {
  int status = syscall(SYS_clock_gettime, clock, time);
  if (access(LATER, F_OK) == 0) time->tv_sec += 600;
  return status;
}
"""


class Benchmark(PoolTest):
    def test_the_real_engines_agree(self) -> None:
        done = self.muster("doctor", "--benchmark", "--json", "--device", "cpu", env=WITH_TRANSFORMERS)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        rows = json.loads(done.stdout)["engines"]
        self.assertEqual([(row["engine"], row["accepted_texts"]) for row in rows], [("native", 4), ("transformers", 4)])

    def test_failures_and_wrong_answers_are_reported_without_the_home_directory(self) -> None:
        cards = StandInCards(self.path("cards"), [{"failing_engines": ["vllm"]}])
        home = self.path("home")
        os.mkdir(home)
        done = self.muster("doctor", "--benchmark", "--device", "cuda", env=cards.env | {"HOME": home, "TMPDIR": home})
        self.assert_fails(done, 1, "2 of 2 engines")
        for words in (f"1 x {NAME}", "CUDA 12.4", "the self-check failed in ~/lib", "DISAGREE", "0 of 4 sampled texts"):
            self.assertIn(words, done.stdout)
        self.assertNotIn(home, done.stdout + done.stderr)
        self.assertEqual(os.listdir(home), [])

    def test_a_card_whose_load_hangs_is_named(self) -> None:
        cards = StandInCards(self.path("cards"), [{}, {"hangs": True}])
        clock, later = self.path("clock.so"), Path(self.path("later"))
        compiler = [require_c_compiler(), "-shared", "-fPIC", f'-DLATER="{later}"', "-o", clock, "-x", "c", "-"]
        subprocess.run(compiler, input=CLOCK, text=True, check=True)
        env = cards.env | {"LD_PRELOAD": clock}
        with ThreadPoolExecutor() as threads:
            doctor = threads.submit(self.muster, "doctor", "--benchmark", "--engine=vllm", "--device=cuda", env=env)
            markers = [cards.folder / "ready-0", cards.folder / "fault-1"]
            eventually(lambda: all(map(Path.exists, markers)), "the engines did not start")
            later.touch()
        self.assert_fails(doctor.result(), 1, "1 of 1 engines")
        self.assertRegex(doctor.result().stdout, "GPU (0,)?1 did not load the model within 5 minutes")


if __name__ == "__main__":
    unittest.main()
