"""A user reads their own runs on the website: with `muster view`, and by the link that a run prints in their pool."""
# ctest: LABELS needs.browser
# ctest: RESOURCE_LOCK interfaces

import http.client
import json
import os
import pty
import re
import sqlite3
import stat
import subprocess
import unittest
from contextlib import closing
from pathlib import Path
from urllib.parse import urlsplit

from tests.support.day_of_runs import day_of_runs
from tests.support.earlier_rules import as_of_earlier_rules
from tests.support.processes import Process, free_port
from tests.support.programs import NEOX, ROOT
from tests.support.relay import Relay
from tests.support.system_programs import NODE, require_browser, require_program
from tests.support.test_cases import PoolTest
from tests.support.waiting import WAIT_S, eventually, until

QUESTION = "The capital of Zubrowka is"
PASSWORD = "correct Horse 7 staple"


def request(url, method="GET", body=None, headers=None):
    """The status, the headers and the text of the response."""
    parts = urlsplit(url)
    with closing(http.client.HTTPConnection(parts.netloc, timeout=WAIT_S)) as connection:
        fields = {"Content-Type": "application/json", "Sec-Fetch-Site": "same-origin", **(headers or {})}
        connection.request(method, f"{parts.path}?{parts.query}", body and json.dumps(body), fields)
        reply = connection.getresponse()
        return reply.status, reply.headers, reply.read().decode()


def listed(site, query="", headers=None):
    status, _, text = request(f"{site}api/v1/jobs?{query}", headers=headers)
    assert status == 200, text
    return json.loads(text)["items"]


class OwnRunsTest(PoolTest):
    def setUp(self):
        super().setUp()
        self.questions = Path(self.path("questions.csv"))
        self.questions.write_text(f"Question,A,B,Answer\n{QUESTION},Lutz,Rome,A\nTwo plus two is,three,four,B\n")

    def walk(self, *arguments):
        require_browser()
        command = [NODE, "test/own_runs.ts", *arguments, QUESTION]
        done = subprocess.run(command, cwd=ROOT / "site", capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)


