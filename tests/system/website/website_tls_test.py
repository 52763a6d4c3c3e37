"""No secret of the website crosses a network in the clear. The other machine is a network namespace."""
# ctest: LABELS needs.browser
# ctest: RESOURCE_LOCK interfaces

import hashlib
import json
import re
import shlex
import ssl
import unittest

from tests.support.namespaces import WireTest, needs_namespaces
from tests.support.processes import Process, free_port
from tests.support.programs import NEOX, ROOT
from tests.support.system_programs import NODE, require_browser
from tests.support.test_cases import PoolTest
from tests.support.waiting import eventually

PASSWORD = "correct Horse 7 staple"
QUESTION = "The capital of Zubrowka is"
SIGN_IN = ("-H", "Content-Type: application/json", "-H", "Sec-Fetch-Site: same-origin")
SIGN_IN += ("-d", json.dumps({"login": "Ada", "password": PASSWORD}))


@needs_namespaces
class FromAnotherMachine(WireTest, PoolTest):
    def setUp(self):
        super().setUp()
        self.set_up_wire()
        self.pages = free_port()
        self.site = f"{self.here[0]}:{self.pages}"

    def up(self, *flags):
        places = ("--port", str(self.port), "--listen", f"0.0.0.0:{self.pages}", "--status_port", "0")
        up = Process([self.program, "up", *places, "--address", self.here[0], *flags], env=self.environment)
        self.daemons.append(up)
        up.wait_for("to get a join line")
        eventually(lambda: self.curl(f"http://{self.site}/api/v1/pool")[0] == 200, "the public page does not answer")
        return up

    def curl(self, url, *flags):
        """The status, and the headers with the body."""
        done = self.run_inside(shlex.join(["curl", "-si", "--noproxy", "*", url, *flags]))
        return int(done.stdout.split()[1]) if done.stdout else 0, done.stdout

    def served_fingerprint(self):
        certificate = ssl.get_server_certificate(("127.0.0.1", self.pages))
        self.write("own.crt", certificate)
        return hashlib.sha256(ssl.PEM_cert_to_DER_cert(certificate)).hexdigest()

    def test_secrets_need_https_until_a_flag_allows_http(self):
        up = self.up()
        fingerprint = self.served_fingerprint()
        up.wait_for(f"other machines sign in over HTTPS.* {fingerprint}")
        words = ("user", "create", "Ada", "--email", "ada@example.org", "--password_stdin")
        self.assert_fails(self.muster(*words, typed=PASSWORD), 0)
        token = self.json_lines("token", "create", "--role", "researcher", "--owner", "Ada")[0]["word"]
        plain, secure = (f"{scheme}://{self.site}/api/v1" for scheme in ("http", "https"))
        trust, bearer = ("--cacert", self.path("own.crt")), ("-H", f"Authorization: Bearer {token}")
        for path, secret in (("/auth/sign-in", SIGN_IN), ("/me/machines", bearer)):
            status, said = self.curl(plain + path, *secret)
            self.assertEqual(status, 403)
            self.assertIn(f"Use https://{self.site} instead", said)
            status, said = self.curl(secure + path, *secret, *trust)
            self.assertEqual(status, 200, said)
            self.assertNotIn("Strict-Transport-Security", said, "public pages stay readable over HTTP")
        cookie = re.search(r"Set-Cookie: ([^;]+)", self.curl(secure + "/auth/sign-in", *SIGN_IN, *trust)[1])[1]
        for name in (cookie, cookie.removeprefix("__Host-")):
            self.assertEqual(self.curl(plain + "/me", "-b", name)[0], 401)

        questions = self.write("questions.csv", f"Question,A,B,Answer\n{QUESTION},Lutz,Rome,A\n")
        run = self.succeed("run", "--llm_name", NEOX, "--tasks", questions, "--redundancy", "1")
        link = "http://" + self.site + re.search(r"/jobs/\S+#key=\w+", run.stdout + run.stderr)[0]
        require_browser()
        walk = [NODE, str(ROOT / "site/test/other_machine.ts"), link, QUESTION, "Ada", PASSWORD]
        self.assert_fails(self.run_inside(shlex.join(map(str, walk)), env={"no_proxy": "*"}), 0)

        self.forget_daemons()
        self.up("--allow_plain_http", "--no_worker")
        self.assertEqual(self.served_fingerprint(), fingerprint)
        self.assertEqual(self.curl(plain + "/auth/sign-in", *SIGN_IN)[0], 200)


if __name__ == "__main__":
    unittest.main()
