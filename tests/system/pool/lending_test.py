"""What a lender does: join with one line, limit the worker, pause or remove it, and run `muster doctor`."""

import datetime
import glob
import json
import os
import platform
import re
import shutil
import subprocess
import tarfile
import unittest

from tests.support.clocks import ClocksTest
from tests.support.processes import Process, free_port
from tests.support.programs import MUSTER, NEOX
from tests.support.schemas import described
from tests.support.stand_in_engine import StandInEngine
from tests.support.test_cases import HubPoolTest, PagesTest, PoolTest
from tests.support.waiting import eventually, until
from tests.system.website.accounts_test import PASSWORD, Browser

JOB = ["--tasks", "tinyHellaswag", "--limit", "1", "--redundancy", "1"]
ARCHIVE = f"muster-linux-{platform.machine()}.tar.gz"


def engines_of(worker):
    return [
        int(pid) for path in glob.glob(f"/proc/{worker.process.pid}/task/*/children") for pid in text_of(path).split()
    ]


def text_of(path):
    try:
        with open(path) as file:
            return file.read()
    except (FileNotFoundError, ProcessLookupError):  # A thread or a process has ended.
        return ""


def write(path, content, mode=0o644):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "wb") as file:
        file.write(content if isinstance(content, bytes) else content.encode())
    os.chmod(path, mode)
    return path


class Lender:
    """For a PoolTest."""

    def start_server(self):
        self.server = self.start("server")
        self.server.wait_for("serving on")

    def token(self, owner, role="worker"):
        return json.loads(
            self.muster("token", "create", "--role", role, "--owner", owner, "--uses", "1", "--json").stdout
        )["word"]

    def elsewhere(self, token=""):
        """The environment of a user who has no local token."""
        return {"XDG_STATE_HOME": self.path("elsewhere"), "HF_HOME": self.path("hf"), "MUSTER_TOKEN": token}

    def machine_of(self, worker):
        worker.wait_for("connected to")
        return re.search("machine ([0-9a-f]{16})", "\n".join(worker.lines))[1]

    def why(self, what):
        return self.muster("why", what).stdout

    def begin_job(self):
        run = self.begin_run("--llm_name", NEOX, *JOB, "--json")
        eventually(lambda: run.printed, "the job is not accepted")
        return run, json.loads(run.printed[0])["job"]


