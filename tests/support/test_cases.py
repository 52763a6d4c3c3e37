"""The pool of a test: begun with nothing in it, and ended whatever becomes of the test."""
import json
import os
import subprocess
import unittest
import urllib.error
import urllib.request
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any

from .fake_hub import FakeHub
from .postgres import Postgres
from .processes import Pool, Process, free_port
from .programs import NEOX, SMOL, STAND_IN_FLAGS
from .waiting import eventually


class PoolTest(unittest.TestCase, Pool):
    """A test and its pool in one, so that a row reads `self.start("server")`."""

    insecure = False  # Who says what no muster says does so without TLS.

    def setUp(self):
        Pool.__init__(self, insecure=self.insecure)
        self.addCleanup(self.close)  # Not tearDown, which would not see a setUp that fails.
        self.env: dict[str, str] = {}  # Added to the environment by succeed() and start_stand_in_pool().

    def write(self, name: str, content: str | bytes | Sequence[Any]) -> str:
        """Writes a file in the pool's folder and returns its path. A list is written as JSON Lines."""
        if not isinstance(content, (str, bytes)):
            content = "".join(json.dumps(row) + "\n" for row in content)
        path = Path(self.path(name))
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content.encode() if isinstance(content, str) else content)
        return str(path)

    def succeed(self, *words: str, env: dict[str, str] | None = None, code: int = 0) -> CompletedProcess[str]:
        """Runs a muster command, which must exit with `code`."""
        done = self.muster(*words, env=self.env | (env or {}))
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def out(self, *words: str, env: dict[str, str] | None = None, code: int = 0) -> str:
        """The stdout of succeed()."""
        return self.succeed(*words, env=env, code=code).stdout

    def json_lines(self, *words: str) -> list[Any]:
        """What the command prints with --json."""
        return [json.loads(line) for line in self.out(*words, "--json").splitlines()]

    def viewer(self) -> Callable[[str], Any]:
        """Starts `muster view`. The result reads a path of its API."""
        view = Process([self.program, "view"], env={**self.environment, "SSH_CONNECTION": "", "BROWSER": "true"})
        self.daemons.append(view)
        view.wait_until(lambda: view.printed, "no link was printed")

        def get(path: str) -> Any:
            with urllib.request.urlopen(f"{view.printed[0]}api/v1/{path}") as reply:
                return json.load(reply)

        return get

    def small_disk(self, size: str = "8m") -> str:
        """Mounts a file system of that size. The test is skipped where it cannot."""
        folder = self.path("small")
        os.mkdir(folder)
        mount = ["mount", "-t", "tmpfs", "-o", f"size={size}", "muster-test", folder]
        if subprocess.run(mount, capture_output=True, check=False).returncode != 0:
            self.skipTest("no small disk can be mounted here")
        self.addCleanup(subprocess.run, ["umount", "--lazy", folder], check=True)
        return folder

    def start_stand_in_pool(self, engine: str, **env: str) -> None:
        """Starts two storage nodes, and two workers whose engine, tests/support/ENGINE.py, reads the pool's folder."""
        program = Path(__file__).resolve().with_name(f"{engine}.py")
        stand_in = {"MUSTER_TRANSFORMERS_ENGINE": str(program), "MUSTER_STAND_IN": self.folder}
        compute = ["--role", "compute", *STAND_IN_FLAGS]
        self.start_pool([["--role", "storage"]] * 2 + [compute] * 2, env=self.env | stand_in | env)

    def run_job(self, *arguments, model=SMOL, env=None):
        """`muster run --json`: the lines of stdout, parsed; fails when it fails."""
        done = self.muster("run", "--llm_name", model, "--json", *arguments, env=env)
        self.assertEqual(done.returncode, 0, done.stderr)
        return [json.loads(line) for line in done.stdout.splitlines()]

    def assert_fails(self, done, code, *words):
        self.assertEqual(done.returncode, code, done.stderr)
        for word in words:
            self.assertIn(word, done.stderr)


