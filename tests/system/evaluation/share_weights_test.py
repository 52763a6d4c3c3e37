"""--share_weights: workers evaluate a model that they cannot read by themselves."""
# ctest: LABELS long needs.torch
import glob
import json
import os
import re
import shutil
import stat
import subprocess
import threading
import unittest

from tests.support.fake_hub import COMMIT
from tests.support.programs import NEOX, WITH_TRANSFORMERS
from tests.support.test_cases import HubPoolTest
from tests.support.waiting import WAIT_S, eventually

TASK = ["--tasks", "tinyHellaswag", "--limit", "2"]
MODEL_BYTES = sum(os.path.getsize(path) for path in glob.glob(os.path.join(NEOX, "*")))
CUT_AT_BYTES = 20_000_000
TORCH_PYTHON = os.path.join(os.path.dirname(WITH_TRANSFORMERS["MUSTER_TRANSFORMERS_ENGINE"]), "python")
TO_PICKLE = "import sys, safetensors.torch, torch; torch.save(safetensors.torch.load_file(sys.argv[1]), sys.argv[2])"


def shared_files(daemon):
    return [path for path in glob.glob(os.path.join(daemon.state, "shared-weights", "**"), recursive=True)
            if os.path.isfile(path)]


class Stall:
    """For a relay: counts the bytes of one direction, and holds them back at CUT_AT_BYTES until `resume` is set."""

    def __init__(self, upwards):
        self.upwards, self.count = upwards, 0
        self.reached, self.resume = threading.Event(), threading.Event()

    def __call__(self, _connection, upwards, piece):
        if upwards != self.upwards:
            return
        self.count += len(piece)
        if self.count > CUT_AT_BYTES and not self.reached.is_set():
            self.reached.set()
            self.resume.wait()


class SharingTest(HubPoolTest):
    def setUp(self):
        super().setUp()
        self.checkpoint = self.path("my-checkpoint")
        shutil.copytree(NEOX, self.checkpoint)

    def serve(self, *flags):
        self.server = self.start("server", *flags, state=self.path("server"))
        self.server.wait_for("serving on")

    def start_without_computers(self):
        self.serve("--storage_nodes", "1")
        self.start("worker", "--role", "storage")
        self.start("coordinator", env=self.env).wait_for("connected to")

    def computer(self, *flags, **more):
        own = ["--role", "compute", "--engine", "native", "--threads", "1"]
        return self.start("worker", *own, *flags, env=self.env, **more)

    def share(self, *more, **options):
        return self.begin_run("--llm_name", self.checkpoint, "--share_weights", *TASK, "--json", *more, **options)

    def share_and_hide(self, *more, **options):
        """Submits the job and deletes its directory. No computing worker may be running yet."""
        run = self.share(*more, **options)
        run.wait_for("job .* accepted")
        shutil.rmtree(self.checkpoint)
        return run

    def results_of(self, run):
        code, printed, complaints = run.end(WAIT_S)
        self.assertEqual(code, 0, complaints)
        return json.loads(printed.splitlines()[-1])["results"]

    def loglikelihoods(self, folder):
        (path,) = glob.glob(self.path(folder, "**", "samples_*.jsonl"), recursive=True)
        with open(path) as lines:
            return [json.loads(line)["filtered_resps"] for line in lines]

    def stalling_relay(self, upwards):
        stall = Stall(upwards)
        self.addCleanup(stall.resume.set)
        return stall, self.relay(stall)


class WithoutTls(SharingTest):
    insecure = True

    def test_a_worker_names_itself(self):
        self.start_without_computers()
        run = self.share_and_hide("--redundancy", "1")
        self.computer()
        self.results_of(run)


