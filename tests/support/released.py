"""Compares what a pool of the last release showed with what the current programs show of the same data."""

import hashlib
import json
import urllib.request

from .processes import free_port
from .test_cases import PostgresTest
from .waiting import eventually

USER, PASSWORD = "researcher1", "a password for this test"
MODEL = "EleutherAI/pythia-14m"
# Fields whose wording may change between releases, or that depend on the time of the request.
UNSTABLE = {"now_ms", "seen_ms", "command", "note", "reason", "text", "about", "description"}


def stable(value):
    if isinstance(value, dict):
        return {key: stable(inner) for key, inner in value.items() if key not in UNSTABLE}
    return [stable(inner) for inner in value] if isinstance(value, list) else value


def hashed(value):
    """Replaces each text by its hash, so that no benchmark text ends up in the repository."""
    if isinstance(value, dict):
        return {key: hashed(inner) for key, inner in value.items()}
    if isinstance(value, list):
        return [hashed(inner) for inner in value]
    return hashlib.sha256(value.encode()).hexdigest()[:16] if isinstance(value, str) else value


class ReleasedTest(PostgresTest):
    def assert_kept(self, old, new, where=""):
        """Every key of `old` is in `new` with the same type and value. `new` may have more keys."""
        self.assertIs(type(new), type(old), where)
        if isinstance(old, dict):
            for key, value in old.items():
                self.assertIn(key, new, where)
                self.assert_kept(value, new[key], f"{where}/{key}")
        elif isinstance(old, list):
            self.assertEqual(len(new), len(old), where)
            for index, value in enumerate(old):
                self.assert_kept(value, new[index], f"{where}/{index}")
        else:
            self.assertEqual(new, old, where)

    def command_lines(self, *arguments, **more):
        done = self.muster(*arguments, **more)
        self.assertEqual(done.returncode, 0, done.stderr)
        return [json.loads(line) for line in done.stdout.splitlines()]

    def api(self, path, body=None):
        headers = {"Content-Type": "application/json", "Sec-Fetch-Site": "same-origin"}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"http://{self.website}/api/v1{path}", data, headers)
        with self.browser.open(request, timeout=30) as reply:
            return json.load(reply)

    def open_pool(self, state, database):
        """Starts a server and its website."""
        self.server = self.start("server", "--database", database, "--pool_key", self.key, state=state)
        self.server.wait_for("serving on")
        self.browser = urllib.request.build_opener(urllib.request.HTTPCookieProcessor())  # It stays signed in.
        self.website = f"127.0.0.1:{free_port()}"
        self.start("website", "--listen", self.website, "--database", database).wait_for("at http://" + self.website)
        eventually(self.website_is_ready, "the website does not know the pool")

    def website_is_ready(self):
        try:
            return bool(self.api("/pool"))
        except OSError:
            return False

    def snapshot(self, job, database):
        """What the commands and the API show of a finished job, the tokens and the account."""
        run = f"/jobs/{job}/runs/1"
        tokens = self.command_lines("token", "ls", "--all", "--json")[0]["tokens"]
        return stable({
            "job": [line for line in self.command_lines("jobs", "--json") if line["job"] == job],
            "tokens": [token for token in tokens if token.get("owner") == USER],
            "users": self.command_lines("user", "list", "--json", "--database", database),
            "sign_in": bool(self.api("/auth/sign-in", {"login": USER, "password": PASSWORD})["csrf"]),
            "marks": self.api(f"{run}/marks?task=tinyMMLU"),
            "items": [hashed(self.api(f"{run}/items/{task}/1")) for task in ("tinyMMLU", "tinyHellaswag")],
            "results": self.api(f"{run}/files/results.json")["results"],
        })
