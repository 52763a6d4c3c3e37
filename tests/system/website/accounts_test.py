"""Accounts beside a pool of real processes, on both kinds of database: from registering to being deleted, and what
nobody can do to another."""
# ctest: RESOURCE_LOCK interfaces
# ctest: LABELS long needs.postgres needs.browser
import email
import http.client
import json
import os
import sqlite3
import subprocess
import threading
import time
import unittest

from tests.support.mail_server import MailServer
from tests.support.processes import free_port
from tests.support.programs import ROOT
from tests.support.system_programs import NODE, require_browser
from tests.support.test_cases import PoolTest, PostgresTest
from tests.support.waiting import eventually

PASSWORD, ANOTHER = "correct Horse 7 staple", "another Horse 8 staple"
ARABIC = "\u0639\u0627\u0626\u0634\u0629"


class Browser:
    """Somebody's, with its cookie and what its page knows. `came_from`: as the proxy in front says."""

    def __init__(self, port, came_from="192.0.2.7", secure=False):
        self.port, self.came_from, self.cookie, self.csrf, self.secure = port, came_from, None, None, secure

    def ask(self, method, path, body=None, raw=None, **fields):
        """Status, fields of the answer, and what it says."""
        sent = {"Sec-Fetch-Site": "same-origin", "X-Forwarded-For": self.came_from, "Content-Type": "application/json",
                "X-Forwarded-Proto": "https" if self.secure else "http"}
        if self.cookie:
            sent["Cookie"] = self.cookie
        if self.csrf:
            sent["X-Muster-CSRF"] = self.csrf
        sent.update({name.replace("_", "-"): value for name, value in fields.items()})
        line = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        text = raw if raw is not None else None if body is None else json.dumps(body)
        line.request(method, "/api/v1" + path, body=text, headers={k: v for k, v in sent.items() if v is not None})
        reply = line.getresponse()
        said = reply.read().decode()
        line.close()
        if cookie := reply.getheader("Set-Cookie"):
            self.cookie = cookie.split(";")[0]
        return reply.status, dict(reply.getheaders()), json.loads(said) if said else None

    def status(self, *arguments, **more):
        return self.ask(*arguments, **more)[0]

    def sign_in(self, login, password=PASSWORD):
        status, _, said = self.ask("POST", "/auth/sign-in", {"login": login, "password": password})
        if status == 200:
            self.csrf = said["csrf"]
        return status


