"""A database that the last release wrote opens whole. `./dev system upgrade` is the full test and renews the data."""
# ctest: LABELS needs.postgres

import gzip
import json
import os
import sqlite3
import unittest

from tests.support import released
from tests.support.programs import ROOT


class ReleasedDatabase(released.ReleasedTest):
    def test_it_is_migrated_and_moves_to_postgresql(self):
        with gzip.open(os.path.join(ROOT, "tests/data/released_pool.json.gz")) as file:
            old = json.load(file)
        database = self.path("pool.db")
        connection = sqlite3.connect(database)
        connection.executescript("\n".join(old["sql"]))
        self.assertEqual(connection.execute("SELECT version FROM schema_version").fetchall(), [(9,)])
        connection.close()

        self.open_pool(self.path("server"), database)
        self.assertEqual(self.server.count("migrated the database from schema 9 to"), 1)
        self.assert_kept(old["shown"], self.snapshot(old["job"], database))

        self.command_lines("backup", self.path("backup"), "--state_dir", self.path("server"), "--json")
        self.forget_daemons()
        self.command_lines("restore", self.path("backup"), "--state_dir", self.path("moved"),
                           "--database", self.postgres.url(), "--pool_key", self.key, "--json")
        self.open_pool(self.path("moved"), self.postgres.url())
        self.assertEqual(self.server.count("migrated the database"), 0)
        self.assert_kept(old["shown"], self.snapshot(old["job"], self.postgres.url()))


if __name__ == "__main__":
    unittest.main()
