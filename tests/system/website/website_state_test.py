"""The website agrees with the commands about paused and removed machines, and about a deleted user."""

import os
import sqlite3
import unittest
from contextlib import closing

from tests.support.test_cases import HubPoolTest, PagesTest
from tests.support.waiting import eventually
from tests.system.website.accounts_test import PASSWORD, Browser

JOB = {"model": "lab/tiny", "tasks": ["tinyHellaswag"], "limit": 3}


class PoolState(HubPoolTest, PagesTest):
    def setUp(self):
        super().setUp()
        self.server = self.start("server", "--storage_nodes", "1")
        self.server.wait_for("serving on")
        self.database = os.path.join(self.server.state, "server.db")
        self.open_website()

    def signed_in(self, name, role):
        flags = ("--email", f"{name}@example.org", "--role", role, "--database", self.database, "--password_stdin")
        self.assert_fails(self.muster("user", "create", name, *flags, typed=PASSWORD), 0)
        browser = Browser(int(self.address_of_pages.split(":")[1]))
        self.assertEqual(browser.sign_in(name), 200)
        return browser

    def start_machines(self):
        """Returns the ids of the coordinator and of Len's two workers."""
        for _ in range(2):
            self.start("worker", "--owner", "Len", env=self.env)
        self.start("coordinator", env=self.env)
        self.server.wait_for(" joined", 3)
        machines = self.json_lines("status")[0]["machines"]
        return [one["machine"] for one in sorted(machines, key=lambda one: one["role"] != "coordinator")]

    def wait_for_counts(self, **counts):
        eventually(lambda: counts.items() <= self.tell("/pool")["machines"].items(), f"the counts are not {counts}")

    def test_paused_and_removed_machines(self):
        ops, lender = self.signed_in("Ops", "operator"), self.signed_in("Len", "lender")
        coordinator, first, second = self.start_machines()
        self.assert_fails(self.run_tiny(), 0)

        def estimate(*keys):
            said = ops.ask("POST", "/estimates", JOB)[2]
            return [said[key] for key in keys]

        self.wait_for_counts(computing=0, paused=0)
        self.assertEqual(estimate("machines", "idle", "quorum_wait_s"), [2, 2, 0])
        self.succeed("machine", "pause", first)
        self.wait_for_counts(paused=1)
        machines, seconds = estimate("machines", "seconds")
        self.assertEqual(machines, 1)
        self.assertGreater(seconds["low"], 30, "the job waits for a second voter")
        self.succeed("machine", "pause", second)
        self.wait_for_counts(paused=2, idle=0, storing=0)
        self.assertEqual(estimate("machines", "paused", "seconds"), [0, 2, None])

        self.succeed("machine", "pause", coordinator)
        self.wait_for_counts(paused_coordinators=1)
        self.assertEqual(estimate("has_paused_coordinator"), [True])
        self.assertIn("paused", ops.ask("POST", "/jobs", JOB)[2]["detail"])
        health = ops.ask("GET", "/operator/health")[2]
        self.assertIn("paused", [need["kind"] for need in health["needs"]])
        (part,) = (one for one in health["parts"] if one["machine"] == coordinator)
        self.assertEqual((part["ok"], "paused" in part["says"]), (False, True))

        for machine in (first, second):
            self.succeed("machine", "remove", machine)
        self.wait_for_counts(removed=2, paused=0, connected=1)
        own = lender.ask("GET", "/me/machines")[2]
        self.assertEqual(([one["state"] for one in own["items"]], own["totals"]["items"]), (["removed"] * 2, 4))
        with closing(sqlite3.connect(self.database)) as database:
            emails = database.execute("SELECT data FROM outbox WHERE audience LIKE '%Len'").fetchall()
        self.assertEqual(str(emails).count("an operator removed it"), 2)

    def test_a_deleted_name_is_gone_from_the_commands_also_after_a_restart(self):
        ada = self.signed_in("Adalind", "researcher")
        self.start_machines()
        token = {"MUSTER_TOKEN": ada.ask("POST", "/me/tokens", {"name": "ci", "days": None})[2]["secret"]}
        job = self.run_job("--tasks", "tinyHellaswag", "--limit", "2", model="lab/tiny", env=token)[0]["job"]
        made = self.json_lines("token", "create", "--role", "researcher", "--owner", "Bob", "--uses", "100")[0]
        bob = {"MUSTER_TOKEN": made["word"]}

        def seen_by_bob():
            commands = (("jobs",), ("jobs", "--json"), ("why", job), ("results", job, "--json"), ("status", "--json"))
            return "".join(self.out(*words, env=bob) for words in commands).lower()

        self.assertIn("adalind", seen_by_bob())
        self.assertEqual(ada.status("POST", "/me/delete", {"password": PASSWORD}), 202)
        self.assertNotIn("adalind", seen_by_bob())
        self.server.stop()
        self.start("server", state=self.server.state).wait_for("serving on")
        self.assertNotIn("adalind", seen_by_bob())


if __name__ == "__main__":
    unittest.main()