class Limits(ClocksTest, Lender, PoolTest):
    def start_stand_in(self, *flags, env=None, **more):
        """A pool of one worker whose engine waits before it answers."""
        self.start_pool([])
        os.mkdir(self.path("bin"))
        StandInEngine.install(self.path("bin"))
        self.engine = StandInEngine(self.path("engine"))
        self.engine.say_progress()
        self.engine.scores.close()
        return self.start(
            "worker",
            *flags,
            program=shutil.copy2(MUSTER, self.path("bin")),
            env={**self.engine.env, **(env or {})},
            **more,
        )

    def test_only_the_engine_has_low_priority_by_default(self):
        worker = self.start_stand_in("--memory", "3GB", env={"MUSTER_PRIORITY": ""})
        self.begin_job()
        (engine,) = eventually(lambda: engines_of(worker), "no engine")
        eventually(lambda: os.sched_getscheduler(engine) == os.SCHED_IDLE, "the engine keeps its priority")
        eventually(
            lambda: subprocess.check_output(["ionice", "-p", str(engine)]) == b"idle\n",
            "the engine keeps its I/O priority",
        )
        if os.path.exists("/proc/self/autogroup"):
            eventually(
                lambda: text_of(f"/proc/{engine}/autogroup").endswith("nice 19\n"), "its session keeps its weight"
            )
            self.assertTrue(text_of(f"/proc/{worker.process.pid}/autogroup").endswith("nice 0\n"))
        self.assertNotIn(
            os.SCHED_IDLE, [os.sched_getscheduler(int(task)) for task in os.listdir(f"/proc/{worker.process.pid}/task")]
        )
        eventually(
            lambda: "MUSTER_ENGINE_MEMORY=3000000000\0" in text_of(f"/proc/{engine}/environ"), "the engine has no limit"
        )
        machines = json.loads(self.muster("machine", "ls", "--json").stdout)["machines"]
        self.assertIn(3_000_000_000, [machine["memory_bytes"] for machine in machines])

    def test_an_engine_that_exceeds_the_memory_limit_is_stopped(self):
        worker = self.start_stand_in("--memory", "900MB")
        write(self.path("engine", "allocate"), "950000000")
        run, _ = self.begin_job()
        worker.wait_for(r"the engine needed more than the 900.0 MB of memory .* \(--memory\)")
        os.remove(self.path("engine", "allocate"))
        self.engine.scores.open()
        self.assertEqual(run.wait(120), 0, run.lines)

    def test_a_job_without_workers_names_the_command(self):
        self.start_pool([])
        run = self.begin_run("--llm_name", NEOX, *JOB)
        run.wait_for("no storage node is available; start one with 'muster worker'")

    def test_an_idle_engine_exits_and_the_next_job_loads_the_model_again(self):
        worker = self.start_stand_in("--unload_after", "1s")
        self.engine.scores.open()
        self.run_job(*JOB, model=NEOX)
        worker.wait_for("the idle model was unloaded")
        self.assertEqual(engines_of(worker), [])
        self.run_job(*JOB, "--force", model=NEOX)
        self.assertGreaterEqual(self.engine.starts(), 2)

    def test_the_engine_stops_when_the_hours_end_and_the_job_waits(self):
        pool_environment = self.environment.copy()
        self.set_up_clock()
        faked, self.environment = self.environment, pool_environment
        hour = datetime.datetime.now(datetime.UTC).hour
        worker = self.start_stand_in("--hours", f"{hour}-{(hour + 2) % 24}", env={**faked, "TZ": "UTC"})
        run, job = self.begin_job()
        worker.wait_for("lease 1: ")
        self.set_clock("+3h")
        eventually(lambda: "outside its lending hours" in self.why(job), "the job does not say why it waits")
        self.assertEqual(engines_of(worker), [])
        self.engine.scores.open()
        self.set_clock("+0d")
        self.assertEqual(run.wait(120), 0)
        self.assertNotIn("failed", self.why(job))

    def test_a_pause_ends_a_busy_engine_and_the_lender_is_told(self):
        state = self.path("elsewhere", "muster", "worker")
        worker = self.start_stand_in("--threads", "1", "--memory", "4GB", state=state, detailed=False)
        # A lender has no login, and does not repeat the pool's address.
        env = {**self.elsewhere(), "MUSTER_SERVER": ""}

        def status():
            return json.loads(self.muster("machine", "status", "--json", env=env).stdout or "{}")

        run, job = self.begin_job()
        eventually(lambda: status().get("state") == "computing", "the worker does not compute")
        for duration in ("soon", "0s", "-5m", "1.5h", "99999d", ""):
            self.assert_fails(self.muster("machine", "pause", "--for", duration, env=env), 2)
        self.assertEqual(len(engines_of(worker)), 1)
        self.assert_fails(self.muster("machine", "pause", env=env), 0)
        eventually(lambda: not engines_of(worker), "the engine still runs")
        worker.wait_for("paused until 'muster machine resume'")
        eventually(lambda: status()["state"] == "paused", "the status does not show the pause")
        self.assertRegex(self.muster("doctor", "--state_dir", state).stdout, "pause +warning +this machine is paused")
        shown = self.muster("status", env=env)
        self.assert_fails(shown, 0)
        self.assert_fails(self.muster("status", env=self.elsewhere()), 0)
        other_pool = f"127.0.0.1:{free_port()}"
        self.assertRegex(self.muster("status", env={**env, "MUSTER_SERVER": other_pool}).stderr, "no muster server")
        self.assertRegex(shown.stdout, r"^This machine \(\w{8}\) is paused .*\n.*connected\n.*1 thread, 4.0 GB")

        self.engine.scores.open()
        self.assert_fails(self.muster("machine", "pause", "--for", "1s", env=env), 0)
        worker.wait_for("resumed")
        self.assertEqual(run.wait(120), 0)
        self.assertNotRegex(self.why(job), "failed|lost")
        worker.wait_for("contributed 1 answer in .*; disk: .* of stored records")
        self.assertEqual(worker.count(r"lease \d|records? of"), 0)
        self.assertEqual(worker.stop(), 0)
        self.assertIn("contributed 1 answer", worker.lines[-1])
        self.assert_fails(self.muster("status", env=env), 69)
        self.assertEqual((status()["state"], status()["answers"]), ("stopped", 1))

        self.assert_fails(self.muster("machine", "pause", "--for", "1h", env=env), 0)
        self.start("worker", state=state).wait_for(r"paused until \d{4}-")
        eventually(lambda: (status()["state"], status()["answers"]) == ("paused", 1), "the totals are lost")


