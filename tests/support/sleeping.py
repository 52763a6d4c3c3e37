"""A pool of real processes with default flags, whose engines sleep instead of computing."""

import json
import os
import re
import shlex
import shutil
import subprocess

from .processes import Pool, Process, free_port
from .programs import BIN, NEOX
from .stand_in_engine import StandInEngine

# In place of a machine's seconds per item.
HANGS, FAILS, WRONG = "hangs", "fails", "wrong"


class SleepingPool(Pool):
    def __init__(self, bin_dir=BIN):
        super().__init__(bin_dir, purpose="sleeping")
        os.mkdir(self.path("bin"))
        self.with_stand_in = shutil.copy2(self.program, self.path("bin", "muster"))
        StandInEngine.install(self.path("bin"))
        self.engines, self.workers, self.jobs = [], [], 0

    def engine(self, seconds):
        engine = StandInEngine(self.path(f"engine-{len(self.engines)}"))
        self.engines.append(engine)
        if seconds == HANGS:
            engine.scores.close()
        elif seconds == FAILS:
            engine.crash_on_every_item()
        elif seconds == WRONG:
            engine.answer_wrongly()
        else:
            engine.sleep_per_item(seconds)
        return engine.env

    def serve(self, *flags):
        self.server = self.start("server", *flags, state=self.path("server"))
        self.server.wait_for("serving on")
        self.coordinator = self.start("coordinator")
        self.coordinator.wait_for("connected to the server")

    def up(self, seconds, *flags, env=None):
        """Starts `muster up`, and returns the token of its join line."""
        self.website = f"127.0.0.1:{free_port()}"
        address = ["--ip", f"127.0.0.1:{self.port}", "--listen", self.website, "--status_port", "0"]
        env = {**self.environment, **self.engine(seconds), **(env or {})}
        self.server = Process([self.with_stand_in, "up", *address, *flags], env=env)
        self.daemons.append(self.server)
        self.server.wait_for("to get a join line")
        self.server.wait_for("copies 1 of 2")
        (line,) = (line for line in self.server.lines if "to get a join line" in line)
        command = [self.program, *shlex.split(line.partition(": muster")[2])]
        done = subprocess.run(command, capture_output=True, text=True, check=True, env={**os.environ, **env})
        return re.search(r"MUSTER_TOKEN=(\S+)", done.stdout)[1]

    def ask(self, *arguments):
        """The JSON that a command prints."""
        done = self.muster(*arguments, "--json")
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    def token(self, owner, *flags):
        return self.ask("token", "create", "--owner", owner, *flags)["word"]

    def add(self, seconds, token, *flags):
        env = {**self.engine(seconds), "MUSTER_TOKEN": token}
        self.workers.append(self.start("worker", *flags, program=self.with_stand_in, env=env))
        self.workers[-1].wait_for("connected to the server")
        return self.workers[-1]

    def begin_job(self, items, *flags, models=(NEOX,), env=None):
        """`muster run` with new questions, so that no answer is reused."""
        self.jobs += 1
        path = self.path("questions.jsonl")
        with open(path, "w") as file:
            for item in range(items):
                row = {"question": f"Question {item:06} of job {self.jobs}?", "choices": ["yes", "no"], "answer": "A"}
                file.write(json.dumps(row) + "\n")
        return self.begin_run("--llm_name", *models, "--tasks", path, *flags, env=env)

    def run_job(self, items, *flags, **more):
        """The same once it has succeeded. `job` is its id, and `seconds` its time."""
        run = self.begin_job(items, *flags, **more)
        code, _, complaints = run.end()
        assert code == 0, complaints
        run.job = re.search(r"job (\w{16})", complaints)[1]
        return run
