"""Every pair of options either works or is refused, with the reason, before anything is uploaded.

To cover a new option, add it to OPTIONS. If it cannot work with another one, add that pair to REFUSED."""
# ctest: LABELS long

import contextlib
import itertools
import json
import random
import sqlite3
import struct
import unittest
from pathlib import Path

from tests.faults.models import Model, Tensor, safetensors
from tests.slurm import stand_in
from tests.support import formula_engine, stand_in_lm_eval
from tests.support.programs import DATASETS
from tests.support.test_cases import HubPoolTest

# Each option's values with their flags. The first is the default. command() adds the models and the tasks.
# The plugin is represented by `muster ask`, which it runs.
OPTIONS = {
    "model": {
        "folder": [],
        "hub": [],
        "adapter": ["--model_args", "peft={folder}/adapter"],
        "gguf": ["--model_args", "gguf_file=model.gguf"],
    },
    "tasks": {"file": [], "built_in": [], "both": [], "plugin": []},
    "kind": {"loglikelihood": [], "loglikelihood_rolling": [], "generate_until": []},
    "sweep": {False: [], True: []},
    "prompts": {"plain": [], "chat": ["--apply_chat_template"], "reported": ["--score_locally"]},
    "repeats": {False: [], True: ["--repeats", "2", "--gen_kwargs", "do_sample=True,temperature=1"]},
    "shared": {False: [], True: ["--share_weights"]},
    "pool": {"standing": [], "local": ["--local"], "slurm": ["--slurm", "1", "--slurm_address", "127.0.0.1"]},
    "private": {False: [], True: ["--private"]},
    "detach": {False: [], True: ["--detach"]},
    "output": {False: [], True: ["--output_path", "{folder}/out", "--log_samples"]},
}
REFUSED = [
    ({"pool": "local", "detach": True}, "excludes"),
    ({"pool": "slurm", "detach": True}, "excludes"),
    ({"pool": "slurm", "tasks": "plugin"}, "--slurm"),
    ({"detach": True, "output": True}, "--detach writes no files"),
    ({"tasks": "plugin", "sweep": True}, "--llm_name"),
    ({"tasks": "plugin", "detach": True}, "--detach"),
    ({"tasks": "plugin", "output": True}, "--output_path"),
    ({"tasks": "plugin", "prompts": "chat"}, "--apply_chat_template"),
    ({"tasks": "plugin", "prompts": "reported"}, "--score_locally"),
    ({"tasks": "plugin", "repeats": True}, "--repeats"),
]
# For each kind of request: a built-in task, a file, and a request of the plugin.
KINDS = {
    "loglikelihood": ("arc_easy", "question,A,B,answer\nq,x,y,B\n", {"context": "q", "continuation": " x"}),
    "loglikelihood_rolling": ("wikitext", "text\nsome words\n", {"text": "some words"}),
    "generate_until": ("gsm8k", "question,answer\nq,x\n", {"context": "q", "max_tokens": 2}),
}
DEFAULTS = {option: next(iter(values)) for option, values in OPTIONS.items()}


def pairs_in(case):
    return {frozenset(pair) for pair in itertools.combinations(case.items(), 2)}


def working_cases():
    """A few cases that together contain every pair that is not refused."""
    refused = {frozenset(pair.items()) for pair, _ in REFUSED}
    values = [(option, value) for option in OPTIONS for value in OPTIONS[option]]
    wanted = [frozenset(pair) for pair in itertools.combinations(values, 2) if pair[0][0] != pair[1][0]]
    missing, rng = set(wanted) - refused, random.Random(1)
    for pair in wanted:
        if pair not in missing:
            continue
        drawn = [{option: rng.choice(list(OPTIONS[option])) for option in OPTIONS} | dict(pair) for _ in range(300)]
        allowed = [case for case in drawn if not pairs_in(case) & refused]
        best = max(allowed, key=lambda case: len(pairs_in(case) & missing))
        missing -= pairs_in(best)
        yield best


def write_model(folder, is_gguf):
    """The formula engine stands in for transformers, so a GGUF file needs only its header."""
    if is_gguf:
        folder.mkdir()
        (folder / "model.gguf").write_bytes(struct.pack("<4sIQQQ1sIQIQ64x", b"GGUF", 3, 1, 0, 1, b"w", 1, 4, 0, 0))
    else:
        Model("gpt_neox").write(str(folder))


