"""`muster ask` and `muster report`: a researcher's own requests go through a pool."""

import fcntl
import json
import os
import select
import signal
import sqlite3
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from tests.support import evaluation
from tests.support.processes import Run
from tests.support.programs import NEOX
from tests.support.test_cases import PoolTest
from tests.support.waiting import WAIT_S

CHOICES = (" yes", " no, thank you")
REPORT = json.dumps({"metrics": [{"task": "odd", "metric": "acc", "value": 0.5}]})


def make_items(count):
    """Items of two interleaved tasks. One of them has the name of a built-in task."""
    return [
        {
            "task": "odd" if number % 2 else "tinyMMLU",
            "doc_id": number // 2,
            "doc": {"number": number},
            "requests": [
                {"kind": "loglikelihood", "context": f"Is {number} über 3?", "continuation": choice}
                for choice in CHOICES
            ],
        }
        for number in range(count)
    ]


def lines_of(items):
    return "".join(json.dumps(item) + "\n" for item in items)


def events_of(text, kind):
    return [event for event in map(json.loads, text.splitlines()) if event["type"] == kind]


class AskTest(PoolTest):
    def serve(self):
        self.server = self.start("server", "--storage_nodes", "1", state=self.path("server"))
        self.server.wait_for("serving on")

    def coordinate(self):
        self.coordinator = self.start("coordinator", state=self.path("coordinator"))
        self.coordinator.wait_for("connected to")

    def start_without_computers(self):
        self.serve()
        self.start("worker", "--role", "storage")
        self.coordinate()

    def add_computer(self, *flags):
        self.start("worker", "--role", "compute", "--engine", "native", "--threads", "1", *flags)

    def ask(self, text, *flags, env=None):
        return self.muster("ask", "--llm_name", NEOX, *flags, typed=text, env=env, seconds=WAIT_S)

    def assert_answers(self, printed, items):
        """They are what the engine says by itself."""
        pairs = [(request["context"], request["continuation"]) for item in items for request in item["requests"]]
        expected = iter(evaluation.score(NEOX, pairs))
        answers = sorted(events_of(printed, "answer"), key=lambda answer: answer["index"])
        for index, (answer, item) in enumerate(zip(answers, items, strict=True)):
            self.assertEqual((answer["index"], answer["task"], answer["doc_id"]), (index, item["task"], item["doc_id"]))
            self.assertEqual(len(answer["responses"]), len(CHOICES))
            for response in answer["responses"]:
                alone = next(expected)
                self.assertAlmostEqual(response["loglikelihood"], alone["loglikelihood"], delta=1e-4)
                self.assertEqual((response["is_greedy"], response["tokens"]), (alone["is_greedy"], alone["tokens"]))


