"""What a job has finished reaches every view, although an item fails or the job is cancelled."""

import contextlib
import gzip
import http.client
import json
import os
import shutil
import sqlite3
import subprocess
import sys
import unittest
import zlib
from pathlib import Path
from typing import Any

from tests.support import stand_in_lm_eval
from tests.support.processes import RUN_S
from tests.support.programs import MUSTER, NEOX, ROOT
from tests.support.released import PASSWORD, USER
from tests.support.schemas import described
from tests.support.stand_in_engine import StandInEngine
from tests.support.test_cases import PagesTest
from tests.support.waiting import WAIT_S, eventually

CAUSE = "out of memory"
CATCH = """
import muster, sys
try:
    muster.Job(sys.argv[1], quiet=True).wait()
except muster.JobFailedError as error:
    print(error.partial["easy"]["acc"].value, error.partial["hard"].metrics)
    print("%.3f %.3f" % error.partial["hard"].incomplete.ranges["acc"])
"""


def parse_lines(text: str) -> list[Any]:
    return [json.loads(line) for line in text.splitlines()]


class FailingPool(PagesTest):
    """Its workers, also those of --local, share one stand-in engine's settings."""

    reuse = True

    def setUp(self) -> None:
        super().setUp()
        os.mkdir(self.path("bin"))
        StandInEngine.install(self.path("bin"))
        self.program = shutil.copy2(MUSTER, self.path("bin"))
        self.engine = StandInEngine(self.path("engine"))
        os.symlink(Path(MUSTER).with_name("muster-engine"), self.path("engine", "info"))
        self.environment |= self.engine.env | {"MUSTER_LM_EVAL": stand_in_lm_eval.PROGRAM}
        self.cookie = ""

    def job_flags(self, easy: int, hard: int) -> tuple[str, ...]:
        """Every choice scores alike, so the first wins and the even items are right. `hard` fills several pages."""
        for task, count in (("easy", easy), ("hard", hard)):
            padding = "." * (2500 if task == "hard" else 0)
            rows = [{"context": f"{task} {n}?{padding}", "choices": ["a", "b"], "gold": n % 2} for n in range(count)]
            Path(self.path(f"{task}.jsonl")).write_text("".join(json.dumps(row) + "\n" for row in rows))
        tasks = f"{self.path('easy.jsonl')},{self.path('hard.jsonl')}"
        return ("--llm_name", NEOX, "--tasks", tasks, "--quorum_wait", "1", "-so", self.path("out"))

    def written(self, name: str) -> str:
        return max(Path(self.path("out")).rglob(f"{name}_*.json*")).read_text()

    def request(self, path: str, body: str | None = None, encoding: str = "") -> tuple[http.client.HTTPResponse, bytes]:
        headers = {"Content-Type": "application/json", "Sec-Fetch-Site": "same-origin", "Accept-Encoding": encoding}
        with contextlib.closing(http.client.HTTPConnection(self.address_of_pages, timeout=WAIT_S)) as connection:
            connection.request("POST" if body else "GET", "/api/v1" + path, body, headers | {"Cookie": self.cookie})
            reply = connection.getresponse()
            return reply, reply.read()

    def sign_in(self) -> None:
        self.database = os.path.join(self.server.state, "server.db")
        account = ("--email", f"{USER}@example.org", "--database", self.database, "--password_stdin")
        made = self.muster("user", "create", USER, "--role=operator", *account, typed=PASSWORD)
        self.assertEqual(made.returncode, 0, made.stderr)
        reply, _ = self.request("/auth/sign-in", json.dumps({"login": USER, "password": PASSWORD}))
        self.cookie = reply.headers["Set-Cookie"].partition(";")[0]


