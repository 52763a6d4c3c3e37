"""Who computes and who checks in a pool with default flags, and what a researcher sees of it."""

import contextlib
import functools
import json
import re
import shutil
import socket
import sqlite3
import unittest
from pathlib import Path

from tests.support.descendants import flags_of, processes_with
from tests.support.programs import NEOX
from tests.support.sleeping import FAILS, HANGS, SleepingPool
from tests.support.waiting import eventually

QUICK = 0.01


class Scaling(unittest.TestCase):
    def setUp(self):
        self.pool = SleepingPool()
        self.addCleanup(self.pool.close)

    def lab(self, count, *flags):
        self.pool.serve()
        made = self.pool.ask("token", "create", "--owner", "lab", *flags)
        for _ in range(count):
            self.pool.add(QUICK, made["word"])
        self.pool.server.wait_for("copies 2 of 2")
        return made

    @contextlib.contextmanager
    def held(self, engines):
        """These engines keep their leases, and answer nothing."""
        for engine in engines:
            engine.say_progress()
            engine.scores.close()
        yield
        for engine in engines:
            engine.scores.open()

    def why_after(self, run):
        code, _, complaints = run.end()
        self.assertEqual(code, 0, complaints)
        return self.pool.muster("why", re.search(r"job (\w{16})", complaints)[1]).stdout

    def machines(self, owner):
        return [machine for machine in self.pool.ask("machine", "ls")["machines"] if machine["owner"] == owner]

    def trusted(self, owner):
        return [machine["trusted"] for machine in self.machines(owner)]

    def test_every_machine_of_muster_up_computes_and_storage_cannot_read_the_answers(self):
        pool = self.pool
        token = pool.up(QUICK, "--log_level", "info", env={"MUSTER_PRIORITY": ""})
        commands = map(flags_of, processes_with("XDG_STATE_HOME=" + pool.path("state")))
        self.assertIn("--priority=normal", next(words for words in commands if words[1:2] == ["worker"]))
        for _ in range(3):
            pool.add(QUICK, token)
        pool.server.wait_for("copies 2 of 2")
        workers = [machine for machine in pool.ask("machine", "ls")["machines"] if machine["role"] == "auto"]
        self.assertEqual([machine["trusted"] for machine in workers], [True] * 4)

        def has_answered(process, engine):
            engine.scores.pass_one()
            return process.count(r"lease \d+ done and stored")

        with self.held(pool.engines):  # Otherwise three machines could finish the job before the fourth answers.
            run = pool.begin_job(300)
            for machine in zip([pool.server, *pool.workers], pool.engines, strict=True):
                eventually(functools.partial(has_answered, *machine), "a machine does not compute")
        self.assertEqual(run.end()[0], 0, run.lines)
        link = rf"http://{pool.website}/jobs/(\w+)/1#key=\w+"
        summary = re.fullmatch(rf"finished in \d+ s on 4 machines: {link}", run.lines[-1])
        self.assertTrue(summary, run.lines)
        self.assertIn("300 of 300 items settled; limited by ", pool.muster("why", summary[1]).stdout)
        with sqlite3.connect(Path(pool.workers[0].state, "records.db")) as store:
            records = [row[0] for row in store.execute("SELECT bytes FROM record")]
        self.assertTrue(0 < len(records) < 3 * 300, "answers share records")
        self.assertFalse([record for record in records if b"stand-in" in record])

    def test_the_job_names_the_rule_on_owners_and_the_remedy_works_while_it_runs(self):
        made = self.lab(3)
        self.pool.add(2, self.pool.token("volunteer"))
        run = self.pool.begin_job(400)
        run.wait_for("the machines of lab wait for other owners.*muster token trust")
        self.assertTrue(self.pool.ask("token", "trust", made["token"][:8])["trusted"])
        self.assertEqual(run.end(120)[0], 0, run.lines)
        self.assertEqual(self.trusted("volunteer"), [False])

    def test_only_an_operator_grants_trust_and_it_outlasts_the_server(self):
        pool, made = self.pool, self.lab(2, "--trusted")
        stranger = pool.token("stranger")
        pool.add(QUICK, stranger, "--owner", "lab")
        machine = self.machines("stranger")[0]["machine"]
        for token in (stranger, pool.token("stranger", "--role", "researcher")):
            for command in (("machine", "trust", machine), ("token", "trust", made["token"])):
                self.assertEqual(pool.muster(*command, env={"MUSTER_TOKEN": token}).returncode, 77)
        self.assertEqual(self.trusted("stranger"), [False])
        self.assertEqual(pool.muster("token", "create", "--role", "researcher", "--trusted").returncode, 2)
        pool.ask("machine", "trust", machine)
        pool.ask("machine", "distrust", self.machines("lab")[0]["machine"])
        pool.server.stop()
        pool.start("server", state=pool.path("server")).wait_for("worker .* joined", 3)
        self.assertEqual((self.trusted("stranger"), self.trusted("lab")), ([True], [False, True]))
        pool.ask("token", "distrust", made["token"])
        self.assertEqual(self.trusted("lab"), [False, False])

    def test_a_broken_machine_is_set_aside_and_named(self):
        self.lab(2)
        self.pool.add(FAILS, self.pool.token("volunteer"))
        with self.held(self.pool.engines[:2]):
            run = self.pool.begin_job(10)
            self.pool.workers[2].wait_for(r"lease \d+: ")
        why = self.why_after(run)
        self.assertRegex(why, self.machines("volunteer")[0]["machine"][:8] + ".*set aside after failing")

    def test_a_hung_machine_is_named(self):
        self.lab(2, "--trusted")
        self.pool.add(HANGS, self.pool.token("volunteer"))
        with self.held(self.pool.engines[:2]):
            run = self.pool.begin_job(40)
            self.pool.coordinator.wait_for("no progress")
        why = self.why_after(run)
        self.assertRegex(why, self.machines("volunteer")[0]["machine"][:8] + ".*(returned no answer|no progress)")

    def test_muster_up_logs_a_few_lines_per_job_and_shows_hosts_only_to_operators(self):
        pool, host = self.pool, socket.gethostname()[:50]
        pool.up(QUICK, "--redundancy", "1")
        self.assertEqual(pool.server.count(rf"worker \w+ joined from {re.escape(host)}"), 1)
        before = len(pool.server.lines)
        pool.run_job(12)
        pool.server.wait_for("is done")
        self.assertLessEqual(len(pool.server.lines) - before, 8, pool.server.lines)
        for token, shown in (("", host), (pool.token("ada", "--role", "researcher"), "")):
            listed = json.loads(pool.muster("status", "--json", env={"MUSTER_TOKEN": token}).stdout)["machines"]
            self.assertEqual({machine["host"][:50] for machine in listed}, {shown})

    def test_the_pools_redundancy_is_only_a_default(self):
        self.pool.add(QUICK, self.pool.up(QUICK, "--redundancy", "auto"))
        for flags, expected in (((), "auto"), (("--redundancy", "2"), 2)):
            done = json.loads(self.pool.run_job(2, "--json", *flags).printed[-1])
            self.assertEqual(done["results"]["muster"]["redundancy"], expected)

    def test_a_sweeps_next_model_is_fetched_during_the_job_before(self):
        self.lab(2, "--trusted")
        for engine in self.pool.engines:
            engine.say_progress()
            engine.scores.close()
        models = [shutil.copytree(NEOX, self.pool.path(f"step{step}")) for step in (1, 2)]
        with open(Path(models[1], "config.json"), "a") as config:
            config.write("\n")
        run = self.pool.begin_job(4, models=models)
        for worker in self.pool.workers:
            worker.wait_for(r"fetched step\d for the next job")
        for engine in self.pool.engines:
            engine.scores.open()
        self.assertEqual(run.end()[0], 0, run.lines)


if __name__ == "__main__":
    unittest.main()
