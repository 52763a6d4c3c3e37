"""The data of built-in tasks: the Parquet reader, --data_dir, and downloads from a stand-in Hub."""

import json
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.support.fake_hub import COMMIT
from tests.support.programs import BIN, DATASETS, NEOX
from tests.support.test_cases import HubPoolTest
from tests.support.waiting import eventually

DEPS = Path(DATASETS).parent
ARC, ARC_COMMIT = "allenai/ai2_arc", "210d026faf9955653af8916fad021475a3f00453"
ARC_TEST = "ARC-Easy/test-00000-of-00001.parquet"
CASES = tempfile.TemporaryDirectory(prefix="muster-parquet-")


def setUpModule():
    unittest.addModuleCleanup(CASES.cleanup)
    subprocess.run(
        [DEPS / "python/bin/python", Path(__file__).with_name("parquet_cases.py"), CASES.name],
        env={**os.environ, "PYTHONPATH": str(DEPS / "arrow")},
        check=True,
    )


def case(name):
    return Path(CASES.name, f"{name}.parquet")


class ParquetProgram(unittest.TestCase):
    def read(self, name):
        return subprocess.run([Path(BIN, "muster-parquet"), case(name)], capture_output=True, check=True).stdout

    def test_every_type_in_column_order(self):
        first = {
            "z": '"a"\\\n\x00\u2028é🦙',
            "large": "b",
            "category": "x",
            "bytes": "text",
            "small": -3,
            "unsigned": 2**64 - 1,
            "real": 1.0,
            "single": 0.1,
            "flag": True,
            "nested": {"text": ["p", None], "label": [1]},
            "pair": [1, 2],
            "day": "2024-02-29",
            "price": "1.50",
            "nothing": None,
        }
        second = dict.fromkeys(first) | {
            "large": "",
            "category": "y",
            "small": 4,
            "unsigned": 0,
            "single": 1e20,
            "flag": False,
            "nested": {"text": [], "label": None},
            "pair": [3, 4],
        }
        rows = [json.loads(line) for line in self.read("types").splitlines()]
        self.assertEqual(repr(rows), repr([first, second]))  # Also compares the order, and 1.0 with 1.

    def test_several_row_groups_and_none(self):
        rows = [json.loads(line) for line in self.read("groups").splitlines()]
        self.assertEqual(rows, [{"n": n, "list": [n] * (n % 3)} for n in range(1000)])
        self.assertEqual(self.read("empty"), b"")


class DataTest(HubPoolTest):
    def setUp(self):
        super().setUp()
        self.env |= {"HF_DATASETS_OFFLINE": "", "MUSTER_DATA_DIR": ""}

    def publish(self, repository):
        top = Path(DATASETS, repository)
        files = {str(path.relative_to(top)): path.read_bytes() for path in top.rglob("*") if path.is_file()}
        self.hub.data_sets[repository] = files
        return files

    def data_dir_with(self, content):
        path = Path(self.path("data", ARC, ARC_TEST))
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
        return self.path("data")


