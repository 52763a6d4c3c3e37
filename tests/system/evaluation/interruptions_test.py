"""A job that is interrupted at 80% computes none of its stored answers again."""

import contextlib
import json
import os
import shutil
import signal
import sqlite3
import subprocess
import unittest
from pathlib import Path

from tests.support.processes import Run
from tests.support.programs import ENGINE, MUSTER, NEOX
from tests.support.stand_in_engine import StandInEngine
from tests.support.system_programs import require_c_compiler
from tests.support.test_cases import PoolTest
from tests.support.waiting import eventually

ITEMS, BEFORE = 100, 80
FULL_HOME = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <string.h>
#include <sys/statvfs.h>
int statvfs(const char* path, struct statvfs* out) {
  int failed = ((int (*)(const char*, struct statvfs*))dlsym(RTLD_NEXT, "statvfs"))(path, out);
  if (!failed && strstr(path, "/state/muster/local-runs")) out->f_bavail = 50000000 / out->f_frsize;
  return failed;
}
"""


class Interruptions(PoolTest):
    reuse = True

    def setUp(self) -> None:
        super().setUp()
        for name in ("bin", "tmp"):
            os.mkdir(self.path(name))
        StandInEngine.install(self.path("bin"))
        self.program = shutil.copy2(MUSTER, self.path("bin"))
        self.engine = StandInEngine(self.path("engine"))
        self.engine.say_progress()
        os.symlink(ENGINE, self.path("engine", "info"))
        self.environment |= self.engine.env | {"TMPDIR": self.path("tmp")}
        self.job = ("--llm_name", NEOX, "--tasks", self.questions("quiz", ITEMS))

    def questions(self, name: str, count: int) -> str:
        rows = [{"context": f"{name} {n}?", "choices": ["a", "b"], "gold": 0} for n in range(count)]
        return self.write(f"{name}.jsonl", rows)

    def computed(self) -> int:
        return len(Path(self.path("engine", "scored")).read_text().splitlines())

    def run_partly(self, *flags: str, env: dict[str, str] | None = None) -> tuple[Run, int]:
        """Holds the engine after 80 items. Returns the command, and the number of answers in the database."""
        self.write("engine/scored", "")
        self.engine.sleep_per_item(0.03)
        run = self.begin_run(*self.job, *flags, env=env)
        eventually(lambda: self.computed() >= BEFORE, "the engine did not get that far")
        self.engine.scores.close()
        eventually(lambda: self.stored() >= 0.9 * BEFORE, "the answers did not reach the database")
        return run, self.stored()

    def stored(self) -> int:
        (file,) = Path(self.folder).rglob("server.db")
        with contextlib.closing(sqlite3.connect(file)) as database:
            items = "SELECT request_digest FROM answers UNION SELECT request_digest FROM open_votes"
            return len(database.execute(items).fetchall())

    def release_engine(self) -> None:
        for name in ("score", "sleep"):
            os.remove(self.path("engine", name))
        self.write("engine/scored", "")

    def computed_by(self, *flags: str) -> int:
        self.write("engine/scored", "")
        self.succeed("run", *self.job, *flags)
        return self.computed()

    def states(self) -> list[str]:
        return [row["state"] for row in self.json_lines("jobs", "--local")]

    def folders(self) -> list[Path]:
        return list(Path(self.folder).glob("**/local-runs/*"))

    def test_other_output_flags_and_another_place_of_the_file_resume_the_run(self) -> None:
        run, stored = self.run_partly("--local")
        run.stop(signal.SIGINT)
        self.release_engine()
        moved = shutil.move(self.job[-1], self.path("tmp"))
        lines = self.json_lines("run", "--local", *self.job[:-1], moved, "-so", self.path("out"))
        self.assertTrue(lines[0]["attached"])
        self.assertLessEqual(self.computed(), ITEMS - stored)
        self.assertEqual((self.states(), self.folders()), (["done"], []))

    def test_an_edited_run_leaves_the_abandoned_job_alone_and_keeps_its_answers(self) -> None:
        model = shutil.copytree(NEOX, self.path("model"))
        self.job = ("--llm_name", model, *self.job[2:])
        config = Path(model, "config.json")
        for flags, computed_again in ((("--local",), 0), (("--local", "--no_keep"), ITEMS)):
            original = config.read_text()
            run, stored = self.run_partly(*flags)
            run.stop(signal.SIGINT)
            self.release_engine()
            config.write_text(original + "\n")
            self.assertEqual((self.computed_by(*flags), self.computed_by(*flags)), (ITEMS, computed_again))
            config.write_text(original)
            self.assertTrue(self.json_lines("run", *self.job, *flags)[0]["attached"])
            self.assertTrue(computed_again < self.computed() <= computed_again + ITEMS - stored, self.computed())
            self.assertEqual(self.folders(), [])

    def test_an_added_task_reuses_the_answers_and_force_does_not(self) -> None:
        run, stored = self.run_partly("--local")
        run.stop(signal.SIGKILL)
        self.release_engine()
        self.succeed("run", "--local", *self.job[:-1], f"{self.job[-1]},{self.questions('more', 5)}")
        self.assertLessEqual(self.computed(), ITEMS - stored + 5)
        self.write("engine/scored", "")
        self.succeed("run", "--local", *self.job, "--force")
        self.assertEqual((self.computed(), self.states()), (ITEMS, ["done", "done"]))

    def test_a_run_resumes_where_it_began_when_the_free_space_has_changed(self) -> None:
        command = [require_c_compiler(), "-shared", "-fPIC", "-o", self.path("full.so"), "-xc", "-"]
        subprocess.run(command, input=FULL_HOME, text=True, check=True)
        full = {"LD_PRELOAD": self.path("full.so")}
        for first, second, place in (({}, full, "state"), (full, {}, "tmp")):
            run, stored = self.run_partly("--local", "--no_keep", env=first)
            run.stop(signal.SIGKILL)
            self.assertTrue(self.folders()[0].is_relative_to(self.path(place)))
            self.release_engine()
            self.succeed("run", *self.job, "--local", "--no_keep", env=second)
            self.assertLessEqual(self.computed(), ITEMS - stored)
            self.assertEqual(self.folders(), [])

    def test_a_pool_that_loses_its_workers_and_its_coordinator_reuses_what_had_settled(self) -> None:
        self.start_pool([["--role", "storage"], ["--role", "compute"]], env=self.engine.env)
        run, stored = self.run_partly("--redundancy", "1", "--json")
        for process in (self.coordinator, *self.workers):
            process.kill()
        self.release_engine()
        for role in ("storage", "compute"):
            self.start("worker", "--role", role, env=self.engine.env)
        self.start("coordinator", state=self.coordinator.state)
        code, out, notes = run.end()
        self.assertEqual(code, 0, notes)
        self.assertLessEqual(self.computed(), ITEMS - stored)
        self.assertEqual(json.loads(out.splitlines()[-1])["results"]["results"]["quiz"]["acc,none"], 1)
        self.assertEqual(self.json_lines("run", *self.job, "--limit", "99", "--redundancy", "1")[-1]["type"], "done")
        self.assertLessEqual(self.computed(), ITEMS - stored, "the answers from before are still reusable")

    def test_the_first_votes_of_a_cancelled_job_serve_its_next_run(self) -> None:
        self.start_pool([[]], env=self.engine.env)
        run, stored = self.run_partly("--quorum_wait", "600", "--json")
        self.succeed("cancel", json.loads(run.printed[0])["job"])
        self.workers[0].kill()
        self.release_engine()
        self.start("worker", state=self.workers[0].state, env=self.engine.env)
        lines = self.json_lines("run", *self.job, "--quorum_wait", "0.1")
        self.assertLessEqual(self.computed(), ITEMS - stored)
        votes = lines[-1]["results"]["muster"]["votes"]["quiz"]
        self.assertEqual(votes["items_below"], ITEMS, "they are still unchecked")

    def restart_without_the_worker(self, *flags: str) -> int:
        """A worker with these flags answers and leaves. Returns how many of its answers are computed again."""
        self.start_pool([["--role", "storage"], ["--role", "compute", *flags]], env=self.engine.env)
        (made,) = self.json_lines("token", "create", "--owner", "lab", "--trusted")
        self.start("worker", "--role", "storage", env={"MUSTER_TOKEN": made["word"]})
        self.server.wait_for("worker .* joined", 3)
        run, stored = self.run_partly("--redundancy", "trusted", "--json")
        for process in (*self.workers, self.server):
            process.kill()
        self.release_engine()
        self.server = self.start("server", state=self.server.state)
        self.server.wait_for("serving on")
        self.start("worker", env=self.engine.env)
        code, _, notes = run.end()
        self.assertEqual(code, 0, notes)
        return self.computed() - (ITEMS - stored)

    def test_a_trusted_machine_that_left_before_a_restart_needs_no_check(self) -> None:
        self.assertLess(self.restart_without_the_worker(), 20, "only one answer in 20 is checked")

    def test_a_restart_does_not_give_a_machine_the_trust_of_its_owners_token(self) -> None:
        self.assertGreaterEqual(self.restart_without_the_worker("--owner", "lab"), 0.9 * BEFORE)


if __name__ == "__main__":
    unittest.main()