class Asking(AskTest):
    def researcher(self, name):
        token = json.loads(
            self.muster("token", "create", "--role", "researcher", "--owner", name, "--uses", "100", "--json").stdout
        )
        return {"MUSTER_TOKEN": token["word"]}

    def begin_ask(self, path, env):
        run = Run([self.program, "ask", "--llm_name", NEOX, "--json", path], env={**self.address(), **env})
        self.runs.append(run)
        return run

    def test_a_job_survives_its_client_its_coordinator_and_its_server(self):
        self.start_without_computers()
        ada, eve = self.researcher("ada"), self.researcher("eve")
        items, path = make_items(6), self.path("items.jsonl")
        with open(path, "w") as file:
            file.write(lines_of(items))

        first = self.begin_ask(path, ada)
        first.wait_for("job .* accepted")
        self.assertEqual(first.stop(signal.SIGINT), 130)
        job = json.loads(first.printed[0])["job"]
        self.assert_fails(self.muster("report", job, typed=REPORT, env=ada), 78, "only a finished job")

        second = self.begin_ask(path, ada)
        second.wait_for("already running")
        self.coordinator.wait_for("6 items of 2 tasks")
        self.coordinator.kill()
        self.server.kill()
        self.serve()
        self.coordinate()
        self.add_computer("--owner", "one")
        self.add_computer("--owner", "two")
        code, printed, complaints = second.end(WAIT_S)
        self.assertEqual(code, 0, complaints)
        self.assertEqual(events_of(printed, "accepted"), [{"type": "accepted", "job": job, "run": 1, "attached": True}])
        self.assert_answers(printed, items)
        self.assertEqual({(answer["votes"], answer["reused"]) for answer in events_of(printed, "answer")}, {(2, False)})
        done = json.loads(printed.splitlines()[-1])
        self.assertEqual((done["state"], done["job"]), ("done", job))
        self.assertEqual(
            [(task["task"], task["items"], task["votes"]) for task in done["tasks"]],
            [("tinyMMLU", 3, 2), ("odd", 3, 2)],
        )

        # Without --json there are only the answers, and standard input gives the same job as the file.
        again = self.ask(lines_of(items), env=ada)
        self.assertIn(f"job {job} has already finished", again.stderr)
        self.assertEqual([json.loads(line) for line in again.stdout.splitlines()], events_of(printed, "answer"))

        self.assertNotEqual(events_of(self.ask(lines_of(items), "--json", env=eve).stdout, "accepted")[0]["job"], job)
        self.assert_fails(self.muster("report", job, typed=REPORT, env=eve), 77, "another user's")
        self.assert_fails(self.muster("report", job, typed="{}", env=ada), 78, "standard input", "metrics must be")
        self.assertEqual(self.muster("report", job[:8], typed=REPORT, env=ada).returncode, 0)
        with closing(sqlite3.connect(self.path("server", "server.db"))) as database:
            self.assertEqual(
                database.execute("SELECT job, reporter, report FROM reports").fetchall(), [(job, "ada", REPORT)]
            )
            self.assertEqual(
                database.execute("SELECT COUNT(*) FROM results").fetchone(), (0,), "reported metrics are no results"
            )

    def test_bad_input_is_refused_before_the_server_is_contacted(self):
        good = lines_of(make_items(2))
        empty = make_items(1)[0]
        empty["requests"][1]["continuation"] = ""
        self.assert_fails(
            self.ask(good + "\n" + lines_of([empty])), 78, "standard input: line 4: a continuation is empty"
        )
        self.assert_fails(self.ask(good + '{"task":'), 78, "line 3: JSON")
        self.assert_fails(self.ask(""), 78, "no items")
        self.assert_fails(self.ask("", self.path("absent.jsonl")), 78, "absent.jsonl")
        self.assert_fails(self.ask("", "/dev/zero"), 78, "line 1: the line is longer than")


class WithoutTls(AskTest):
    insecure = True

    def test_the_server_may_restart_while_the_answers_are_read(self):
        self.start_without_computers()
        self.add_computer()
        items, path = make_items(60), self.path("items.jsonl")
        for item in items[:8]:
            item["doc"] = "x" * 200_000  # So that a task spans several pages.
        items[8]["doc"] = "y" * 5_000_000  # It needs a page of several parts, and a temporary file.
        with open(path, "w") as file:
            file.write(lines_of(items))

        # The first task's answers overflow this pipe, so the command cannot fetch those of the second yet.
        reading, writing = os.pipe()
        fcntl.fcntl(writing, fcntl.F_SETPIPE_SZ, 4096)
        run = Run(
            [self.program, "ask", "--insecure", "--llm_name", NEOX, "--redundancy", "1", path],
            env=self.address(),
            in_child=lambda: os.dup2(writing, 1),
        )
        self.runs.append(run)
        os.close(writing)
        with open(reading) as answers, ThreadPoolExecutor(1) as reader:
            self.assertTrue(select.select([answers], [], [], WAIT_S)[0])
            self.server.kill()
            printed = reader.submit(answers.read)
            try:
                run.wait_for("the server is unavailable or busy; retrying")
                self.serve()
                self.assertEqual(run.end(WAIT_S)[0], 0, run.lines)
            finally:
                run.kill()
        self.assert_answers(printed.result(), items)


if __name__ == "__main__":
    unittest.main()
