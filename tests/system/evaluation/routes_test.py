"""Job ids, reuse keys, result files, tables and API replies of all eight routes equal their record.

A key may be added, but none may change or disappear. To run one route:

    python3 -m tests.system.evaluation.routes_test Routes.test_file

With MUSTER_REWRITE=1 the test writes the record instead; see tests/data/README.md.
"""
# ctest: LABELS needs.torch

import contextlib
import gzip
import http.client
import itertools
import json
import os
import re
import shutil
import sqlite3
import subprocess
import unittest
from pathlib import Path
from typing import Any

from tests.support.chat_pool import GSM8K, LM_EVAL_PYTHON, SUMS, ChatPoolTest
from tests.support.earlier_rules import as_of_earlier_rules
from tests.support.processes import RUN_S
from tests.support.programs import BIN, DATASETS, MUSTER, ROOT
from tests.support.released import PASSWORD, USER, hashed
from tests.support.test_cases import PagesTest
from tests.support.waiting import WAIT_S
from tests.system.evaluation.routes.record import differences, masked, without_definitions

PARTS = Path(__file__).with_name("routes")
MODEL = "lab/chat"
SAMPLING = "do_sample=True,temperature=0.6,top_p=0.9,max_gen_toks=32"
AS_TYPED = ("--apply_chat_template", "false")
REPEATS = ("--repeats", "4", "--gen_kwargs", SAMPLING)
THINKING = ("--model_args", "think_end_token=</think>")
CHAT = ("--apply_chat_template", "--system_instruction", "Be brief.")
FILES = {
    "choice.jsonl": [{"context": f"After {n} comes", "choices": [str(n + 1), "zwölf"], "gold": 0} for n in range(4)],
    "match.jsonl": [{"context": row["question"], "target": row["answer"].split()[-1]} for row in SUMS],
    "match.task.json": [{"pattern": r"(\d+)", "match": "last", "num_fewshot": 1}],
    "prose.jsonl": [{"text": "The ferry left at six."}, {"text": "Nobody was aboard."}],
    "talk.jsonl": [{"messages": [{"role": "user", "content": row["question"]}], "target": "Unknown"} for row in SUMS],
}


def mmlu_splits() -> dict[str, list[Any]]:
    """The subjects differ in size, so that a group's weights matter."""
    subjects = [folder.name for folder in Path(DATASETS, "cais/mmlu").iterdir() if folder.is_dir()]
    return {
        f"cais/mmlu/{subject}/{split}": [
            {"question": f"Which is letter {n}?", "subject": subject, "choices": list("wxyz"), "answer": n}
            for n in range(2 + len(subject) % 2)
        ]
        for subject in subjects
        for split in ("dev", "test")
    }


def parse_lines(text: str) -> list[Any]:
    return [json.loads(line) for line in text.split("\n")[:-1]]


def join_lines(rows: list[Any]) -> str:
    return "".join(json.dumps(row) + "\n" for row in rows)


