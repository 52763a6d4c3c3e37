"""An earlier release writes a pool, and the current programs open all of it. Its machines work with current ones, or
are refused with the step to take. Run it with `./dev system upgrade`.

MUSTER_RELEASED_BIN is the folder of the released programs. With MUSTER_REWRITE=1 the test also renews
tests/data/released_pool.json.gz, which tests/system/pool/released_database_test.py opens without those programs.
"""

import contextlib
import gzip
import json
import os
import signal
import sqlite3
import subprocess
import tempfile
import unittest
import urllib.error
from pathlib import Path

from tests.faults.models import Model
from tests.support import stand_in_lm_eval
from tests.support.programs import MUSTER, ROOT
from tests.support.released import MODEL, PASSWORD, USER, ReleasedTest
from tests.support.waiting import eventually

RELEASED = os.path.join(os.path.abspath(os.environ["MUSTER_RELEASED_BIN"]), "muster")
VERSION = subprocess.check_output([RELEASED, "--version"], text=True)
RELEASE, CURRENT_RELEASE = (
    int(version.split(".")[1]) for version in (VERSION, subprocess.check_output([MUSTER, "--version"], text=True))
)
IS_FIRST_RELEASE, IS_BEFORE_RELEASE_4, IS_PREVIOUS = RELEASE == 1, RELEASE < 4, RELEASE == CURRENT_RELEASE - 1
HAS_TIMED_PAUSES, HAS_REUSABLE_ANSWERS = RELEASE >= 6, RELEASE >= 3
UPGRADE_IT = f"it runs muster 0.{RELEASE}, .* upgrade it to 0.{CURRENT_RELEASE}"
one_release_behind = unittest.skipUnless(IS_PREVIOUS, "machines of this release are refused")
SHORT_JOB = ("--tasks", "tinyMMLU,tinyHellaswag", "--num_fewshot", "0", "--limit", "3")
LONG_JOB = ("--tasks", "tinyMMLU", "--limit", "40")
NODES = {
    "store-1": ("worker", "--role", "storage"),
    "store-2": ("worker", "--role", "storage"),
    "compute-1": ("worker", "--role", "compute", "--threads", "1"),
    "compute-2": ("worker", "--role", "compute", "--threads", "1"),
    "coordinator": ("coordinator",),
}