class Disk(HubPoolTest):
    def test_old_downloads_make_room_and_the_users_cache_is_not_touched(self):
        self.hub.others["lab/other"] = self.hub.files
        own = write(self.path("hf", "hub", "models--lab--own", "blobs", "0"), "the user's")
        self.start_pool([["--disk", "100MB"]], env=self.env)
        # The two have one commit, so only another dtype makes the worker load the second.
        for name, dtype in (("tiny", "float32"), ("other", "bfloat16")):
            done = self.muster("run", "--model_args", f"pretrained=lab/{name},dtype={dtype}", *JOB)
            self.assert_fails(done, 0)
            kept = glob.glob(os.path.join(self.workers[0].state, "downloads", "*", "models--*"))
            self.assertEqual([os.path.basename(path) for path in kept], [f"models--lab--{name}"])
        self.assertEqual(glob.glob(self.path("hf", "hub", "*", "blobs", "*")), [own])

        self.workers[0].stop()
        status = json.loads(self.muster("machine", "status", "--json", "--state_dir", self.workers[0].state).stdout)
        described("worker_status", status)
        blobs = sum(os.path.getsize(blob) for blob in glob.glob(os.path.join(kept[0], "blobs", "*")))
        self.assertAlmostEqual(status["model_bytes"], blobs, delta=10_000)
        small = self.start("worker", "--disk", "10MB", state=self.workers[0].state, env=self.env)
        self.begin_run("--llm_name", "lab/tiny", *JOB, "--force")
        small.wait_for(r"the model needs .* of disk space, and this machine lends .* \(--disk\)")
        self.assertEqual(os.listdir(os.path.join(small.state, "downloads")), [])


class Owners(Lender, PoolTest):
    def test_an_owner_pauses_resumes_and_adds_their_machine_again(self):
        self.start_pool([])
        first = self.elsewhere(self.token("ada"))
        worker = self.start("worker", env=first)
        machine = self.machine_of(worker)
        ada, bob = ({**self.elsewhere(), "XDG_CONFIG_HOME": self.path(name)} for name in ("ada", "bob"))
        for name, env in (("Ada", ada), ("bob", bob)):
            self.assert_fails(self.muster("login", self.token(name, "researcher"), env=env), 0)
        for act in ("pause", "resume", "drain", "remove"):
            self.assert_fails(self.muster("machine", act, machine, env=bob), 77, "you own no machine")

        self.assert_fails(self.muster("machine", "pause", machine[:8], env=ada), 0)
        run, job = self.begin_job()
        eventually(lambda: "no machine is free" in self.why(job), "the job does not wait")
        self.assertIn("it is paused", self.why(machine))
        self.assertEqual(worker.count("lent to job"), 0)
        self.assert_fails(self.muster("machine", "resume", machine, env=ada), 0)
        self.assertEqual(run.wait(120), 0)

        def on_the_machine(act):
            return self.muster("machine", act, "--state_dir", worker.state, env=self.elsewhere())

        for act in ("pause", "resume"):
            self.assert_fails(on_the_machine(act), 0)
            self.assertEqual("paused" in self.why(machine), act == "pause")

        def start_again(env):
            return self.start("worker", state=worker.state, env=env)

        def assert_sent_away(process, words):
            self.assertEqual(process.wait(60), 77)
            self.assertIn(words, "\n".join(process.lines))

        self.assert_fails(self.muster("machine", "drain", machine, env=ada), 0)
        assert_sent_away(worker, "this machine has left the pool")
        assert_sent_away(worker, "muster machine resume")
        self.assert_fails(on_the_machine("resume"), 77, "new join command")
        assert_sent_away(start_again(first), "its owner has removed it")
        assert_sent_away(start_again(self.elsewhere(self.token("bob"))), "its owner has removed it")
        again = start_again(self.elsewhere(self.token("ada")))
        self.assertEqual(self.machine_of(again), machine)
        self.assert_fails(self.muster("machine", "remove", machine, env=ada), 0)
        assert_sent_away(again, "its owner has removed it")
        self.assert_fails(self.muster("machine", "resume", machine, env=ada), 0)
        again = start_again(self.elsewhere())
        again.wait_for("connected to")

        self.assert_fails(self.muster("machine", "quarantine", machine), 0)
        self.assert_fails(self.muster("machine", "resume", machine, env=ada), 77, "only an operator")
        for act in ("pause", "resume"):
            self.assert_fails(self.muster("machine", act, machine, env=ada), 0)
        self.assertIn("quarantined", self.why(machine))
        for env in (ada, None, ada):
            self.assert_fails(self.muster("machine", "remove", machine, env=env), 0)
        self.assert_fails(self.muster("machine", "resume", machine, env=ada), 77, "only an operator")
        again.wait(60)
        assert_sent_away(start_again(self.elsewhere(self.token("ada"))), "an operator has removed it")


