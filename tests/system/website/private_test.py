"""A private run exists only for its owner and operators, in every route of the API and every command."""

import http.client
import itertools
import json
import os
import re
import shutil
import socket
import sqlite3
import unittest
from contextlib import closing

from tests.support import formula_engine, stand_in_engine
from tests.support.processes import free_port
from tests.support.programs import NEOX, ROOT
from tests.support.test_cases import HubPoolTest
from tests.support.waiting import WAIT_S, eventually

PASSWORD = "correct Horse 7 staple"
SECRET, UNKNOWN_MODEL, UNKNOWN_JOB = "lab/secret", "lab/absent", "0f" * 8
TASK = "tinyMMLU"
REPORT = json.dumps({"metrics": [{"task": TASK, "metric": "acc", "value": 0.5}]})
REQUEST = {"kind": "loglikelihood", "context": "a", "continuation": " b"}
ITEM = json.dumps({"task": "own", "doc_id": 0, "requests": [REQUEST]})


def operations():
    """The method, path and query parameters of every operation of the API, except the event stream."""
    with open(os.path.join(ROOT, "docs/openapi.json")) as file:
        description = json.load(file)
    for path, methods in description["paths"].items():
        for method, operation in methods.items():
            if path not in ("/events", "/tasks/lm-eval"):  # The second finds "secret" in a task's name.
                shared = description["components"]["parameters"]
                listed = [
                    shared.get(one.get("$ref", "").split("/")[-1], one) for one in operation.get("parameters", [])
                ]
                yield method.upper(), path, [one["name"] for one in listed if one["in"] == "query"]


class EventStream:
    def __init__(self, port, topics, headers):
        self.connection, self.text = socket.create_connection(("127.0.0.1", port)), ""
        fields = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        self.connection.sendall(f"GET /api/v1/events?topics={topics} HTTP/1.1\r\nHost: pool\r\n{fields}\r\n".encode())
        self.read_until("event: alive")

    def read_until(self, pattern):
        self.connection.settimeout(WAIT_S)
        while not re.search(pattern, self.text):
            piece = self.connection.recv(1 << 16)
            assert piece, self.text
            self.text += piece.decode()
        return self.text