class View(OwnRunsTest):
    def view(self, *arguments, env=None, launcher=()):
        """The process, and the link that it prints."""
        variables = {**self.environment, "SSH_CONNECTION": "", **(env or {})}
        view = Process([*launcher, self.program, "view", *arguments], env=variables)
        self.daemons.append(view)
        view.wait_until(lambda: view.printed, "no link was printed")
        return view, view.printed[0]

    def run_locally(self, name):
        done = self.muster("run", "--local", "--llm_name", NEOX, "--tasks", self.questions, "--name", name)
        self.assertEqual(done.returncode, 0, done.stderr)

    def assert_guarded(self, link):
        origin, key = re.fullmatch(r"(http://127\.0\.0\.1:\d+)/([\w-]{43})/", link).groups()
        for path in ("/", "/api/v1/jobs", "/icon.svg", "/api/v1/events?topics=pool", f"/{key[:-1]}/api/v1/jobs"):
            status, _, text = request(origin + path)
            self.assertEqual(status, 403, path)
            self.assertNotIn(key, text)
        self.assertEqual(request(link, headers={"Host": "pool.example"})[0], 403)
        self.assertEqual(request(link + "api/v1/auth/register", "POST", {"name": "Eve"})[0], 404)
        status, headers, _ = request(link)
        self.assertEqual((status, headers["Referrer-Policy"], headers["Set-Cookie"]), (200, "no-referrer", None))
        sockets = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()]
        listening = [one[1] for one in sockets if one[3] == "0A"]
        self.assertIn(f"0100007F:{urlsplit(link).port:04X}", listening)

    def test_runs_of_two_editions_of_the_rules_are_compared(self):
        for name, answer in (("old", 7), ("new", 8)):
            rows = self.write("sums.csv", f"question,target,response\nA?,5,It is 5.\nB?,7,It is {answer}.\n")
            self.succeed("score", rows, "--name", name)
            if name == "old":
                as_of_earlier_rules(Path(self.path("state")))
        link = self.view()[1]
        runs = {run["name"]: run["job"] for run in listed(link)}
        said = json.loads(request(f"{link}api/v1/compare?a={runs['old']}.1&b={runs['new']}.1&verdict=leading")[2])
        self.assertEqual(said["difference"]["value"], -0.5)
        self.assertIn("Another edition of the rules scored old", said["notes"][-1])

    def test_two_views_of_runs_that_come_and_go(self):
        port = free_port()
        first, link = self.view("--port", str(port), env={"SSH_CONNECTION": "192.0.2.1 50000 192.0.2.2 2222"})
        first.wait_for("no runs are kept yet.*muster run --local")
        first.wait_for(rf"ssh -N -L {port}:127\.0\.0\.1:{port} -p 2222 \S+$")
        self.assert_guarded(link)
        self.assertEqual(listed(link), [])
        self.assert_fails(self.muster("view", "--port", str(port)), 69, "--port")

        self.run_locally("first")
        (run,) = listed(link)
        self.assertEqual((run["name"], len(run["upload_scores"])), ("first", 1))
        path = f"jobs/{run['job']}/runs/1"
        second, run_link = self.view("first")
        other_link, page = run_link.split("jobs/")
        self.assertIn(run["job"], page)

        tunnel = Relay(port)
        self.relays.append(tunnel)
        tunnelled = link.replace(f"127.0.0.1:{port}", f"localhost:{tunnel.port}")
        self.assertIn(QUESTION, request(f"{tunnelled}api/v1/{path}/items/questions/0")[2])
        self.assertEqual(request(f"{tunnelled}api/v1/{path}", "PATCH", {"name": "=1+1 <b>"})[0], 200)
        self.assertEqual([one["name"] for one in listed(other_link, "q=%3Cb")], ["=1+1 <b>"])
        self.assertEqual(request(f"{other_link}api/v1/{path}", "DELETE")[0], 200)
        self.assertEqual(request(f"{link}api/v1/{path}")[0], 404)
        self.assertEqual((first.stop(), second.stop()), (0, 0))
        self.assertNotIn(link.split("/")[3], "".join(first.lines))

    def test_after_a_day_of_runs(self):
        require_browser()
        env = os.environ | self.environment
        for arguments in day_of_runs(Path(self.folder)):
            command = [self.program, "run", "--local", *arguments]
            done = subprocess.run(command, cwd=self.folder, env=env, capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.succeed("rm", "--local", "shots/v2")
        link, page = self.view("lr3")[1].split("experiments/")
        self.assertEqual(json.loads(request(f"{link}api/v1/experiments/{page}")[2])["name"], "lr3")
        command = [NODE, "test/day_of_runs.ts", link]
        done = subprocess.run(command, cwd=ROOT / "site", capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_the_browser_gets_a_private_file_and_no_key(self):
        opener = Path(self.path("bin", "xdg-open"))
        opener.parent.mkdir()
        opener.write_text('#!/bin/sh\necho "$@" > "$0.new" && mv "$0.new" "$0.arguments"\n')
        opener.chmod(0o755)
        env = {**os.environ, **self.environment, "PATH": f"{opener.parent}:{os.environ['PATH']}"}
        terminal, its_end = pty.openpty()
        env |= {"DISPLAY": ":99", "SSH_CONNECTION": ""}
        with open(terminal) as screen, subprocess.Popen([self.program, "view"], stdout=its_end, env=env) as view:
            try:
                os.close(its_end)
                link = screen.readline().strip()
                arguments = opener.with_suffix(".arguments")
                eventually(arguments.exists, "no browser was started")
                redirect = Path(arguments.read_text().strip())
                self.assertNotIn(link.split("/")[3], str(redirect))
                self.assertIn(f"url={link}", redirect.read_text())
                self.assertEqual(stat.S_IMODE(redirect.stat().st_mode), 0o600)
            finally:
                view.terminate()
        self.assertFalse(redirect.exists())

    def test_read_only_and_then_in_a_browser(self):
        self.run_locally("<b>first")
        store = Path(self.path("state", "muster", "runs"))
        with closing(sqlite3.connect(store / "runs.db")) as database:
            database.execute("SELECT 1 FROM jobs")  # Closing it removes the log, which only a writer can create.
        self.addCleanup(store.chmod, 0o700)
        for path in (store / "runs.db", store):
            path.chmod(0o500)
        obeys_modes = [require_program("setpriv"), "--bounding-set=-dac_override"] if os.geteuid() == 0 else []
        view, link = self.view(launcher=obeys_modes)
        (run,) = listed(link)
        address = f"{link}api/v1/jobs/{run['job']}/runs/1"
        self.assertIn(QUESTION, request(address + "/items/questions/0")[2])
        self.assertEqual(request(address, "DELETE")[0], 403)
        view.stop()

        for path in (store, store / "runs.db"):
            path.chmod(0o700)
        self.walk("view", self.view()[1], "<b>first")


class OwnPool(OwnRunsTest):
    def account(self, site, name, *confirm_flags):
        """Registers on the website, has the account confirmed, and returns its session's headers."""
        login = {"name": name, "email": f"{name}@example.org", "password": PASSWORD}
        self.assertEqual(request(site + "api/v1/auth/register", "POST", login)[0], 202)
        done = self.muster("user", "confirm", name, *confirm_flags)
        self.assertEqual(done.returncode, 0, done.stderr)
        _, headers, text = request(site + "api/v1/auth/sign-in", "POST", {"login": name, "password": PASSWORD})
        return {"Cookie": headers["Set-Cookie"].split(";")[0], "X-Muster-CSRF": json.loads(text)["csrf"]}

    def test_the_printed_link_and_the_operators_account_show_own_texts(self):
        listen = f"127.0.0.1:{free_port()}"
        flags = ("--ip", "127.0.0.1", "--port", str(self.port), "--listen", listen, "--status_port", "0")
        self.daemons.append(Process([self.program, "up", *flags, "--redundancy", "1"], env=self.environment))
        self.daemons[0].wait_for("the pool is up")
        done = self.muster("run", "--llm_name", NEOX, "--tasks", self.questions)
        link, site, job, key = re.search(r"((http://\S+/)jobs/(\w+)/1#key=(\w+))", done.stderr).groups()
        item = f"{site}api/v1/jobs/{job}/runs/1/items/questions/0"

        # Until its first poll of the server succeeds, the website answers 503, which the browser logs as an error.
        self.assertTrue(until(lambda: request(f"{site}api/v1/pool")[0] == 200, every_s=0.5))
        stranger = self.account(site, "Eve")
        for headers in ({}, stranger, {"X-Muster-Link-Keys": "0" * len(key)}):
            status, _, text = request(item, headers=headers)
            self.assertEqual(status, 200 if headers is stranger else 404)
            self.assertEqual((QUESTION in text, key in text), (False, False))
        self.assertEqual(listed(site, "mine=true", stranger), [])
        holder = {"X-Muster-Link-Keys": key}
        self.assertIn(QUESTION, request(item, headers=holder)[2])
        self.assertEqual(request(f"{site}api/v1/jobs/{job}/runs/1", "DELETE", headers=holder)[0], 401)

        owner = self.account(site, "Ada", "--role", "operator")
        self.assertIn(QUESTION, request(item, headers=owner)[2])
        self.assertEqual([one["job"] for one in listed(site, "mine=true", owner)], [job])
        self.walk("link", link, "")

        run = f"{site}api/v1/jobs/{job}/runs/1"
        changed = json.loads(request(run, "PATCH", {"name": "hidden", "private": True}, owner)[2])
        self.assertEqual((changed.get("name"), changed.get("private")), ("hidden", True), changed)
        self.assertEqual(request(item, headers=holder)[0], 404)
        self.assertEqual(request(run, "DELETE", headers=owner)[0], 200)
        self.assertEqual(listed(site, headers=owner), [])


if __name__ == "__main__":
    unittest.main()