class Doctor(ClocksTest, Lender, PoolTest):
    def doctor(self, *flags, env):
        """The checks that are neither ok nor skipped."""
        done = self.muster(
            "doctor", "--json", "--device", "cpu", "--disk", "100MB", "--state_dir", self.path("lent"), *flags, env=env
        )
        self.assertNotRegex(done.stdout + done.stderr, r"muster_\S{20}")
        report = json.loads(done.stdout)
        self.assertEqual(
            [check["name"] for check in report["checks"]],
            ["address", "token", "clock", "disk", "memory", "engines", "gpu", "files", "gguf"],
        )
        found = {check["name"]: check for check in report["checks"] if check["status"] in ("warning", "failed")}
        self.assertTrue(all(check["fix"] for check in found.values()))
        failed = any(check["status"] == "failed" for check in found.values())
        self.assertEqual((done.returncode, report["ok"]), (int(failed), not failed))
        return {name: f"{check['status']}: {check['detail']}" for name, check in found.items()}

    def assert_finds(self, name, pattern, *flags, env):
        found = self.doctor(*flags, env=env)
        self.assertEqual(list(found), [name], found)
        self.assertRegex(found[name], pattern)

    def test_it_names_each_fault_and_leaves_the_token_unused(self):
        self.start_server()
        token = self.token("ada")
        env = self.elsewhere(token)
        self.assertEqual(self.doctor(env=env), {})
        self.assertFalse(os.path.exists(self.path("lent")))
        self.assert_finds("address", "failed: .*refused", "--port", str(free_port()), env=env)
        self.assert_finds("address", "a token was given as", "--ip", token, env=env)
        self.assert_finds("token", "no token was given", env=self.elsewhere())
        self.assert_finds("token", "not a valid token", env=self.elsewhere(token[:-1]))
        self.assert_finds("token", "takes the name of a file", "--token_file", token, env=env)
        self.assert_finds("token", "for the researcher role", env=self.elsewhere(self.token("ada", "researcher")))
        self.assert_finds("memory", "no model fits", "--memory", "100MB", env=env)
        self.assert_finds("engines", "native only", "--engine", "transformers", env=env)

        worker = self.start("worker", state=self.path("lent"), env=env)
        machine = self.machine_of(worker)
        self.assertEqual(self.doctor(env=env), {})
        self.set_up_clock()
        self.set_clock("+1h")
        self.assert_finds("clock", "warning: 60 minutes ahead", env=env)
        self.set_clock("+0d")
        self.muster("machine", "remove", machine)
        self.assert_finds("token", "an operator has removed it", env=self.elsewhere())
        worker.wait(60)
        shutil.rmtree(self.path("lent"))
        self.assert_finds("token", "spent", env=env)
        write(self.path("lent"), "")
        self.assert_finds("disk", "cannot write", env=self.elsewhere(self.token("ada")))

    def test_pasted_tokens_and_addresses_work(self):
        self.start_server()
        token, second = (self.token("ada", "researcher") for _ in range(2))
        flags = ["--ip", "\ufeff'127.0.0.1'", "--port", f"{self.port}\r"]
        file = write(self.path("token"), f'"{token}"\r\n'.encode("utf-16"))
        self.assert_fails(self.muster("login", *flags, "--token_file", file, env=self.elsewhere()), 0)
        env = {**self.elsewhere(f"\ufeff\u201c{second}\u201d\r"), "MUSTER_SERVER": f'"127.0.0.1:{self.port}"\r'}
        self.assert_fails(self.muster("login", env=env), 0)
        misplaced = self.muster("worker", token)
        self.assert_fails(misplaced, 2, "muster_...")
        self.assertNotIn(token[10:30], misplaced.stderr)


