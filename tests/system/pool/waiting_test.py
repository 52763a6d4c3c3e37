"""What a researcher with only a token, and the operator, are told about waits and failures."""

import fcntl
import json
import os
import pty
import re
import socket
import struct
import subprocess
import termios
import unittest
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

from tests.support.processes import Process, Run, free_port
from tests.support.programs import NEOX
from tests.support.sleeping import SleepingPool
from tests.support.waiting import WAIT_S, eventually

QUICK = 0.01


class Waiting(unittest.TestCase):
    def setUp(self) -> None:
        self.pool = SleepingPool()
        self.addCleanup(self.pool.close)
        self.listen = f"127.0.0.1:{free_port()}"
        self.flags = ("--storage_nodes", "1", "--redundancy", "1", "--website_url", f"http://{self.listen}")
        self.pool.serve(*self.flags)
        self.pool.add(QUICK, self.pool.token("lab"))

    def open_website(self) -> Process:
        database = Path(self.pool.server.state, "server.db")
        website = self.pool.start("website", "--listen", self.listen, "--database", str(database))
        website.wait_for("the website is at")
        return website

    def api(self, path: str, body: Any = None, key: str = "") -> str:
        headers = {"Content-Type": "application/json", "Sec-Fetch-Site": "same-origin", "X-Muster-Link-Keys": key}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"http://{self.listen}/api/v1{path}", data, headers)
        with urllib.request.urlopen(request, timeout=WAIT_S) as reply:
            return str(reply.read().decode())

    def submit(self, name: str) -> tuple[Run, str]:
        """A job of a new researcher, and the id of that researcher's token."""
        token = self.pool.ask("token", "create", "--role", "researcher", "--owner", name)
        path = Path(self.pool.path(f"{name}.csv"))
        path.write_text(f"Question,A,B,Answer\nThe secret of {name} is,this,that,A\n")
        env = {"MUSTER_TOKEN": token["word"], "XDG_STATE_HOME": self.pool.path(name)}
        run = self.pool.begin_run("--llm_name", NEOX, "--tasks", str(path), env=env)
        run.wait_for("accepted")
        return run, token["token"]

    def on_terminal(self, *arguments: str) -> list[str]:
        main, side = pty.openpty()
        self.addCleanup(os.close, main)
        self.addCleanup(os.close, side)
        fcntl.ioctl(side, termios.TIOCSWINSZ, struct.pack("4H", 50, 200, 0, 0))
        env = {**os.environ, **self.pool.address(), "CI": "", "TERM": "xterm", "NO_COLOR": "1"}
        subprocess.run([self.pool.program, *arguments], stdout=side, env=env, check=True, timeout=WAIT_S)
        os.write(side, b"\0")
        printed = b""
        while not printed.endswith(b"\0"):
            printed += os.read(main, 4096)
        return printed[:-1].decode().splitlines()

    def test_a_second_researcher_learns_whose_job_is_ahead_and_opens_own_answers(self) -> None:
        pool, engine = self.pool, self.pool.engines[0]
        website = self.open_website()
        engine.say_progress()
        engine.scores.close()
        first, _ = self.submit("ada")
        pool.workers[0].wait_for(r"lease \d+: ")
        second, token = self.submit("sam")
        found = re.search(r"/jobs/(\w+)/1#key=(\w+)$", "\n".join(second.lines), re.MULTILINE)
        assert found, second.lines
        job, key = found.groups()

        ahead = r"next in the queue, behind job \w{8} of ada \(random-neox\)"
        second.wait_for(ahead)
        self.assertRegex(pool.muster("why", job).stdout, "no machine is free to compute; " + ahead)
        self.assertRegex(pool.muster("status").stdout, rf"{job}.*\|sam *\|.*{ahead}")
        lines = self.on_terminal("jobs")
        self.assertLessEqual(max(map(len, lines)), 100, lines)
        self.assertIn(f"{job[:8]}: no machine is free", "\n".join(lines))
        eventually(lambda: json.loads(self.api(f"/jobs/{job}", key=key)).get("queue_place") == 1, "it has no place")
        engine.scores.open()
        self.assertEqual((first.end()[0], second.end()[0]), (0, 0))

        pool.ask("publish", "--scores", job)
        item = f"/jobs/{job}/runs/1/items/sam/0"
        self.assertNotIn("The secret", self.api(item))
        self.assertIn("The secret of sam", self.api(item, key=key))
        pool.ask("token", "revoke", token)
        self.assertNotIn("The secret", self.api(item, key=key))

        self.api("/auth/register", {"name": "eve", "email": "eve@example.org", "password": "correct Horse 7 staple"})
        website.wait_for("'eve' has registered and awaits confirmation")

    def test_only_the_link_of_the_first_researcher_shows_the_provisional_score_of_a_public_task(self) -> None:
        pool = self.pool
        self.open_website()
        pool.add(QUICK, pool.token("volunteer"))
        checker = pool.engines[1]
        checker.say_progress()
        checker.scores.close()

        def begin(name: str, *flags: str) -> Run:
            env = {"MUSTER_TOKEN": pool.token(name, "--role", "researcher"), "XDG_STATE_HOME": pool.path(name)}
            job = ("--llm_name", NEOX, "--tasks", "tinyMMLU", "--limit", "8", "--redundancy", "2")
            return pool.begin_run(*job, *flags, env=env)

        def link_of(run: Run) -> tuple[str, str]:
            run.wait_for("#key=")
            link: tuple[str, str] = re.findall(r"/jobs/(\w+)/1#key=(\w+)", "\n".join(run.lines))[0]
            return link

        first = begin("ada")
        job, key = link_of(first)
        first.wait_for("provisional score of tinyMMLU")
        second, script = begin("eve"), begin("sam", "--json")
        eventually(lambda: json.loads(self.api(f"/jobs/{job}", key=key)).get("unchecked"), "the page has no score")
        self.assertNotIn("unchecked", json.loads(self.api(f"/jobs/{job}", key=link_of(second)[1])))
        self.assertRaises(urllib.error.HTTPError, self.api, f"/jobs/{job}")
        checker.scores.open()
        self.assertEqual([run.end()[0] for run in (first, second, script)], [0, 0, 0])
        self.assertFalse(second.count("provisional score of"), second.lines)
        self.assertRegex(json.loads(script.printed[0])["page"], f"^http://{self.listen}/jobs/{job}/1#key=(?!{key})")
        self.assertTrue(first.lines[-1].endswith(f"/jobs/{job}/1#key={key}"), "a checkpoint's page needs its key")

    def test_results_and_jobs_show_each_variant_its_provisional_score_only_to_its_researcher(self) -> None:
        pool = self.pool
        pool.add(QUICK, pool.token("volunteer"))
        pool.engines[1].say_progress()
        pool.engines[1].scores.close()
        ada, eve = ({"MUSTER_TOKEN": pool.token(name, "--role", "researcher"), "XDG_STATE_HOME": pool.path(name)}
                    for name in ("ada", "eve"))
        path = Path(pool.path("q.csv"))
        path.write_text("Question,A,B,Answer\n" + "".join(f"Number {n} is,this,that,A\n" for n in range(8)))
        prompts = ("--vary", "prompt=Q: {question}", "--vary", "prompt=Say: {question}")
        job = ("--llm_name", NEOX, "--tasks", str(path), "--redundancy", "2", "--name", "both")
        run = pool.begin_run(*job, *prompts, env=ada)
        run.wait_for("provisional score of q", 2)

        shown = pool.muster("results", "both", env=ada)
        self.assertEqual(shown.returncode, 75, shown.stderr)
        self.assertIn("2 of 2 variants are still running", shown.stderr)
        for prompt in ("Q", "Say"):
            self.assertRegex(shown.stdout, rf'prompt="{prompt}: .*\d\.\d{{4}} ± .*running, provisional')
        summary = json.loads(pool.muster("results", "both", "--json", env=ada).stdout.splitlines()[-1])
        self.assertEqual([model["scores"] for model in summary["models"]], [{}, {}])
        self.assertEqual(pool.muster("jobs", env=ada).stdout.count("provisional: acc"), 2)
        jobs = [model["job"] for model in summary["models"]]
        for hidden in (pool.muster("jobs", env=eve), pool.muster("results", *jobs, env=eve)):
            self.assertIn(jobs[0], hidden.stdout)
            self.assertNotRegex(hidden.stdout + hidden.stderr, r"provisional|\d\.\d{4}|Say")
        pool.engines[1].scores.open()
        self.assertEqual(run.end()[0], 0)

    def test_a_lost_machine_and_an_outage_are_reported_and_in_the_timeline(self) -> None:
        pool = self.pool
        doomed = pool.add(QUICK, pool.token("bob"))
        for engine in pool.engines:
            engine.say_progress()
            engine.scores.close()
        run = pool.begin_job(40)

        def has_answered() -> int:
            pool.engines[1].scores.pass_one()
            return int(doomed.count(r"lease \d+ done and stored"))

        eventually(has_answered, "the second machine does not compute")
        doomed.kill()
        pool.server.wait_for("is gone")
        gone = rf"machine (\w{{8}}) \({re.escape(socket.gethostname())}\) is gone since"
        eventually(lambda: re.search(gone, pool.muster("status").stdout), "the machine is not reported")
        pool.server.kill()
        pool.server = pool.start("server", *self.flags, state=pool.server.state)
        pool.server.wait_for("the previous server ended unexpectedly")
        pool.engines[0].scores.open()
        code, _, complaints = run.end()
        self.assertEqual(code, 0, complaints)

        job = re.findall(r"job (\w{16})", complaints)[0]
        self.assertIn("the server was down for", pool.muster("why", job).stdout)
        status = pool.muster("status").stdout
        self.assertIn("the server ended unexpectedly", status)
        pool.ask("publish", "--scores", job)
        self.open_website()
        detail = json.loads(self.api(f"/jobs/{job}"))
        timeline = detail["timeline"]
        self.assertIn(re.findall(gone, status)[0], [row["machine"][:8] for row in timeline["rows"]])
        covered_ms = timeline["slot_ms"] * len(timeline["rows"][0]["busy"])
        self.assertGreaterEqual(covered_ms, detail["ended_at_ms"] - detail["accepted_at_ms"])


if __name__ == "__main__":
    unittest.main()
