"""`muster ask --stream`: requests join a running job and are answered one by one."""

import base64
import json
import os
import random
import shutil
import signal
import sqlite3
import subprocess
import unittest
from contextlib import closing
from pathlib import Path
from typing import Any

from tests.support import formula_engine
from tests.support.processes import Process
from tests.support.programs import NEOX, STAND_IN_FLAGS
from tests.support.test_cases import PoolTest
from tests.support.waiting import WAIT_S, eventually

Event = dict[str, Any]
ENGINE = str(Path(formula_engine.PROGRAM).with_name("stream_engine.py"))


def line_for(prompt: str, **keys: Any) -> str:
    return json.dumps({"requests": [{"kind": "generate_until", "context": prompt, "max_tokens": 8}], **keys})


def text_for(prompt: str) -> str:
    return str(formula_engine.checksum(prompt))


def text_of(answer: Event) -> str:
    return answer["responses"][0]["text"] if answer["type"] == "answer" else str(answer)


class Stream(Process):
    """A running `muster ask --stream`."""

    def __init__(self, command: list[str], env: dict[str, str]) -> None:
        self.events: list[Event] = []
        self.sent = 0
        super().__init__(command, env=env)

    @staticmethod
    def _start(command: list[str], env: dict[str, str], _in_child: None, **streams: Any) -> subprocess.Popen[str]:
        return subprocess.Popen(
            command, stdin=subprocess.PIPE, text=True, env={**os.environ, **env}, start_new_session=True, **streams
        )

    def of_type(self, *types: str) -> list[Event]:
        self.events += map(json.loads, self.printed[len(self.events) :])
        return [event for event in self.events if event["type"] in types]

    def send(self, *lines: str) -> range:
        """Returns the lines' indices."""
        self.process.stdin.write("".join(line + "\n" for line in lines))
        self.process.stdin.flush()
        self.sent += len(lines)
        return range(self.sent - len(lines), self.sent)

    def results(self, indices: range) -> list[Event]:
        def by_index() -> dict[int, Event]:
            return {event["index"]: event for event in self.of_type("answer", "missing")}

        self.wait_until(lambda: by_index().keys() >= set(indices), f"not all of {indices} have a result")
        found = by_index()
        return [found[index] for index in indices]

    def ask(self, *lines: str) -> list[Event]:
        return self.results(self.send(*lines))

    def end(self) -> tuple[int, Event]:
        """Ends the input, and checks that every line had one result. Returns the exit code and `done`."""
        self.process.stdin.close()
        code = self.wait(WAIT_S)
        indices = sorted(event["index"] for event in self.of_type("answer", "missing"))
        assert indices == list(range(self.sent)), (indices, self.lines)
        return code, self.events[-1]


