"""A local run loads its model while the prompts are built, and a repeated one skips lm-eval."""

import shlex
import shutil
import unittest
from pathlib import Path

from tests.support import stand_in_lm_eval
from tests.support.programs import NEOX
from tests.support.test_cases import HubPoolTest


class LocalStart(HubPoolTest):
    def wrap(self, program: Path, command: str) -> str:
        wrapper = Path(self.path(program.name))
        wrapper.write_text(f'#!/bin/sh\n{command}\nexec {shlex.quote(str(program.absolute()))} "$@"\n')
        wrapper.chmod(0o755)
        return str(wrapper)

    def check_loads_during(self, step: str, *flags: str) -> None:
        """The step cannot end before an engine has started."""
        starts = Path(self.path("starts"))
        log = shlex.quote(str(starts))
        self.wrap(Path(self.program).with_name("muster-engine"), f'[ "$1" = serve ] && echo start >> {log}')
        child = self.wrap(
            Path(stand_in_lm_eval.PROGRAM), f'while [ "$1" = {step} ] && [ ! -e {log} ]; do sleep 0.05; done'
        )
        self.program = shutil.copy2(self.program, self.path("muster"))
        done = self.muster("run", "--local", *flags, env=self.env | {"MUSTER_LM_EVAL": child})
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(starts.read_text(), "start\n")

    def test_while_a_files_template_is_rendered(self) -> None:
        Path(self.path("sums.csv")).write_text("question,answer\n1+1=,2\n")
        flags = ("--tasks", self.path("sums.csv"), "--apply_chat_template", "--gen_kwargs", "max_gen_toks=1")
        self.check_loads_during("render", "--llm_name", "lab/tiny", *flags)

    def test_while_lm_eval_builds_its_tasks(self) -> None:
        self.check_loads_during("build", "--llm_name", NEOX, "--tasks", "quiz")

    def test_a_repeat_skips_lm_eval_until_a_task_file_changes(self) -> None:
        self.env |= {
            "MUSTER_LM_EVAL": stand_in_lm_eval.PROGRAM,
            "NLTK_DATA": self.folder,
            "XDG_CACHE_HOME": self.path("cache"),
        }
        Path(self.path("go")).touch()

        def count_resolves() -> int:
            self.run_job("--local", "--tasks", "cacheable,resolve_waits", model=NEOX, env=self.env)
            return len(Path(self.path("steps")).read_text().splitlines())

        self.assertEqual([count_resolves(), count_resolves()], [1, 1])
        Path(self.path("task.yaml")).touch()
        self.assertEqual(count_resolves(), 2)


if __name__ == "__main__":
    unittest.main()