class Routes(ChatPoolTest, PagesTest):
    reuse = True

    def setUp(self) -> None:
        super().setUp()
        self.seen: dict[str, Any] = {}
        self.jobs: dict[str, str] = {}
        self.requests = itertools.count()
        self.publish_model(MODEL)
        shutil.copytree(PARTS / "tasks", self.path("tasks"))
        for name, rows in FILES.items():
            Path(self.path(name)).write_text(join_lines(rows))
        self.start_stand_in_pool("thinking_engine")
        self.database = os.path.join(self.server.state, "server.db")
        account = ("--email", f"{USER}@example.org", "--database", self.database, "--password_stdin")
        self.command(MUSTER, "user", "create", USER, *account, typed=PASSWORD)
        token = self.command(MUSTER, "token", "create", "--role=researcher", "--owner", USER, "--uses=1000", "--json")
        self.env["MUSTER_TOKEN"] = json.loads(token)["word"]

    def command(self, *words: str | Path, typed: str = "") -> str:
        env = os.environ | self.address() | self.env
        done = subprocess.run(
            words, input=typed, cwd=self.folder, env=env, capture_output=True, text=True, timeout=RUN_S, check=False
        )
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def request(self, path: str, cookie: str = "", body: str | None = None) -> tuple[http.client.HTTPResponse, str]:
        """The test acts as the website's proxy, and each request is another visitor's."""
        visitor = f"192.0.2.{next(self.requests) % 256}"
        headers = {"Content-Type": "application/json", "Sec-Fetch-Site": "same-origin", "X-Forwarded-For": visitor}
        with contextlib.closing(http.client.HTTPConnection(self.address_of_pages, timeout=WAIT_S)) as connection:
            connection.request("POST" if body else "GET", "/api/v1" + path, body, headers | {"Cookie": cookie})
            reply = connection.getresponse()
            return reply, reply.read().decode()

    def see_api(self, name: str, path: str) -> None:
        for reader, cookie in (("visitor", ""), ("owner", self.cookie)):
            reply, text = self.request(path, cookie)
            body = parse_lines(text) if path.endswith(".jsonl") and reply.status == 200 else json.loads(text)
            self.seen[f"{name}, API, {reader}"] = {"status": reply.status, "body": body}

    def see_files(self, name: str) -> None:
        """Reads the result files in the folder `name`. A file's first bytes show its spacing."""
        files = {path.relative_to(self.path(name)): path for path in sorted(Path(self.path(name)).rglob("*.json*"))}
        self.seen[f"{name}: files"] = list(map(str, files))
        for path in files.values():
            text = path.read_text()
            content = parse_lines(text) if path.suffix == ".jsonl" else json.loads(text)
            self.seen[f"{name}: {path.name}"] = {"start": text[:16], "end": text[-2:], "content": content}

    def see_job(self, name: str, job: str) -> None:
        self.seen[f"{name}: id"] = self.jobs[name] = job
        self.seen[f"{name} again: table"] = self.command(MUSTER, "results", job, "--verbose", "-so", f"{name} again")
        self.see_files(f"{name} again")
        self.seen[f"{name} again: JSON"] = parse_lines(self.command(MUSTER, "results", job, "--json"))

    def see_pages(self, name: str, job: str) -> None:
        """Of MMLU, only one subject's items are read."""
        run = f"/jobs/{job}/runs/1"
        self.see_api(f"{name}: job", f"/jobs/{job}")
        self.see_api(f"{name}: results", f"{run}/files/results.json")
        for task in (one["task"] for one in self.seen[f"{name}: job, API, owner"]["body"]["task_details"]):
            if not task.startswith("mmlu_") or task == "mmlu_sociology":
                self.see_api(f"{name}: marks of {task}", f"{run}/marks?task={task}")
                self.see_api(f"{name}: items of {task}", f"{run}/items/{task}")
                self.see_api(f"{name}: item of {task}", f"{run}/items/{task}/1")
                self.see_api(f"{name}: samples of {task}", f"{run}/files/samples/{task}.jsonl")

    def see_run(self, name: str, tasks: str, *flags: str) -> None:
        table = self.command(MUSTER, "run", "--llm_name", MODEL, "--tasks", tasks, *flags, "--verbose", "-so", name)
        self.seen[f"{name}: table"] = table
        self.see_files(name)
        job = json.loads(next(Path(self.path(name)).rglob("results_*")).read_text())["muster"]["job"]
        self.see_job(name, job)

    def see_comparison(self, task: str) -> None:
        first, second = list(self.jobs.values())[-2:]
        done = self.muster("compare", first, second, "--verbose", env=self.env)
        self.seen["comparison"] = {"code": done.returncode, "out": done.stdout, "error": done.stderr}
        done = self.muster("compare", first, second, "--json", env=self.env)
        self.seen["comparison as JSON"] = parse_lines(done.stdout)
        self.see_api("compared items", f"/compare?a={first}.1&b={second}.1&task={task}")

    def check(self, route: str, *tasks: str) -> None:
        """`tasks` are the leaderboard's columns. The last two jobs are compared on the first of them."""
        for job in self.jobs.values():  # The record has what visitors may see of an upload.
            self.command(MUSTER, "publish", "--scores", job)
        self.open_website("--trusted_proxy", "127.0.0.1")  # A running website would rank a new result only later.
        reply, _ = self.request("/auth/sign-in", body=json.dumps({"login": USER, "password": PASSWORD}))
        self.cookie = reply.headers["Set-Cookie"].partition(";")[0]
        for name, job in self.jobs.items():
            self.see_pages(name, job)
        self.see_comparison(tasks[0])
        self.see_api("leaderboard", "/leaderboard?show=all")
        self.see_api("leaderboard of the tasks", f"/leaderboard?show=all&task={','.join(tasks)}")
        with contextlib.closing(sqlite3.connect(self.database)) as database:
            keys = database.execute("SELECT lower(hex(model_key)), lower(hex(request_digest)), owner FROM answers")
            self.seen["reuse keys"] = "\n".join(sorted(map(" ".join, keys)))
        self.check_record(route)

    def check_record(self, route: str) -> None:
        names = {self.folder: "FOLDER", str(ROOT): "ROOT", self.command(MUSTER, "--version").split()[1]: "VERSION"}
        names |= {one["machine"]: "MACHINE" for one in json.loads(self.muster("status", "--json").stdout)["machines"]}
        seen = masked(self.seen, names)
        if route == "bundled":  # These views quote real benchmarks.
            seen |= {name: hashed(view) for name, view in seen.items() if re.search("item|samples", name)}
        seen = without_definitions(seen)
        path = ROOT / f"tests/data/routes/{route}.json.gz"
        if os.environ.get("MUSTER_REWRITE"):
            path.write_bytes(gzip.compress(json.dumps(seen, indent=1).encode(), mtime=0))
        elif found := list(differences(json.loads(gzip.decompress(path.read_bytes())), seen)):
            self.fail(f"{len(found)} differences from {path.name} (- recorded, + now):\n" + "\n".join(found))

    def see_for_scripts(self, *words: str) -> None:
        """What a script reads of a command: the rows of its tables, and its last line of JSON."""
        typed = (*words, "--min_score", "0") if "--max_drop" in words else words  # The stand-in answers at random.
        rows = [line for line in self.command(MUSTER, *typed).splitlines() if line.startswith(("|", "Gate"))]
        last = {} if "--table" in words else parse_lines(self.command(MUSTER, *typed, "--json"))[-1]
        last.pop("table", None)
        self.seen[" ".join(words)] = {"rows": rows, "json": last}

    def test_experiments(self) -> None:
        self.write_splits(GSM8K)
        self.hub.others["lab/tuned"] = self.hub.others[MODEL]
        self.see_for_scripts("run", MODEL, "lab/tuned", "--tasks", "gsm8k,choice.jsonl", "--name", "mixed")
        shots = ("--vary", "num_fewshot=0", "--vary", "num_fewshot=1", "--name", "shots")
        self.see_for_scripts("run", MODEL, "--tasks", "match.jsonl", *shots)
        for name, first, second in (("mixed", "chat", "tuned"), ("shots", "v1", "v2")):
            self.see_for_scripts("results", name)
            self.see_for_scripts("results", name, "--table", "markdown")
            self.see_for_scripts("compare", f"{name}/{first}", f"{name}/{second}", "--max_drop", "0.99")
            self.command(MUSTER, "results", name, "-o", name)
            self.seen[f"{name}: CSV"] = next(Path(self.path(name)).glob("*.csv")).read_text()
        for name in ("earlier", "current"):
            self.write("sums.csv", f"question,target,response\nA?,5,It is 5.\nB?,7,{name}\n")
            self.command(MUSTER, "score", "sums.csv", "--name", name)
            if name == "earlier":
                as_of_earlier_rules(Path(self.path("state")))
        self.see_for_scripts("compare", "--local", "earlier", "current", "--max_drop", "0")
        self.check_record("experiments")

    def test_bundled(self) -> None:
        self.see_run("both", "tinyMMLU,tinyHellaswag", "--num_fewshot", "0", "--limit", "3")
        self.see_run("reusing", "tinyMMLU", "--limit", "5")
        self.check("bundled", "tinyMMLU", "tinyHellaswag")

    def test_built_in(self) -> None:
        passages = {"EleutherAI/lambada_openai/default/test": FILES["prose.jsonl"]}
        self.write_splits(GSM8K | mmlu_splits() | passages)
        self.see_run("plain", "gsm8k,lambada_openai,mmlu")
        self.see_run("repeats", "gsm8k,mmlu_sociology", "--num_fewshot", "1", *REPEATS, *THINKING)
        self.see_run("thinking", "gsm8k", "--gen_kwargs", "max_gen_toks=32", "--seed", "7", *THINKING)
        self.check("built_in", "gsm8k", "lambada_openai", "mmlu")

    def test_file(self) -> None:
        self.see_run("plain", "choice.jsonl,match.jsonl,prose.jsonl", *AS_TYPED)
        self.see_run("repeats", "match.jsonl", *AS_TYPED, *REPEATS, *THINKING)
        self.check("file", "match")

    def test_file_with_template(self) -> None:
        self.see_run("chat", "choice.jsonl,match.jsonl,talk.jsonl", *CHAT, *REPEATS, *THINKING)
        self.see_run("instruction", "match.jsonl", *AS_TYPED, "--system_instruction", "Be brief.")
        self.check("file_with_template", "match")

    def test_lm_eval_on_coordinator(self) -> None:
        self.write_splits(GSM8K | mmlu_splits())
        self.env["MUSTER_LM_EVAL"] = ""
        self.see_run("chat", "gsm8k,mmlu_social_sciences", "--num_fewshot=1", *CHAT, *REPEATS, *THINKING)
        self.see_run("built in", "gsm8k")
        self.check("lm_eval_on_coordinator", "gsm8k", "mmlu_social_sciences")

    def test_lm_eval_on_client(self) -> None:
        self.write_splits(GSM8K)
        self.see_run("chat", "sums", "--include_path", "tasks", *CHAT, *THINKING)
        self.see_run("repeats", "sums", "--include_path", "tasks", *REPEATS)
        self.check("lm_eval_on_client", "sums_number")

    def test_plugin(self) -> None:
        self.write_splits(GSM8K)
        self.env |= {"PYTHONPATH": str(ROOT / "python"), "MUSTER_BIN": BIN}
        arguments = {
            "model_args": {"pretrained": MODEL, "think_end_token": "</think>"},
            "tasks": ["sums"],
            "apply_chat_template": True,
            "system_instruction": "Be brief.",
            "gen_kwargs": SAMPLING,
        }
        printed = self.command(LM_EVAL_PYTHON, "-P", PARTS / "plugin.py", "tasks", json.dumps(arguments))
        results = self.seen["lm-eval's results"] = json.loads(printed.splitlines()[-1])
        for number, job in enumerate(results["config"]["muster_jobs"]):
            self.see_job(f"job {number}", job["job"])
        self.see_job("the last job", job["job"])  # To compare it with itself.
        self.check("plugin", "sums_number")

    def test_ask(self) -> None:
        text = {"kind": "generate_until", "context": "1 + 2 =", "until": ["\n\n"], "max_tokens": 32}
        sample = text | {"do_sample": True, "temperature": 0.6, "seed": 5, "think_end_token": "</think>"}
        requests = {
            "choice": [{"kind": "loglikelihood", "context": "1 + 2 =", "continuation": f" {n}"} for n in (3, 4)],
            "prose": [{"kind": "loglikelihood_rolling", **row} for row in FILES["prose.jsonl"]],
            "text": [text, *(sample | {"repeat": n} for n in range(8))],
        }
        items = [
            {"task": task, "doc_id": n, "doc": {"n": n}, "target": "3", "requests": [request]}
            for task in requests
            for n, request in enumerate(requests[task])
        ]
        for name, asked in (("unscored", items), ("reported", items[:2])):
            lines = parse_lines(self.command(MUSTER, "ask", "--llm_name", MODEL, "--json", typed=join_lines(asked)))
            self.seen[f"{name}: answers"] = [line for line in lines if line["type"] != "progress"]
            self.jobs[name] = lines[0]["job"]
        report = {"metrics": [{"task": "choice", "metric": "acc", "value": 0.5, "stderr": 0.25}], "source": "a script"}
        self.command(MUSTER, "report", self.jobs["reported"], typed=json.dumps(report))
        for name, job in self.jobs.items():
            self.see_job(name, job)
        self.check("ask", "choice")


class Differences(unittest.TestCase):
    def test_only_added_keys_pass(self) -> None:
        old = {"a": [{"n": 1.0}], "b": "x"}
        self.assertEqual(list(differences(old, {"a": [{"m": 2, "n": 1.0}], "c": 3, "b": "x"})), [])
        changes = [{"a": [{"n": 1}]}, {"a": [{}]}, {"a": []}, {"a": old["a"] * 2}, {"a": None}, {"b": "x\n"}]
        for new in [*(old | change for change in changes), dict(reversed(old.items()))]:
            self.assertEqual(len(list(differences(old, new))), 1, new)


if __name__ == "__main__":
    unittest.main()