class FailedItems(FailingPool):
    def check_files(self) -> dict[str, Any]:
        results = json.loads(self.written("results"))
        self.assertEqual(results["results"]["easy"]["acc,none"], 0.5)
        self.assertEqual(results["results"]["hard"], {"name": "hard", "alias": "hard", "sample_len": 249})
        [incomplete] = described("results_file", results["muster"])["partial"]["incomplete"]
        self.assertEqual((incomplete["task"], incomplete["failed_items"], incomplete["items"]), ("hard", 1, 250))
        self.assertAlmostEqual(incomplete["metrics"][0]["value"], 125 / 249)
        samples = parse_lines(self.written("samples_hard"))
        self.assertEqual([line.get("acc") for line in samples], [None if n == 7 else 1 - n % 2 for n in range(250)])
        self.assertIn(CAUSE, samples[7]["missing"][0]["cause"])
        self.assertEqual(len(parse_lines(self.written("samples_easy"))), 200)
        return results

    def check_website(self, job: str, results: dict[str, Any]) -> None:
        run = f"/jobs/{job}/runs/1"
        page = self.tell(run)
        self.assertEqual((page["state"], [task["scores"] for task in page["task_details"]]), ("failed", [[], []]))
        self.assertEqual({score["task"] for score in page["partial"]["scores"]}, {"easy"})
        self.assertEqual(page["partial"]["incomplete"], results["muster"]["partial"]["incomplete"])
        counts = page["task_details"][1]["counts"]
        self.assertEqual([counts[key] for key in ("right", "wrong", "failed", "below")], [125, 124, 1, 0])
        [item] = self.tell(f"{run}/items/hard?only=failed")["items"]
        self.assertEqual((item["number"], item["settled"], CAUSE in item["failure"]), (7, False, False))
        self.assertIn(CAUSE, json.loads(self.request(f"{run}/items/hard/7")[1])["failure"])
        for path in (f"{run}/files/results.json", f"{run}/files/samples/hard.jsonl", f"/compare?a={job}.1&b={job}.1"):
            self.assertEqual(self.request(path)[0].status, 409, path)
        self.assertEqual(self.tell(f"{run}/files/results.json?partial=true")["results"], results["results"])

        samples = f"{run}/files/samples/hard.jsonl?partial=true"
        reply, body = self.request(samples, encoding="gzip")
        self.assertEqual(reply.headers["Transfer-Encoding"], "chunked")
        self.assertTrue(gzip.decompress(body).decode() == self.written("samples_hard"))

    def test_one_of_450_items_fails(self) -> None:
        self.start_pool([[], []])
        self.engine.fail_items("hard 7?")
        flags = self.job_flags(200, 250)
        done = self.muster("run", *flags)
        self.assert_fails(done, 1, "failed", "hard item 7", CAUSE)
        self.assertRegex(done.stdout, r"\|easy .*\|acc +\|.*0\.5000\|±")
        self.assertRegex(done.stdout, r"\|hard .*\|acc \(incomplete: 1 failed\).*0\.5020.*\[0\.5000, 0\.5040\]")
        results = self.check_files()
        job = results["muster"]["job"]
        again = self.muster("results", job)
        self.assertEqual((again.returncode, again.stdout), (1, done.stdout))
        compared = self.muster("compare", job, job)
        self.assert_fails(compared, 1, "only in part")
        self.assertIn("(incomplete: 1 item failed)\n", compared.stdout)
        self.assertIn("|easy|acc_norm|0.5000|0.5000|+0.0000|   200|", compared.stdout)
        self.assertIn("|hard|acc_norm|0.5020|0.5020|+0.0000|   249|1 of A, 1 of B|", compared.stdout)
        env = os.environ | self.address() | {"PYTHONPATH": str(ROOT / "python"), "MUSTER_BIN": self.path("bin")}
        caught = subprocess.check_output([sys.executable, "-c", CATCH, job], env=env, text=True, timeout=RUN_S)
        self.assertEqual(caught, "0.5 {}\n0.500 0.504\n")
        self.open_website()
        self.read_as_member()
        self.sign_in()
        self.check_website(job, results)

        self.engine.fail_items("")
        self.assertEqual(self.muster("run", *flags).returncode, 0)
        about = json.loads(self.written("results"))["muster"]
        self.assertEqual((about["reused"], "partial" in about), ({"easy": 200, "hard": 249}, False))
        summary = self.muster("results", f"{job}.1", f"{job}.2")
        self.assertRegex(summary.stdout, r"0\.5000 ± \S+\| +incomplete\|.*failed")

        with contextlib.closing(sqlite3.connect(self.database, timeout=WAIT_S)) as database, database:
            database.create_function("is_last", 1, lambda page: b"hard 249?" in zlib.decompress(page))
            database.execute("DELETE FROM pages WHERE is_last(data)")
        with self.assertRaises(http.client.IncompleteRead):
            self.request(f"/jobs/{job}/runs/2/files/samples/hard.jsonl")

    def test_early_scores_and_samples_survive_a_cancellation(self) -> None:
        self.start_pool([[], []])
        self.open_website()
        self.read_as_member()
        self.assertEqual(self.muster("run", *self.job_flags(4, 2)).returncode, 0)
        self.engine.scores.close()  # The next job settles only the six items that it reuses.
        running = self.begin_run(*self.job_flags(4, 40), "--json")
        running.wait_for(r"^score of easy: acc\S* 0\.5000")
        running.wait_until(lambda: running.printed, "the job was not accepted")
        job = json.loads(running.printed[0])["job"]
        page = self.tell(f"/jobs/{job}")
        self.assertEqual((page["ended_at_ms"], page["partial"]["scores"][0]["value"]), (None, 0.5))
        eventually(lambda: json.loads(running.printed[-1]).get("settled", 0) == 6, "the answers are not reused")
        self.muster("cancel", job)
        code, printed, _ = running.end()
        last = parse_lines(printed)[-1]
        self.assertEqual((code, last["state"], "results" in last), (1, "cancelled", False))
        self.assertEqual(last["partial"]["results"]["muster"]["partial"]["unfinished"], ["hard"])
        samples = parse_lines(self.written("samples_hard"))
        self.assertEqual([line.get("acc") for line in samples], [1, 0] + [None] * 38)
        self.assertIn("missing", samples[39])


if __name__ == "__main__":
    unittest.main()
