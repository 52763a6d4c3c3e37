"""How a server is reached, and whether the named model answers."""

import json
import ssl
import subprocess
import unittest

from tests.served.mock_server import Chat, Reply, error, stream
from tests.served.support import KEY, ServedTest, sum_of

LOADING = error(503, "Loading model", type="unavailable_error", code=503)


def ollama_adds(chat: Chat) -> Reply:
    return Reply([json.dumps({"message": {"content": sum_of(chat)}, "done": True, "done_reason": "stop"}) + "\n"])


class Names(ServedTest):
    def test_a_server_that_ignores_the_models_name_is_not_asked(self) -> None:
        for owner in ("llamacpp", "organization_owner", "sglang"):
            server = self.serve()
            server.pages["/v1/models"] = {"data": [{"id": "org/Other", "owned_by": owner}]}
            self.assertIn("has no model 'mock'; it has org/Other", self.run_on(server.url, code=78).stderr)
            self.assertEqual(server.chats, [])
        self.run_on(server.url, model="other:adapter")

    def test_an_unknown_server_with_one_other_model_gets_a_note(self) -> None:
        server = self.serve()
        server.pages["/v1/models"] = {"data": [{"id": "other"}]}
        self.assertIn("lists only 'other', which may have answered", self.results(server.url)["notes"])
        self.assertNotIn("lists only", self.results(server.url, model="other")["notes"])

    def test_a_server_that_is_loading_is_awaited(self) -> None:
        server = self.serve()
        listing = Reply([json.dumps({"data": [{"id": "other", "owned_by": "llamacpp"}]})])
        server.pages["/v1/models"] = lambda: LOADING if len(server.paths) < 3 else listing
        done = self.run_on(server.url, args="max_retries=0", code=78)
        self.assertRegex(done.stderr, "(?s)waiting up to 300 s for .*has no model 'mock'")
        server.pages["/v1/models"] = lambda: LOADING
        self.assertIn("is still loading", self.run_on(server.url, args="timeout=1", code=75).stderr)
        self.assertEqual(server.chats, [])

    def test_a_broken_listing_gets_a_note(self) -> None:
        server = self.serve()
        server.pages["/v1/models"] = lambda: error(500, "oops")
        self.assertIn("could not check which model answers", self.results(server.url, args="max_retries=1")["notes"])
        self.assertEqual(server.paths.count("/v1/models"), 2)

    def test_an_old_ollama_gets_a_note_and_a_cloud_model_needs_no_pull(self) -> None:
        server = self.serve(ollama_adds)
        server.pages["/api/tags"] = {"models": []}
        for version, is_old in (("0.9.10", True), ("0.12.5-rc1", True), ("0.12.6", False)):
            server.pages["/api/version"] = {"version": version}
            self.assertEqual("cuts prompts" in self.results(server.url, model="big:120b-cloud")["notes"], is_old)
        self.assertIn("has no model 'big:120b'", self.run_on(server.url, model="big:120b", code=78).stderr)


class Connections(ServedTest):
    def test_headers_come_from_variables_and_stay_secret(self) -> None:
        self.environment |= {"AZURE_KEY": KEY, "TEAM": "team-7x", "OPENAI_API_KEY": "sk-another-key-0123456789"}
        args = 'header_env={"Api-Key":"AZURE_KEY","authorization":"TEAM"}'
        server = self.serve(lambda chat: stream(chat.headers["api-key"], finish_reason=chat.headers["authorization"]))
        done = self.run_on(server.url, "--output_path", "out", "--log_samples", args=args)
        self.assertEqual({(chat.headers["api-key"], chat.authorization) for chat in server.chats}, {(KEY, "team-7x")})
        refused = self.run_on(self.serve(lambda chat: error(401, str(chat.headers))).url, args=args, code=77)
        self.assertIn("check the key in AZURE_KEY and TEAM", refused.stderr)
        self.assert_nowhere(KEY, done, refused)
        self.assert_nowhere("team-7x", done, refused)

    def test_a_bad_header_is_refused_before_any_request(self) -> None:
        self.environment |= {"GOOD": KEY, "TWO_LINES": KEY + "\r\nX-Other: 1"}
        server = self.serve()
        for value in [{"a": "TWO_LINES"}, {"a\r\nb": "GOOD"}, {"a": KEY}, {"a": 1}, {"Content-Length": "GOOD"}, KEY]:
            done = self.run_on(server.url, args=f"header_env={json.dumps(value)}", code=2)
            self.assertIn("header_env", done.stderr)
            self.assert_nowhere(KEY, done)
        self.assert_nowhere(KEY, self.run_on(server.url, args=f'header_env={{"a":"GOOD"}},revision={KEY}', code=2))
        self.assertEqual(server.paths, [])

    def test_https_needs_a_trusted_certificate(self) -> None:
        certificate, key = self.folder / "server.crt", self.folder / "server.key"
        subject = ["-subj", "/CN=mock", "-addext", "subjectAltName=IP:127.0.0.1"]
        curve = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"]
        command = ["openssl", "req", "-x509", "-nodes", *subject, *curve, "-keyout", str(key), "-out", str(certificate)]
        subprocess.run(command, check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        server = self.serve(tls=tls)
        self.environment["OPENAI_API_KEY"] = KEY
        self.assertIn("certificate is not trusted", self.run_on(server.url, code=69).stderr)
        self.assertEqual(server.paths, [])
        self.environment["SSL_CERT_FILE"] = str(certificate)
        self.assertIn("1.0000", self.run_on(server.url, args="num_concurrent=2").stdout)
        self.assertEqual({chat.authorization for chat in server.chats}, {f"Bearer {KEY}"})

    def test_a_proxys_refusal_is_not_the_servers(self) -> None:
        self.environment = {name: value for name, value in self.environment.items() if "proxy" not in name.lower()}
        self.environment["https_proxy"] = f"http://{self.serve().host}"
        done = self.run_on("https://model.invalid/v1", code=77)
        self.assertIn("the proxy refused the connection (403); check --proxy or https_proxy", done.stderr)


if __name__ == "__main__":
    unittest.main()
