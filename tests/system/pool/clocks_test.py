"""Certificates end, and clocks are wrong."""
import json
import shutil
import subprocess
import unittest
import urllib.error
import urllib.request

from tests.faults.models import Model
from tests.support.clocks import DUE_DAYS, LASTS_DAYS, ClocksTest, certificate
from tests.support.fake_hub import FakeHub
from tests.support.processes import free_port
from tests.support.status import health
from tests.support.test_cases import PagesTest
from tests.support.waiting import WAIT_S, eventually

BY_ITSELF_S = 30


class Clocks(ClocksTest, PagesTest):
    def setUp(self):
        super().setUp()
        self.set_up_clock()

    def server_certificate(self):
        """What the server shows to who connects now."""
        shown = subprocess.run(["openssl", "s_client", "-connect", f"127.0.0.1:{self.port}", "-servername", "join.muster"],
                               input="", capture_output=True, text=True)
        return shown.stdout.partition("-----BEGIN CERTIFICATE-----")[2].partition("-----END CERTIFICATE-----")[0]

    def start_store(self, **more):
        store = self.start("worker", "--role", "storage", **more)
        store.wait_for("connected to")
        return store

    def test_what_is_due_is_renewed_and_no_line_is_dropped(self):
        self.start_pool([["--role", "storage"]], coordinator=False)
        own, store = self.server_certificate(), self.workers[0]
        self.assertTrue(own)
        held = certificate(store.state)
        self.set_clock(f"+{DUE_DAYS + 1}d")
        eventually(lambda: self.server_certificate() not in (own, ""), "the server shows its old certificate")
        self.start_store()  # By the server's new one.
        self.assertEqual(self.server.count("lost|is gone|is silent"), 0)
        eventually(lambda: certificate(store.state) != held, "a connected node keeps its old certificate")
        self.assertEqual(store.count("lost|connected to"), 1)

    def token(self, role, *flags):
        return self.muster("token", "create", "--role", role, *flags).stdout.strip()

    def run_with_shared_weights_and_pages(self, worker, name):
        """The worker gets the model only after its directory is gone."""
        Model("gpt_neox").write(self.path(name))
        quiz = self.write("quiz.jsonl", [{"context": f"Is it {name}?", "choices": ["a", "b"], "gold": 0}])
        self.succeed("machine", "pause", "--state_dir", worker.state)
        flags = ("--tasks", quiz, "--share_weights", "--redundancy", "1", "--detach")
        job = self.out("run", self.path(name), *flags).strip()
        shutil.rmtree(self.path(name))
        self.succeed("machine", "resume", "--state_dir", worker.state)
        self.assertEqual(self.muster("results", job, "--wait", seconds=WAIT_S).returncode, 0)

    def submit_on_the_website(self, token):
        body = json.dumps({"model": "lab/tiny", "tasks": ["tinyMMLU"], "limit": 1, "redundancy": 1}).encode()
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        request = urllib.request.Request(f"http://{self.address_of_pages}/api/v1/jobs", body, headers)
        try:
            urllib.request.urlopen(request, timeout=WAIT_S).close()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()
        return 200, ""

    def test_a_pool_runs_for_two_years_without_a_restart(self):
        hub = FakeHub()
        self.addCleanup(hub.stop)
        self.start_pool([], coordinator=False)
        ports = [free_port() for _ in range(3)]
        ready = [("--status_port", str(port)) for port in ports]
        lender = {"MUSTER_TOKEN": self.token("worker", "--ttl", "365d")}
        self.start_store(env=lender)
        worker = self.start("worker", "--role", "compute", *ready[0], env=lender)
        self.start("coordinator", *ready[1], env={"MUSTER_TOKEN": self.token("coordinator"), "HF_ENDPOINT": hub.url})
        self.open_website(*ready[2], env={"MUSTER_TOKEN": self.token("operator", "--uses", "1")})
        user = self.token("researcher", "--owner", "ada", "--ttl", "1000d")
        account = ("ada", "--email", "ada@example.org", "--database", f"{self.server.state}/server.db")
        self.assert_fails(self.muster("user", "create", *account, "--password_stdin", typed="correct Horse 7 staple"), 0)
        self.succeed("login", self.token("researcher"))
        self.server.wait_for(" joined", 3)
        for day in (DUE_DAYS - 1, LASTS_DAYS + 1, 2 * LASTS_DAYS, 355, 550, 731):
            shown = self.server_certificate()
            self.set_clock(f"+{day}d")
            if day > DUE_DAYS:
                eventually(lambda old=shown: self.server_certificate() not in (old, ""), "the server has not renewed")
            self.run_with_shared_weights_and_pages(worker, f"day-{day}")
            # Only the coordinator can know that the Hub has no such model.
            hub.errors = [(404, {"X-Error-Code": "RepoNotFound"})]
            self.assertIn("the Hub has no such model", self.submit_on_the_website(user)[1])
            eventually(lambda: all(health(port, "/readyz")[0] == 200 for port in ports), "a daemon is not ready")
            self.assertEqual(self.server.count("token .* expires in 9 days|token .* expires in 10 days"), day >= 355)
        self.assertEqual(self.server.count("token .* expires"), 1)
        self.assertEqual(sum(daemon.count("the connection to the server is lost") for daemon in self.daemons), 0)

    def test_a_node_that_cannot_renew_is_not_ready(self):
        self.start_pool([], coordinator=False)
        port = free_port()
        self.set_clock("+0d", "own")
        store = self.start("worker", "--role", "storage", "--status_port", str(port), env=self.clock("own"))
        store.wait_for("connected to")
        self.set_clock(f"+{LASTS_DAYS + 1}d", "own")
        store.wait_for("cannot renew this machine's certificate")
        self.assertIn("cannot renew", health(port, "/readyz")[1]["why"][0])
        self.set_clock("+0d", "own")
        eventually(lambda: health(port, "/readyz")[0] == 200, "it stays unready")

    def test_a_website_warns_of_its_certificate_and_is_not_ready_without_one(self):
        self.start_pool([], coordinator=False)
        files, port = ("--tls_cert", self.path("site.crt"), "--tls_key", self.path("site.key")), free_port()
        create = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=pool -days 90 -out site.crt -keyout site.key"
        subprocess.run(create.split(), cwd=self.folder, check=True, capture_output=True)
        database = ("--database", f"{self.server.state}/server.db")
        website = self.start("website", f"--listen=127.0.0.1:{free_port()}", "--status_port", str(port), *files, *database)
        eventually(lambda: health(port, "/readyz")[0] == 200, "it is not ready")
        self.set_clock("+80d")
        website.wait_for("site.crt expires in (9|10) days")
        eventually(lambda: health(port, "/readyz")[0] == 200, "a warning makes it unready")
        self.set_clock("+91d")
        website.wait_for("site.crt has expired")
        self.assertIn("has expired", health(port, "/readyz")[1]["why"][0])
        self.assertEqual(website.count("site.crt"), 2)

    def test_a_machine_that_was_off_for_a_year_is_known_again(self):
        self.start_pool([["--role", "storage"]], coordinator=False)
        store = self.workers[0]
        held, names = certificate(store.state), self.muster("status").stdout
        store.stop()
        self.set_clock(f"+{LASTS_DAYS * 4}d")
        store = self.start_store(state=store.state)
        self.assertNotEqual(certificate(store.state), held)
        self.assertEqual(len(self.muster("machine", "ls", "--json").stdout.splitlines()), 1, names)

    def test_who_is_days_behind_is_told_and_comes_in_when_his_clock_is_set(self):
        self.start_pool([], coordinator=False)
        self.set_clock("-10d", "late")
        late = self.start("worker", "--role", "storage", env=self.clock("late"))
        late.wait_for("check this machine's clock")
        self.set_clock("+0d", "late")
        late.wait_for("connected to", seconds=BY_ITSELF_S)

    def test_a_server_whose_clock_was_ahead_is_believed_when_it_is_set(self):
        self.start_pool([], coordinator=False)
        self.set_clock("-10d", "right")
        store = self.start("worker", "--role", "storage", env=self.clock("right"))
        store.wait_for("check this machine's clock")
        self.set_clock("-10d")
        store.wait_for("connected to", seconds=BY_ITSELF_S)

    def test_who_came_in_while_the_server_was_ahead_is_in_when_its_clock_is_set(self):
        self.set_clock("-10d")
        self.set_clock("-10d", "right")
        right = self.clock("right")
        self.start_pool([], coordinator=False)
        self.set_clock("+0d")
        store = self.start_store(env=right)
        token = self.muster("token", "create", "--role", "researcher").stdout.strip()
        self.assertEqual(self.muster("login", env={**right, "MUSTER_TOKEN": token}).returncode, 0)
        store.stop()
        self.set_clock("-10d")
        self.start_store(state=store.state, env=right)
        status = self.muster("status", env=right)
        self.assertEqual(status.returncode, 0, status.stderr)

    def test_a_website_that_runs_for_longer_than_its_certificate_hears_the_pool(self):
        self.set_clock(f"-{LASTS_DAYS + 1}d")
        self.start_pool([], coordinator=False)
        website = self.open_website()
        self.server.kill()
        website.wait_for("no muster server answers")
        self.set_clock("+0d")
        self.start("server", state=self.server.state).wait_for("serving on")
        website.wait_for("the connection to the pool is restored", seconds=BY_ITSELF_S)

    def test_who_is_an_hour_off_is_told_and_comes_in(self):
        self.start_pool([], coordinator=False)
        self.assertEqual(self.start_store().count("the clock of this machine"), 0)
        token = self.muster("token", "create", "--role", "researcher").stdout.strip()
        for offset, words in (("-1h", "60 minutes behind the server's"), ("+1h", "60 minutes ahead of the server's")):
            self.set_clock(offset, offset)
            self.assertEqual(self.start_store(env=self.clock(offset)).count(words), 1)
            login = self.muster("login", token, env={**self.clock(offset), "XDG_CONFIG_HOME": self.path("config" + offset)})
            self.assertEqual(login.returncode, 0, login.stderr)
            self.assertIn(words, login.stderr)


if __name__ == "__main__":
    unittest.main()
