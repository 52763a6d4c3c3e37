"""Local runs whose checkpoint, data or home directory is not what the user believes."""

import json
import os
import shutil
import signal
import subprocess
import unittest
from pathlib import Path
from typing import Any

from tests.faults.models import Model
from tests.support.fake_hub import FakeHub
from tests.support.programs import ENGINE, MUSTER
from tests.support.stand_in_engine import StandInEngine
from tests.support.system_programs import require_c_compiler
from tests.support.test_cases import PoolTest
from tests.support.waiting import eventually

REFUSING_FLOCK = """
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
int flock(int fd, int operation) {
  char link[64], path[4096] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink(link, path, sizeof path - 1) < 0 || !strstr(path, "/lockless/"))
    return syscall(SYS_flock, fd, operation);
  errno = 524;
  return -1;
}
"""


class LocalFaults(PoolTest):
    def setUp(self) -> None:
        super().setUp()
        for name in ("bin", "tmp", "runA"):
            os.mkdir(self.path(name))
        StandInEngine.install(self.path("bin"))
        self.program = shutil.copy2(MUSTER, self.path("bin"))
        self.engine = StandInEngine(self.path("engine"))
        os.symlink(ENGINE, self.path("engine", "info"))
        self.environment |= self.engine.env | {"TMPDIR": self.path("tmp")}
        self.model = Path(self.path("runA", "checkpoint-200"))
        Model("gpt_neox").write(str(self.model))
        rows = [{"context": f"Question {n}?", "choices": ["a", "b"], "gold": 0} for n in range(40)]
        Path(self.path("quiz.jsonl")).write_text("".join(json.dumps(row) + "\n" for row in rows))
        self.tasks = ("--local", "--tasks", self.path("quiz.jsonl"))
        self.job = (*self.tasks, "--llm_name", str(self.model))

    def toggle_weights(self) -> None:
        weights = bytearray((self.model / "model.safetensors").read_bytes())
        weights[-4] ^= 1
        (self.model / "model.safetensors").write_bytes(weights)

    def job_of(self, *arguments: str) -> str:
        done = self.muster(*arguments, "--json")
        self.assert_fails(done, 0)
        return str(json.loads(done.stdout.splitlines()[-1])["results"]["muster"]["job"])

    def test_a_name_selects_the_run_of_the_last_command_that_used_it(self) -> None:
        jobs = []
        for _ in range(3):
            jobs.append(self.job_of("run", *self.job, "--name", "nightly"))
            self.toggle_weights()
        self.assertEqual([job == jobs[0] for job in jobs], [True, False, True])
        self.assertEqual(self.job_of("results", "--local", "nightly"), jobs[0])
        self.assert_fails(self.muster("rename", "--local", jobs[1], "nightly"), 0)
        self.assertEqual(self.job_of("results", "--local", "nightly"), jobs[1])

    def test_overwritten_weights_end_the_run(self) -> None:
        self.engine.scores.close()
        run = self.begin_run(*self.job)
        eventually(Path(self.path("engine", "starts")).exists, "the engine did not start")
        self.toggle_weights()
        self.engine.scores.open()
        code, _, notes = run.end()
        self.assertEqual(code, 1, notes)
        self.assertIn("failed: the model's files have changed since the run began", notes)

    def listed(self) -> dict[str, Any]:
        lines = self.muster("jobs", "--local", "--json").stdout.splitlines()
        return {row["state"]: row for row in map(json.loads, lines)}

    def test_an_unfinished_run_is_listed_read_and_resumed(self) -> None:
        finished = self.job_of("run", *self.job, "--limit", "3", "--name", "mine")
        self.engine.say_progress()
        self.engine.scores.close()
        run = self.begin_run(*self.job, "--name", "mine", "--json")
        self.begin_run(*self.job, "--limit", "4", "--no_keep")
        eventually(lambda: self.listed().get("running", {}).get("settled") == 3, "the reused answers are not listed")
        job = self.listed()["running"]["job"]
        self.assert_fails(self.muster("results", "--local", job), 75, "incomplete, with 3 of 40")
        self.assert_fails(self.muster("rm", "--local", job), 1, "still running")

        run.stop(signal.SIGKILL)
        eventually(lambda: set(self.listed()) == {"done", "interrupted"}, "the kill was not noticed")
        self.assertEqual(self.job_of("results", "--local", "mine"), finished)
        self.assert_fails(self.muster("compare", "--local", job, finished), 1, "incomplete")
        read = self.muster("results", "--local", job, "-so", self.path("out"))
        self.assert_fails(read, 1, "interrupted")
        (samples,) = Path(self.path("out")).rglob("samples_*")
        self.assertIn("Question 2?", samples.read_text())

        self.engine.scores.open()
        command = read.stderr.partition("resume it with: ")[2].splitlines()[0]
        env = os.environ | self.address()
        subprocess.run(["sh", "-c", command], env=env, cwd="/", check=True, capture_output=True, timeout=120)
        self.assertEqual(set(self.listed()), {"done"})
        self.assertEqual(self.job_of("results", "--local", "mine"), job)
        self.assertEqual(self.job_of("results", "--local", f"{job}.1"), job)

    def test_a_home_without_locks_is_named_and_avoided(self) -> None:
        command = [require_c_compiler(), "-shared", "-fPIC", "-o", self.path("flock.so"), "-xc", "-"]
        subprocess.run(command, input=REFUSING_FLOCK, text=True, check=True)
        env = {"LD_PRELOAD": self.path("flock.so"), "XDG_STATE_HOME": self.path("lockless")}
        self.assert_fails(self.muster("run", *self.job, env=env), 0, "refuses file locks", self.path("tmp"))
        done = self.muster("run", *self.job, env=env | {"TMPDIR": self.path("lockless")})
        self.assert_fails(done, 74, "refuses file locks", "XDG_STATE_HOME")
        self.assertNotIn("free some space", done.stderr)

    def test_a_missing_checkpoint_is_named_with_its_neighbours(self) -> None:
        hub = FakeHub()
        self.addCleanup(hub.stop)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.folder)
        env = {"HF_ENDPOINT": hub.url, "HF_HUB_OFFLINE": "0"}
        elsewhere = self.muster("run", *self.tasks, "--llm_name", "runB/checkpoint-300", env=env)
        self.assertNotIn("folder", elsewhere.stderr)
        for name, code in (("runA/checkpoint-300", elsewhere.returncode), ("./runA/checkpoint-300", 78)):
            done = self.muster("run", *self.tasks, "--llm_name", name, env=env)
            self.assert_fails(done, code)
            self.assertEqual(done.stderr.count("runA has the folder checkpoint-200"), 1, done.stderr)


if __name__ == "__main__":
    unittest.main()
