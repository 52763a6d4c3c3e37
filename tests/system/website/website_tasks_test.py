"""Groups, items from pages and uploads, from a real pool through the website's API."""

import json
import os
import unittest
import urllib.request

from tests.support.programs import DATASETS, NEOX
from tests.support.test_cases import PagesTest
from tests.support.waiting import eventually


def run_path(run):
    return f"/jobs/{run['job']}/runs/{run['run']}"


class WebsiteTasks(PagesTest):
    def setUp(self):
        super().setUp()
        self.start_pool([["--role", "storage"]] + [["--role", "compute"]] * 2, env={"MUSTER_DATA_DIR": DATASETS})
        self.open_website()
        self.read_as_member()

    def tell_to(self, token, path):
        request = urllib.request.Request(
            f"http://{self.address_of_pages}/api/v1{path}", headers={"Authorization": f"Bearer {token}"}
        )
        with urllib.request.urlopen(request, timeout=30) as reply:
            return json.load(reply)

    def upload(self, env):
        """An upload whose task has the name of a built-in one, with a perfect reported score."""
        request = {"kind": "loglikelihood", "context": "A secret question", "continuation": " yes"}
        item = json.dumps({"task": "tinyMMLU", "doc_id": 0, "requests": [request]})
        asked = self.muster("ask", "--llm_name", NEOX, "--json", typed=item + "\n", env=env)
        self.assertEqual(asked.returncode, 0, asked.stderr)
        done = json.loads(asked.stdout.splitlines()[-1])
        report = json.dumps({"metrics": [{"task": "tinyMMLU", "metric": "acc", "value": 1}]})
        reported = self.muster("report", done["job"], typed=report, env=env)
        self.assertEqual(reported.returncode, 0, reported.stderr)
        return run_path(done)

    def test_built_in_tasks_and_an_upload(self):
        made = self.muster("user", "create", "Ada", "--email", "ada@example.org", "--role", "researcher",
                           "--password_stdin", "--database", os.path.join(self.server.state, "server.db"),
                           typed="correct Horse 7 staple\n")
        self.assertEqual(made.returncode, 0, made.stderr)
        token = json.loads(self.muster("token", "create", "--role", "researcher", "--owner", "Ada", "--json").stdout)
        upload = self.upload({"MUSTER_TOKEN": token["word"]})
        tasks = "mmlu_social_sciences,winogrande,lambada_openai"
        results = self.run_job("--tasks", tasks, "--limit", "1", model=NEOX)[-1]["results"]
        self.assert_built_in(results, tasks)
        self.assert_upload(upload, token["word"])

    def assert_built_in(self, results, tasks):
        run, group = run_path(results["muster"]), "mmlu_social_sciences"
        detail = self.tell(run)
        self.assertIn(f"--tasks {tasks} --limit 1", detail["command"])
        accuracy = results["results"][group]["acc,none"]
        self.assertEqual(detail["groups"][0]["scores"][0]["value"], accuracy)
        rows = eventually(lambda: self.tell(f"/leaderboard?task={group}&show=all")["items"], "the group has no row")
        self.assertEqual((rows[0]["cells"][0]["value"], rows[0]["cells"][0]["partial"]), (accuracy, True))
        self.assertEqual(self.tell(f"{run}/files/results.json")["configs"], results["configs"])

        item = self.tell(f"{run}/items/winogrande/0")
        sample = json.loads(self.ask(f"/api/v1{run}/files/samples/winogrande.jsonl")[1])
        self.assertEqual(
            [[item["prompt"] + choice["context"], choice["text"]] for choice in item["choices"]],
            [list(arguments.values()) for arguments in sample["arguments"].values()],
        )
        item = self.tell(f"{run}/items/lambada_openai/0")
        self.assertEqual((item["kind"], item["choices"]), ("loglikelihood", []))
        self.assertEqual(item["prompt"] + item["continuations"][0]["text"], json.loads(item["document"])["text"])

    def assert_upload(self, run, token):
        """The leaderboard has already read the later run."""
        detail = self.tell(run)
        self.assertEqual((detail["tasks"], detail["scores"]), (["tinyMMLU"], []))
        self.assertEqual(detail["report"]["metrics"][0]["value"], 1)
        [listed] = [job for job in self.tell("/jobs")["items"] if job["uploaded"]]
        self.assertEqual(listed["reported_metrics"], detail["report"]["metrics"])
        self.assertEqual(self.tell("/leaderboard?task=tinyMMLU&show=all")["items"], [])
        for path in (f"{run}/items/tinyMMLU", f"{run}/items/tinyMMLU/0"):
            self.assertNotIn("secret", json.dumps(self.tell(path)))
            self.assertIn("A secret question", json.dumps(self.tell_to(token, path)))
        self.assertEqual(len(self.tell(f"{run}/items/tinyMMLU/0")["votes"]), 2)


if __name__ == "__main__":
    unittest.main()