class Upgrade(ReleasedTest):
    def start_nodes(self, skip=""):
        names = [name for name in NODES if not (skip and name.startswith(skip))]
        for name in names:
            self.start(*NODES[name], state=self.path(name))
        self.server.wait_for(" joined", len(names))

    def machines(self):
        return sorted(machine["machine"] for machine in self.command_lines("status", "--json")[0]["machines"])

    def write_released_pool(self, database):
        """Leaves a finished job, a half-finished one, an account, a token, a login and a backup."""
        self.program = RELEASED
        self.open_pool(self.path("server"), database)
        self.start_nodes()
        self.command_lines("user", "create", USER, "--email", "researcher1@example.org", "--password_stdin", "--json",
                           "--database", database, typed=PASSWORD + "\n")
        token = self.command_lines("token", "create", "--role", "researcher", "--owner", USER, "--ttl", "3650d",
                                   "--json")[0]
        self.laptop = {"XDG_STATE_HOME": self.path("laptop"), "XDG_CONFIG_HOME": self.path("laptop")}
        done = self.muster("login", token["word"], env=self.laptop)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.job = self.run_job(*SHORT_JOB, model=MODEL, env=self.laptop)[0]["job"]
        self.assertEqual(len(self.command_lines("jobs", "--json")), 1)
        self.before, self.machines_before = self.snapshot(self.job, database), self.machines()
        self.command_lines("backup", self.path("backup"), "--state_dir", self.path("server"), "--json")
        if os.environ.get("MUSTER_REWRITE") and IS_FIRST_RELEASE and not database.startswith("postgresql:"):
            self.write_fixture(database)

        run = self.begin_run("--llm_name", MODEL, *LONG_JOB, "--json")
        run.wait_until(lambda: self.settled(run) > 0, "no item was settled")
        self.stop(signal.SIGKILL)
        self.long_job, self.settled_before = json.loads(run.printed[0])["job"], self.settled(run)
        self.assertLess(self.settled_before, 40)
        self.daemons.clear()
        self.program = MUSTER

    @staticmethod
    def settled(run):
        return max((json.loads(line).get("settled", 0) for line in run.printed), default=0)

    def write_fixture(self, database):
        with sqlite3.connect(database) as connection:
            # Without the pool's keys and the sessions: a server that finds no authority makes a new one.
            private = tuple(f'INSERT INTO "{table}"' for table in ("authority", "mail_key", "sessions"))
            statements = [line for line in connection.iterdump() if not line.startswith(private)]
        fixture = {"job": self.job, "shown": self.before, "sql": statements}
        with gzip.GzipFile(ROOT / "tests/data/released_pool.json.gz", "wb", mtime=0) as file:
            file.write(json.dumps(fixture, indent=1).encode())

    def upgrade(self, database, restore_into):
        self.write_released_pool(database)

        self.open_pool(self.path("server"), database)
        self.assert_kept(self.before, self.snapshot(self.job, database))
        # Without a computing machine, settled items can only come from the storage folders.
        self.start_nodes(skip="compute")
        run = self.begin_run("--llm_name", MODEL, *LONG_JOB, "--json")
        self.daemons[-1].wait_for("taking over")
        run.wait_until(lambda: self.settled(run) >= self.settled_before, "the stored answers were not found")
        for name in ("compute-1", "compute-2"):
            self.start(*NODES[name], state=self.path(name))
        code, printed, complaints = run.end()
        self.assertEqual(code, 0, complaints)
        lines = [json.loads(line) for line in printed.splitlines()]
        self.assertEqual(lines[0]["job"], self.long_job)
        again = self.run_job(*LONG_JOB, "--force", model=MODEL)
        self.assertEqual(lines[-1]["results"]["results"], again[-1]["results"]["results"])
        self.assertEqual(self.machines(), self.machines_before)
        repeated = self.run_job(*SHORT_JOB, model=MODEL, env=self.laptop)
        self.assertEqual((repeated[0]["job"], repeated[0]["run"]), (self.job, 1))

        self.forget_daemons()
        self.command_lines("restore", self.path("backup"), "--state_dir", self.path("restored"),
                           "--database", restore_into, "--pool_key", self.key, "--json")
        self.open_pool(self.path("restored"), restore_into)
        self.assert_kept(self.before, self.snapshot(self.job, restore_into))

    @one_release_behind
    def test_a_released_worker_votes_in_a_current_pool(self):
        self.run_with_released("compute-1")

    def run_with_released(self, *old):
        self.server = self.start("server")
        self.server.wait_for("serving on")
        for name, command in NODES.items():
            self.start(*command, program=RELEASED if name in old else MUSTER)
        self.server.wait_for(" joined", len(NODES))
        self.program = RELEASED if "client" in old else MUSTER
        done = self.run_job(*SHORT_JOB, model=MODEL)[-1]
        self.assertEqual([votes["least"] for votes in done["results"]["muster"]["votes"].values()], [2, 2])

    @one_release_behind
    def test_a_released_storage_node_serves_a_current_pool(self):
        self.run_with_released("store-1")

    @one_release_behind
    def test_a_released_client_uses_a_current_pool(self):
        self.run_with_released("client")

    @one_release_behind
    def test_released_workers_alone_serve_a_released_client(self):
        self.run_with_released("compute-1", "compute-2", "client")

    @unittest.skipIf(IS_PREVIOUS, "clients of this release work")
    def test_an_older_client_gets_the_right_scores_or_is_told_to_upgrade(self) -> None:
        self.run_with_released()
        expected = self.run_job(*SHORT_JOB, model=MODEL)[-1]["results"]["results"]
        self.program = RELEASED
        done = self.muster("run", "--llm_name", MODEL, *SHORT_JOB, "--json")
        if done.returncode == 0:
            self.assert_kept(json.loads(done.stdout.splitlines()[-1])["results"]["results"], expected)
        else:
            self.assertIn("upgrade", done.stderr)

    @unittest.skipIf(IS_PREVIOUS, "workers of this release work")
    def test_an_older_worker_is_refused_until_it_is_upgraded(self) -> None:
        self.server = self.start("server", program=RELEASED, state=self.path("server"))
        self.server.wait_for("serving on")
        self.program = RELEASED
        worker = self.start("worker", state=self.path("worker"))
        self.server.wait_for("worker .* joined")
        (machine,) = self.machines()
        self.server.stop()

        self.program = MUSTER
        self.server = self.start("server", state=self.path("server"))
        for daemon in (self.server, worker):
            daemon.wait_for(UPGRADE_IT)
        for command in (["status"], ["why", machine]):
            self.assertRegex(" ".join(self.muster(*command).stdout.split()), UPGRADE_IT)
        self.start("coordinator")
        self.server.wait_for("coordinator .* joined")
        run = self.begin_run("--llm_name", MODEL, *SHORT_JOB, "--redundancy", "1")
        run.wait_for("no worker is connected: .*" + UPGRADE_IT)
        worker.stop()
        self.start("worker", state=self.path("worker"))
        self.server.wait_for(f"worker {machine[:8]} joined")
        self.assertEqual(run.end()[0], 0)
        self.assertNotIn("refused", self.muster("status").stdout)

    def test_a_job_waits_until_the_coordinator_is_upgraded(self) -> None:
        self.server = self.start("server")
        self.server.wait_for("serving on")
        self.start_nodes(skip="coordinator")
        old = self.start("coordinator", program=RELEASED, state=self.path("coordinator"))
        old.wait_for(UPGRADE_IT)
        run = self.begin_run("--llm_name", MODEL, *SHORT_JOB)
        run.wait_for("waiting for a coordinator: .*" + UPGRADE_IT)
        old.stop()
        self.start("coordinator", state=self.path("coordinator"))
        self.assertEqual(run.end()[0], 0)

    def test_a_released_server_is_upgraded_first(self) -> None:
        self.server = self.start("server", program=RELEASED)
        self.server.wait_for("serving on")
        step = f"upgrade the server to 0.{CURRENT_RELEASE} first"
        for role in ("worker", "coordinator"):
            self.start(role).wait_for(step)
        for command in (["status"], ["run", "--llm_name", MODEL, *SHORT_JOB, "--private"]):
            self.assert_fails(self.muster(*command), 78, step)
        self.assertEqual(self.server.count(" joined"), 0)
        doctor = self.muster("doctor")
        self.assertNotEqual(doctor.returncode, 0)
        if not IS_FIRST_RELEASE:  # That server cannot check a token.
            self.assertIn(step, " ".join(doctor.stdout.split()))

    @unittest.skipIf(IS_FIRST_RELEASE, "this release has no pauses")
    def test_a_released_servers_pause_outlasts_the_upgrade(self) -> None:
        self.program = RELEASED
        self.server = self.start("server", state=self.path("server"))
        self.server.wait_for("serving on")
        self.start("worker", state=self.path("worker"))
        self.server.wait_for("worker .* joined")
        (machine,) = self.machines()
        self.assert_fails(self.muster("machine", "pause", machine, *(["--for", "1h"] if HAS_TIMED_PAUSES else [])), 0)
        self.forget_daemons()
        self.program = MUSTER
        self.server = self.start("server", state=self.path("server"))
        worker = self.start("worker", state=self.path("worker"))
        if HAS_TIMED_PAUSES:
            self.server.wait_for("worker .* joined")
            (row,) = self.command_lines("status", "--json")[0]["machines"]
            self.assertGreater(row["paused_until_ms"], 0)
        else:
            worker.wait_for("paused until 'muster machine resume'")

    @one_release_behind
    def test_a_timed_pause_of_a_released_worker_ends(self) -> None:
        self.run_with_released("compute-1", "compute-2")
        run = self.begin_run("--llm_name", MODEL, *LONG_JOB)
        self.daemons[-1].wait_for("40 items")
        for machine in self.command_lines("status", "--json")[0]["machines"]:
            if machine["role"] == "compute":
                self.assert_fails(self.muster("machine", "pause", machine["machine"], "--for", "1s"), 0)
        self.server.wait_for("is resumed", 2)
        self.assertEqual(run.end()[0], 0)

    def generate(self, *flags, task="texts"):
        """A short text and one that gets a row of its own. Returns them, and whether each was reused."""
        request = {"kind": "generate_until", "context": "Once", "suppress_tokens": [0]}
        items = [{"task": task, "doc_id": n, "requests": [{**request, "max_tokens": n}]} for n in (8, 1900)]
        lines = self.command_lines("ask", "--llm_name", MODEL, "--json", *flags,
                                   typed="".join(json.dumps(item) + "\n" for item in items))
        answers = [line for line in lines if "responses" in line]
        return [answer["responses"] for answer in answers], [answer["reused"] for answer in answers]

    def upgrade_texts(self, database, restore_into):
        if not HAS_REUSABLE_ANSWERS:
            self.skipTest("the answers of this release are not reused")
        self.reuse, self.program = True, RELEASED
        self.open_pool(self.path("server"), database)
        self.start_nodes()
        texts, _ = self.generate()
        self.command_lines("backup", self.path("backup"), "--state_dir", self.path("server"), "--json")
        self.program = MUSTER
        self.command_lines("restore", self.path("backup"), "--state_dir", self.path("restored"),
                           "--database", restore_into, "--pool_key", self.key, "--json")
        for state, address in (("server", database), ("restored", restore_into)):
            self.forget_daemons()
            self.open_pool(self.path(state), address)
            self.start_nodes(skip="compute")
            self.assert_kept([texts, [False, False]], list(self.generate()), "the released run")
            self.assert_kept([texts, [True, True]], list(self.generate(task=state)))
        with contextlib.closing(sqlite3.connect(self.path("pool.db"))) as stored:
            self.assertEqual(stored.execute("SELECT COUNT(*) FROM texts").fetchall(), [(1,)])
            self.assertEqual(stored.execute("SELECT DISTINCT typeof(data) FROM pages").fetchall(), [("blob",)])

    def test_texts_in_sqlite(self):
        self.upgrade_texts(self.path("pool.db"), restore_into=self.postgres.url())

    def test_texts_in_postgresql(self):
        self.upgrade_texts(self.postgres.url(), restore_into=self.path("pool.db"))

    def kept_run(self, name: str) -> dict[str, object]:
        """The scores and samples of a local run."""
        folder = Path(tempfile.mkdtemp(dir=self.folder))
        self.assert_fails(self.muster("results", "--local", name, "-so", str(folder)), 0)
        (results,), (samples,) = folder.rglob("results_*"), folder.rglob("samples_*")
        return {"scores": json.loads(results.read_text())["results"],
                "samples": [json.loads(line) for line in samples.read_text().splitlines()]}

    @unittest.skipIf(IS_BEFORE_RELEASE_4, "this release keeps no local runs")
    def test_kept_local_runs(self) -> None:
        Path(self.path("sums.csv")).write_text("question,answer\n1+1=,2\n1+2=,3\n")
        choices = ("--local", "--tasks", "tinyMMLU", "--num_fewshot", "0", "--limit")
        commands = {"choices": (*choices, "2"),
                    "texts": ("--local", "--tasks", self.path("sums.csv"), "--gen_kwargs", "max_gen_toks=4")}
        self.program = RELEASED
        jobs = {name: self.run_job(*flags, "--name", name, model=MODEL)[0]["job"] for name, flags in commands.items()}
        before = [self.command_lines("jobs", "--local", "--json"), *map(self.kept_run, commands)]

        self.program = MUSTER
        self.assert_kept(before, [self.command_lines("jobs", "--local", "--json"), *map(self.kept_run, commands)])
        self.assert_fails(self.muster("score", "--local", "texts"), 0)
        repeated = self.run_job(*commands["choices"], model=MODEL)[0]
        self.assertEqual((repeated["job"], repeated["run"]), (jobs["choices"], 1))
        # Corrected rules may score the stored texts again, but nothing is generated.
        as_released = (*commands["texts"], "--apply_chat_template", "false")
        rescored = self.run_job(*as_released, model=MODEL)[-1]["results"]["muster"]
        self.assertEqual(rescored["job"], jobs["texts"])
        self.assertIn((rescored["run"], rescored["reused"]["sums"]), [(1, 0), (2, 2)])
        longer = self.run_job(*choices, "3", "--name", "longer", model=MODEL)[-1]["results"]["muster"]
        self.assertEqual(longer["reused"]["tinyMMLU"], 2)
        self.assert_fails(self.muster("compare", "--local", "choices", "longer"), 0)
        self.run_job(*commands["texts"], "--name", "by-default", model=MODEL)
        paired = self.muster("compare", "--local", "texts", "by-default", "--json")
        self.assertEqual([task["common"] for task in json.loads(paired.stdout)["tasks"]], [2])
        self.assert_fails(self.muster("rm", "--local", "choices", "texts", "by-default"), 0)
        self.assertEqual([line["job"] for line in self.command_lines("jobs", "--local", "--json")], [longer["job"]])

    @one_release_behind
    def test_a_comparison_gives_kept_runs_their_floors(self) -> None:
        sources = [f"Ferry {n} departs from harbour {n * 7} at noon." for n in range(20)]
        self.program = RELEASED
        for name, response in (("silent", "No."), ("copying", "{}")):
            rows = [
                {"question": one, "target": one.replace("departs", "leaves"), "response": response.format(one)}
                for one in sources
            ]
            self.succeed("score", self.write(f"{name}/trips.jsonl", rows), "--name", name)
        self.program = MUSTER
        (task,) = json.loads(self.out("compare", "--local", "silent", "copying", "--json"))["tasks"]
        self.assertEqual((task["trend"], task["floor_b"]["control"]), ("unclear", "input"))

    @unittest.skipIf(RELEASE < 5, "this release lists no interrupted runs")
    def test_an_interrupted_local_run_stays_listed_and_resumes(self) -> None:
        self.program = self.path("muster")  # An upgrade keeps the program's path, which is part of the folder's key.
        os.symlink(RELEASED, self.program)
        command = ("--local", "--llm_name", MODEL, *LONG_JOB, "--json")
        run = self.begin_run(*command)
        run.wait_until(lambda: self.settled(run) > 0, "no item was settled")
        job = json.loads(run.printed[0])["job"]
        run.stop(signal.SIGKILL)

        os.remove(self.program)
        os.symlink(MUSTER, self.program)
        eventually(lambda: [(line["job"], line["state"]) for line in self.command_lines("jobs", "--local", "--json")]
                   == [(job, "interrupted")], "the interrupted run is not listed")
        accepted = self.command_lines("run", *command)[0]
        self.assertEqual((accepted["job"], accepted["run"], accepted["attached"]), (job, 1, True))
        self.assertEqual(list(Path(self.folder).glob("**/local-runs/*")), [])

    def jobs_named(self, name: str) -> list[str]:
        lines = self.command_lines("results", name, "--json")
        return [line.get("job") or line["results"]["muster"]["job"] for line in lines if line["type"] == "done"]

    @unittest.skipIf(IS_BEFORE_RELEASE_4, "this release has no names")
    def test_names_become_experiments(self) -> None:
        quiz = self.write("quiz.jsonl", [{"question": "Which?", "choices": ["a", "b"], "answer": "A"}])
        tasks = ("--tasks", f"{quiz},tinyMMLU", "--num_fewshot", "0", "--limit", "1", "--redundancy", "1")

        def evaluate(program: str, name: str, *flags: str) -> list[str]:
            self.program = program
            lines = self.run_job(*tasks, "--name", name, *flags, model=MODEL)
            return [line["job"] for line in lines if line["type"] == "accepted"]

        def serve(program: str, state: str) -> None:
            self.server = self.start("server", "--storage_nodes", "1", program=program, state=self.path(state))
            self.server.wait_for("serving on")
            self.start("worker", "--threads", "1", program=program)
            self.start("coordinator", program=program)
            self.server.wait_for(" joined", 2)

        serve(RELEASED, "server")
        old = evaluate(RELEASED, "old")
        self.forget_daemons()
        self.command_lines("backup", self.path("old-backup"), "--state_dir", self.path("server"), "--json")
        self.program = MUSTER
        self.command_lines("restore", self.path("old-backup"), "--state_dir", self.path("restored"), "--json")

        for state in ("server", "restored"):
            serve(MUSTER, state)
            # Each of these reuses the job of tinyMMLU, and gives it another name.
            new = evaluate(MUSTER, "new", "--prompt", "Q: {question}")
            if IS_PREVIOUS:
                of_released = evaluate(RELEASED, "released", "--prompt", "A: {question}")
                self.assertEqual(self.jobs_named("released"), of_released)
                self.program = MUSTER
                self.assertEqual(self.jobs_named("released"), of_released)
            self.assertEqual([self.jobs_named(name) for name in ("old", "new")], [old, new])
            self.forget_daemons()

        self.command_lines("backup", self.path("new-backup"), "--state_dir", self.path("server"), "--json")
        self.command_lines("restore", self.path("new-backup"), "--state_dir", self.path("again"), "--json")
        serve(MUSTER, "again")
        self.assertEqual([self.jobs_named(name) for name in ("old", "new")], [old, new])

    @unittest.skipIf(IS_BEFORE_RELEASE_4, "this release uploads a job with a directory's template")
    def test_stored_texts_of_a_directorys_template_are_for_the_owner(self) -> None:
        Model("gpt_neox").write(model := self.path("checkpoint"))
        Path(model, "chat_template.jinja").write_text("{{ messages }}")
        # Replies have stated their release only since release 10.
        package = Path(self.path("muster-lm-eval"))
        package.write_text(Path(stand_in_lm_eval.PROGRAM).read_text().replace(f', "release": {CURRENT_RELEASE}', ""))
        package.chmod(0o755)
        self.environment |= {"MUSTER_LM_EVAL": str(package), "NLTK_DATA": self.folder}
        flags = ("--tasks", "quiz", "--apply_chat_template", "--system_instruction", "Top secret")
        self.program = RELEASED
        self.open_pool(self.path("server"), self.path("pool.db"))
        self.start_nodes()
        job = self.run_job(*flags, model=model)[0]["job"]
        run = f"/jobs/{job}/runs/1"
        scores = self.api(f"{run}/files/results.json")["results"]
        self.program = MUSTER
        self.forget_daemons()
        self.open_pool(self.path("server"), self.path("pool.db"))
        with self.assertRaisesRegex(urllib.error.HTTPError, "404"):
            self.api(run)
        self.command_lines("publish", "--scores", job, "--json")
        self.assertEqual(self.api(f"{run}/files/results.json")["results"], scores)
        for path in (run, f"{run}/files/results.json", f"{run}/cite", "/jobs", "/leaderboard"):
            self.assertNotIn("Top secret", json.dumps(self.api(path)), path)
        self.assertEqual(self.api(f"{run}/items/quiz/0")["text_status"], "private")
        with self.assertRaisesRegex(urllib.error.HTTPError, "403"):
            self.api(f"{run}/files/samples/quiz.jsonl")
        self.command_lines("publish", job, "--json")
        self.assertEqual(self.api(run)["run_settings"]["system_instruction"], "Top secret")
        self.assertEqual(self.api(f"{run}/items/quiz/0")["text_status"], "shown")

    def test_sqlite(self):
        self.upgrade(self.path("pool.db"), restore_into=self.postgres.url())

    def test_postgresql(self):
        self.upgrade(self.postgres.url(), restore_into=self.path("pool.db"))


if __name__ == "__main__":
    unittest.main()
