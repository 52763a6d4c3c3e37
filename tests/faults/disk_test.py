"""Downloads onto a disk that is too small for all of them."""

import os
import shutil
import unittest
from pathlib import Path

from tests.faults.hub_test import SHARDS, in_shards
from tests.faults.models import Model
from tests.support.fake_hub import LARGE, files_in
from tests.support.test_cases import HubPoolTest

MB = 1_000_000


class Disk(HubPoolTest):
    def setUp(self):
        super().setUp()
        self.disk = Path(self.small_disk("80M"))
        self.env["HF_HOME"] = str(self.disk / "hf")
        self.quiz = self.write("quiz.jsonl", [{"context": "Which?", "choices": ["a", "b"], "gold": 0}])

    def publish(self, name, megabytes):
        """A tiny model whose weights file is padded to that size."""
        Model("gpt_neox").write(self.path(name))
        files = self.hub.others[f"lab/{name}"] = files_in(self.path(name))
        files[LARGE] = self.padded(files[LARGE], megabytes * MB)
        return files

    @staticmethod
    def padded(content, size):
        """The same tensors behind a longer header."""
        length = int.from_bytes(content[:8], "little")
        header = content[8 : 8 + length] + b" " * size
        return len(header).to_bytes(8, "little") + header + content[8 + length :]

    def lend(self, *flags):
        self.start_pool([["--role", "storage"]], env=self.env)
        self.worker = self.start("worker", "--role", "compute", *flags, state=str(self.disk / "state"), env=self.env)
        self.worker.wait_for("connected to")

    def evaluate(self, name, *flags, code=0):
        self.hub.main = self.hub.commits[name] = name.encode().hex().ljust(40, "0")
        job = ("run", f"lab/{name}", "--tasks", self.quiz, "--force")
        done = self.succeed(*job, *(flags or ("--redundancy", "1", "--quorum_wait", "0.1")), code=code)
        self.assertGreater(shutil.disk_usage(self.disk).free, MB)
        return done

    def cached(self):
        return sorted(path.parts[-3].split("--")[-1] for path in self.disk.rglob("blobs/*") if path.stat().st_size > MB)

    def test_a_worker_with_a_limit_removes_its_least_recently_used_model(self):
        own = self.write("small/hf/hub/models--lab--own/blobs/0", bytes(2 * MB))
        for name, megabytes in (("a", 30), ("b", 30), ("c", 30), ("huge", 82)):
            self.publish(name, megabytes)
        self.lend("--disk", "200MB")
        for name in "abac":
            self.evaluate(name)
        self.assertEqual((self.cached(), self.hub.downloads.count(LARGE)), (["a", "c", "own"], 3))
        self.assertRegex(self.evaluate("huge", code=1).stderr, r"needs 82\.?\d* MB of disk space, and .* room for")
        self.assertEqual((self.cached(), self.hub.downloads.count(LARGE)), (["a", "c", "own"], 3))
        self.assertTrue(os.path.exists(own))

    def test_a_worker_without_a_limit_and_a_local_run_remove_nothing(self):
        for name in "abc":
            self.publish(name, 30)
        sharded = self.publish("sharded", 0)
        sharded |= in_shards(sharded.pop(LARGE))
        for shard in SHARDS:  # Each would fit alone.
            sharded[shard] = self.padded(sharded[shard], 15 * MB)
        self.lend()
        for name in "ab":
            self.evaluate(name)
        for name, flags in (("c", ()), ("sharded", ()), ("c", ("--local",))):
            self.assertRegex(self.evaluate(name, *flags, code=1).stderr, r"needs 30\.?\d* MB of disk space")
        self.assertEqual(self.cached(), ["a", "b"])
        self.assertEqual([name for name in self.hub.downloads if name.endswith(".safetensors")], [LARGE] * 2)

    def test_a_cached_model_runs_on_a_disk_without_room(self):
        self.publish("a", 1)
        self.evaluate("a", "--local")
        (self.disk / "filler").write_bytes(bytes(shutil.disk_usage(self.disk).free - 1_100_000))
        self.evaluate("a", "--local")

    def test_a_download_ends_when_another_program_takes_its_room(self):
        self.publish("a", 30)
        send_file = self.hub.send_file

        def fill_and_send(request, path, *rest):
            if path == LARGE and "Range" not in request.headers:
                (self.disk / "filler").write_bytes(bytes(60 * MB))
            send_file(request, path, *rest)

        self.hub.send_file = fill_and_send
        self.assertIn("has run out of space during the download", self.evaluate("a", "--local", code=1).stderr)


if __name__ == "__main__":
    unittest.main()
