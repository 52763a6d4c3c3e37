"""Runs muster against servers that a test has started."""

import json
import os
import re
import ssl
import subprocess
import tempfile
import unittest
from collections.abc import Callable
from pathlib import Path

from tests.served.mock_server import Chat, Json, MockServer, Reply, stream
from tests.support.programs import MUSTER

KEY = "sk-test-0123456789abcdef"
Done = subprocess.CompletedProcess[str]


def sum_of(chat: Chat) -> str:
    """Examples before the question do not count."""
    return str(sum(map(int, re.findall(r"\d+", chat.question.rpartition("Q:")[2]))))


def adds(chat: Chat) -> Reply:
    return stream(sum_of(chat))


def write_sums(path: Path, count: int) -> None:
    rows = ({"question": f"What is {number} + 100?", "answer": str(number + 100)} for number in range(count))
    path.write_text("".join(json.dumps(row) + "\n" for row in rows))


def environment_in(folder: Path) -> dict[str, str]:
    """It has no key or address of the user's."""
    inherited = {name: value for name, value in os.environ.items() if not name.startswith("OPENAI_")}
    return inherited | {"XDG_STATE_HOME": str(folder / "state")}


class ServedTest(unittest.TestCase):
    backend = "local-chat-completions"

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = environment_in(self.folder)
        write_sums(self.folder / "sums.jsonl", 6)

    def serve(self, answer: Callable[[Chat], Reply] = adds, tls: ssl.SSLContext | None = None) -> MockServer:
        server = MockServer(answer, tls)
        self.addCleanup(server.close)
        return server

    def muster(self, *words: str, code: int = 0) -> Done:
        done = subprocess.run(
            [MUSTER, *words], cwd=self.folder, env=self.environment, capture_output=True, text=True, timeout=600
        )
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def run_words(self, url: str, *words: str, args: str = "", model: str = "mock") -> list[str]:
        tasks = [] if "--tasks" in words else ["--tasks", "sums.jsonl"]
        model_args = f"model={model},base_url={url},{args}"
        return ["run", "--model", self.backend, "--model_args", model_args, *tasks, *words]

    def run_on(self, url: str, *words: str, args: str = "", model: str = "mock", code: int = 0) -> Done:
        return self.muster(*self.run_words(url, *words, args=args, model=model), code=code)

    def results(self, url: str, *words: str, args: str = "", model: str = "mock") -> Json:
        """The results file, with the table's notes under "notes"."""
        line = json.loads(self.run_on(url, "--json", *words, args=args, model=model).stdout.splitlines()[-1])
        return {**line["results"], "notes": "\n".join(line["notes"])}

    def samples(self, folder: str) -> list[Json]:
        (file,) = (self.folder / folder).rglob("samples_*.jsonl")
        return [json.loads(line) for line in file.read_text().splitlines()]

    def assert_nowhere(self, secret: str, *outputs: Done) -> None:
        for done in outputs:
            self.assertNotIn(secret, done.stdout + done.stderr)
        for file in self.folder.rglob("*"):
            self.assertFalse(file.is_file() and secret.encode() in file.read_bytes(), file)
