"""A storage node is replaced over a slow link."""

import contextlib
import json
import sqlite3
import unittest
from pathlib import Path

from tests.support.processes import Process
from tests.support.programs import NEOX
from tests.support.relay import Relay
from tests.support.sleeping import SleepingPool
from tests.support.waiting import eventually


def digests_of(store: Process) -> set[bytes]:
    path = Path(vars(store)["state"], "records.db")
    with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True, timeout=10)) as database:
        return {digest for (digest,) in database.execute("SELECT digest FROM record")}


class FarStorage(unittest.TestCase):
    def setUp(self) -> None:
        self.pool = SleepingPool()
        self.addCleanup(self.pool.close)
        self.pool.serve()
        self.token = self.pool.token("lab", "--uses", "10")

    def add_store(self, relay: Relay | None = None) -> Process:
        port = relay.port if relay else None
        env = {"MUSTER_TOKEN": self.token}
        store: Process = self.pool.start("worker", "--role", "storage", port=port, env=env, detailed=False)
        return store

    def generate(self, texts: int) -> None:
        """Leaves some tens of kilobytes of records for each text."""
        self.pool.add(0, self.token, "--role", "compute")
        path = Path(self.pool.path("prompts.jsonl"))
        path.write_text("".join(json.dumps({"question": f"Story {n}?", "answer": "7"}) + "\n" for n in range(texts)))
        flags = ["--tasks", str(path), "--gen_kwargs", "max_gen_toks=4096", "--redundancy", "1"]
        code, _, complaints = self.pool.begin_run("--llm_name", NEOX, *flags).end()
        self.assertEqual(code, 0, complaints)

    def await_notice(self, words: str) -> None:
        eventually(lambda: words in self.pool.muster("status").stdout, f"the status does not say '{words}'")

    def test_the_status_shows_the_copy_and_a_loss_until_the_source_is_back(self) -> None:
        relay = self.pool.relay()
        source = self.add_store(relay)
        self.pool.server.wait_for("copies 1 of 2")
        self.generate(10)
        relay.make_far(20e3)
        joiner = self.add_store()
        self.await_notice("is copying records: 0 of 1 runs")

        source.kill()
        self.pool.run_job(1, "--redundancy", "1")
        self.await_notice("records were lost")
        self.assertIn("1 finished run", self.pool.ask("status")["storage_notices"][-1])
        self.assertFalse(digests_of(source) <= digests_of(joiner))

        self.pool.start("worker", "--role", "storage", state=vars(source)["state"])
        eventually(lambda: digests_of(source) <= digests_of(joiner), "the records do not return")
        eventually(lambda: self.pool.ask("status")["storage_notices"] == [], "the loss is still reported")


if __name__ == "__main__":
    unittest.main()
