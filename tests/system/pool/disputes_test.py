"""A pool never reports the score of a faulty machine once another has contradicted it."""

import json
import re
import unittest
from pathlib import Path

from tests.support.programs import NEOX
from tests.support.sleeping import WRONG, SleepingPool
from tests.support.terminal import on_terminal

QUICK = 0.002


class Disputes(unittest.TestCase):
    def setUp(self) -> None:
        self.pool = SleepingPool()
        self.addCleanup(self.pool.close)
        self.questions = Path(self.pool.path("quiz.jsonl"))

    def ask(self, count: int) -> None:
        rows = ({"question": f"Is {n} a number?", "choices": ["yes", "yep"], "answer": "A"} for n in range(count))
        self.questions.write_text("".join(json.dumps(row) + "\n" for row in rows))

    def run_job(self, *flags: str) -> tuple[int, float | None, str]:
        """The exit code, the accuracy of a finished job, and the messages."""
        run = self.pool.begin_run("--llm_name", NEOX, "--tasks", str(self.questions), "--json", *flags)
        code, printed, messages = run.end()
        if code != 0:
            return code, None, messages + printed
        return code, json.loads(printed.splitlines()[-1])["results"]["results"]["quiz"]["acc,none"], messages

    def assert_disputed(self, *flags: str) -> str:
        code, _, messages = self.run_job("--quorum_wait", "1", *flags)
        self.assertEqual(code, 1, messages)
        self.assertRegex(messages, r"the answers of \w+, \w+ do not agree.*muster machine quarantine")
        return messages

    def test_a_disagreement_lasts_until_a_third_machine_ends_it(self) -> None:
        self.ask(6)
        token = self.pool.up(WRONG)
        sound = self.pool.add(QUICK, token)
        self.assert_disputed()
        self.assert_disputed("--redundancy", "1")
        sound.stop()
        for redundancy in ("2", "1", "trusted"):
            self.assert_disputed("--redundancy", redundancy)
        self.pool.add(QUICK, token)
        self.assertEqual(self.run_job()[:2], (0, 1.0))

    def test_a_disagreement_reaches_an_earlier_result_and_a_quarantine_ends_it(self) -> None:
        self.ask(6)
        token = self.pool.up(WRONG)
        (faulty,) = re.findall(r"worker (\w+) joined", "\n".join(self.pool.server.lines))
        self.assertEqual(self.run_job("--redundancy", "1")[:2], (0, 0.0), "nothing can know better yet")
        self.pool.add(QUICK, token)
        self.assert_disputed()
        self.assert_disputed("--redundancy", "1")
        self.pool.ask("machine", "quarantine", faulty)
        self.assertEqual(self.run_job("--redundancy", "1")[:2], (0, 1.0))

    def test_a_repeated_command_gets_the_answers_that_have_outvoted_its_own(self) -> None:
        self.ask(6)
        token = self.pool.up(WRONG)
        self.assertEqual(self.run_job("--redundancy", "1")[:2], (0, 0.0))
        for _ in range(2):
            self.pool.add(QUICK, token)
        self.assertEqual(self.run_job()[:2], (0, 1.0))
        self.assertEqual(self.run_job("--redundancy", "1")[:2], (0, 1.0))
        self.assertIn('"run":2', self.pool.muster("jobs", "--json").stdout.replace(" ", ""))
        self.run_job("--redundancy", "1")
        self.assertNotIn('"run":3', self.pool.muster("jobs", "--json").stdout.replace(" ", ""))

    def test_a_repaired_machine_computes_its_lone_answers_again(self) -> None:
        self.ask(20)
        token = self.pool.up(WRONG)
        self.assertEqual(self.run_job("--redundancy", "1")[:2], (0, 0.0))
        sound = self.pool.add(QUICK, token)
        self.assert_disputed("--limit", "1")
        sound.stop()
        Path(self.pool.engines[0].folder, "wrong").unlink()
        self.assertEqual(self.run_job("--redundancy", "1", "--quorum_wait", "1")[:2], (0, 1.0))

    def test_a_trusted_job_without_checks_says_so_and_gets_them_when_it_is_repeated(self) -> None:
        self.ask(20)
        token = self.pool.up(WRONG, "--redundancy", "trusted")
        self.pool.add(QUICK, token).stop()
        run = self.pool.begin_run("--llm_name", NEOX, "--tasks", str(self.questions), "--quorum_wait", "1")
        self.assertRegex("\n".join(run.end()[1:]), r"0 of \d+ checks of trusted machines")
        self.pool.add(QUICK, token)
        self.assert_disputed()

    def test_a_terminal_shows_the_remedy_while_the_job_waits(self) -> None:
        self.ask(6)
        self.pool.add(QUICK, self.pool.up(WRONG))
        command = [self.pool.program, "run", "--llm_name", NEOX, "--tasks", str(self.questions), "--quorum_wait", "3"]
        screen = on_terminal(command, str(self.questions.parent), self.pool.address())
        self.assertEqual(screen.code, 1, screen.text)
        waiting, _, _ = screen.written.partition("|Tasks|")
        self.assertIn("--force", waiting)

    def test_trusted_machines_check_each_other(self) -> None:
        self.ask(100)
        token = self.pool.up(QUICK, "--redundancy", "trusted")
        for engine in (WRONG, QUICK):
            self.pool.add(engine, token)
        self.assertEqual(self.run_job()[:2], (0, 1.0))


if __name__ == "__main__":
    unittest.main()