class Sources(DataTest):
    def requests(self, task="arc_easy", **env):
        return self.muster("requests", task, "--limit", "3", env=self.env | env)

    def assert_reads(self, task="arc_easy", **env):
        """The task has the requests that it has with the complete --data_dir."""
        done = self.requests(task, **env)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertGreaterEqual(len(done.stdout.splitlines()), 3)
        self.assertEqual(done.stdout, self.requests(task, MUSTER_DATA_DIR=DATASETS).stdout)

    def cached(self):
        return Path(self.path("hf/hub/datasets--allenai--ai2_arc/snapshots", ARC_COMMIT, ARC_TEST))

    def test_data_dir_comes_first(self):
        self.assert_reads(MUSTER_DATA_DIR=DATASETS)
        self.assertEqual(self.hub.data_requests, [])
        self.assert_fails(self.requests(MUSTER_DATA_DIR=self.path("typo")), 78, "--data_dir", "typo")

    def test_downloads_only_the_split_at_its_commit_and_only_once(self):
        files = self.publish(ARC)
        self.hub.page_size = 2
        self.assert_reads(MUSTER_DATA_DIR=self.folder)  # A directory without the data set.
        self.assertEqual(self.hub.downloads, [ARC_TEST])
        self.assertEqual({revision for _, revision in self.hub.data_requests}, {ARC_COMMIT})
        self.assertEqual(self.cached().read_bytes(), files[ARC_TEST])
        self.hub.data_requests.clear()
        self.assert_reads()
        self.assert_reads(HF_HUB_OFFLINE="1")
        self.assertEqual(self.hub.data_requests, [])

    def test_other_layouts_of_a_repository(self):
        for task, repository in (("piqa", "baber/piqa"), ("lambada_openai", "EleutherAI/lambada_openai")):
            self.publish(repository)
            self.assert_reads(task)

    def test_a_branch_is_resolved_and_stays_usable_without_the_hub(self):
        self.publish("tinyBenchmarks/tinyTruthfulQA")
        self.assert_reads("tinyTruthfulQA")
        self.assertEqual(self.hub.data_requests[:2], [("revision", "main"), ("tree", COMMIT)])
        self.hub.data_trouble = "down"
        self.assert_reads("tinyTruthfulQA")

    def test_broken_connections_and_wrong_bytes(self):
        self.publish(ARC)
        self.hub.data_trouble = "wrong bytes"
        self.assert_fails(self.requests(), 75, ARC_TEST, "hash")
        self.assertFalse(self.cached().exists())
        self.hub.data_trouble = "cut once"
        self.assert_reads()

    def test_a_listed_file_that_the_hub_forbids_names_data_dir(self):
        self.publish(ARC)
        self.hub.data_trouble = "forbidden"
        self.assert_fails(self.requests(), 78, ARC, "403", "MUSTER_DATA_DIR")

    def test_a_damaged_cache_is_not_used(self):
        content = self.publish(ARC)[ARC_TEST]
        self.assert_reads()
        self.cached().write_bytes(content[:100] + bytes([content[100] ^ 1]) + content[101:])
        self.assert_fails(self.requests(HF_HUB_OFFLINE="1"), 75, "MUSTER_DATA_DIR")
        self.assert_reads()
        self.assertEqual(self.cached().read_bytes(), content)

    def test_a_cache_that_another_tool_filled_works_offline(self):
        self.cached().parent.mkdir(parents=True)
        shutil.copy(Path(DATASETS, ARC, ARC_TEST), self.cached())
        self.assert_reads(HF_DATASETS_OFFLINE="1")
        self.assert_fails(self.requests("piqa", HF_DATASETS_OFFLINE="1"), 75, "baber/piqa", "MUSTER_DATA_DIR")
        self.assertEqual(self.hub.data_requests, [])

    def test_bad_files_and_bombs_are_refused_by_name(self):
        whole = Path(DATASETS, ARC, ARC_TEST).read_bytes()
        invalid = [b"", b"version https://git-lfs.github.com/spec/v1\n", whole[:-20], whole[:4] + whole[5000:]]
        files = [(content, "not a valid Parquet file") for content in invalid]
        for name, reason in (
            ("not_utf8", "UTF8"),
            ("bad_name", "name is not valid UTF-8"),
            ("twice", "two columns are named 'gold'"),
            ("rows", "1000000 rows"),
            ("values", "10000000 values"),
            ("long_row", "16 MiB in one row"),
            ("output", "256 MiB of text"),
            ("memory", "768 MiB of memory"),
        ):
            self.assertLess(case(name).stat().st_size, 1_000_000)
            files.append((case(name).read_bytes(), reason))
        for content, reason in files:
            with self.subTest(reason):
                done = self.requests(MUSTER_DATA_DIR=self.data_dir_with(content))
                self.assert_fails(done, 78, f"{ARC}/{ARC_TEST}", reason)


