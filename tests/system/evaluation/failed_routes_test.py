"""Failed items and crashed scorers with lm-eval's tasks, `muster ask` and --local. Each job waits for its retries."""
# ctest: LABELS long

import json
import shutil
import unittest

from tests.support.programs import NEOX
from tests.system.evaluation.failed_items_test import CAUSE, FailingPool, parse_lines


class FailedRoutes(FailingPool):
    def test_lm_eval_tasks_and_ask(self) -> None:
        self.start_pool([[], []])
        self.engine.fail_items("quiz 1")
        model = ("--llm_name", NEOX, "--quorum_wait", "1")
        for route in ((), ("--score_locally",)):
            flags = (*model, "-so", self.path("out"), *route)
            done = self.muster("run", *flags, "--tasks", "exam,quiz")
            self.assert_fails(done, 1, CAUSE)
            self.assertRegex(done.stdout, r"\|exam .*0\.5000\|±.*\n\|quiz .*incomplete.*\[0\.5000, 1\.0000\]")
            self.assertEqual([line.get("acc") for line in parse_lines(self.written("samples_quiz"))], [1, None])
            self.assert_fails(self.muster("run", *flags, "--tasks", "score_crashes"), 1, "MemoryError")
            samples = parse_lines(self.written("samples_score_crashes"))
            self.assertEqual([line["resps"] for line in samples], [[["aa"]]] * 2)
            shutil.rmtree(self.path("out"))

        requests = [{"kind": "loglikelihood_rolling", "text": f"quiz {n}"} for n in range(3)]
        typed = "".join(json.dumps({"task": "quiz", "doc_id": 0, "requests": [one]}) + "\n" for one in requests)
        for flags, expected in (((), []), (("--partial",), ["answer", "missing", "answer"])):
            done = self.muster("ask", *model, "--json", *flags, typed=typed)
            types = [line["type"] for line in parse_lines(done.stdout) if line["type"] != "progress"]
            self.assertEqual((done.returncode, types), (1, ["accepted", *expected, "done"]))

    def test_without_a_pool(self) -> None:
        self.engine.fail_items("hard 1?")
        done = self.muster("run", "--local", *self.job_flags(2, 4))
        self.assert_fails(done, 1, CAUSE)
        self.assertIn("[0.5000, 0.7500]", done.stdout)
        self.assertIn("missing", parse_lines(self.written("samples_hard"))[1])


if __name__ == "__main__":
    unittest.main()