class StreamTest(PoolTest):
    reuse = True

    def setUp(self) -> None:
        super().setUp()
        self.engine = Path(self.path("engine"))
        self.engine.mkdir()
        self.environment |= {"MUSTER_TRANSFORMERS_ENGINE": ENGINE, "MUSTER_STAND_IN": str(self.engine)}

    def serve(self, *flags: str) -> None:
        self.server = self.start("server", "--storage_nodes", "1", *flags, state=self.path("server"))
        self.server.wait_for("serving on")

    def coordinate(self) -> None:
        self.coordinator = self.start("coordinator", state=self.path("coordinator"))
        self.coordinator.wait_for("connected to")

    def start_workers(self, count: int, *server_flags: str) -> None:
        self.serve(*server_flags)
        self.start("worker", "--role", "storage")
        flags = ("--role", "compute", *STAND_IN_FLAGS)
        self.workers = [self.start("worker", *flags) for _ in range(count)]
        self.coordinate()
        self.server.wait_for("worker .* joined", count + 1)

    def stream(self, *flags: str, model: str = NEOX, env: dict[str, str] | None = None) -> Stream:
        command = [self.program, "ask", "--stream", "--llm_name", model, *flags]
        stream = Stream(command, {**self.address(), **(env or {})})
        self.runs.append(stream)
        self.addCleanup(stream.process.stdin.close)
        stream.wait_until(lambda: stream.of_type("accepted"), "no job was accepted")
        return stream

    def engine_count(self, name: str) -> int:
        log = self.engine / name
        return len(log.read_text().splitlines()) if log.exists() else 0

    def state_of(self, stream: Stream) -> str:
        job = stream.of_type("accepted")[-1]["job"]
        rows = map(json.loads, self.muster("jobs", "--json").stdout.splitlines())
        return next(row["state"] for row in rows if row["job"] == job)

    def converse(self, stream: Stream, turns: int) -> list[Event]:
        """Each turn adds 2 kB that do not compress, and the answer to the turn before."""
        noise, messages, answers = random.Random(1), [], []
        for turn in range(turns):
            messages.append({"role": "user", "content": "é" + base64.b64encode(noise.randbytes(1500)).decode()})
            prompt = "\n".join(message["content"] for message in messages)
            parent = {"parent": answers[-1]["index"]} if turn else {}
            answers += stream.ask(line_for(prompt, messages=messages, **parent))
            self.assertEqual(text_of(answers[-1]), text_for(prompt))
            messages.append({"role": "assistant", "content": text_for(prompt)})
        return answers

    def test_a_conversation_is_stored_once_and_replayed(self) -> None:
        self.start_workers(2)
        first = self.stream("--name", "talk", "--private")
        (accepted,) = first.of_type("accepted")
        self.assertEqual((accepted["model"]["path"], accepted["redundancy"]), (os.path.realpath(NEOX), 2))
        self.assertEqual({(one["votes"], one["reused"]) for one in self.converse(first, 100)}, {(2, False)})
        code, done = first.end()
        self.assertEqual((code, done["state"], done["answered"], done["votes"]), (0, "done", 100, 2))
        self.assertEqual(self.state_of(first), "done")
        with closing(sqlite3.connect(self.path("server", "server.db"))) as database:
            self.assertLess(database.execute("SELECT SUM(bytes) FROM pages").fetchone()[0], 1 << 20)

        computed = self.engine_count("items")
        again = self.stream("--private")
        self.assertEqual({(one["votes"], one["reused"]) for one in self.converse(again, 10)}, {(2, True)})
        self.assertEqual(again.end()[1]["reused"], 10)
        self.assertEqual(self.engine_count("items"), computed)

    def test_a_bad_line_fails_alone(self) -> None:
        self.start_workers(2, "--items_per_day", "40")
        token = self.muster("token", "create", "--role", "researcher", "--owner", "ada", "--uses", "1", "--json")
        stream = self.stream(env={"MUSTER_TOKEN": json.loads(token.stdout)["word"]})
        prompts = [f"prompt {number}" if number != 7 else "IMPOSSIBLE" for number in range(32)]
        results = stream.ask(*map(line_for, prompts))
        refused = results.pop(7)
        self.assertEqual((refused["type"], refused["code"]), ("missing", "impossible"))
        self.assertIn("refuses this prompt", refused["cause"])
        self.assertEqual(list(map(text_of, results)), [text_for(one) for one in prompts if one != "IMPOSSIBLE"])

        request = {"kind": "loglikelihood", "context": "a", "continuation": "b"}
        choice = {"task": "mine", "doc_id": 9, "requests": [request]}
        broken, orphan, scored = stream.ask("{", line_for("a", parent=99), json.dumps(choice))
        self.assertEqual((broken["code"], orphan["code"]), ("invalid", "invalid"))
        self.assertEqual((scored["task"], scored["doc_id"]), ("mine", 9))
        self.assertEqual(scored["responses"][0]["loglikelihood"], formula_engine.loglikelihood("a", "b")[0])

        codes = [stream.ask(line_for(f"more {number}"))[0].get("code") for number in range(9)]
        self.assertEqual(codes, [None] * 7 + ["quota"] * 2)
        self.assertEqual(len(stream.of_type("accepted")), 2, "one new job asks for the quota again")
        code, done = stream.end()
        self.assertEqual((code, done["state"], done["answered"], done["missing"]), (1, "done", 39, 5))

    def test_no_answer_is_lost_or_repeated_when_processes_die(self) -> None:
        self.start_workers(3)
        stream, hold = self.stream(), self.engine / "hold"
        large = "".join(f"line {number:09}.\n" for number in range(1 << 16))
        prompts = [large, large + "SLOW"]
        hold.touch()
        stream.ask(line_for(prompts[0]))
        stream.send(line_for(prompts[1], parent=0))

        def continue_after(step: str) -> None:
            prompts.extend([f"SLOW {step}", f"quick {step}"])
            stream.send(*map(line_for, prompts[-2:]))

        eventually(lambda: self.engine_count("items") > 2, "no engine got the slow item")
        self.workers[0].kill()
        continue_after("worker")
        self.coordinator.kill()
        continue_after("coordinator")
        self.coordinate()
        self.coordinator.wait_for(r"lease \d+ (to|of) ")
        self.server.kill()
        continue_after("server")
        self.serve()
        hold.unlink()
        self.assertEqual(list(map(text_of, stream.results(range(len(prompts))))), list(map(text_for, prompts)))
        code, done = stream.end()
        self.assertEqual((code, len(done["jobs"]), done["votes"]), (0, 1, 2))

    def test_a_signal_or_a_lost_reader_closes_the_job_and_a_cancellation_ends_the_stream(self) -> None:
        self.start_workers(2)
        (self.engine / "hold").touch()
        stopped = self.stream()
        stopped.send(line_for("SLOW"))
        stopped.ask(line_for("quick"))
        self.assertEqual(stopped.stop(signal.SIGTERM), 130)
        self.assertEqual([(one["state"], one["answered"]) for one in stopped.of_type("done")], [("interrupted", 1)])
        eventually(lambda: self.state_of(stopped) == "done", "the job was not closed")

        command = [self.program, "ask", "--stream", "--llm_name", NEOX]
        with Stream._start(command, self.address(), None, stdout=subprocess.PIPE) as unread:
            job = json.loads(unread.stdout.readline())["job"]
            unread.stdout.close()
            self.assertEqual(unread.wait(WAIT_S), 130)
        self.server.wait_for(f"job {job[:8]}.* is done")

        cancelled = self.stream()
        slow = cancelled.send(line_for("SLOW"))
        cancelled.ask(line_for("quick"))
        self.assertEqual(self.muster("cancel", cancelled.of_type("accepted")[0]["job"]).returncode, 0)
        self.assertEqual(cancelled.results(slow)[0]["code"], "pool")
        code, done = cancelled.end()
        self.assertEqual((code, done["state"]), (1, "cancelled"))

    def test_a_model_and_a_judge_keep_their_machines(self) -> None:
        self.start_workers(4)
        judge = shutil.copytree(NEOX, self.path("judge"))
        with Path(judge, "config.json").open("a") as config:
            config.write("\n")
        streams = [self.stream(), self.stream("--share_weights", model=judge)]
        for turn in range(3):
            for stream in streams:
                results = stream.ask(*(line_for(f"{turn} {number}") for number in range(40)))
                self.assertEqual({one["votes"] for one in results}, {2})
        self.assertEqual(self.engine_count("loads"), 4)

    def test_a_full_job_has_a_successor(self) -> None:
        self.start_workers(2)
        stream, hold = self.stream(), self.engine / "hold"
        hold.touch()
        prompts = ["SLOW", "SLOW 1", "SLOW 2", "SLOW 3", "SLOW 4"]
        for index, prompt in enumerate(prompts):
            stream.send(line_for(prompt, target="x" * (26 << 20), **({"parent": index - 1} if index else {})))
        stream.wait_until(lambda: len(stream.of_type("accepted")) == 2, "no second job was opened")
        hold.unlink()
        self.assertEqual(list(map(text_of, stream.results(range(5)))), list(map(text_for, prompts)))
        code, done = stream.end()
        self.assertEqual((code, len(set(done["jobs"]))), (0, 2))
        self.server.wait_for("job .* is done", 2)

    def test_a_repeated_local_stream_computes_nothing(self) -> None:
        line = json.dumps({"requests": [{"kind": "generate_until", "context": "One, two", "max_tokens": 3}]})
        answers = []
        for _ in range(2):
            stream = self.stream("--local", env={"MUSTER_TRANSFORMERS_ENGINE": "", "MUSTER_SERVER": ""})
            answers += stream.ask(line)
            self.assertEqual(stream.stop(signal.SIGTERM), 130)
        self.assertEqual([(one["votes"], one["reused"]) for one in answers], [(1, False), (1, True)])
        self.assertEqual(answers[0]["responses"], answers[1]["responses"])


if __name__ == "__main__":
    unittest.main()