class OptionPairs(HubPoolTest):
    def setUp(self):
        super().setUp()
        self.numbers = itertools.count()
        served = Path(self.path("served"))
        write_model(served, is_gguf=False)
        self.hub.files = {path.name: path.read_bytes() for path in served.iterdir()}
        self.hub.commits = {"step1": "1" * 40, "step2": "2" * 40}
        self.env |= {"MUSTER_DATA_DIR": DATASETS, "MUSTER_TRANSFORMERS_ENGINE": formula_engine.PROGRAM}
        self.env["MUSTER_LM_EVAL"] = stand_in_lm_eval.PROGRAM
        self.env |= stand_in.install(self.path("slurm"))
        self.start_pool([["--role", "storage"]] * 2 + [["--role", "compute"]], env=self.env)

    def command(self, case):
        """Writes the case's input into a new folder. Returns the folder, the arguments and the tasks' names."""
        folder = Path(self.path(f"case{next(self.numbers)}"))
        (folder / "adapter").mkdir(parents=True)
        (folder / "adapter/adapter_config.json").write_text('{"peft_type": "LORA"}')
        (folder / "adapter/adapter_model.safetensors").write_bytes(safetensors({"a": Tensor.random((2, 2), "a")}))
        flags = ["--json", "--redundancy", "1"]
        flags += [flag.format(folder=folder) for option, value in case.items() for flag in OPTIONS[option][value]]
        for step in ["step1", "step2"] if case["sweep"] else ["step1"]:
            write_model(folder / step, case["model"] == "gguf")
            flags += ["--llm_name", f"lab/tiny@{step}" if case["model"] == "hub" else str(folder / step)]
        built_in, rows, request = KINDS[case["kind"]]
        if case["tasks"] == "plugin":
            item = {"task": "own", "doc_id": 0, "requests": [{"kind": case["kind"], **request}]}
            (folder / "items").write_text(json.dumps(item))
            return folder, ["ask", str(folder / "items"), *flags], {"own"}
        (folder / "own.csv").write_text(rows)
        file = str(folder / "own.csv")
        words = {"file": [file], "built_in": [built_in], "both": [file, built_in]}[case["tasks"]]
        flags += ["--tasks", ",".join(words), "--limit", "1", "--num_fewshot", "0", "--gen_kwargs", "max_gen_toks=2"]
        return folder, ["run", *flags], {Path(word).stem for word in words}

    def lines_of(self, *arguments):
        done = self.muster(*arguments, env=self.env)
        self.assertEqual(done.returncode, 0, done.stderr)
        return [json.loads(line) for line in done.stdout.splitlines()]

    def assert_works(self, case):
        folder, arguments, tasks = self.command(case)
        lines, models = self.lines_of(*arguments), 2 if case["sweep"] else 1
        jobs = [line["job"] for line in lines if line["type"] == "accepted"]
        has_equal_files = case["model"] == "hub" and case["shared"]  # A shared model is identified by its files.
        self.assertEqual(len(set(jobs)), (1 if has_equal_files else models) * len(tasks))
        if case["detach"]:
            lines = self.lines_of("results", *jobs, "--wait", "--score_locally", "--json")
        if case["tasks"] == "plugin":
            scored = [line["task"] for line in lines if line["type"] == "answer"]
        elif lines[-1]["type"] == "summary":
            scored = [task for model in lines[-1]["models"] for task in model["scores"]]
        else:
            scored = list(lines[-1]["results"]["results"])
        self.assertCountEqual(scored, list(tasks) * models)
        if case["output"]:
            written = [set(json.loads(path.read_text())["results"]) for path in folder.glob("out/*/results_*.json")]
            self.assertEqual(written, [tasks] * models)
            self.assertEqual(len(list(folder.glob("out/*/samples_*.jsonl"))), models * len(tasks))
        if case["pool"] == "standing":
            privacy = {job.get("private", False) for job in self.lines_of("jobs", "--json") if job["job"] in jobs}
            self.assertEqual(privacy, {case["private"]})

    def uploads(self):
        """The numbers of pages and of shared files on the server."""
        state = Path(self.server.state)
        with contextlib.closing(sqlite3.connect(state / "server.db")) as database:
            (pages,) = database.execute("SELECT COUNT(*) FROM pages").fetchone()
        return pages, sum(path.is_file() for path in state.glob("shared-weights/**/*"))

    def test_every_pair(self):
        for pair, reason in REFUSED:
            with self.subTest(**pair):
                done = self.muster(*self.command(DEFAULTS | {"shared": True} | pair)[1], env=self.env)
                self.assertIn(done.returncode, (2, 78), done.stderr)
                self.assertIn(reason, done.stderr)
                self.assertEqual(self.uploads(), (0, 0))
        for case in working_cases():
            with self.subTest(**case):
                self.assert_works(case)
        self.assertNotIn(0, self.uploads())

    def test_a_file_beside_a_built_in_task_gives_the_jobs_of_two_commands(self):
        folder, _, _ = self.command(DEFAULTS)
        flags = ["run", "--llm_name", str(folder / "step1"), "--share_weights", "--limit", "2", "--redundancy", "1"]
        flags += ["--seed", "7", "--gen_kwargs", "max_gen_toks=2", "--tasks"]
        file = folder / "own.csv"
        file.write_text("question,A,B,answer\nq,x,x,B\n")
        table = self.muster(*flags, f"{file},arc_easy").stdout
        self.assertRegex(table, r"(?s)\|arc_easy *\|.*\|own *\|.*two choices are equal")
        both = self.lines_of(*flags, f"{file},arc_easy", "--json")[-1]["results"]
        alone = [self.lines_of(*flags, task, "--json")[-1]["results"] for task in ("arc_easy", str(file))]
        self.assertEqual([job["job"] for job in both["muster"]["jobs"]], [one["muster"]["job"] for one in alone])
        self.assertEqual(both["results"], alone[0]["results"] | alone[1]["results"])

        file.write_text("question,A,B,answer\nanother,x,y,B\n")
        other = self.lines_of(*flags, str(file), "--json")[0]["job"]
        self.assert_fails(self.muster("compare", alone[1]["muster"]["job"], other), 1, "nothing was compared")

        file.write_text("text\nnot uploaded\n")
        before = self.uploads()
        self.assert_fails(self.muster("run", "--llm_name", "lab/tiny@absent", "--tasks", f"{file},arc_easy"), 78)
        self.assert_fails(self.muster("run", "--llm_name", "lab/tiny@absent", "--tasks", str(file)), 78)
        self.assertEqual(self.uploads(), before)


if __name__ == "__main__":
    unittest.main()
