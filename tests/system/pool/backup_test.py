"""A pool in a file: taken while it runs, restored into either kind of database."""
# ctest: LABELS needs.postgres
import json
import os
import shutil
import signal
import time
import unittest

from tests.support.processes import free_port
from tests.support.programs import NEOX
from tests.support.test_cases import PostgresTest


class Backup(PostgresTest):
    def test_a_pool_moves_from_a_file_to_a_server_and_back(self):
        self.start_pool([["--role", "compute"]] * 2)
        self.assert_accepted(1)
        token = json.loads(self.muster("token", "create", "--json").stdout)
        file = self.path("pool.backup")
        done = self.muster("backup", file, "--state_dir", self.server.state)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("1 run", done.stdout)
        self.assertEqual(os.stat(file).st_mode & 0o777, 0o600)
        self.server.stop()
        done = self.muster("restore", file, "--state_dir", self.path("there"), "--database", self.postgres.url(),
                           "--pool_key", self.key)
        self.assertEqual(done.returncode, 0, done.stderr)
        server = self.serve(state=self.path("there"))
        server.wait_for("worker .* joined", 2)
        self.assertEqual(len(self.jobs()), 1)
        self.start("worker", "--role", "compute", env={"MUSTER_TOKEN": token["word"]}).wait_for("connected to")
        back = self.path("back.backup")
        self.assertEqual(self.muster("backup", back, "--state_dir", self.path("there"), "--database",
                                     self.postgres.url()).returncode, 0)
        server.stop(signal.SIGKILL)
        done = self.muster("restore", back, "--state_dir", self.path("third"))
        self.assertEqual(done.returncode, 0, done.stderr)
        again = self.start("server", "--pool_key", self.key, state=self.path("third"))
        again.wait_for("worker .* joined", 3)

    def tokens_in_backup(self, state):
        done = self.muster("backup", self.path("counted.backup"), "--state_dir", state, "--json")
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)["rows"].get("join_tokens", 0)

    def test_who_names_no_database_means_that_of_the_last_server(self):
        """And not the file in which the pool was before it moved."""
        state, file = self.path("server"), self.path("pool.backup")
        for count, database in enumerate((self.postgres.url(), self.path("other.db"), os.path.join(state, "server.db")), 1):
            server = self.start("server", state=state)
            server.wait_for("serving on")
            self.assertEqual(self.muster("backup", file, "--state_dir", state).returncode, 0)
            server.stop()
            self.assertEqual(self.muster("restore", file, "--state_dir", state, "--database", database, "--replace").returncode, 0)
            server = self.start("server", "--database", database, state=state)
            server.wait_for("serving on")
            self.assertEqual(self.muster("token", "create").returncode, 0)
            self.assertEqual(self.tokens_in_backup(state), count)
            server.stop()
        shutil.move(state, self.path("moved"))
        self.assertEqual(self.tokens_in_backup(self.path("moved")), 3)

    def test_a_copy_of_the_folder_does_not_reach_the_database_unasked(self):
        server, file, copy = self.serve(), self.path("pool.backup"), self.path("copy")
        self.assertEqual(self.muster("backup", file, "--state_dir", server.state).returncode, 0)
        self.assertEqual(self.muster("token", "create").returncode, 0)
        shutil.copytree(server.state, copy)
        self.assert_fails(self.muster("restore", file, "--replace", "--state_dir", copy), 78, "was copied", "--database")
        self.assertEqual(self.start("server", "--pool_key", self.key, state=copy, port=free_port()).wait(), 78)
        self.assertEqual(self.tokens_in_backup(server.state), 1)
        self.assertEqual(self.muster("status").returncode, 0)

    def test_an_older_one_says_when_it_is_of_and_what_is_forgotten(self):
        self.start_pool([["--role", "storage"], ["--role", "compute"], ["--role", "compute"]])
        kept, file = self.assert_accepted(1), self.path("pool.backup")
        taken = json.loads(self.muster("backup", file, "--state_dir", self.server.state, "--json").stdout)["taken_ms"]
        self.assertAlmostEqual(taken / 1000, os.stat(file).st_mtime, delta=600)
        self.assert_accepted(2)
        self.server.kill()
        done = self.muster("restore", file, "--state_dir", self.server.state, "--replace")
        self.assertIn(time.strftime("as it was on %Y-%m-%d %H:%M:%S", time.localtime(taken // 1000)), done.stdout, done.stderr)
        self.assertIn("revoke or remove them again", done.stdout)
        self.start("server", state=self.server.state).wait_for("coordinator .* joined")
        self.assertEqual([job["job"] for job in self.jobs()], [kept])
        self.run_job("--tasks", "tinyHellaswag", "--limit", "2", model=NEOX)

    def test_it_replaces_an_earlier_one_and_nothing_else(self):
        server = self.start("server", "--pool_key", self.key)
        server.wait_for("serving on")
        for precious in (self.key, os.path.join(server.state, "server.db"), server.state):
            before = os.stat(precious).st_ino
            self.assert_fails(self.muster("backup", precious, "--state_dir", server.state), 2, precious, "is not a backup")
            self.assertEqual(os.stat(precious).st_ino, before)
        file = self.path("made by mktemp")
        open(file, "w").close()
        for _ in range(2):
            self.assertEqual(self.muster("backup", file, "--state_dir", server.state).returncode, 0)

    def test_the_directory_of_muster_up_means_its_server(self):
        root, file = self.path("up"), self.path("pool.backup")
        state = os.path.join(root, "server")
        server = self.start("server", state=state)
        server.wait_for("serving on")
        self.assertEqual(self.muster("backup", file, "--state_dir", root).returncode, 0)
        self.assertEqual(self.muster("token", "create").returncode, 0)
        self.assert_fails(self.muster("restore", file, "--state_dir", root, "--replace"), 69, "stop it before you restore")
        server.stop()
        self.assertEqual(self.tokens_in_backup(state), 1)
        self.assertEqual(self.muster("restore", file, "--state_dir", root, "--replace").returncode, 0)
        self.assertEqual(self.tokens_in_backup(state), 0)
        self.assertEqual(os.listdir(root), ["server"])
        self.assert_fails(self.muster("up", "--state_dir", state, "--ip", "127.0.0.1"), 2, "the pool of 'muster server'")
        self.assertNotIn("server", os.listdir(state))

    def test_what_is_wrong_is_said(self):
        self.assert_fails(self.muster("backup", self.path("b"), "--state_dir", self.path("nothing")), 78, "no pool found")
        with open(self.path("no"), "w") as file:
            file.write("{}\n{}\n")
        self.assert_fails(self.muster("restore", self.path("no"), "--state_dir", self.path("x")), 78,
                          "not a muster backup, or truncated")
        server = self.start("server")
        server.wait_for("serving on")
        self.assert_fails(self.muster("restore", self.path("no"), "--state_dir", server.state), 69, "is already running", "stop it before")


del PostgresTest  # It is no test itself.

if __name__ == "__main__":
    unittest.main()
