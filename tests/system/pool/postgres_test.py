"""A pool whose state is in PostgreSQL: that comes and goes, hangs, and tells nobody what became of a COMMIT."""
# ctest: LABELS needs.postgres needs.pgbouncer
import os
import threading
import unittest
import urllib.parse

from tests.support.pgbouncer import PgBouncer
from tests.support.processes import RUN_S, free_port
from tests.support.programs import NEOX
from tests.support.test_cases import PostgresTest
from tests.support.waiting import eventually

JOB = ["--llm_name", NEOX, "--tasks", "tinyHellaswag", "--limit", "2"]


class Elsewhere(PostgresTest):
    def test_a_server_started_elsewhere_is_the_same_pool(self):
        server = self.serve(state=self.path("here"))
        for role in (["worker", "--threads", "1"], ["worker", "--threads", "1"], ["coordinator"]):
            self.start(*role).wait_for("connected to")
        run = self.begin_run(*JOB, "--json")
        eventually(self.jobs, "no job")
        server.kill()
        self.serve(state=self.path("there"))
        self.assertEqual(run.end(RUN_S)[0], 0, run.lines)
        self.assertFalse(os.path.exists(self.path("there", "authority.key")))
        self.assertEqual(self.postgres.sql("SELECT state, settled > 0, model FROM jobs"), [f"done|t|{os.path.basename(NEOX)}"])
        self.assertIn("acc", self.postgres.sql("SELECT metric FROM results"))

    def test_a_twin_has_it_and_the_first_ends(self):
        """As if told to: what starts again whatever failed would have the two take it from each other for ever."""
        first = self.serve()
        self.serve(port=free_port())
        self.assertEqual(first.wait(60), 0)
        self.assertIn("another server has taken over this pool: it opened", "\n".join(first.lines))

    def test_one_that_cannot_listen_takes_it_from_nobody(self):
        self.serve()
        second = self.serve(serves=False)
        self.assertEqual(second.wait(60), 69)
        self.assertIn("the port is in use", "\n".join(second.lines))
        self.assertEqual(self.postgres.sql("SELECT pool_epoch FROM pool"), ["1"])

    def test_another_key_or_none_is_refused(self):
        first = self.serve()
        first.stop()
        self.assertEqual(first.count("save a copy of --pool_key"), 1)
        with open(self.key, "w") as file:
            file.write("fedcba9876543210" * 4)
        other = self.serve(serves=False)
        self.assertEqual(other.wait(60), 77)
        self.assertIn("--pool_key belongs to another pool", "\n".join(other.lines))
        self.assertIn("Keep the old copy", "\n".join(other.lines))
        none = self.start("server", "--database", self.postgres.url())
        self.assertEqual(none.wait(60), 77)
        self.assertIn("pass --pool_key FILE", "\n".join(none.lines))


class ComesAndGoes(PostgresTest):
    def test_away_at_the_start_it_is_waited_for(self):
        self.postgres.kill()
        server = self.serve(serves=False)
        server.wait_for("waiting for the database: postgresql://muster@127.0.0.1")
        self.postgres.start()
        server.wait_for("serving on")

    def test_whoever_waits_for_it_can_be_told_to_stop(self):
        self.postgres.kill()

        def stops_in_order():
            """A stall of 1.8 s also makes the shutdown time out, but not every time."""
            server = self.serve(serves=False)
            server.wait_for("waiting for the database")
            self.assertEqual(server.stop(), 0)
            return server.count("exiting now") == 0

        self.assertTrue(stops_in_order() or stops_in_order())

    def test_restarted_under_load_it_loses_nothing(self):
        server = self.serve()
        self.start("coordinator").wait_for("connected to")
        accepted, stop = [], threading.Event()

        def submit():
            limit = 0
            while not stop.is_set():
                limit += 1
                job, _ = self.submit(limit)
                if job:
                    accepted.append(job)
        load = threading.Thread(target=submit)
        load.start()
        eventually(lambda: len(accepted) >= 3, "nothing is accepted")
        self.postgres.kill()
        server.wait_for("the database is unavailable")
        self.postgres.start()
        server.wait_for("the database is available again")
        before = len(accepted)
        eventually(lambda: len(accepted) >= before + 3, "nothing is accepted any more")
        stop.set()
        load.join()
        there = set(self.postgres.sql("SELECT job FROM jobs"))
        self.assertEqual([job for job in accepted if job not in there], [])

    def test_frozen_it_freezes_nobody(self):
        server = self.serve()
        self.start("coordinator").wait_for("connected to")
        self.postgres.freeze()
        self.assert_refused(1)
        server.wait_for("the database is unavailable")
        self.assertEqual(self.muster("status").returncode, 0)
        self.assert_refused(2)
        self.postgres.thaw()
        server.wait_for("the database is available again")
        self.assert_accepted(1)

    def test_read_only_it_refuses_with_its_words(self):
        server = self.serve()
        self.start("coordinator").wait_for("connected to")
        self.postgres.sql("ALTER DATABASE postgres SET default_transaction_read_only = on")
        self.postgres.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid <> pg_backend_pid() "
                          "AND application_name = 'muster'")
        server.wait_for("the database is available again")
        self.assert_refused(1)
        server.wait_for("could not be committed: .*read-only transaction")
        again = self.serve(serves=False, state=self.path("again"), port=free_port())
        self.assertEqual(again.wait(60), 74)
        self.assertIn("read-only transaction", "\n".join(again.lines))

    def test_full_it_refuses_until_there_is_room(self):
        server = self.serve()
        self.start("coordinator").wait_for("connected to")
        self.postgres.sql("CREATE FUNCTION no_room() RETURNS trigger LANGUAGE plpgsql AS "
                          "$$BEGIN RAISE 'No space left on device' USING ERRCODE = 'disk_full'; END$$")
        self.postgres.sql("CREATE TRIGGER no_room BEFORE INSERT ON jobs EXECUTE FUNCTION no_room()")
        self.assert_refused(1)
        server.wait_for("No space left on device")
        self.postgres.sql("DROP TRIGGER no_room ON jobs")
        job = self.assert_accepted(1)
        self.assertEqual(self.postgres.sql("SELECT job FROM jobs"), [job])


