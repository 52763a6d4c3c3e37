"""The website beside a pool of real processes: what it says is what the commands say."""
import json
import os
import re
import signal
import time
import unittest
import urllib.request

from tests.support.processes import RUN_S, free_port
from tests.support.test_cases import HubPoolTest, PagesTest
from tests.support.waiting import eventually

TASKS = "tinyMMLU,tinyHellaswag"


class Website(HubPoolTest, PagesTest):
    def follow(self, topics):
        """A stream of events, of which one line after the other is read."""
        stream = urllib.request.urlopen(f"http://{self.address_of_pages}/api/v1/events?topics={topics}", timeout=60)
        self.addCleanup(stream.close)
        return stream

    def test_a_job_from_its_beginning_to_the_board(self):
        self.start_hub_pool()
        self.open_website()
        machines = {machine["machine"]: machine for machine in self.tell("/machines")["items"]}
        status = json.loads(self.muster("status", "--json").stdout)
        self.assertEqual({machine["machine"] for machine in status["machines"]}, set(machines))
        self.assertTrue(all(machine["cores"] > 0 and machine["memory_bytes"] > 0 for machine in machines.values()))
        stream = self.follow("pool,board")
        run = self.begin_run("--llm_name", "lab/tiny", "--tasks", TASKS, "--limit", "12", "--json")
        # A short job can leave the machines' states unchanged between two polls. A new machine always causes an event.
        self.start("worker", "--threads", "1", "--role", "compute", env=self.env)
        told, name = {}, ""
        expected = {"job", "machine", "pool", "result", "settled"}
        deadline = time.monotonic() + RUN_S
        for line in stream:
            self.assertLess(time.monotonic(), deadline, f"missing events: {expected - told.keys()}")
            if match := re.match(rb"(event|data): (.*)", line):
                if match[1] == b"event":
                    name = match[2].decode()
                else:
                    told[name] = json.loads(match[2])
                if expected <= told.keys():
                    break
        self.assertLessEqual(expected, told.keys())
        code, printed, complaints = run.end(RUN_S)
        self.assertEqual(code, 0, complaints)
        done = [json.loads(line) for line in printed.splitlines()][-1]
        self.assert_says_the_same(done)
        for settled in (told["settled"], self.tell("/pool")["settled"]):
            self.assert_as_on_its_page(settled)

    def assert_as_on_its_page(self, settled):
        item = self.tell(f"/jobs/{settled['job']}/runs/{settled['run']}/items/{settled['task']}/{settled['number']}")
        self.assertEqual([settled[name] for name in ("model", "items", "votes", "at_ms")],
                         [item[name] for name in ("model", "items", "vote_count", "settled_at_ms")])
        self.assertGreaterEqual(settled["votes"]["agree"], 2)
        text = item["prompt"].replace("\n", " ")
        self.assertRegex(text, ".+".join(map(re.escape, settled["question"].split(" … "))))
        for index, (said, choice) in enumerate(zip(settled["choices"], item["choices"], strict=True)):
            self.assertIn(said["text"], text + choice["text"])
            self.assertEqual((said["label"], said["loglikelihood"]), (choice["label"], choice["loglikelihood"]))
            self.assertEqual((settled["chosen"] == index, settled["gold"] == index), (choice["chosen"], choice["gold"]))

    def assert_says_the_same(self, done):
        """To the last digit."""
        identity = done["results"]["muster"]
        job = self.tell(f"/jobs/{identity['job']}")
        self.assertEqual((job["state"], job["settled"], job["total"]), ("done", 24, 24))
        self.assertIn("--llm_name lab/tiny", job["command"])
        results = json.loads(self.ask(f"/api/v1/jobs/{identity['job']}/runs/{identity['run']}")[1])
        said = {(task["task"], score["metric"]): (score["value"], score["stderr"])
                for task in results["task_details"] for score in task["scores"]}
        for task, values in done["results"]["results"].items():
            for (name, metric), (value, error) in said.items():
                if name == task:
                    self.assertEqual((value, error), (values[f"{metric},none"], values[f"{metric}_stderr,none"]))
        self.assertEqual({task for task, _ in said}, set(TASKS.split(",")))
        self.assertEqual(self.tell("/leaderboard")["items"], [], "a part of a benchmark is not on the board")
        self.assertEqual(len(self.tell("/leaderboard?show=all")["items"]), 1)

    def test_it_goes_on_without_the_server_and_tells_of_it(self):
        self.start_pool([["--role", "storage"]], coordinator=False)
        website = self.open_website()
        self.server.kill()
        website.wait_for("no muster server answers")
        before = self.tell("/pool")["at_ms"]
        self.assertEqual(self.ask("/api/v1/jobs")[0], 200)
        self.server = self.start("server", state=self.server.state)
        self.server.wait_for("serving on")
        website.wait_for("the connection to the pool is restored")
        self.assertGreater(self.tell("/pool")["at_ms"], before)
        self.assertEqual(website.stop(signal.SIGTERM), 0)

    def test_it_begins_before_a_server_that_will_have_another_token(self):
        self.start_pool([], coordinator=False)
        token = os.path.join(self.server.state, "operator.token")
        self.server.stop()
        self.address_of_pages = f"127.0.0.1:{free_port()}"
        website = self.start("website", "--listen", self.address_of_pages, "--token_file", token,
                             "--database", os.path.join(self.server.state, "server.db"))
        website.wait_for("no muster server answers")
        self.start("server", state=self.server.state).wait_for("serving on")
        eventually(lambda: self.ask("/api/v1/pool")[0] == 200, "nothing is known of the pool")

    def test_it_says_why_it_cannot_begin(self):
        self.start_pool([], coordinator=False)
        self.open_website()
        twin = self.start("website", "--listen", self.address_of_pages)
        self.assertEqual(twin.wait(), 69)
        twin.wait_for("--listen", seconds=1)
        self.assertEqual(self.muster("website", "--listen", "nowhere:99999").returncode, 2)


if __name__ == "__main__":
    unittest.main()
