"""A repeated local run does not render its chat template again, unless the prompts may have changed."""
# ctest: LABELS needs.torch

import json
import os
import shlex
import unittest
from pathlib import Path
from unittest import mock

from tests.support.chat_pool import LM_EVAL_PYTHON, ChatPoolTest
from tests.support.waiting import eventually


class CachedPrompts(ChatPoolTest):
    def setUp(self) -> None:
        super().setUp()
        self.publish_model("lab/chat")
        Path(self.path("sums.csv")).write_text("question,answer\n1+1=,2\n")
        self.steps, child = Path(self.path("steps")), Path(self.path("child"))
        real = shlex.quote(self.env["MUSTER_LM_EVAL"])
        child.write_text(f'#!/bin/sh\necho "$1" >> {shlex.quote(str(self.steps))}\nexec {real} "$@"\n')
        child.chmod(0o755)
        self.env |= {"MUSTER_LM_EVAL": str(child), "XDG_CACHE_HOME": self.path("cache")}
        self.jobs: set[str] = set()

    def renders(self, model: str) -> bool:
        self.steps.write_text("")
        flags = ("--tasks", self.path("sums.csv"), "--apply_chat_template", "--gen_kwargs", "max_gen_toks=1", "--json")
        done = self.muster("run", "--local", "--llm_name", model, *flags, env=self.env)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.jobs.add(json.loads(done.stdout.splitlines()[0])["job"])
        return "render" in self.steps.read_text()

    def repeat_until_cached(self, model: str) -> None:
        """Nothing is cached while one of its files is new."""
        self.assertTrue(self.renders(model))
        eventually(lambda: not self.renders(model), "the prompts are rendered every time")
        self.assertEqual(len(self.jobs), 1)

    def test_of_a_hub_model_without_any_python_until_a_package_changes(self) -> None:
        packages = Path(self.path("packages"))
        (packages / "__pycache__").mkdir(parents=True)
        log = f"import sys\nwith open({str(self.steps)!r}, 'a') as log: print(sys.orig_argv, file=log)\n"
        (packages / "sitecustomize.py").write_text(log)
        self.env["PYTHONPATH"] = str(packages)
        self.env["PATH"] = f"{os.environ['PATH']}:{LM_EVAL_PYTHON.absolute().parent}"
        self.enterContext(mock.patch.dict(os.environ))
        # A program that a variable names is never checked.
        del self.env["MUSTER_LM_EVAL"], os.environ["MUSTER_LM_EVAL"], os.environ["MUSTER_TRANSFORMERS_ENGINE"]
        self.repeat_until_cached("lab/chat")
        eventually(lambda: not self.renders("lab/chat") and not self.steps.read_text(), "Python starts every time")
        (packages / "new_package").mkdir()
        self.assertTrue(self.renders("lab/chat"))
        self.assertIn("'check'", self.steps.read_text())

    def test_of_a_directory_until_its_template_changes(self) -> None:
        self.repeat_until_cached(self.path("model"))
        Path(self.path("model", "chat_template.jinja")).write_text("Q: {{ messages[0].content }}")
        self.assertTrue(self.renders(self.path("model")))
        self.assertEqual(len(self.jobs), 2)

    def test_a_command_for_vllm_gets_a_note_if_that_backend_would_not_think(self) -> None:
        flags = ("--tasks", self.path("sums.csv"), "--apply_chat_template", "--gen_kwargs", "max_gen_toks=1")
        command = ("run", "--local", "--model", "vllm", "--model_args", f"pretrained={self.path('model')}", *flags)
        for is_off, has_note in (("is defined and not enable_thinking", True), ("is false", False)):
            ending = "{{ '</think>' if enable_thinking " + is_off + " else '<think>' }}"
            self.write("model/chat_template.jinja", "{{ messages[0].content }}" + ending)
            self.assertEqual("not with lm-eval's --model vllm" in self.succeed(*command).stderr, has_note)

    def test_a_resumed_run_keeps_its_templates_date(self) -> None:
        Path(self.path("model", "chat_template.jinja")).write_text("{{ strftime_now('%F') }} {{ messages[0].content }}")
        # Without a store, a run leaves its state as an interrupted one does. The zones are 26 hours apart.
        self.env["XDG_STATE_HOME"] = self.write("file", "")
        for zone, folder, jobs in (("WEST+12", "first", 1), ("EAST-14", "first", 1), ("EAST-14", "other", 2)):
            os.makedirs(self.path(folder), exist_ok=True)
            self.env |= {"TZ": zone, "TMPDIR": self.path(folder)}
            self.renders(self.path("model"))
            self.assertEqual(len(self.jobs), jobs)


if __name__ == "__main__":
    unittest.main()
