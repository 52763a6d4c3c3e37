"""A model by its name, from a local HTTP server that behaves like the Hugging Face Hub."""
import hashlib
import json
import os
import pathlib
import re
import signal
import ssl
import subprocess
import threading
import unittest

from tests.support.fake_hub import COMMIT, LARGE, FakeHub
from tests.support.processes import files_up_to
from tests.support.programs import NEOX
from tests.support.test_cases import HubPoolTest
from tests.support.waiting import eventually


class Hub(HubPoolTest):
    def test_a_name_is_pinned_fetched_once_and_evaluated(self):
        self.start_hub_pool()
        done = self.run_tiny()
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn(f"pretrained=lab/tiny,revision={COMMIT}", done.stdout)
        # Two workers of one machine share the cache: each file came down once, and no pickle did.
        self.assertEqual(sorted(self.hub.downloads), sorted(self.hub.files))
        top = self.path("hf", "hub", "models--lab--tiny")
        with open(os.path.join(top, "refs", "main")) as ref:
            self.assertEqual(ref.read(), COMMIT)
        link = os.readlink(os.path.join(top, "snapshots", COMMIT, LARGE))
        self.assertEqual(link, "../../blobs/" + hashlib.sha256(self.hub.files[LARGE]).hexdigest())
        by_directory = self.muster("run", "--llm_name", NEOX, "--tasks", "tinyHellaswag", "--limit", "2")
        self.assertEqual(by_directory.stdout.splitlines()[3:], done.stdout.splitlines()[3:])

    def test_whoever_compares_the_scores_of_a_tied_model_with_another_head_is_told(self):
        config = {**json.loads(self.hub.files["config.json"]), "tie_word_embeddings": True}
        self.hub.files["config.json"] = json.dumps(config).encode()
        self.start_hub_pool()
        for _ in range(2):  # Once more of what was done before.
            done = self.run_tiny()
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertRegex(done.stdout, "machine [0-9a-f]{8} reports about the model: .*lm-eval ties them")

    def test_offline_uses_what_the_cache_holds(self):
        self.start_hub_pool()
        self.assertEqual(self.run_tiny().returncode, 0)
        self.forget_daemons()
        self.hub.trouble, self.hub.files = "gone", {}
        self.start_hub_pool(HF_HUB_OFFLINE="1")
        self.assertEqual(self.run_tiny("lab/tiny", "--force").returncode, 0)
        self.assert_fails(self.run_tiny("lab/other"), 75, "HF_HUB_OFFLINE")

    def accepted(self, name="lab/tiny"):
        """The id of the job for this model, which is left waiting for workers."""
        run = self.begin_run("--llm_name", name, "--tasks", "tinyHellaswag", "--limit", "2")
        run.wait_for("job .* (accepted|attached)")
        run.kill()
        return re.search("job ([0-9a-f]{16})", "\n".join(run.lines))[1]

    def test_a_one_word_name_a_revision_and_a_listing_in_pages(self):
        self.hub.page_size = 2
        self.start_hub_pool()
        done = self.run_tiny("tiny@refs/pr/3")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("pretrained=tiny,", done.stdout)
        with open(self.path("hf", "hub", "models--tiny", "refs", "refs", "pr", "3")) as ref:
            self.assertEqual(ref.read(), COMMIT)

    def test_a_job_keeps_the_id_that_release_1_gives_it(self):
        self.start_pool([], env=self.env)
        self.assertEqual(self.accepted(), "a548f8cb499aae44")

    def test_mistyped_gated_and_unusable_models(self):
        self.start_pool([], env=self.env)
        self.assert_fails(self.run_tiny("lab/none"), 77, "no such model; check the name")
        self.assert_fails(self.run_tiny("lab/tiny@v9"), 78, "no such revision")
        self.hub.others["lab/bare"] = {"config.json": b"{}", LARGE: b""}
        self.assert_fails(self.run_tiny("lab/bare"), 78, "lab/bare: it has no tokenizer", "tokenizer=")
        self.hub.token = "hf_right"
        self.assert_fails(self.run_tiny(), 77, "If the model is private", "HF_TOKEN")
        self.hub.access = "gated"
        self.assert_fails(self.run_tiny(), 77, "is gated", "HF_TOKEN", "--share_weights")

    def test_a_token_without_access_is_not_called_missing(self):
        self.hub.token, self.hub.access = "hf_right", "awaiting review"
        self.start_pool([], env={**self.env, "HF_TOKEN": "hf_right"})
        done = self.run_tiny()
        self.assert_fails(done, 77, "the token gives no access", "wait until access is granted")
        self.assertNotIn("set HF_TOKEN", done.stderr)

    def test_an_expired_token_blocks_only_what_needs_one_until_it_is_renewed(self):
        token = pathlib.Path(self.path("token"))
        token.write_text("hf_expired")
        self.start_pool([], env={**self.env, "HF_TOKEN_PATH": str(token)})
        job = self.accepted()
        self.hub.token = "hf_right"
        self.assert_fails(self.run_tiny(), 77, "rejects the token (User Access Token is expired)")
        token.write_text("hf_right")
        self.assertEqual(self.accepted(), job)

    def test_a_rate_limit_is_waited_out_at_submit(self):
        self.start_pool([], env=self.env)
        self.hub.rate_limits = [1]
        self.accepted()
        self.hub.rate_limits = [250]
        run = self.begin_run("--llm_name", "lab/tiny")
        run.wait_for("rate limit is reached; set HF_TOKEN, .* retry in 250 s; waiting until then")
        self.assertEqual(run.stop(signal.SIGINT), 130)
        self.hub.rate_limits = [3000]
        self.assert_fails(self.run_tiny(), 75, "retry in 3000 s")

    def test_a_commit_is_known_while_the_hub_is_down(self):
        self.start_hub_pool()
        self.assertEqual(self.run_tiny().returncode, 0)
        self.forget_daemons()
        self.hub.trouble = "down"
        self.start_hub_pool()
        self.assert_fails(self.run_tiny(), 75, "503")
        done = self.run_tiny(f"lab/tiny@{COMMIT}")
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_coordinator_without_the_files_remembers_a_commit(self):
        self.start_pool([], env=self.env)
        job = self.accepted()
        self.hub.trouble = "down"
        self.assertEqual(self.accepted(f"lab/tiny@{COMMIT}"), job)

    def test_a_certificate_authority_can_be_named(self):
        key, certificate = self.path("hub.key"), self.path("hub.crt")
        subprocess.run(["openssl", "req", "-x509", "-nodes", "-subj", "/CN=hub", "-addext", "subjectAltName=IP:127.0.0.1",
                        "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-keyout", key, "-out", certificate],
                       check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        hub = FakeHub(tls)
        self.addCleanup(hub.stop)
        env = {**self.env, "HF_ENDPOINT": hub.url}
        self.start_pool([], env=env)
        self.assert_fails(self.run_tiny(), 75, "not trusted", "SSL_CERT_FILE")
        self.forget_daemons()
        self.start_pool([], env={**env, "SSL_CERT_FILE": certificate})
        self.accepted()
        self.forget_daemons()
        # The bundle's own directory is tried first, and has no hashed files.
        self.start_pool([], env={**env, "SSL_CERT_FILE": certificate, "SSL_CERT_DIR": os.path.dirname(certificate)})
        self.accepted()

    def test_a_token_opens_a_private_model(self):
        self.hub.token = "hf_right"
        self.start_hub_pool(HF_TOKEN="hf_right")
        self.assertEqual(self.run_tiny().returncode, 0)

    def test_a_hub_that_is_not_there(self):
        self.start_hub_pool(HF_ENDPOINT="http://127.0.0.1:1")
        self.assert_fails(self.run_tiny(), 75, "127.0.0.1:1")

    def test_a_model_for_which_the_disk_has_no_room(self):
        self.start_pool([["--role", "storage"]] * 2, env=self.env)
        room = len(self.hub.files[LARGE]) // 2
        small = [self.start("worker", "--role", "compute", "--threads", "1", env=self.env, in_child=files_up_to(room)) for _ in range(2)]
        self.begin_run("--llm_name", "lab/tiny", "--limit", "1")
        small[0].wait_for("cannot load the model: models--lab--tiny/blobs/.*: File too large")  # Not where: anybody reads it.

    def test_a_name_for_which_the_hub_dribbles_keeps_nobody_waiting(self):
        self.start_hub_pool()
        self.begin_run("--llm_name", "lab/slow", "--limit", "1")
        self.hub.dribbling.acquire()
        self.assertEqual(self.run_tiny().returncode, 0)
        self.begin_run("--llm_name", "lab/slow@next", "--limit", "1")
        self.hub.dribbling.acquire()
        self.assertEqual(self.coordinator.stop(), 0)

    def test_a_download_that_dribbles_ends_with_its_worker(self):
        self.hub.trouble = "dribble"
        self.start_hub_pool()
        self.begin_run("--llm_name", "lab/tiny", "--limit", "1")
        self.hub.dribbling.acquire()
        for worker in self.workers[2:]:  # One fetches, the other waits for it.
            self.assertEqual(worker.stop(), 0)

    def test_a_cut_connection_and_wrong_bytes_are_never_kept_and_tried_again(self):
        self.hub.trouble = "cut"
        self.start_hub_pool()
        run = threading.Thread(target=lambda: setattr(self, "done", self.run_tiny()))
        run.start()
        self.workers[2].wait_for("cannot load the model: .*resolve")
        self.assertEqual(self.hub.offsets[:2], [0, len(self.hub.files[LARGE]) // 2])
        self.hub.trouble = "wrong bytes"
        eventually(lambda: any(worker.count("cannot load the model: .*hash") for worker in self.workers), "no wrong hash")
        top = self.path("hf", "hub", "models--lab--tiny")
        self.assertFalse(os.path.exists(os.path.join(top, "snapshots", COMMIT, LARGE)))
        self.assertNotIn(hashlib.sha256(self.hub.files[LARGE]).hexdigest(), os.listdir(os.path.join(top, "blobs")))
        # By it a machine that is offline knows a snapshot that is whole.
        self.assertFalse(os.path.exists(os.path.join(top, "snapshots", COMMIT, "config.json")))
        self.hub.trouble = None
        run.join()
        self.assertEqual(self.done.returncode, 0, self.done.stderr)
        self.assertIn("waiting: machine", self.done.stderr)


if __name__ == "__main__":
    unittest.main()