class Sharing(SharingTest):
    def test_only_the_named_owners_machines_get_the_files_and_they_delete_them(self):
        self.start_without_computers()
        run = self.share_and_hide("--share_with", "ada,bob", "--log_samples", "--output_path", self.path("shared"))
        workers = []
        for owner in ("ada", "eve", "bob"):
            workers.append(self.computer("--owner", owner))
            workers[-1].wait_for("connected to")
        self.results_of(run)
        self.assertEqual(run.count("these lenders can copy the weights: ada, bob"), 1)
        self.assertEqual([worker.count("lent to job") > 0 for worker in workers], [True, False, True])
        eventually(lambda: not any(map(shared_files, workers)), "the workers keep the files")
        self.run_job(*TASK, "--log_samples", "--output_path", self.path("plain"), model=NEOX)
        self.assertEqual(self.loglikelihoods("shared"), self.loglikelihoods("plain"))

    def test_a_sweep_downloads_once(self):
        self.start_without_computers()
        row = {"question": "Is ice cold?", "choices": ["yes", "no"], "answer": "A"}
        questions = self.write("questions.jsonl", [row])
        run = self.begin_run("--llm_name", self.checkpoint, "--share_weights", "--tasks", questions,
                             "--redundancy", "1", "--vary", "prompt=Q: {question}", "--vary", "prompt={question} A:")
        run.wait_for("uploaded ")
        eventually(lambda: len(self.muster("jobs", "--json").stdout.splitlines()) == 2, "the sweep is not submitted")
        shutil.rmtree(self.checkpoint)
        relay = self.relay()
        worker = self.computer(port=relay.port)
        code, _, complaints = run.end(WAIT_S)
        self.assertEqual(code, 0, complaints)
        self.assertEqual(round(relay.down.bytes / MODEL_BYTES), 1)
        eventually(lambda: not shared_files(worker), "the worker keeps the files")

    def test_shared_weights_count_against_the_disk_limit(self):
        self.start_without_computers()
        run = self.share_and_hide("--redundancy", "1")
        small = self.computer("--disk", "10MB")
        small.wait_for(r"the model needs .* of disk space, and this machine lends .* \(--disk\)")
        self.assertEqual(shared_files(small), [])
        self.computer("--disk", "1GB")
        self.results_of(run)

    def test_an_upload_resumes_after_the_client_and_the_server_were_killed(self):
        self.serve()
        stall, relay = self.stalling_relay(upwards=True)
        run = self.share(port=relay.port)
        self.assertTrue(stall.reached.wait(120))
        run.kill()
        self.server.kill()
        stall.resume.set()
        self.assertEqual(self.muster("jobs", "--json").stdout, "")
        self.start_without_computers()
        run = self.share_and_hide("--redundancy", "1", port=relay.port)
        self.assertEqual(run.count(r"resuming the upload at 1\d\.\d MB"), 1, run.lines)
        self.assertLess(stall.count, MODEL_BYTES + CUT_AT_BYTES / 2)
        self.computer()
        self.results_of(run)

    def test_a_download_resumes_after_the_server_was_killed(self):
        self.start_without_computers()
        run = self.share_and_hide("--redundancy", "1")
        stall, relay = self.stalling_relay(upwards=False)
        worker = self.computer(port=relay.port)
        self.assertTrue(stall.reached.wait(120))
        self.assertEqual(stat.S_IMODE(os.stat(os.path.join(worker.state, "shared-weights")).st_mode), 0o700)
        self.server.kill()
        stall.resume.set()
        self.serve("--storage_nodes", "1")
        self.results_of(run)
        self.assertLess(stall.count, MODEL_BYTES + CUT_AT_BYTES / 2)

    def test_a_damaged_copy_fails_the_job_and_the_next_run_replaces_it(self):
        self.start_without_computers()
        run = self.share_and_hide()
        with open(max(shared_files(self.server), key=os.path.getsize), "r+b") as file:
            file.seek(CUT_AT_BYTES)
            file.write(b"damage")
        workers = [self.computer(), self.computer()]
        code, _, complaints = run.end()
        self.assertEqual(code, 1, complaints)
        self.assertIn("model/model.safetensors is damaged", complaints)
        self.assertTrue(all(worker.alive() for worker in workers))
        shutil.copytree(NEOX, self.checkpoint)
        run = self.share()
        self.results_of(run)
        self.assertEqual(run.count("uploaded "), 1)

    def test_a_gated_model_is_downloaded_by_the_client_alone(self):
        self.hub.token = "hf_secret"
        self.start_without_computers()
        self.computer()
        own = {**self.env, "HF_TOKEN": self.hub.token, "HF_HOME": self.path("own-cache")}
        run = self.begin_run("--llm_name", f"lab/tiny@{COMMIT}", "--share_weights", *TASK, "--redundancy", "1",
                             "--json", env=own)
        results = self.results_of(run)
        self.assertEqual((results["model_name"], results["config"]["model_revision"]), ("lab/tiny", COMMIT))
        self.assertFalse(os.path.exists(self.env["HF_HOME"]))
        for path in glob.glob(os.path.join(self.server.state, "server.db*")):
            with open(path, "rb") as file:
                self.assertNotIn(self.hub.token.encode(), file.read())

    def test_refusals_come_before_any_byte_is_stored(self):
        cases = [(["--shared_weights_gb", "0.01"], 78, r"have 58\.4 MB, and the server's quota .* is 10\.0 MB"),
                 (["--shared_weights_gb", "0"], 78, "does not accept shared weights"),
                 (["--allow_model", "EleutherAI/*"], 77, r"allows only EleutherAI/\*, not .*my-checkpoint")]
        for flags, code, words in cases:
            self.serve(*flags)
            token = self.muster("token", "create", "--role", "researcher", "--owner", "ada").stdout.strip()
            found, _, complaints = self.share(env={"MUSTER_TOKEN": token}).end()
            self.assertEqual(found, code, complaints)
            self.assertTrue(re.search(words, complaints), complaints)
            self.assertEqual(shared_files(self.server), [])
            self.forget_daemons()

    def test_a_pickle_needs_the_converter(self):
        self.serve()
        os.rename(f"{self.checkpoint}/model.safetensors", f"{self.checkpoint}/pytorch_model.bin")
        code, _, complaints = self.share(env={"MUSTER_TRANSFORMERS_ENGINE": ""}).end()
        self.assertEqual(code, 78, complaints)
        self.assertIn("./dev install --extras transformers", complaints)
        self.assertEqual(shared_files(self.server), [])

    @unittest.skipUnless(os.path.exists(TORCH_PYTHON), "needs ./dev setup transformers")
    def test_a_pickle_is_converted_and_scores_the_same(self):
        weights = f"{self.checkpoint}/model.safetensors"
        subprocess.run([TORCH_PYTHON, "-c", TO_PICKLE, weights, f"{self.checkpoint}/pytorch_model.bin"], check=True)
        os.remove(weights)
        self.start_without_computers()
        flags = ["--redundancy", "1", "--log_samples", "--output_path"]
        run = self.share_and_hide(*flags, self.path("shared"), env=WITH_TRANSFORMERS)
        self.computer("--safetensors_only")
        self.results_of(run)
        self.assertEqual(os.listdir(self.path("state", "muster", "converted")), [])
        self.run_job(*TASK, *flags, self.path("plain"), model=NEOX)
        self.assertEqual(self.loglikelihoods("shared"), self.loglikelihoods("plain"))


if __name__ == "__main__":
    unittest.main()