class Accounts:
    """What each kind of database has to do; `database()` is its address, `sql()` the lines of an answer."""

    def open_website(self, *flags):
        self.port_of_pages = free_port()
        self.website = self.start("website", "--listen", f"127.0.0.1:{self.port_of_pages}", "--database", self.database(),
                                  "--trusted_proxy", "127.0.0.1", "--address", "pool.example:30000", *flags)
        self.website.wait_for("the website is at http://")
        eventually(lambda: self.browser().status("GET", "/pool") in (200, 401), "nothing is known of the pool")

    def browser(self, *arguments, **more):
        return Browser(self.port_of_pages, *arguments, **more)

    def create(self, name, role="researcher", password=PASSWORD, *more):
        return subprocess.run([self.program, "user", "create", name, "--email", f"{name}@example.org", "--role", role,
                               "--database", self.database(), "--password_stdin", *more], input=password + "\n",
                              capture_output=True, text=True, timeout=60)

    def signed_in(self, name, role="researcher", **more):
        self.assertEqual(self.create(name, role).returncode, 0)
        browser = self.browser(**more)
        self.assertEqual(browser.sign_in(name), 200)
        return browser

    def word_for(self, kind, address):
        """Of the link in the mail that waits in the outbox."""
        rows = self.sql(f"SELECT data FROM outbox WHERE kind = '{kind}' AND audience = 'address:{address}' AND state = 'due' "
                        "ORDER BY created_ms DESC")
        return json.loads(rows[0])["link"].split("token=")[1]

    def test_from_registering_to_signing_out(self):
        ada = self.browser()
        asked = {"name": "Ada", "email": "ada@example.org", "password": PASSWORD}
        self.assertEqual(ada.ask("GET", "/auth/names/Ada")[2]["free"], True)
        self.assertEqual(ada.status("POST", "/auth/register", asked), 202)
        self.assertEqual(ada.ask("GET", "/auth/names/ADA")[2]["free"], False)
        self.assertEqual(ada.sign_in("Ada"), 403, "her address is not confirmed")
        word = self.word_for("verify", "ada@example.org")
        self.assertEqual(self.sql(f"SELECT COUNT(*) FROM email_tokens WHERE token_hash = '{word}'")[0], "0")
        self.assertEqual(ada.status("GET", "/auth/verify?token=" + word), 405, "a scanner that opens links changes nothing")
        self.assertEqual(ada.status("POST", "/auth/verify", {"token": word, "password": ANOTHER}), 403, "the link alone is not enough")
        self.assertEqual(ada.status("POST", "/auth/verify", {"token": word, "password": PASSWORD}), 200)
        self.assertEqual(ada.status("GET", "/me"), 200, "she is signed in")
        self.assertEqual(ada.status("POST", "/auth/verify", {"token": word, "password": PASSWORD}), 410)
        self.assertEqual(ada.sign_in("ada@EXAMPLE.org"), 200)
        status, fields, said = ada.ask("GET", "/me")
        self.assertEqual((status, said["name"], said["role"]), (200, "Ada", "researcher"))
        self.assertEqual(fields["Cache-Control"], "private, no-store")
        word = ada.cookie.split("=")[1]
        self.assertEqual(self.sql(f"SELECT COUNT(*) FROM sessions WHERE token_hash = '{word}'")[0], "0")
        kept = ada.cookie
        self.assertEqual(ada.status("POST", "/auth/sign-out"), 204)
        ada.cookie = kept
        self.assertEqual(ada.status("GET", "/me"), 401)
        self.assertEqual(self.sql("SELECT password FROM users")[0][:10], "$argon2id$")

    def test_a_new_password_and_a_reset_end_sessions(self):
        here, there = self.signed_in("Ada"), self.browser("192.0.2.8")
        self.assertEqual(there.sign_in("Ada"), 200)
        rows = here.ask("GET", "/me/sessions")[2]["items"]
        self.assertEqual({row["address"] for row in rows}, {"192.0.2.7", "192.0.2.8"})
        self.assertEqual([row["current"] for row in rows].count(True), 1)
        self.assertEqual(here.status("POST", "/me/password", {"old": PASSWORD, "new": ANOTHER}), 204)
        self.assertEqual((here.status("GET", "/me"), there.status("GET", "/me")), (200, 401))
        self.assertEqual(there.sign_in("Ada"), 401)
        self.assertEqual(there.status("POST", "/auth/forgot", {"email": "Ada@example.org"}), 202)
        asked = {"token": self.word_for("reset", "Ada@example.org"), "password": PASSWORD + "!"}
        self.assertEqual(there.status("POST", "/auth/reset", asked), 204)
        self.assertEqual(there.status("POST", "/auth/reset", asked), 410)
        self.assertEqual(here.status("GET", "/me"), 401)
        self.assertEqual(there.sign_in("Ada", PASSWORD + "!"), 200)

    def test_the_pools_tokens_are_made_and_revoked(self):
        ada = self.signed_in("Ada")
        status, fields, made = ada.ask("POST", "/me/tokens", {"name": "laptop", "days": 30})
        self.assertEqual(status, 201, made)
        self.assertTrue(made["secret"].startswith(made["prefix"]), made)
        program = {"Authorization": "Bearer " + made["secret"], "Content_Type": None, "Sec_Fetch_Site": None}
        stranger = self.browser()
        self.assertIsNone(made["used_at_ms"])
        self.assertEqual(stranger.ask("GET", "/me", **program)[2]["name"], "Ada")
        self.assertIsNotNone(ada.ask("GET", "/me/tokens")[2]["items"][0]["used_at_ms"])
        self.assertEqual(stranger.status("GET", "/me/sessions", **program), 401, "that is for browsers")
        program["Content_Type"] = "application/json"
        status, _, join = stranger.ask("POST", "/me/join-tokens", {"uses": 1, "hours": 1}, **program)
        self.assertEqual(status, 201, join)
        self.assertIn("--ip pool.example --port 30000", {c["kind"]: c["command"] for c in join["commands"]}["program"])
        rows = json.loads(self.muster("token", "ls", "--json").stdout)["tokens"]
        self.assertEqual({(row["role"], row["owner"], row["created_by"]) for row in rows},
                         {("researcher", "Ada", "Ada"), ("worker", "Ada", "Ada")})
        # By it `muster login` lets her in, and a worker that joins by the other is hers.
        done = self.muster("login", "--ip", "127.0.0.1", "--port", str(self.port), env={"MUSTER_TOKEN": made["secret"]})
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("Ada, researcher", done.stdout)
        worker = self.start("worker", "--threads", "1", env={"MUSTER_TOKEN": join["secret"]})
        self.server.wait_for("worker .* joined")
        eventually(lambda: ada.ask("GET", f"/me/join-tokens/{join['id']}")[2]["state"] == "used", "its use is not seen")
        machines = ada.ask("GET", f"/me/join-tokens/{join['id']}")[2]["machines"]
        self.assertEqual(len(machines), 1)
        eve = self.signed_in("Eve")
        self.assertEqual(eve.status("DELETE", f"/me/tokens/{made['id']}"), 404)
        self.assertEqual(ada.status("DELETE", f"/me/tokens/{made['id']}"), 204)
        eventually(lambda: stranger.status("GET", "/me", **program) == 401, "a revoked token lets in")
        self.assertEqual(ada.status("DELETE", f"/me/join-tokens/{join['id']}"), 204)
        worker.wait()

    def test_a_spent_token_is_as_good_here_as_at_the_pool(self):
        self.signed_in("Ada")
        token = self.muster("token", "create", "--role", "researcher", "--owner", "Ada", "--uses", "1").stdout.strip()
        program = {"Authorization": "Bearer " + token, "Content_Type": None, "Sec_Fetch_Site": None}
        stranger = self.browser()
        self.assertEqual(stranger.status("GET", "/me", **program), 200)
        done = self.muster("status", env={"MUSTER_TOKEN": token})
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(stranger.status("GET", "/me", **program), 401)

    def test_another_site_changes_nothing(self):
        ada = self.signed_in("Ada")
        zone = {"zone": "Europe/Berlin"}
        self.assertEqual(ada.status("PATCH", "/me", zone, X_Muster_CSRF=None), 403)
        self.assertEqual(ada.status("PATCH", "/me", zone, X_Muster_CSRF="x" * 43), 403)
        self.assertEqual(ada.status("PATCH", "/me", zone, Sec_Fetch_Site="cross-site"), 403)
        self.assertEqual(ada.status("PATCH", "/me", zone, Sec_Fetch_Site=None, Origin="https://evil.example"), 403)
        self.assertEqual(ada.status("PATCH", "/me", zone, Content_Type="text/plain"), 415)
        self.assertEqual(ada.status("POST", "/auth/sign-out", X_Muster_CSRF=None), 403)
        self.assertIsNone(ada.ask("GET", "/me")[2]["zone"])
        origin = f"http://127.0.0.1:{self.port_of_pages}"
        self.assertEqual(ada.status("PATCH", "/me", zone, Sec_Fetch_Site=None, Origin=origin), 200)

    def assertLetsThrough(self, burst, address, logins):
        """So many wrong passwords are heard before the first 429, and as many a minute: a slow machine earns more. Returns
        how long nobody is heard."""
        browser, began, heard = self.browser(address), time.monotonic(), 0
        while True:
            asked = {"login": logins[heard % len(logins)], "password": "wrong"}
            status, fields, _ = browser.ask("POST", "/auth/sign-in", asked)
            earned = int((time.monotonic() - began) * burst / 60)
            if status == 429:
                break
            heard += 1
            self.assertEqual(status, 401)
            self.assertLessEqual(heard, burst + earned)
        self.assertGreaterEqual(heard, burst)
        wait_s = int(fields["Retry-After"])
        self.assertIn(wait_s, range(1, 60 // burst + 1))
        return wait_s - 1  # It is rounded up.

    def test_who_tries_too_often_waits(self):
        self.create("Ada")
        wait_s = self.assertLetsThrough(5, "198.51.100.1", ["Ada", "ADA"])  # An account.
        refused = time.monotonic()
        status = self.browser("198.51.100.1").status("POST", "/auth/sign-in", {"login": "Ada", "password": PASSWORD})
        self.assertTrue(status == 429 or time.monotonic() - refused >= wait_s, "the right password is heard, too")
        self.assertLetsThrough(20, "198.51.100.2", [f"n{i}" for i in range(100)])  # An address.

    def test_two_at_once_with_one_name(self):
        answers = []

        def register(i):
            asked = {"name": ("Ada", "ADA", "\uff21\uff44\uff41")[i % 3], "email": f"ada{i}@example.org", "password": PASSWORD}
            status, _, said = self.browser(f"203.0.113.{i}").ask("POST", "/auth/register", asked)
            answers.append((status, said))

        threads = [threading.Thread(target=register, args=(i,)) for i in range(3)]  # As many hashes as are computed, and wait.
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(sorted(status for status, _ in answers), [202, 409, 409])
        for status, said in answers:
            self.assertIn("taken", said["detail"] if status == 409 else "taken")
        self.assertEqual(self.sql("SELECT COUNT(*) FROM users")[0], "1")

    def test_who_is_deleted_or_disabled_is_not_let_in(self):
        ops, ada = self.signed_in("Ops", "operator"), self.signed_in("Ada")
        self.assertEqual(ada.status("GET", "/operator/users"), 403)
        self.assertEqual(ada.status("POST", "/me/tokens", {"name": "ci", "days": None}), 201)
        kept = ada.cookie
        self.assertEqual(ada.status("POST", "/me/delete", {"password": PASSWORD}), 202)
        ada.cookie = kept
        self.assertEqual((ada.status("GET", "/me"), ada.sign_in("Ada")), (401, 401))
        self.assertEqual(json.loads(self.muster("token", "ls", "--json").stdout)["tokens"], [], "her token is revoked")
        self.assertNotIn("ada@example.org", "".join(self.sql("SELECT name || email || email_key || name_key FROM users")).lower())
        bob = self.signed_in("Bob")
        users = {user["name"]: user for user in ops.ask("GET", "/operator/users")[2]["items"]}
        self.assertEqual(set(users), {"Ops", "Bob"})
        self.assertEqual(ops.status("PATCH", f"/operator/users/{users['Bob']['id']}", {"disabled": True}), 200)
        self.assertEqual((bob.status("GET", "/me"), bob.sign_in("Bob")), (401, 403))
        self.assertEqual(ops.status("PATCH", f"/operator/users/{users['Ops']['id']}", {"role": "lender"}), 409)
        acts = [act["action"] for act in ops.ask("GET", "/operator/audit")[2]["items"]]
        self.assertLessEqual({"user.create", "sign-in", "token.create", "delete", "user.change"}, set(acts))

    def test_disabling_suspends_tokens_and_logins_until_enabling(self):
        ops, bob = self.signed_in("Ops", "operator"), self.signed_in("Bob")
        api = {"MUSTER_TOKEN": bob.ask("POST", "/me/tokens", {"name": "ci", "days": None})[2]["secret"]}
        made = ops.ask("POST", "/operator/tokens", {"role": "researcher", "owner": "Bob", "uses": 1, "hours": 1, "name": "laptop"})[2]
        login = {"MUSTER_TOKEN": "", "XDG_CONFIG_HOME": self.path("laptop"), "XDG_STATE_HOME": self.path("laptop")}
        self.assert_fails(self.muster("login", env=login | {"MUSTER_TOKEN": made["secret"]}), 0)
        user = next(one["id"] for one in ops.ask("GET", "/operator/users")[2]["items"] if one["name"] == "Bob")

        def assert_access(is_given):
            for env in (api, login):
                self.assert_fails(self.muster("jobs", env=env), *((0,) if is_given else (77, "account is disabled")))
            self.assertEqual(self.browser().status("GET", "/me/machines", Authorization="Bearer " + api["MUSTER_TOKEN"]) == 200, is_given)
            active = {one["name"]: one.get("suspended", False) for one in ops.ask("GET", "/operator/tokens")[2]["items"]}
            self.assertEqual(active, {"ci": not is_given, "laptop": not is_given}, "a spent token still gives access")

        assert_access(True)
        self.assertEqual(ops.status("PATCH", f"/operator/users/{user}", {"disabled": True}), 200)
        assert_access(False)
        self.assert_fails(self.user_command("enable", "Bob"), 0)
        assert_access(True)
        self.assertIn("laptop", self.out("token", "ls"))

    def test_hostile_words_are_refused_and_change_nothing(self):
        ada = self.signed_in("Ada")
        good = {"name": "Eve", "email": "eve@example.org", "password": PASSWORD}
        bad = [{**good, "name": name} for name in
               ("", " Eve", "Eve ", "a@b", "a\uff20b", "x" * 65, "\u202eevE", "E\nve", "\u0000", 7, None, [], {}, "Local")]
        bad += [{**good, "email": email} for email in ("", "x", "a@b@c", "a@b\r\nBcc: c@d", "x" * 260 + "@h", 1, None)]
        bad += [{**good, "password": password} for password in ("", "short", "password1234", "x" * 2000, 123456789012, None)]
        bad += [{**good, "role": "operator"}, {"name": "Eve"}, {}, [], "x", 1, None]
        for i, body in enumerate(bad):
            status, fields, said = self.browser(f"203.0.113.{i}").ask("POST", "/auth/register", raw=json.dumps(body))
            self.assertIn(status, (400, 422), (body, said))
            self.assertEqual(fields["Content-Type"], "application/problem+json")
        for raw in ("", "{", "\x00", '{"name":"a","name":"b"}', "[" * 60000, '{"login":1e999}', "\ud7ff" * 10):
            self.assertEqual(ada.status("POST", "/auth/sign-in", raw=raw.encode()), 400, raw[:20])
        self.assertEqual(ada.status("POST", "/auth/sign-in", raw="", Content_Length=str(2 << 20)), 413)
        for method, path, body in (("POST", "/me/tokens", {"name": "x", "days": 0}), ("POST", "/me/tokens", {"name": "", "days": 1}),
                                   ("POST", "/me/tokens", {"name": "x", "days": 10**30}), ("POST", "/me/tokens", {"name": "x\x00", "days": 1}),
                                   ("POST", "/me/join-tokens", {"uses": -1, "hours": 1}), ("POST", "/me/join-tokens", {"uses": 1.5, "hours": 1}),
                                   ("PATCH", "/me", {"zone": "../../etc/passwd"}), ("PATCH", "/me", {"zone": 7}), ("PATCH", "/me", {"role": "operator"}),
                                   ("PUT", "/me/notifications", {"items": [{"kind": "x", "how": "off"}]}),
                                   ("PUT", "/me/notifications", {"items": [1] * 21}), ("POST", "/me/password", {"old": PASSWORD, "new": "short"})):
            self.assertIn(ada.status(method, path, body), (400, 422), (path, body))
        for path in ("/me/sessions/x", "/me/sessions/" + "0" * 64, "/me/tokens/%27;DROP", "/me/join-tokens/.."):
            self.assertEqual(ada.status("DELETE", path), 404, path)
        for path in ("/me/sessions?limit=0", "/me/tokens?cursor=x", "/me?x=1", "/auth/names/a?x=1"):
            self.assertEqual(ada.status("GET", path), 400, path)
        status, fields, _ = ada.ask("DELETE", "/me")
        self.assertEqual((status, fields["Allow"]), (405, "GET, HEAD, PATCH"))
        for cookie in ("muster=", "muster=" + "x" * 43, "muster=" + "x" * 5000, "=;=;muster", "muster=\u00e4"):
            stranger = self.browser()
            stranger.cookie = cookie.encode()
            self.assertEqual(stranger.status("GET", "/me"), 401, cookie[:20])
        self.assertEqual(self.sql("SELECT COUNT(*) FROM users")[0], "1")
        self.assertEqual(ada.status("GET", "/me"), 200)

    def user_command(self, *words):
        return self.muster("user", *words, "--database", self.database())

    def accept(self, link, name):
        """The status, and the new user."""
        asked = {"token": link.strip().split("invitation=")[1], "name": name, "password": PASSWORD}
        status, _, said = self.browser().ask("POST", "/auth/accept-invitation", asked)
        return status, said.get("user")

    def test_an_operator_replaces_the_mailer(self):
        ops, ada = self.signed_in("Ops", "operator"), self.browser("192.0.2.8")
        self.assertEqual(ada.ask("GET", "/session")[2]["site"], {"registration": "open", "requires_sign_in": False, "has_mailer": False})
        for name, address in (("Ada", "ada@example.org"), ("Eve", "Ops@example.org")):
            self.assertEqual(ada.status("POST", "/auth/register", {"name": name, "email": address, "password": PASSWORD}), 202)
        self.assertIn("ask an operator to confirm", ada.ask("POST", "/auth/sign-in", {"login": "Ada", "password": PASSWORD})[2]["detail"])
        self.assert_fails(self.user_command("confirm", "Eve"), 78, "belongs to another account")
        self.assert_fails(self.user_command("reset", "Ada"), 78, "confirm the account first")
        self.assertEqual(self.user_command("confirm", "ada").returncode, 0)
        self.assert_fails(self.user_command("confirm", "Ada"), 78, "already confirmed")
        self.assertEqual(ada.sign_in("Ada"), 200)

        self.assertEqual(ada.status("POST", "/me/email", {"email": "new@example.org", "password": PASSWORD}), 202)
        listed = ops.ask("GET", "/operator/users?q=Ada")[2]["items"][0]
        self.assertEqual(listed["email_pending"], "new@example.org")
        for action in ("confirm", "reset-link"):
            self.assertEqual(ada.status("POST", f"/operator/users/{listed['id']}/{action}"), 403)
        self.assertEqual(ops.ask("POST", f"/operator/users/{listed['id']}/confirm")[2]["email"], "new@example.org")

        link = self.user_command("reset", "Ada", "--url", "https://pool.example/").stdout.strip()
        self.assertRegex(link, r"^https://pool.example/reset#token=")
        self.assertEqual(ada.status("POST", "/auth/reset", {"token": link.split("=")[1], "password": ANOTHER}), 204)
        self.assertEqual(ada.sign_in("new@example.org", ANOTHER), 200)

    def test_an_invitation_works_once_until_it_expires(self):
        self.website.stop()
        self.open_website("--registration", "invite", "--require_sign_in")
        ops, stranger = self.signed_in("Ops", "operator"), self.browser()
        self.assertEqual(stranger.status("POST", "/auth/register", {"name": "Eve", "email": "eve@example.org", "password": PASSWORD}), 403)
        for path in ("/pool", "/jobs", "/leaderboard.csv", "/machines", "/models", "/events?topics=pool"):
            self.assertEqual(stranger.status("GET", path), 401, path)
        self.assertEqual(ops.status("GET", "/jobs"), 200)

        self.assert_fails(self.user_command("invite", "ops@example.org"), 78, "already belongs to the account Ops")
        replaced = self.user_command("invite", "ada@example.org")
        self.assertIn("no mailer is running", replaced.stderr)
        status, _, made = ops.ask("POST", "/operator/invitations", {"email": "Ada@example.org", "role": "lender"})
        self.assertEqual((status, made["emailed"]), (201, False))
        self.assertEqual([one["id"] for one in ops.ask("GET", "/operator/invitations")[2]["items"]], [made["id"]])
        self.assertEqual(self.accept(replaced.stdout, "Ada")[0], 410)
        self.muster("token", "create", "--role", "researcher", "--owner", "Grace")
        for taken in ("ops", "Grace"):
            self.assertEqual(self.accept(made["link"], taken)[0], 409, taken)
        status, user = self.accept(made["link"], "Ada")
        self.assertEqual((status, user["email"], user["role"], user["email_verified"]), (200, "Ada@example.org", "lender", True))
        self.assertEqual(self.accept(made["link"], "Bob")[0], 410)

        revoked, expired = (self.user_command("invite", email).stdout for email in ("bob@example.org", "cy@example.org"))
        self.assertEqual(self.user_command("invite", "BOB@example.org", "--revoke").returncode, 0)
        self.sql("UPDATE invitations SET expires_ms = created_ms WHERE email = 'cy@example.org'")
        self.assertEqual((self.accept(revoked, "Bob")[0], self.accept(expired, "Cy")[0]), (410, 410))

        link = self.user_command("invite", "bob@example.org").stdout
        self.website.stop()
        self.open_website("--registration", "closed")
        self.assertEqual(self.accept(link, "Bob")[0], 403)

    def test_the_command_line(self):
        self.assert_fails(self.create("Eve", password="password1234"), 2, "too common")
        self.assert_fails(self.create("a@b"), 2, "without '@'")
        done = self.create(ARABIC, "operator", PASSWORD, "--json")
        self.assertEqual(json.loads(done.stdout)["name"], ARABIC)
        self.assert_fails(self.create(ARABIC), 78, "another user already has the name")
        self.assert_fails(self.muster("user", "disable", ARABIC, "--database", self.database()), 78, "only operator")
        self.create("Ada")
        ada = self.browser()
        self.assertEqual(ada.sign_in("Ada"), 200)
        listed = json.loads(self.muster("user", "list", "--json", "--database", self.database()).stdout)["users"]
        self.assertEqual({user["name"]: user["role"] for user in listed}, {"Ada": "researcher", ARABIC: "operator"})
        self.assertIn("Ada@example.org", self.muster("user", "ls", "--database", self.database()).stdout)
        self.assertEqual(self.muster("user", "disable", "ada", "--database", self.database()).returncode, 0)
        self.assertEqual(ada.status("GET", "/me"), 401)
        self.assert_fails(self.muster("user", "disable", "nobody-here", "--database", self.database()), 78, "nobody-here")
        self.assert_fails(self.muster("user", "list", "--database", self.path("nothing.db")), 69, "no server")


class OnSqlite(Accounts, PoolTest):
    def setUp(self):
        super().setUp()
        self.server = self.start("server")
        self.server.wait_for("serving on")
        self.open_website()

    def test_a_mailer_sends_the_invitation(self):
        smtp = MailServer()
        self.addCleanup(smtp.stop)
        self.start("mailer", "--smtp", f"smtp://127.0.0.1:{smtp.port}", "--from", "muster@pool.example", "--url", "https://pool.example",
                   "--database", self.database())
        eventually(lambda: self.browser().ask("GET", "/session")[2]["site"]["has_mailer"], "the mailer is not seen")
        made = json.loads(self.user_command("invite", "ada@example.org", "--url", "https://pool.example", "--json").stdout)
        self.assertTrue(made["emailed"])
        # Operators may get other emails, such as an alert about the host's disk.
        message, = eventually(lambda: [mail for mail in map(email.message_from_string, list(smtp.mails)) if "ada@example.org" in mail["To"]],
                              "no email is sent")
        self.assertIn(made["link"], message.get_payload()[0].get_payload(decode=True).decode())
        eventually(lambda: "invitation=" not in self.sql("SELECT data FROM outbox WHERE audience = 'address:ada@example.org'")[0],
                   "the link stays in the outbox")

    def test_in_a_browser(self):
        require_browser()
        done = subprocess.run([NODE, os.path.join(ROOT, "site/test/accounts.ts"), f"http://127.0.0.1:{self.port_of_pages}",
                               self.database(), os.path.join(ROOT, "build/site/pictures/accounts")], capture_output=True, text=True,
                              timeout=600)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def database(self):
        return os.path.join(self.server.state, "server.db")

    def sql(self, statement):
        with sqlite3.connect(self.database()) as connection:
            return ["|".join(map(str, row)) for row in connection.execute(statement)]


class OnPostgres(Accounts, PostgresTest):
    def setUp(self):
        super().setUp()
        self.server = self.serve()
        self.open_website()

    def database(self):
        return self.postgres.url()

    def sql(self, statement):
        return self.postgres.sql(statement)


if __name__ == "__main__":
    unittest.main()