class Commits(PostgresTest):
    """The words for a lost connection are the same before and after."""

    def setUp(self):
        super().setUp()
        self.server = self.serve(url=self.postgres.relay_url)
        self.start("coordinator").wait_for("connected to")

    def test_one_that_did_not_arrive_is_said_again(self):
        self.check("before")

    def test_one_that_was_not_answered_is_there(self):
        self.check("after")

    def check(self, when):
        # The server also commits the arrival of the coordinator, at a time of its own.
        self.postgres.relay.cut_next_commit(when, behind=os.path.basename(NEOX).encode())
        job = self.assert_accepted(1)
        self.assertTrue(self.postgres.relay.was_cut.wait(60))
        self.assertEqual(self.postgres.sql("SELECT job FROM jobs"), [job])
        self.assertEqual(self.server.count("could not be committed"), 0)


class Crashes(PostgresTest):
    def test_a_crash_gives_a_lost_commits_id_to_another_client(self):
        def crash():
            self.postgres.kill()
            self.postgres.start()
            self.postgres.sql("DO $$BEGIN FOR i IN 1..50 LOOP PERFORM pg_current_xact_id(); COMMIT; END LOOP; END$$")
        self.serve(url=self.postgres.relay_url)
        # The first change of a page writes all of it to the log, which then reaches the disk with the id.
        self.assertEqual(self.muster("token", "create", "--owner", "first").returncode, 0)
        self.postgres.relay.cut_next_commit("before", crash)
        done = self.muster("token", "create", "--owner", "lab")
        self.assertTrue(self.postgres.relay.was_cut.wait(60))
        # On a slow machine the command may give up first. It must never report a token that does not exist.
        self.assertIn(done.returncode, (0, 75), done.stderr)
        if done.returncode == 0:
            self.assertEqual(self.postgres.sql("SELECT owner FROM join_tokens ORDER BY owner"), ["first", "lab"])


class Addresses(PostgresTest):
    def test_a_password_arrives_unchanged(self):
        password = 'correct horse  battery="a\\b"@/%'
        self.postgres.sql(f"CREATE ROLE ada LOGIN SUPERUSER PASSWORD '{password}'")
        with open(os.path.join(self.postgres.folder, "data", "pg_hba.conf"), "w") as file:
            file.write("host all ada 127.0.0.1/32 scram-sha-256\nhost all muster 127.0.0.1/32 trust\n")
        self.postgres.kill()
        self.postgres.start()
        url = self.postgres.url().replace("muster@", f"ada:{urllib.parse.quote(password, safe='')}@")
        self.serve(url=url, env={"PGAPPNAME": "lab pool"})
        self.assertEqual(self.postgres.sql("SELECT DISTINCT application_name FROM pg_stat_activity WHERE usename = 'ada'"),
                         ["lab pool"])

        server = self.serve(url=self.postgres.url().replace("muster@", "ada:Kettle@Blue77@"), serves=False,
                            state=self.path("other"), port=free_port())
        self.assertEqual(server.wait(60), 2)
        self.assertIn("PGPASSWORD", "\n".join(server.lines))
        self.assertNotRegex("\n".join(server.lines), "Kettle|Blue77")


class Pooled(PostgresTest):
    def test_pgbouncer_in_transaction_mode(self):
        self.postgres.sql("ALTER DATABASE postgres SET synchronous_commit = off")
        pooler = PgBouncer(self.postgres.port)
        self.addCleanup(pooler.close)
        url = self.postgres.url(port=pooler.port)
        self.serve(url=url)
        self.postgres.sql("CREATE FUNCTION check_settings() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN "
                          "ASSERT current_setting('synchronous_commit') = 'on' AND current_setting('lock_timeout') = '5s'; "
                          "RETURN NEW; END$$; "
                          "CREATE TRIGGER check_settings BEFORE INSERT ON jobs EXECUTE FUNCTION check_settings()")
        for role in (["worker", "--threads", "1"], ["worker", "--threads", "1"], ["coordinator"]):
            self.start(*role).wait_for("connected to")
        for command in (["run", *JOB], ["jobs"], ["backup", self.path("backup"), "--database", url],
                        ["user", "create", "ada", "--email", "ada@example.org", "--password_stdin", "--database", url],
                        ["user", "ls", "--database", url]):
            done = self.muster(*command, typed="correct Horse 7 staple\n")
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("ada", done.stdout)
        self.assertEqual(self.postgres.sql("SELECT state FROM jobs"), ["done"])


del PostgresTest  # It is no test itself.

if __name__ == "__main__":
    unittest.main()
