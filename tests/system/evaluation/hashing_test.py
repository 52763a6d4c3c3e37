"""A machine's workers read a model's weights once to hash them. python/tests/digest_test.py covers the engines."""
# ctest: LABELS long

import re
import unittest
from pathlib import Path

from tests.support.fake_hub import LARGE
from tests.support.programs import MODELS
from tests.support.test_cases import HubPoolTest

MODEL = Path(MODELS, "pythia-70m")


class Hashing(HubPoolTest):
    def setUp(self):
        super().setUp()
        self.environment["XDG_CACHE_HOME"] = self.path("cache")
        self.hub.files = {name: (MODEL / name).read_bytes() for name in self.hub.files}

    def passes_of_a_new_pool(self, model="lab/tiny", **variables):
        """How often two workers together read the weights for one job."""
        self.start_pool([["--drain", "0"]] * 2, env=self.env | variables)
        self.run_job("--tasks", "tinyMMLU", "--limit", "1", model=model)
        counters = "".join(Path(f"/proc/{worker.process.pid}/io").read_text() for worker in self.workers)
        self.forget_daemons()
        return round(sum(map(int, re.findall(r"rchar: (\d+)", counters))) / len(self.hub.files[LARGE]))

    def test_a_download_is_read_once_until_it_changes(self):
        self.assertEqual(self.passes_of_a_new_pool(), 1)
        self.assertEqual(self.passes_of_a_new_pool(), 0)
        (weights,) = Path(self.path("hf")).rglob(LARGE)
        with weights.open("r+b") as file:
            file.seek(1_000_000)
            file.write(b"damage")
        self.passes_of_a_new_pool()
        self.assertEqual(self.hub.downloads.count(LARGE), 2)

    def test_workers_that_start_together_read_a_directory_once(self):
        self.assertEqual(self.passes_of_a_new_pool(str(MODEL), XDG_CACHE_HOME=self.path("another machine")), 1)


if __name__ == "__main__":
    unittest.main()