class PrivateRuns(HubPoolTest):
    reuse = True

    def serve(self, *flags):
        self.server = self.start("server", "--storage_nodes", "1", *flags)
        self.server.wait_for("serving on")
        self.database = os.path.join(self.server.state, "server.db")
        self.hub.others[SECRET] = self.hub.files
        self.engine = stand_in_engine.StandInEngine(self.path("engine"))
        self.engine.say_progress()
        self.start("worker", "--role", "storage")
        for owner in ("one", "two"):
            self.add_worker(owner, stand_in_engine.PROGRAM)
        self.start("coordinator", env=self.env)
        self.server.wait_for(" joined", 4)
        self.ada, self.eve = self.researcher("Ada"), self.researcher("Eve")

    def add_worker(self, owner, engine):
        env = {**self.env, **self.engine.env, "MUSTER_TRANSFORMERS_ENGINE": engine}
        self.start("worker", "--role", "compute", "--engine", "transformers", "--owner", owner, env=env)

    def researcher(self, name):
        made = self.muster("token", "create", "--role", "researcher", "--owner", name, "--uses", "1000", "--json")
        return {"MUSTER_TOKEN": json.loads(made.stdout)["word"]}

    def open_website(self):
        self.website_port, self.requests = free_port(), itertools.count()
        listen = f"127.0.0.1:{self.website_port}"
        self.start("website", "--listen", listen, "--database", self.database, "--trusted_proxy", "127.0.0.1")
        for name, role in (("Ada", "researcher"), ("Eve", "researcher"), ("Ops", "operator")):
            flags = ("--email", f"{name}@example.org", "--role", role, "--database", self.database, "--password_stdin")
            self.assertEqual(self.muster("user", "create", name, *flags, typed=PASSWORD).returncode, 0)
        self.daemons[-1].wait_for("the website is at")
        eventually(lambda: self.api("GET", "/pool", {})[0] == 200, "nothing is known of the pool")

    def api(self, method, path, headers, body=None):
        """The status and the text. Each request comes from another address, to stay within the rate limits."""
        number = next(self.requests)
        fields = {"X-Forwarded-For": f"10.0.{number // 256}.{number % 256}", "Content-Type": "application/json"}
        with closing(http.client.HTTPConnection("127.0.0.1", self.website_port, timeout=WAIT_S)) as connection:
            text = None if method == "GET" else json.dumps(body or {})
            connection.request(method, "/api/v1" + path, text, fields | headers)
            reply = connection.getresponse()
            if reply.status == 503 and "/leaderboard." in path:  # The previous export is still being closed.
                return self.api(method, path, headers, body)
            if reply.status == 200 and headers:
                self.assertRegex(reply.getheader("Cache-Control"), "private|no-store", path)
            return reply.status, re.sub(r'"request":"\w+"', "", reply.read().decode())

    def api_requests(self, job, model):
        """Requests for every operation, with this job and this model wherever one can be named."""
        organisation, name = model.split("/")
        run, public = f"{job}.1", f"{self.public_job}.1"
        names = {"job": job, "run": 1, "task": TASK, "number": 0, "organisation": organisation, "name": name, "id": job}
        names["sha256"] = "0" * 64
        required = {"/marks": f"task={TASK}", "/compare": f"a={public}&b={run}"}
        required["/summary"] = required["/compare"]
        required["/parts"] = f"task={TASK}"
        required["/1/scores"] = f"task={TASK}&group_by=topic"
        queries = {"q": [name, job], "model": [model], "shares": [run, public], "pin": [run], "job": [job]}
        queries |= {"show": ["all"], "machine": self.machines}
        for method, template, parameters in operations():
            for machine in self.machines if "{machine}" in template and method == "GET" else [UNKNOWN_JOB]:
                path = template.format(**names, machine=machine)
                needed = [query for end, query in required.items() if path.endswith(end)]
                extras = [[f"{key}={value}"] for key in parameters for value in queries.get(key, [])]
                for extra in [[], *extras]:
                    body = {"model": model, "tasks": [TASK]} if path == "/estimates" else None
                    yield method, path + ("?" if needed + extra else "") + "&".join(needed + extra), body

    def assert_same_as_unknown(self, hidden, unknown, job, what):
        """`hidden` is a reply about the private job, and `unknown` the reply about one that does not exist."""
        for length in (16, 8):
            hidden = hidden.replace(job[:length], UNKNOWN_JOB[:length])
        self.assertEqual(hidden.replace("secret", "absent"), unknown, what)

    def assert_unmentioned(self, text, job, what):
        self.assertNotIn(job[:8], text, what)
        self.assertNotRegex(text, r"lab(/|%2F)secret", what)

    def assert_hidden_in_api(self, job, from_members=True):
        readers = [{}, self.bearer(self.eve)] if from_members else [{}]
        pairs = zip(self.api_requests(job, SECRET), self.api_requests(UNKNOWN_JOB, UNKNOWN_MODEL), strict=True)
        for (asked, control), headers in itertools.product(list(pairs), readers):
            reply = self.api(asked[0], asked[1], headers, asked[2])
            self.assertLess(reply[0], 500, (asked, reply))
            if asked == control:
                self.assert_unmentioned(reply[1], job, asked)
            elif asked[1] == "/estimates" and headers:  # It also counts idle machines, which may change.
                self.assertEqual([json.loads(reply[1])[key] for key in ("model", "same", "seconds")], [None] * 3)
            else:
                unknown = self.api(control[0], control[1], headers, control[2])
                self.assert_same_as_unknown(f"{reply[0]} {reply[1]}", f"{unknown[0]} {unknown[1]}", job, asked)

    def assert_hidden_in_commands(self, job):
        def outcome(*words):
            done = self.muster(*words, env=self.eve, typed=REPORT, seconds=WAIT_S)
            return f"{done.returncode} {done.stdout} {done.stderr}"

        for words in (("jobs",), ("status",), *(("why", machine) for machine in self.machines)):
            text = outcome(*words, "--json")
            self.assertRegex(text, "^0 ")
            self.assert_unmentioned(text, job, words)
        by_id = ("why {job}", "why {job:.8}", "cancel {job}", "report {job}", "results {job}", "compare {job} {job}")
        for words in (*by_id, "compare {model} {model}"):
            hidden = outcome(*words.format(job=job, model=SECRET).split())
            unknown = outcome(*words.format(job=UNKNOWN_JOB, model=UNKNOWN_MODEL).split())
            self.assert_same_as_unknown(hidden, unknown, job, words)

    @staticmethod
    def bearer(user):
        return {"Authorization": "Bearer " + user["MUSTER_TOKEN"]}

    def follow(self, topics, headers):
        stream = EventStream(self.website_port, topics, headers)
        self.addCleanup(stream.connection.close)
        return stream

    def small_run(self, user, *flags, limit=2):
        """The job's id, and how many of its items were reused."""
        job = self.run_job("--tasks", TASK, "--limit", str(limit), *flags, model="lab/tiny", env=user)[0]["job"]
        return job, json.loads(self.api("GET", f"/jobs/{job}", self.bearer(user))[1])["task_details"][0]["reused"]

    def test_others_find_no_trace_of_it(self):
        self.serve()
        self.open_website()
        self.public_job = self.small_run(self.eve)[0]
        self.add_worker("Eve", formula_engine.PROGRAM)  # The other two outvote it.
        self.server.wait_for(" joined", 5)
        listed = json.loads(self.muster("status", "--json").stdout)["machines"]
        by_owner = {machine["owner"]: machine["machine"] for machine in listed}
        self.machines = [by_owner["one"], by_owner["Eve"]]
        self.engine.scores.close()
        topics = ",".join(["pool", "board", *(f"machine:{machine}" for machine in self.machines)])
        streams = [self.follow(topics, {}), self.follow(topics, self.bearer(self.eve))]

        run = self.begin_run("--llm_name", SECRET, "--tasks", TASK, "--private", "--json", env=self.ada)
        run.wait_until(lambda: run.printed, "the job was not accepted")
        job = json.loads(run.printed[0])["job"]
        streams.append(self.follow(f"pool,job:{job}", self.bearer(self.eve)))
        own_stream = self.follow(f"job:{job}", self.bearer(self.ada))
        eventually(lambda: '"says":"busy"' in self.api("GET", "/machines", {})[1], "no machine is lent")
        self.assertIn(f"lent to {job[:8]}", self.muster("status", env=self.ada).stdout)
        self.assertEqual(json.loads(self.api("GET", "/pool", {})[1])["jobs"]["running"], 0)
        self.assert_hidden_in_api(job)
        self.assert_hidden_in_commands(job)

        why = ("why", by_owner["Eve"])
        eventually(lambda: "has no more work for it" in self.muster(*why).stdout, "Eve's machine has not voted")
        self.engine.scores.open()
        self.assertEqual(run.end(WAIT_S)[0], 0)
        own_stream.read_until('"state":"done"')
        self.assertIn("event: marks", own_stream.text)
        self.server.wait_for("is quarantined")
        self.assertIn(job, self.muster("status", "--json").stdout, "operators see the charges")
        self.assert_hidden_in_api(job)
        self.assert_hidden_in_commands(job)
        self.assertEqual(json.loads(self.api("GET", "/pool", {})[1])["jobs"]["done"], 1)
        with closing(sqlite3.connect(self.database)) as database:
            emails = database.execute("SELECT message_id, data FROM outbox WHERE audience LIKE '%Eve'").fetchall()
        self.assertIn("an item of a private run", str(emails))
        self.assert_unmentioned(str(emails), job, "emails to the lender")

        # A later public result marks the point up to which the streams must be silent about the job.
        later = self.small_run(self.eve, limit=3)[0]
        for stream in streams:
            self.assert_unmentioned(stream.read_until(f"event: result\ndata: .*{later}"), job, "events")

        for user in (self.ada, self.researcher("Ops")):
            for method, path, _ in self.api_requests(job, SECRET):
                if "/1/scores?" in path:  # Others are told that there is no such job.
                    self.assertIn("own file has columns", self.api(method, path, self.bearer(user))[1])
                elif "/images/" in path:
                    self.assertIn("no such image", self.api(method, path, self.bearer(user))[1])
                elif method == "GET" and re.match(rf"/jobs/{job}|/models/lab/secret|/compare", path):
                    self.assertEqual(self.api(method, path, self.bearer(user))[0], 200, path)
            for path in ("/jobs", "/models", f"/machines/{self.machines[0]}"):
                self.assertIn(SECRET, self.api("GET", path, self.bearer(user))[1], path)
        for env in (self.ada, None):
            self.assertRegex(self.muster("jobs", env=env).stdout, rf"{job}.*done \(private\)")
            self.assertEqual(self.muster("why", job[:8], env=env).returncode, 0)

    def test_visitors_find_no_trace_of_a_file_or_a_checkpoint(self):
        self.serve("--website_url", "https://pool.example")
        self.open_website()
        self.public_job = self.small_run(self.eve)[0]
        self.machines = [one["machine"] for one in self.json_lines("status")[0]["machines"] if one["owner"] == "one"]
        stream = self.follow(f"pool,board,machine:{self.machines[0]}", {})
        questions = self.write("roadmap.csv", "Question,A,B,Answer\nThe capital of Zubrowka is,Lutz,Rome,A\n")
        checkpoint = shutil.copytree(NEOX, self.path("lab/secret"))
        links = {}
        for model, *flags in ((SECRET, "--tasks", questions), (checkpoint, "--tasks", TASK, "--limit", "1")):
            done = self.succeed("run", "--llm_name", model, *flags, "--name", "plan-b", env=self.ada)
            job, key = re.search(r"/jobs/(\w{16})\S*#key=(\w+)", done.stdout + done.stderr).groups()
            links[job] = key
        accepted = self.run_job("--tasks", TASK, "--limit", "3", model="lab/tiny", env=self.eve)[0]
        later = accepted["job"]
        self.assertEqual(accepted["page"], f"https://pool.example/jobs/{later}/1", "a public run needs no key")
        events = stream.read_until(f"event: result\ndata: .*{later}")
        self.assertEqual(json.loads(self.api("GET", "/pool", {})[1])["jobs"]["done"], 2)
        for path in ("/jobs", "/models", "/leaderboard?show=all", "/tasks", f"/machines/{self.machines[0]}"):
            self.assertNotRegex(self.api("GET", path, {})[1] + events, "secret|roadmap|plan-b", path)

        for job, key in links.items():
            self.assert_unmentioned(events, job, "events")
            self.assert_hidden_in_api(job, from_members=False)
            self.assertEqual(self.api("GET", f"/jobs/{job}", self.bearer(self.eve))[0], 200)
            self.assertEqual(self.api("GET", f"/jobs/{job}?link_keys={key}", {})[0], 200)
            self.assertEqual(self.public_job in self.api("GET", f"/jobs?shares={job}.1&link_keys={key}", {})[1],
                             job == list(links)[1], "the checkpoint's link finds the public runs of its items")
            self.succeed("publish", "--scores", job, env=self.ada)
            shown = json.loads(self.api("GET", f"/jobs/{job}", {})[1])
            self.assertEqual(shown["name"], "plan-b")
            self.assertIn(job, self.api("GET", "/jobs", {})[1])
            item = self.api("GET", f"/jobs/{job}/runs/1/items/{shown['tasks'][0]}/0", {})
            self.assertEqual(item[0], 200)
            self.assertNotIn("Zubrowka", item[1])
            self.succeed("publish", "--undo", job, env=self.ada)
            self.assertEqual(self.api("GET", f"/jobs/{job}", {})[0], 404)

    def test_ids_and_reuse_do_not_reveal_it(self):
        self.serve()
        self.open_website()
        first = self.small_run(self.ada, "--private")
        self.assertEqual(self.small_run(self.ada, "--private", limit=3)[1], 2, "its owner's private runs reuse it")
        another, public = self.small_run(self.eve, "--private"), self.small_run(self.ada)
        self.assertEqual((another[1], public[1]), (0, 0))
        self.assertEqual(len({first[0], another[0], public[0]}), 3)
        body = {"model": "lab/tiny", "tasks": [TASK], "limit": 2, "private": True}
        status, text = self.api("POST", "/jobs", self.bearer(self.ada), body)
        self.assertEqual((status, json.loads(text)["job"]), (200, first[0]))
        done = self.muster("ask", "--llm_name", "lab/tiny", "--private", "--json", typed=ITEM, env=self.ada)
        self.assertEqual(done.returncode, 0, done.stderr)
        upload = json.loads(done.stdout.splitlines()[0])["job"]
        self.assert_fails(self.muster("report", upload, typed=REPORT, env=self.eve), 78, "no job")

    def test_the_server_can_make_every_run_private(self):
        self.serve("--private_runs")
        job = self.run_job("--tasks", TASK, "--limit", "1", model="lab/tiny", env=self.ada)[0]["job"]
        self.assertIs(json.loads(self.muster("jobs", "--json", env=self.ada).stdout)["private"], True)
        self.assertNotIn(job, self.muster("jobs", env=self.eve).stdout)


if __name__ == "__main__":
    unittest.main()