class PagesTest(PoolTest):
    """A pool and its website. A test reads it as a visitor until it calls read_as_member()."""

    reader: Mapping[str, str] = {}  # The headers of its requests.

    def read_as_member(self) -> None:
        """A member sees the runs of files and checkpoints, and owns none."""
        account = ("Reader", "--email", "reader@example.org", "--database", self.server.state + "/server.db")
        self.assert_fails(self.muster("user", "create", *account, "--password_stdin", typed="a long Password 7"), 0)
        (token,) = self.json_lines("token", "create", "--role", "researcher", "--owner", "Reader")
        self.reader = {"Authorization": "Bearer " + token["word"]}

    def open_website(self, *flags, **more):
        """Once something is known of the pool."""
        self.address_of_pages = f"127.0.0.1:{free_port()}"
        website = self.start("website", "--listen", self.address_of_pages,
                             "--database", os.path.join(self.server.state, "server.db"), *flags, **more)
        website.wait_for("the website is at http://" + self.address_of_pages)
        eventually(lambda: self.ask("/api/v1/pool")[0] == 200, "nothing is known of the pool")
        return website

    def ask(self, path):
        """The status, and what it says."""
        try:
            request = urllib.request.Request(f"http://{self.address_of_pages}{path}", headers=dict(self.reader))
            with urllib.request.urlopen(request, timeout=30) as reply:
                return reply.status, reply.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def tell(self, path):
        """What the API says there."""
        status, said = self.ask("/api/v1" + path)
        self.assertEqual(status, 200, said)
        return json.loads(said)


class HubPoolTest(PoolTest):
    """A pool that fetches its models from a fake Hub into a cache of its own."""

    def setUp(self):
        self.hub = FakeHub()
        self.addCleanup(self.hub.stop)
        super().setUp()
        self.env = {"HF_ENDPOINT": self.hub.url, "HF_HOME": self.path("hf"), "HF_TOKEN": "", "HF_HUB_CACHE": "",
                    "HF_HUB_OFFLINE": ""}

    def start_hub_pool(self, **env):
        self.start_pool([["--role", "storage"]] * 2 + [["--role", "compute"]] * 2, env={**self.env, **env})

    def run_tiny(self, name="lab/tiny", *more):
        return self.muster("run", "--llm_name", name, "--tasks", "tinyHellaswag", "--limit", "2", *more)


class PostgresTest(PoolTest):
    """A pool whose state is in a PostgreSQL of its own, under a pool key."""

    def setUp(self):
        super().setUp()
        self.postgres = Postgres()
        self.addCleanup(self.postgres.close)
        self.key = self.path("pool.key")
        with open(self.key, "w") as file:
            file.write("0123456789abcdef" * 4)

    def serve(self, url=None, serves=True, **more):
        server = self.start("server", "--database", url or self.postgres.url(), "--pool_key", self.key, **more)
        if serves:
            server.wait_for("serving on")
        return server

    def jobs(self):
        return [json.loads(line) for line in self.muster("jobs", "--json").stdout.splitlines()]

    def submit(self, limit):
        """The name of the job, once it is accepted, and its command's exit code when it was not."""
        run = self.begin_run("--llm_name", NEOX, "--tasks", "tinyHellaswag", "--limit", str(limit), "--json")
        eventually(lambda: '"accepted"' in "".join(run.printed) or not run.alive(), "neither accepted nor refused")
        code = run.kill()
        accepted = [line for line in run.printed if '"accepted"' in line]
        return (json.loads(accepted[0])["job"], 0) if accepted else (None, code)

    def assert_accepted(self, limit):
        job, code = self.submit(limit)
        self.assertIsNotNone(job, code)
        return job

    def assert_refused(self, limit):
        self.assertEqual(self.submit(limit), (None, 75))