class Website(Lender, PagesTest):
    def test_an_owner_pauses_removes_and_adds_their_machine_again(self):
        self.start_server()
        self.open_website()
        database = os.path.join(self.server.state, "server.db")
        flags = ["--email", "ada@example.org", "--role", "lender", "--database", database, "--password_stdin"]
        self.assert_fails(self.muster("user", "create", "Ada", *flags, typed=PASSWORD + "\n"), 0)
        ada = Browser(int(self.address_of_pages.split(":")[1]))
        self.assertEqual(ada.sign_in("Ada"), 200)
        limits = ["--threads", "1", "--memory", "4GB", "--hours", "0-24"]
        worker = self.start("worker", *limits, env=self.elsewhere(self.token("Ada")))
        machine = self.machine_of(worker)

        def wait_until_listed(**fields):
            def is_listed():
                return any(fields.items() <= one.items() for one in ada.ask("GET", "/me/machines")[2].get("items", []))

            self.assertTrue(until(is_listed, every_s=0.5), fields)

        wait_until_listed(paused=False)
        self.assertEqual(ada.status("POST", f"/machines/{machine}/pause"), 200)
        wait_until_listed(paused=True)
        for body in ({"seconds": 0}, {"seconds": "1h"}, {"hours": 1}):
            self.assertEqual(ada.status("POST", f"/machines/{machine}/pause", body), 400)
        self.assertIn("paused_until_ms", ada.ask("POST", f"/machines/{machine}/pause", {"seconds": 1})[2])
        wait_until_listed(paused=False, lent_threads=1, lent_memory_bytes=4_000_000_000)
        own = f"/machines/{machine}"
        eventually(lambda: ada.ask("GET", own)[2].get("usage", {}).get("hours") == "0-24", "the owner sees no usage")
        self.assertNotIn("usage", json.loads(self.ask("/api/v1" + own)[1]))
        self.assertEqual(ada.status("POST", f"/machines/{machine}/remove"), 200)
        wait_until_listed(state="removed", removed_by_owner=True)
        self.assertEqual(worker.wait(60), 77)
        self.assertEqual(ada.status("POST", f"/machines/{machine}/resume"), 200)
        self.start("worker", state=worker.state, env=self.elsewhere()).wait_for("connected to")
        self.assertNotIn("paused", self.why(machine))
        self.assert_fails(self.muster("machine", "remove", machine), 0)
        self.assertEqual(ada.status("POST", f"/machines/{machine}/resume"), 403)

    def test_the_script_downloads_verifies_and_joins(self):
        # Packing the real program would take too long, and a real service must not be installed.
        program = f'#!/bin/sh\n[ "$1" != service ] || exec printf "<%s>" "$@"\nexec {MUSTER} "$@"\n'
        write(self.path("packed", "bin", "muster"), program, 0o755)
        archive = self.path("downloads", ARCHIVE)
        os.mkdir(self.path("downloads"))
        with tarfile.open(archive, "w:gz") as tar:
            tar.add(self.path("packed"), "muster")
        os.utime(archive, (0, 0))  # The website does not list a file that was just written.
        self.start_server()
        self.open_website("--downloads", self.path("downloads"))
        eventually(lambda: self.ask(f"/downloads/{ARCHIVE}.sha256")[0] == 200, "no checksum")
        status, script = self.ask("/join.sh")
        self.assertEqual(status, 200)

        prefix = self.path("pre fix")
        env = {**self.environment, **self.elsewhere(self.token("ada")), "MUSTER_PREFIX": prefix, "no_proxy": "*"}
        words = [
            "--from",
            f"http://{self.address_of_pages}",
            "--ip",
            "127.0.0.1",
            "--port",
            str(self.port),
            "--device",
            "cpu",
        ]

        def run(*more, text=script, **variables):
            return subprocess.run(
                ["sh", "-s", "--", *words, *more],
                input=text,
                capture_output=True,
                text=True,
                env={**os.environ, **env, **variables},
                timeout=120,
                check=False,
            )

        for end in [*range(0, len(script) - 2, 500), *range(len(script) - 30, len(script) - 1)]:
            run(text=script[:end])
            self.assertFalse(os.path.exists(prefix), end)
        # This one sees a download with one more byte.
        write(self.path("tools", "sha256sum"), f"#!/bin/sh\n(cat; echo) | {shutil.which('sha256sum')}\n", 0o755)
        self.assert_fails(run(PATH=self.path("tools") + ":" + os.environ["PATH"]), 1, "checksum", "is wrong")
        installed = [name for _, folders, files in os.walk(prefix) for name in folders + files]
        self.assertEqual(installed, ["share", "muster", "releases"])
        self.assert_fails(run("--service", MUSTER_TOKEN="muster_cut"), 1, "the service was not installed")

        owner = "a b; $(date) * \"'"
        for _ in range(2):
            done = run("--service", "--owner", owner)
            self.assert_fails(done, 0)
            passed = ["service", "install", "worker", "--", *words[2:], "--owner", owner]
            self.assertIn("".join(f"<{word}>" for word in passed), done.stdout)
            self.assertNotIn("downloading", done.stderr)
        self.assertEqual(text_of(os.path.join(prefix, "bin/muster")), program)
        worker = Process(["sh", write(self.path("join.sh"), script), *words], env=env)
        self.daemons.append(worker)
        worker.wait_for("connected to")


if __name__ == "__main__":
    unittest.main()
