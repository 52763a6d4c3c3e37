"""Members of the pool who know the digests of shared weights, and are not meant to have the files."""
import json
import os
import shutil
import unittest

from tests.insider.insider import NEOX  # isort: skip (it puts tests/ on the path)

from tests.insider.rogue import Certificate, Researcher, connection
from tests.insider.wire import job, weights
from tests.support.programs import ENGINE
from tests.support.stand_in_engine import StandInEngine
from tests.support.test_cases import PoolTest
from tests.support.waiting import eventually


class SharedWeights(PoolTest):
    def setUp(self):
        super().setUp()
        self.start_pool([["--role", "storage"]] * 2)
        self.begin_run("--llm_name", NEOX, "--tasks", "tinyHellaswag", "--limit", "2", "--share_weights",
                       "--share_with", "lab", "--quorum_wait", "600", env=self.token("researcher", "ada"))
        self.assertEqual(self.muster("login", env=self.token("researcher", "bob")).returncode, 0)
        self.bob = Certificate.of_person(self.path("bob", "muster", "login.json"))
        self.client = Researcher(self.port, self.bob)
        self.addCleanup(self.client.close)
        self.row = eventually(self.client.running, "no job is running")[0]
        self.file = self.row.model.shared.files[0]

    def token(self, role, owner):
        word = self.muster("token", "create", "--role", role, "--owner", owner).stdout.strip()
        return {"XDG_STATE_HOME": self.path(owner), "XDG_CONFIG_HOME": self.path(owner), "MUSTER_TOKEN": word}

    def lend(self, owner):
        """The machine finishes no item. It would be returned after the last one, and could then download nothing."""
        os.mkdir(folder := self.path(f"bin-{owner}"))
        StandInEngine.install(folder)
        engine = StandInEngine(self.path(f"engine-{owner}"), real=ENGINE)
        engine.scores.close()
        worker = self.start("worker", "--role", "compute", "--threads", "1", program=shutil.copy2(self.program, folder),
                            env=self.token("worker", owner) | engine.env)
        worker.wait_for("connected to")
        return worker, Certificate.of_machine(worker.state)

    def call(self, certificate, method, request, reply):
        with connection(self.port, certificate) as channel:
            call = channel.unary_unary(f"/muster.v1.Weights/{method}", response_deserializer=reply.FromString)
            return call(request.SerializeToString(), timeout=60)

    def download(self, certificate, machine=""):
        request = weights.DownloadChunk(digest=self.file.digest, machine=machine)
        return self.call(certificate, "Download", request, weights.DownloadChunkReply)

    def test_only_the_certificate_of_a_lent_machine_downloads(self):
        lent, lent_certificate = self.lend("lab")
        other, other_certificate = self.lend("bob")
        lent.wait_for("lent to job")
        self.assertIn("model_type", json.loads(self.download(lent_certificate).data))
        reply = self.download(other_certificate, machine=lent_certificate.identity.machine)
        self.assertEqual((reply.data, reply.failure.code), (b"", "not permitted"))
        self.assertIn("is not lent to a job that shares this file", reply.failure.message)
        self.assertEqual(self.download(self.bob).failure.code, "not permitted")
        cancelled = self.muster("cancel", self.row.job)
        self.assertEqual(cancelled.returncode, 0, cancelled.stderr)
        self.assertEqual(self.download(lent_certificate).failure.code, "not permitted")
        self.assertTrue(lent.alive() and other.alive())

    def test_a_job_cannot_name_the_files_of_another_researcher(self):
        request = job.JobRequest(model=self.row.model.name, tasks=["tinyMMLU"], directory_pin=self.row.model)
        request.directory_pin.shared.owners[:] = ["bob"]
        request.directory_pin.path = "/models/" + request.model  # Other researchers do not see the real path.
        begun = self.call(self.bob, "Begin", weights.BeginUpload(request=request), weights.BeginUploadReply)
        self.assertEqual({(file.received, file.verified) for file in begun.files}, {(0, False)}, begun.failure)
        reply = self.client.submit(model=request.model, tasks=request.tasks, directory_pin=request.directory_pin)
        self.assertIn("you have not uploaded", reply.failure.message)

    def test_a_worker_cannot_upload(self):
        _, certificate = self.lend("bob")
        reply = self.call(certificate, "Upload", weights.UploadChunk(file=self.file), weights.UploadChunkReply)
        self.assertEqual(reply.failure.code, "not permitted")


if __name__ == "__main__":
    unittest.main()
