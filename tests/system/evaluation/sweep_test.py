"""Sweeps of checkpoints, --detach, `muster results`, names in `muster compare`, and the website's series."""

import csv
import glob
import json
import os
import re
import signal
import unittest

from tests.support.programs import NEOX
from tests.support.schemas import described
from tests.support.test_cases import HubPoolTest, PagesTest

JOB = ("--tasks", "tinyHellaswag", "--limit", "2")


def read_json(path):
    with open(path, encoding="utf-8") as file:
        return json.load(file)


def contents(folder):
    """The files below a folder, by their paths without the time."""
    found = {}
    for path in glob.glob(os.path.join(folder, "*", "*")):
        with open(path, encoding="utf-8") as file:
            found[os.path.relpath(path, folder).rpartition("_")[0]] = file.read()
    return found


class Sweep(HubPoolTest, PagesTest):
    def checkpoint(self, name):
        """A model with its own digest."""
        folder = self.path(name)
        os.makedirs(folder)
        for file in ("model.safetensors", "tokenizer.json", "tokenizer_config.json"):
            os.symlink(os.path.join(NEOX, file), os.path.join(folder, file))
        with open(os.path.join(folder, "config.json"), "w", encoding="utf-8") as file:
            json.dump({**read_json(os.path.join(NEOX, "config.json")), "comment": name}, file)
        return folder

    def researcher(self, name):
        token = json.loads(self.muster("token", "create", "--role", "researcher", "--owner", name, "--json").stdout)
        return {"XDG_STATE_HOME": self.path(name), "MUSTER_TOKEN": token["word"]}

    def test_folders_from_the_command_to_the_website(self):
        self.start_pool([[], []], env=self.env)
        late, early = self.checkpoint("a/checkpoint-1000"), self.checkpoint("a/checkpoint-500")
        os.makedirs(self.path("a/checkpoint-700"))
        with open(self.path("a/checkpoint-log.txt"), "w", encoding="utf-8"):
            pass
        out = self.path("out")
        done = self.muster("run", "--llm_name", self.path("a/checkpoint-*"), *JOB, "-o", out, "--log_samples")
        self.assert_fails(done, 1, "1 of 3 models did not complete", "config.json", "skipping")
        self.assertRegex(
            done.stdout, r"-500 *\|\d\.\d{4} ± \d\.\d{4}\| *2\|\w{16}\|done *\|\n.*-700 .*not submitted\|\n.*-1000\|\d"
        )
        with open(glob.glob(os.path.join(out, "summary_*.csv"))[0], encoding="utf-8", newline="") as file:
            first, failed, last = csv.DictReader(file)
        self.assertEqual([(row["model"], row["step"]) for row in (first, last)], [(early, "500"), (late, "1000")])
        self.assertEqual(failed["tinyHellaswag"], "")
        scores = read_json(last["results_file"])["results"]["tinyHellaswag"]
        self.assertEqual(float(last["tinyHellaswag"]), scores[last["tinyHellaswag_metric"] + ",none"])
        summary = described("sweep_summary", read_json(glob.glob(os.path.join(out, "summary_*.json"))[0]))
        self.assertEqual([row["job"] for row in summary["models"]], [first["job"], None, last["job"]])

        again = self.muster("results", first["job"], last["job"][:8], "-o", self.path("again"), "--log_samples")
        self.assertEqual(again.returncode, 0, again.stderr)
        self.assertEqual(len(contents(out)), 4)
        self.assertEqual(contents(self.path("again")), contents(out))
        self.assertEqual(
            self.muster("results", last["job"]).stdout, self.muster("run", "--llm_name", late, *JOB).stdout
        )

        other = self.checkpoint("b/checkpoint-500")
        self.run_job(*JOB, model=other)
        compared = self.muster("compare", early, "checkpoint-1000", "--json")
        self.assertEqual([json.loads(compared.stdout)[side]["job"] for side in "ab"], [first["job"], last["job"]])
        self.assertIn(f"for 'checkpoint-1000', using job {last['job']}", compared.stderr)
        self.assert_fails(self.muster("compare", "checkpoint-500", late), 2, "fits 2 models", "b/checkpoint-500")

        self.open_website()
        self.read_as_member()
        model = self.tell(f"/jobs/{last['job']}")["model"]
        self.assertEqual(model["label"], f"./checkpoint-1000 (folder {model['commit'][:8]})")
        (series,) = self.tell(f"/models/dir/{model['commit']}/sweeps?job={last['job']}")["items"]
        self.assertEqual(
            [(point["step"], point["job"]) for point in series["points"]], [(500, first["job"]), (1000, last["job"])]
        )
        self.assertEqual(series["points"][1]["value"], float(last["tinyHellaswag"]))
        self.assertNotIn(self.folder, json.dumps(series))

    def test_a_sweep_links_to_its_plot_and_to_hidden_folders(self):
        self.server = self.start("server", "--website_url", "https://pool.example")
        self.server.wait_for("serving on")
        self.start("worker", "--threads", "1", env=self.env)
        self.server.wait_for("worker .* joined")
        self.start("coordinator", env=self.env).wait_for("connected to")
        models = ["./" + os.path.relpath(self.checkpoint(f"a/checkpoint-{step}")) for step in (1, 2)]
        done = self.muster("run", "--llm_name", *models, *JOB, "--redundancy", "1", "-so", self.path("out"))
        self.assertNotIn("hidden folder", done.stderr)
        hidden = [self.path("out/" + model.replace("/", "__")) for model in models]
        self.assertEqual(sorted(map(os.path.realpath, glob.glob(self.path("out/local/*/")))), hidden)
        link = r"https://pool.example(/models/dir/\w+)\?sweep=(\w+)&experiment=\w{16}#steps"
        path, series = re.search(link, done.stderr).groups()
        self.open_website()
        self.read_as_member()
        self.assertEqual([one["id"] for one in self.tell(f"{path}/sweeps")["items"]], [series])

    def test_revisions_under_a_job_limit_with_detach_and_ctrl_c(self):
        self.server = self.start("server", "--jobs_per_researcher", "1")
        self.server.wait_for("serving on")
        self.start("coordinator", env=self.env).wait_for("connected to")
        self.hub.commits = {"step200": "2" * 40, "step1000": "3" * 40}
        ada = self.researcher("ada")
        sweep = ("--llm_name", "lab/tiny", "--revisions", "step1000,step200", *JOB, "--redundancy", "1")

        detached = self.muster("run", *sweep, "--detach", env=ada)
        self.assert_fails(detached, 75, "lab/tiny@step1000: ada has 1 jobs running")
        (job,) = detached.stdout.split()
        self.assert_fails(self.muster("results", job, env=ada), 75, "is still running", "--wait")
        self.assert_fails(self.muster("run", *sweep, "--detach", "-o", "out", env=ada), 2, "muster results")

        run = self.begin_run(*sweep, env=ada)
        run.wait_for("will be submitted later")
        self.assertEqual(run.stop(signal.SIGINT), 130)
        self.assertRegex(run.lines[-1], f"keep running: 1; models not submitted yet: 1.*'muster cancel {job[:8]}'")

        run = self.begin_run(*sweep, "--json", env=ada)
        run.wait_for("will be submitted later")
        for _ in range(2):
            self.start("worker", "--threads", "1", env=self.env)
        waited = self.muster("results", job, "--wait", env=ada)
        self.assertIn("revision=" + "2" * 40, waited.stdout, waited.stderr)
        code, printed, said = run.end()
        self.assertEqual(code, 0, said)
        models = json.loads(printed.splitlines()[-1])["models"]
        self.assertEqual(
            [(row["model"], row["state"]) for row in models],
            [("lab/tiny@step200", "done"), ("lab/tiny@step1000", "done")],
        )
        self.assertEqual(self.muster("compare", "lab/tiny@step200", "lab/tiny@step1000", env=ada).returncode, 0)

        self.open_website()
        (series,) = self.tell("/models/lab/tiny/sweeps")["items"]
        self.assertEqual([point["name"] for point in series["points"]], ["step200", "step1000"])

    def test_later_checkpoints_wait_on_the_server(self) -> None:
        self.start_pool([], env=self.env)
        models = [self.checkpoint(f"step-{step}") for step in range(5)]
        jobs = self.muster("run", "--llm_name", *models, *JOB, "--redundancy", "1", "--detach").stdout.split()
        self.assertIn("queued behind", self.muster("why", jobs[4]).stdout)
        self.coordinator.wait_for("is assigned to this coordinator", 3)
        self.assertEqual(self.coordinator.count("is assigned to this coordinator"), 3)
        self.assertEqual(self.muster("cancel", jobs.pop(3)).returncode, 0)
        self.start("worker", "--threads", "1", env=self.env)
        done = self.muster("results", *jobs, "--wait")
        self.assertEqual((done.returncode, done.stdout.count("|done")), (0, 4), done.stderr)

    def test_detached_jobs_are_cancelled_together(self):
        self.start_pool([], env=self.env)
        detached = self.muster("run", "--llm_name", self.checkpoint("one"), self.checkpoint("two"), *JOB, "--detach")
        jobs = detached.stdout.split()
        self.assertEqual((detached.returncode, len(jobs)), (0, 2), detached.stderr)
        self.assert_fails(self.muster("results", *jobs), 75, "2 of 2 models")
        self.assert_fails(self.muster("cancel", jobs[0], "nothing", jobs[1]), 78, "nothing")
        done = self.muster("results", *jobs, "--wait")
        self.assertEqual((done.returncode, done.stdout.count("|cancelled|")), (1, 2), done.stderr)


if __name__ == "__main__":
    unittest.main()
