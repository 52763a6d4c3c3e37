"""A lab that has run only its own files finds them ranked, and can paste them into a paper."""
# ctest: LABELS needs.browser

import json
import os
import subprocess
import unittest
import urllib.request
from pathlib import Path
from typing import Any

from tests.support import test_cases
from tests.support.byte_model import write_byte_model
from tests.support.programs import ROOT
from tests.support.system_programs import NODE, require_browser

PASSWORD = "correct Horse 7 staple"
ROWS = "".join(f"Zubrowka {n} plus one is,{n + 1},{n + 20},A\n" for n in range(12))


class Lab(test_cases.HubPoolTest, test_cases.PagesTest):
    reuse = True

    def join(self, name: str) -> dict[str, str]:
        database = os.path.join(self.server.state, "server.db")
        flags = ("--email", f"{name}@example.org", "--role", "researcher", "--database", database, "--password_stdin")
        self.assert_fails(self.muster("user", "create", name, *flags, typed=PASSWORD), 0)
        made = self.json_lines("token", "create", "--role", "researcher", "--owner", name, "--uses", "100")
        return {"MUSTER_TOKEN": made[0]["word"]}

    def read(self, user: dict[str, str], path: str) -> Any:
        headers = {"Authorization": "Bearer " + user["MUSTER_TOKEN"]}
        request = urllib.request.Request(f"http://{self.address_of_pages}/api/v1{path}", headers=headers)
        with urllib.request.urlopen(request, timeout=30) as reply:
            return json.load(reply)

    def work_for_a_day(self) -> None:
        """Ten runs on the lab's files, and one on a part of a public benchmark."""
        self.start_hub_pool()
        self.ada, self.sam = self.join("Ada"), self.join("Sam")
        os.mkdir(self.path("run_a"))
        tuned = write_byte_model(Path(self.path("run_a/50%|tuned")), 256)
        mc = self.write("mc.csv", "Question,A,B,Answer\n" + ROWS)
        sums = self.write("sums.csv", "Question,Answer\nOne plus one is,2\nTwo plus two is,4\n")
        for user, *words in (
            (self.ada, "lab/tiny", tuned, "--tasks", sums, "--gen_kwargs", "max_gen_toks=2"),
            (self.ada, "lab/tiny", "--tasks", mc, "--limit", "3"),
            (self.ada, "lab/tiny", "--tasks", mc, "--limit", "5", "--private"),
            (self.ada, "lab/tiny", "--tasks", mc, "--prompt", "Riddle: {Question}"),
            (self.ada, "lab/tiny", "--tasks", mc, "--prompt", "Quiz: {Question}"),
            (self.sam, "lab/tiny", "--tasks", mc, "--num_fewshot", "1", "--name", "sams-idea"),
            (self.sam, tuned, "--tasks", mc, "--num_fewshot", "1"),
            (self.sam, "lab/tiny", "--tasks", "tinyHellaswag", "--num_fewshot", "0", "--limit", "2", "--share_weights"),
            (self.ada, "lab/tiny", tuned, "--tasks", mc, "--name", "both"),
        ):
            self.succeed("run", "--llm_name", *words, env=user)
        self.open_website()

    def test_its_runs_are_on_boards_and_in_a_table(self) -> None:
        self.work_for_a_day()
        self.assertEqual(self.ask("/api/v1/boards")[0], 401)

        def boards(user: dict[str, str]) -> list[tuple[str, int, int]]:
            return [(one["task"], one["n"], one["run_count"]) for one in self.read(user, "/boards")["items"]]

        # Only Ada can tell that her two prompts ask the same questions.
        self.assertEqual(boards(self.ada), [("mc", 12, 4), ("mc", 12, 2), ("mc", 5, 1), ("mc", 3, 1), ("sums", 2, 2)])
        self.assertEqual(boards(self.sam), [("mc", 12, 4), ("mc", 12, 1), ("mc", 12, 1), ("mc", 3, 1), ("sums", 2, 2)])
        self.assertNotRegex(json.dumps(self.read(self.sam, "/boards")), "Riddle|Quiz|Zubrowka")

        detail = self.read(self.ada, "/boards/" + self.read(self.ada, "/boards")["items"][0]["id"])
        self.assertNotIn("sams-idea", json.dumps(detail))
        self.assertEqual(detail["warnings"], [])
        runs, rows = detail["board"]["runs"], detail["tasks"][0]["rows"]
        self.assertEqual(sorted(row["variant"] for row in rows), ["num_fewshot=0"] * 2 + ["num_fewshot=1"] * 2)
        self.assertEqual([run["rank"]["of"] for run in runs], [4] * 4)
        self.assertEqual([run["value"] for run in runs], sorted((row["value"] for row in rows), reverse=True))
        compared = self.read(self.sam, f"/compare?a={runs[0]['job']}.1&b={runs[-1]['job']}.1")["difference"]
        self.assertAlmostEqual(rows[-1]["difference"], compared["value"])
        self.assertAlmostEqual(rows[-1]["difference_interval"]["low"], compared["low"])

        (ranked,) = self.read(self.ada, "/leaderboard?show=all")["items"]
        self.assertRegex(ranked["model"]["label"], r"^copy of lab/tiny \(\w{8}\)$")

        markdown = self.out("results", "both", "--table", "markdown", env=self.ada).splitlines()
        self.assertEqual(markdown[0], "| Model | mc | Δ |")
        self.assertRegex(markdown[2], r"^\| lab/tiny \| [\d.]+ \[[\d.]+, [\d.]+\] \| baseline \|$")
        self.assertRegex(markdown[3], r"^\| \.\.\./run\\_a/50%\\\|tuned \| .*\] \| .*\] \|$")
        self.assertIn(r"run\_a/50\%\textbar{}tuned & ", self.out("results", "both", "--table", "latex", env=self.ada))
        self.succeed("results", "both", "--table", "latex", "--json", env=self.ada, code=2)

        require_browser()
        command = [NODE, "test/lab_board.ts", f"http://{self.address_of_pages}", "Ada", PASSWORD]
        done = subprocess.run(command, cwd=ROOT / "site", capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)


if __name__ == "__main__":
    unittest.main()
