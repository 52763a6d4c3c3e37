"""The website's API is held against docs/openapi.json: whatever is asked that the contract allows, or does not, the answer is one that it describes, and
never a fault. On requests that schemathesis makes up, for an operator, who may ask everything; MUSTER_EXAMPLES=N has more of them, and asks as a
stranger, too."""
# ctest: LABELS long needs.schemathesis
import http.client
import json
import os
import subprocess
import unittest

from tests.support.fake_hub import FakeHub
from tests.support.programs import ROOT
from tests.support.test_cases import PagesTest

PROGRAM = os.path.join(ROOT, "build/deps/tools/bin/schemathesis")
DESCRIPTION = os.path.join(ROOT, "docs/openapi.json")
PASSWORD = "correct Horse 7 staple"
CHECKS = "not_a_server_error,status_code_conformance,content_type_conformance,response_headers_conformance,response_schema_conformance"
# A stream has no end; the others end what the test signs in with.
LEFT_OUT = ("/events", "/auth/sign-out", "/me/delete", "/me/password", "/me/sessions", "/me/sessions/{id}", "/operator/users/{id}")


class Contract(PagesTest):
    def setUp(self):
        self.hub = FakeHub()
        self.addCleanup(self.hub.stop)
        super().setUp()
        self.start_pool([["--role", "storage"], ["--role", "compute"]],
                        env={"HF_ENDPOINT": self.hub.url, "HF_HOME": self.path("hf"), "HF_TOKEN": ""})
        self.open_website()

    def sign_in(self, role):
        """The fields that a page of his sends."""
        name = "Ada"
        done = self.muster("user", "create", name, "--email", f"{role}@example.org", "--role", role, "--password_stdin", "--database",
                           os.path.join(self.server.state, "server.db"), typed=PASSWORD + "\n")
        self.assertEqual(done.returncode, 0, done.stderr)
        reply, said = self.post("/auth/sign-in", {"login": name, "password": PASSWORD})
        return [f"Cookie: {reply.getheader('Set-Cookie').split(';')[0]}", f"X-Muster-CSRF: {said['csrf']}", "Sec-Fetch-Site: same-origin"]

    def post(self, path, body, fields=()):
        """The answer to a page, and what it says."""
        line = http.client.HTTPConnection(self.address_of_pages, timeout=90)
        page = {"Content-Type": "application/json", "Sec-Fetch-Site": "same-origin", **dict(field.split(": ", 1) for field in fields)}
        line.request("POST", "/api/v1" + path, json.dumps(body), page)
        reply = line.getresponse()
        said = json.loads(reply.read())
        line.close()
        return reply, said

    def hold(self, fields):
        words = [PROGRAM, "run", DESCRIPTION, "--url", f"http://{self.address_of_pages}/api/v1", "--checks", CHECKS,
                 "--max-examples", os.environ.get("MUSTER_EXAMPLES", "3"), "--seed", "1", "--rate-limit", "50/s", "--no-color"]
        for path in LEFT_OUT:
            words += ["--exclude-path", path]
        for field in fields:
            words += ["-H", field]
        done = subprocess.run(words, capture_output=True, text=True, timeout=800, cwd=self.folder)
        self.assertEqual(done.returncode, 0, done.stdout[-20000:] + done.stderr[-2000:])

    @unittest.skipUnless("MUSTER_EXAMPLES" in os.environ, "takes a minute more")
    def test_for_a_stranger(self):
        self.hold([])

    def test_for_an_operator(self):
        self.hold(self.sign_in("operator"))

    def test_the_largest_numbers_are_taken(self):
        """What the document allows, by the website and by the server; and none that is larger."""
        fields = self.sign_in("operator")
        with open(DESCRIPTION) as file:
            schemas = json.load(file)["components"]["schemas"]
        run = {"model": "lab/tiny", "tasks": ["tinyMMLU"]}
        for path, schema, body, names in (("/jobs", "SubmitRequest", run, ("limit", "num_fewshot", "redundancy", "repeats")),
                                          ("/estimates", "EstimateRequest", run, ("limit", "num_fewshot", "redundancy", "repeats")),
                                          ("/jobs", "SubmitRequest", run, ("subset",)),
                                          ("/operator/tokens", "OperatorTokenRequest", {"role": "researcher", "owner": "Ada"}, ("uses", "hours"))):
            bounds = {name: schemas[schema]["properties"][name] for name in names}
            most = {name: bound.get("oneOf", [bound])[0]["maximum"] for name, bound in bounds.items()}
            reply, said = self.post(path, {**body, **most}, fields)
            self.assertIn(reply.status, (200, 201), (path, most, said))
            for name in names:
                reply, said = self.post(path, {**body, **most, name: most[name] + 1}, fields)
                self.assertEqual(reply.status, 400, (path, name, said))


if __name__ == "__main__":
    unittest.main()