class Jobs(DataTest):
    def start_small_pool(self, **env):
        self.start_pool([["--role", "storage"], ["--role", "compute"]], env=self.env | env)

    def flags(self, task="arc_easy"):
        return ["--llm_name", NEOX, "--tasks", task, "--limit", "1", "--redundancy", "1"]

    def test_without_the_hub_then_with_it_then_with_changed_data(self):
        files = self.publish(ARC)
        self.start_small_pool()
        self.hub.data_trouble = "down"
        self.assert_fails(self.muster("run", *self.flags()), 75, ARC, "MUSTER_DATA_DIR")
        self.assertEqual(self.muster("jobs", "--json").stdout, "")

        self.hub.data_trouble = "no files"  # The listing works, so the job is accepted.
        run = self.begin_run(*self.flags(), "--json")
        eventually(lambda: run.printed, "the job was not accepted")
        job = json.loads(run.printed[0])["job"]
        eventually(lambda: "MUSTER_DATA_DIR" in self.muster("why", job).stdout, "the reason is not shown")
        self.hub.data_trouble = None
        self.assertEqual(run.wait(120), 0)

        changed = ARC_TEST.replace("Easy", "Challenge")
        files[changed] = files[ARC_TEST]
        Path(self.path("hf/hub/datasets--allenai--ai2_arc")).rename(self.path("earlier"))
        done = self.muster("run", *self.flags("arc_challenge"))
        self.assertNotIn(done.returncode, (0, 75))
        self.assertIn(f"{changed} has 2376 rows instead of the published 1172", done.stderr)

    def test_a_coordinator_refuses_a_wrong_irt_file(self):
        coordinator = self.start("coordinator", "--irt_file", str(case("empty")))
        self.assertEqual(coordinator.wait(), 78)
        self.assertIn("is not the published tinyBenchmarks.pkl", "".join(coordinator.lines))

    def test_another_row_count_in_data_dir_is_noted(self):
        fewer = Path(DATASETS, ARC, "ARC-Easy/validation-00000-of-00001.parquet").read_bytes()
        self.start_small_pool(MUSTER_DATA_DIR=self.data_dir_with(fewer))
        done = self.muster("run", *self.flags())
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("has 570 rows instead of the published 2376", done.stdout + done.stderr)
        self.assertEqual(self.hub.data_requests, [])


class WithoutBundledRows(DataTest):
    """An installation like the download for lenders."""

    ROWS = Path(BIN, "benchmark-rows.jsonl")
    JOB = ("--tasks", "tinyHellaswag", "--limit", "1", "--redundancy", "1")

    def setUp(self):
        super().setUp()
        self.bin = Path(self.path("bin"))
        self.bin.mkdir()
        self.program = shutil.copy2(self.program, self.bin)
        (self.bin / "muster-engine").symlink_to(Path(BIN, "muster-engine").resolve())

    def test_the_program_has_no_rows_and_accepts_only_the_right_file(self):
        rows = self.ROWS.read_bytes()
        self.assertFalse(rows[:200] in Path(self.program).read_bytes())
        self.assert_fails(self.muster("requests", "tinyMMLU"), 78, self.ROWS.name, "not installed")
        self.assert_fails(self.muster("run", "--local", "--llm_name", NEOX, *self.JOB), 78, self.ROWS.name)
        installed = Path(self.path("share/muster", self.ROWS.name))
        installed.parent.mkdir(parents=True)
        installed.write_bytes(rows.replace(b'"gold":1', b'"gold":2', 1))
        self.assert_fails(self.muster("requests", "tinyMMLU"), 78, self.ROWS.name, "damaged")
        installed.write_bytes(rows)
        self.assertEqual(self.muster("requests", "tinyMMLU").returncode, 0)

    def test_a_coordinator_continues_once_it_has_the_file(self):
        self.start_pool([["--role", "storage"], ["--role", "compute"]], env=self.env)
        self.coordinator.wait_for(self.ROWS.name)
        refused = self.muster("run", "--llm_name", "lab/tiny", *self.JOB)
        self.assert_fails(refused, 75, "on the coordinator", self.ROWS.name)
        self.assertNotIn(self.folder, refused.stderr)

        run = self.begin_run("--llm_name", NEOX, *self.JOB, "--json")  # The server accepts this one by itself.
        eventually(lambda: "directory of the muster program" in "".join(run.printed), "the reason is not shown")
        shutil.copy(self.ROWS, self.bin)
        self.assertEqual(run.wait(120), 0)


if __name__ == "__main__":
    unittest.main()
