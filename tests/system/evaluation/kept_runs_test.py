"""Runs of `--local` are kept: other commands read them, and later runs reuse them."""

import contextlib
import json
import os
import shutil
import signal
import sqlite3
import subprocess
import unittest
from pathlib import Path
from typing import Any

from tests.support.programs import ENGINE, MUSTER, NEOX
from tests.support.stand_in_engine import StandInEngine
from tests.support.test_cases import PoolTest

NOT_KEPT = "warning: this run may not be kept"


class KeptRuns(PoolTest):
    """The stand-in engine scores every choice alike, so the items with an even number are right."""

    def setUp(self) -> None:
        super().setUp()
        for name in ("bin", "tmp"):
            os.mkdir(self.path(name))
        StandInEngine.install(self.path("bin"))
        self.program = shutil.copy2(MUSTER, self.path("bin"))
        self.engine = StandInEngine(self.path("engine"))
        os.symlink(ENGINE, self.path("engine", "info"))
        self.environment |= self.engine.env | {"TMPDIR": self.path("tmp")}
        self.store = Path(self.path("state", "muster", "runs", "runs.db"))
        words = ["early"] * 3 + ["late"] * 3
        rows = [{"context": f"{word} {n}?", "choices": ["a", "b"], "gold": n % 2} for n, word in enumerate(words)]
        Path(self.path("quiz.jsonl")).write_text("".join(json.dumps(row) + "\n" for row in rows))
        self.job = ("--local", "--llm_name", NEOX, "--tasks", self.path("quiz.jsonl"))

    def succeeds(self, *arguments: str, typed: str | None = None, **env: str) -> subprocess.CompletedProcess[str]:
        done: subprocess.CompletedProcess[str] = self.muster(*arguments, env=env, typed=typed)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done

    def query(self, statement: str) -> list[Any]:
        with contextlib.closing(sqlite3.connect(self.store)) as database, database:
            return database.execute(statement).fetchall()

    def test_a_run_is_reused_read_renamed_and_removed(self) -> None:
        first = self.succeeds("run", *self.job, "--name", "first")
        self.assertIn("'muster view'", first.stderr)
        self.assertEqual(self.store.parent.stat().st_mode & 0o777, 0o700)
        starts = self.engine.starts()

        again = self.succeeds("run", *self.job, "--name", "second")
        self.assertIn("its run is reused", again.stderr)
        self.assertEqual((again.stdout, self.engine.starts()), (first.stdout, starts))

        # Nothing names a pool, so --local is the default.
        self.succeeds("results", "second", "-so", self.path("out"), MUSTER_SERVER="")
        (samples,) = Path(self.path("out")).rglob("samples_quiz*")
        self.assertIn("late 5?", samples.read_text())
        self.assert_fails(self.muster("results", "second"), 69)

        self.assertTrue(self.query("SELECT 1 FROM pages"))
        self.succeeds("rm", "--local", "second")
        self.assertEqual(self.query("SELECT 1 FROM pages UNION SELECT 1 FROM jobs UNION SELECT 1 FROM answers"), [])
        self.assertEqual(os.listdir(self.path("state", "muster", "local-runs")), [])

    def test_a_longer_run_reuses_answers_and_another_engine_does_not(self) -> None:
        self.succeeds("run", *self.job, "--limit", "3", "--name", "short")
        self.engine.fail_items("early")
        self.assertIn("0.5000", self.succeeds("run", *self.job, "--name", "long").stdout)
        self.assertIn("quiz", self.succeeds("compare", "--local", "short", "long").stdout)

        os.remove(self.path("engine", "fail"))
        self.succeeds("run", *self.job, MUSTER_TRANSFORMERS_ENGINE="/bin/true")
        computed = "SELECT run, SUM(items) FROM machine_shares JOIN jobs USING (job, run) GROUP BY accepted_ms"
        self.assertEqual(self.query(computed), [(1, 3), (1, 3), (2, 6)])

    def test_a_name_reaches_only_the_runs_that_carry_it(self) -> None:
        self.succeeds("run", *self.job, "--name", "cpu")
        self.assertNotIn("reused", self.succeeds("run", *self.job, "--name", "gpu", MUSTER_ATTENTION="eager").stderr)
        self.assertIn("0.5000", self.succeeds("results", "--local", "cpu").stdout)
        self.assertIn("quiz", self.succeeds("compare", "--local", "cpu", "gpu").stdout)
        self.assert_fails(self.muster("why", "--local", "cpu"), 1, "latest run")
        self.succeeds("rename", "--local", "cpu", "old")
        self.assertIn("run 2 of", self.succeeds("rm", "--local", "gpu").stdout)
        self.assertEqual(self.query("SELECT run, name FROM submitters"), [(1, "old")])
        self.assertIn("0.5000", self.succeeds("results", "--local", "old").stdout)

    def test_an_interrupted_run_resumes_only_with_its_own_setup(self) -> None:
        self.engine.scores.close()
        run = self.begin_run(*self.job)
        run.wait_for("accepted")
        run.stop(signal.SIGINT)
        self.engine.scores.open()
        (folder,) = Path(self.path("state", "muster", "local-runs")).iterdir()
        self.assertEqual(self.begin_run(*self.job, env={"MUSTER_ATTENTION": "eager"}).end()[0], 0)
        self.assertTrue(folder.exists())

        (folder / "setup").unlink()  # Release 3 recorded none.
        self.assertEqual(self.begin_run(*self.job).end()[0], 0)
        self.assertFalse(folder.exists())

    def test_equal_commands_at_once_are_both_kept_and_kill_9_loses_neither(self) -> None:
        self.engine.say_progress()
        self.engine.scores.close()
        runs = [self.begin_run(*self.job) for _ in range(3)]
        for run in runs:
            run.wait_for("accepted")
        runs.pop().stop(signal.SIGKILL)
        self.engine.scores.open()
        for run in runs:
            code, table, notes = run.end()
            self.assertEqual(code, 0, notes)
            self.assertIn("0.5000", table)
            self.assertNotIn("warning", notes)
        self.assertEqual(self.query("SELECT run, state FROM jobs ORDER BY run"), [(1, "done"), (2, "done")])

    def test_a_report_reaches_a_kept_run(self) -> None:
        item = {"task": "t", "doc_id": 0, "requests": [{"kind": "loglikelihood", "context": "a", "continuation": " b"}]}
        asked = self.succeeds("ask", "--local", "--json", "--llm_name", NEOX, typed=json.dumps(item))
        job = json.loads(asked.stdout.splitlines()[0])["job"]
        report = {"metrics": [{"task": "t", "metric": "own", "value": 0.25}]}
        self.succeeds("report", "--local", job, typed=json.dumps(report))
        self.assertIn("0.25", self.query("SELECT report FROM reports")[0][0])

    def test_no_keep_neither_writes_nor_reads(self) -> None:
        self.assertNotIn("muster view", self.succeeds("run", *self.job, "--no_keep").stderr)
        self.assertFalse(self.store.parent.exists())
        self.succeeds("run", *self.job)
        starts = self.engine.starts()
        self.assertNotIn("reused", self.succeeds("run", *self.job, MUSTER_NO_KEEP="1").stderr)
        self.assertGreater(self.engine.starts(), starts)
        self.assertEqual(self.query("SELECT run FROM jobs"), [(1,)])
        self.assert_fails(self.muster("run", *self.job[1:], "--no_keep"), 2, "requires --local, --ssh")

        os.truncate(self.store, 11 * 10**9)  # It is sparse, and SQLite ignores what follows its last page.
        self.assertIn("the kept runs take 11", self.succeeds("run", *self.job).stderr)

    def test_a_store_that_cannot_be_used_gives_the_table_and_a_warning(self) -> None:
        def assert_warns(cause: str, **env: str) -> None:
            done = self.succeeds("run", *self.job, **env)
            self.assertIn("0.5000", done.stdout)
            self.assertRegex(done.stderr, f"{NOT_KEPT}: .*{cause}")
            self.assertNotIn("muster view", done.stderr)
            self.assertTrue(Path(done.stderr.partition("the run stays in ")[2].split()[0], "server").is_dir())

        Path(self.path("file")).touch()
        assert_warns("Not a directory", XDG_STATE_HOME=self.path("file"))
        starts = self.engine.starts()

        self.succeeds("jobs", "--local")
        self.query("CREATE TRIGGER full BEFORE INSERT ON item_blobs BEGIN SELECT RAISE(ABORT, 'disk is full'); END")
        assert_warns("disk is full")
        self.assertEqual(self.query("SELECT 1 FROM jobs UNION SELECT 1 FROM pages"), [])

        self.query("UPDATE schema_version SET version = version + 1")
        self.assert_fails(self.muster("jobs", "--local"), 78, "newer muster")

        shutil.rmtree(self.store.parent)
        self.store.parent.mkdir()
        self.store.write_text("damaged" * 1000)
        assert_warns("not a database")
        self.assertEqual(self.store.read_text(), "damaged" * 1000)

        shutil.rmtree(self.store.parent)
        self.assertNotIn("warning", self.succeeds("run", *self.job).stderr)
        self.assertEqual((self.query("SELECT state FROM jobs"), self.engine.starts()), ([("done",)], starts))


if __name__ == "__main__":
    unittest.main()
