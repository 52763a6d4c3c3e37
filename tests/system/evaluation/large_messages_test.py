"""Jobs whose grants or results exceed one envelope: prompts of 4 MiB, and a group of 2,500 tasks."""
# ctest: LABELS long

import json
import unittest
from pathlib import Path
from typing import Any

from tests.support import evaluation, formula_engine, wide_lm_eval
from tests.support.byte_model import write_byte_model
from tests.support.programs import NEOX, STAND_IN_FLAGS
from tests.support.test_cases import PoolTest

CHILD = {"MUSTER_LM_EVAL": wide_lm_eval.PROGRAM}
ENGINE = {"MUSTER_TRANSFORMERS_ENGINE": str(Path(formula_engine.PROGRAM).with_name("checksum_engine.py"))}
CHOICES = [f" {letter}" for letter in "ABCDE"]  # With a copy of the prompt each, they would exceed the engine's frame.
PROMPT = "".join(f"line {number:09}.\n" for number in range(1 << 18))[:-1] + ":"


def choices_of(prompt: str) -> list[dict[str, Any]]:
    first, *others = ({"kind": "loglikelihood", "continuation": choice} for choice in CHOICES)
    return [first | {"context": prompt}, *others]


class LargePrompts(PoolTest):
    def answers(self, model: str, items: list[list[dict[str, Any]]], votes: int) -> list[list[dict[str, Any]]]:
        lines = [json.dumps({"task": f"task{n}", "doc_id": 0, "requests": item}) for n, item in enumerate(items)]
        done = self.muster("ask", "--llm_name", model, "--redundancy", str(votes), "--json", typed="\n".join(lines))
        self.assertEqual(done.returncode, 0, done.stderr)
        answers = [event for event in map(json.loads, done.stdout.splitlines()) if event["type"] == "answer"]
        self.assertEqual({answer["votes"] for answer in answers}, {votes})
        return [answer["responses"] for answer in sorted(answers, key=lambda answer: answer["index"])]

    def test_every_kind_of_request_reaches_the_engines_whole(self) -> None:
        self.assertEqual(len(PROMPT), 4 << 20)
        self.start_pool([STAND_IN_FLAGS] * 2, env=ENGINE)
        items = [
            choices_of(PROMPT),
            [{"kind": "loglikelihood_rolling", "text": PROMPT}],
            [{"kind": "generate_until", "context": PROMPT, "max_tokens": 5000}],  # Two segments.
        ]
        choices, (rolling,), (generated,) = self.answers(NEOX, items, votes=2)
        expected = [formula_engine.loglikelihood(PROMPT, choice)[0] for choice in CHOICES]
        self.assertEqual([choice["loglikelihood"] for choice in choices], expected)
        self.assertEqual(rolling["loglikelihood"], formula_engine.loglikelihood("", PROMPT)[0])
        self.assertEqual(generated["text"].split(), [str(formula_engine.checksum(PROMPT))] * 2)

    def test_the_native_engine_scores_the_end_that_fits_its_model(self) -> None:
        model = write_byte_model(Path(self.path("model")), context=256)
        self.start_pool([["--engine", "native"]])
        (choices,) = self.answers(model, [choices_of(PROMPT[-300_000:])], votes=1)
        alone = evaluation.score(model, [(PROMPT[-300:], choice) for choice in CHOICES])
        self.assertEqual([one["loglikelihood"] for one in choices], [one["loglikelihood"] for one in alone])


class WideJobs(PoolTest):
    def check_group(self, tasks: int, *flags: str) -> None:
        self.start_pool([STAND_IN_FLAGS], env=ENGINE | CHILD)
        group = f"wide_{tasks}"
        results = self.run_job("--tasks", group, "--redundancy", "1", *flags, model=NEOX, env=CHILD)[-1]["results"]
        scores = {name: row["acc,none"] for name, row in results["results"].items()}
        self.assertEqual(len(scores), tasks + tasks // 10 + 1)
        self.assertEqual([scores[name] for name in (group, "part_0", "part_10")], [0.25, 0.3, 0.2])
        self.assertEqual([scores[wide_lm_eval.task_name(n)] for n in range(tasks)], [1, 0, 0, 0] * (tasks // 4))
        self.assertIn(f"and {tasks - 8} more", self.muster("jobs", "--json").stdout)
        self.assertIn(wide_lm_eval.task_name(tasks - 1), self.muster("results", results["muster"]["job"]).stdout)

    def test_a_coordinator_scores_a_group_of_2500_tasks(self) -> None:
        self.check_group(2500)
        self.assert_fails(self.muster("run", "--llm_name", NEOX, "--tasks", "wide_4100"), 78, "4096")

    def test_a_client_reports_the_scores_of_many_tasks(self) -> None:
        self.check_group(300, "--score_locally")


if __name__ == "__main__":
    unittest.main()
