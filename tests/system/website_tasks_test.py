"""Groups, items from pages and uploads, from a real pool through the website's API."""

import json
import os
import sys
import unittest
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from pool.programs import DATASETS, NEOX
from pool.test_cases import PagesTest
from pool.waiting import eventually


def run_path(results):
    return f"/jobs/{results['muster']['job']}/runs/{results['muster']['run']}"


class WebsiteTasks(PagesTest):
    def setUp(self):
        super().setUp()
        self.start_pool([["--role", "storage"]] + [["--role", "compute"]] * 2, env={"MUSTER_DATA_DIR": DATASETS})
        self.open_website()

    def tell_to(self, token, path):
        request = urllib.request.Request(
            f"http://{self.address_of_pages}/api/v1{path}", headers={"Authorization": f"Bearer {token}"}
        )
        with urllib.request.urlopen(request, timeout=30) as reply:
            return json.load(reply)

    def test_built_in_tasks_and_an_upload(self):
        with open(self.path("tinyMMLU.csv"), "w", encoding="utf-8") as file:
            file.write("context,A,B,gold\nA secret question,yes,no,A\n")
        made = self.muster("user", "create", "Ada", "--email", "ada@example.org", "--role", "researcher",
                           "--password_stdin", "--database", os.path.join(self.server.state, "server.db"),
                           typed="correct Horse 7 staple\n")
        self.assertEqual(made.returncode, 0, made.stderr)
        token = json.loads(self.muster("token", "create", "--role", "researcher", "--owner", "Ada", "--json").stdout)
        upload = self.run_job("--tasks", self.path("tinyMMLU.csv"), model=NEOX, env={"MUSTER_TOKEN": token["word"]})
        tasks = "mmlu_social_sciences,winogrande,lambada_openai"
        results = self.run_job("--tasks", tasks, "--limit", "1", model=NEOX)[-1]["results"]
        self.assert_built_in(results, tasks)
        self.assert_upload(upload[-1]["results"], token["word"])

    def assert_built_in(self, results, tasks):
        run, group = run_path(results), "mmlu_social_sciences"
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

    def assert_upload(self, results, token):
        """The leaderboard has already read the later run."""
        self.assertEqual(list(results["results"]), ["tinyMMLU"])
        self.assertEqual(self.tell("/leaderboard?task=tinyMMLU&show=all")["items"], [])
        run = run_path(results)
        for path in (f"{run}/items/tinyMMLU", f"{run}/items/tinyMMLU/0"):
            self.assertNotIn("secret", json.dumps(self.tell(path)))
            self.assertIn("A secret question", json.dumps(self.tell_to(token, path)))
        self.assertEqual(len(self.tell(f"{run}/items/tinyMMLU/0")["votes"]), 2)


if __name__ == "__main__":
    unittest.main()
