"""A user's machine with muster and a checkpoint, and nodes that see neither."""

import json
import shlex
import shutil
import sys
import unittest
from collections.abc import Mapping
from pathlib import Path

from tests.clusters.network import Node
from tests.support import stand_in_engine
from tests.support.processes import Pool, Run
from tests.support.programs import BIN, ENGINE, NEOX
from tests.support.stand_in_engine import StandInEngine


class Lab(Pool):
    def open_lab(self, bin_dir: str = BIN) -> None:
        Pool.__init__(self, bin_dir, purpose="lab")
        self.own = Path(self.path("own"))
        self.model = str(shutil.copytree(NEOX, self.own / "checkpoint"))
        self.environment |= {"XDG_STATE_HOME": str(self.own / "state"), "XDG_CACHE_HOME": str(self.own / "cache")}
        self.nodes: list[Node] = []
        self.engines: dict[str, StandInEngine] = {}

    def close(self) -> None:
        for node in self.nodes:
            node.lose_power()
        super().close()

    def use_stand_in_engines(self) -> None:
        """The program that is shipped then has the stand-in as its engine, which each node controls."""
        folder = self.own / "bin"
        folder.mkdir()
        shutil.copy(Path(self.program).with_name("benchmark-rows.jsonl"), folder)
        self.program = shutil.copy2(self.program, str(folder / "muster"))
        command = shlex.join([sys.executable, stand_in_engine.PROGRAM])
        (folder / "muster-engine").write_text(f'#!/bin/sh\nexec {command} "$@"\n')
        (folder / "muster-engine").chmod(0o755)
        self.environment |= StandInEngine(self.path("engine"), real=ENGINE).env

    def new_node(self, name: str, env: Mapping[str, str] | None = None, *, computes: bool = True) -> Node:
        self.engines[name] = StandInEngine(self.path(f"engine-{name}"), real=ENGINE if computes else None)
        self.nodes.append(Node(name, Path(self.path(name)), self.own, self.engines[name].env | dict(env or {})))
        return self.nodes[-1]

    def questions(self, count: int, name: str = "questions") -> str:
        rows = [{"question": f"Is {n} odd?", "choices": ["no", "yes"], "answer": "AB"[n % 2]} for n in range(count)]
        path = self.own / f"{name}.jsonl"
        path.write_text("".join(json.dumps(row) + "\n" for row in rows))
        return str(path)


class LabTest(unittest.TestCase, Lab):
    def setUp(self):
        self.open_lab()
        self.addCleanup(self.close)
        self.job = ("--llm_name", self.model, "--tasks", self.questions(40))

    def finished(self, run: Run) -> dict:
        """The last `done` line of a run with --json."""
        code, printed, notes = run.end(300)
        self.assertEqual(code, 0, notes)
        return [line for line in map(json.loads, printed.splitlines()) if line["type"] == "done"][-1]

    def scores(self, run: Run) -> dict:
        return self.finished(run)["results"]["results"]

    def local_scores(self, *job: str) -> dict:
        return self.scores(self.begin_run("--local", "--no_keep", *(job or self.job), "--json"))

    def assert_one_error(self, run: Run, code: int, words: str) -> None:
        self.assertEqual(run.end(300)[0], code, run.lines)
        self.assertRegex(run.lines[-1], f"^muster: .*{words}")
        self.assertEqual(run.count(words), 1, run.lines)

    def assert_nothing_is_left(self) -> None:
        for node in self.nodes:
            if node.holder.alive():
                node.wait_until_clean()
