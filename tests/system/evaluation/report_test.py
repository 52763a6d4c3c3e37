"""--html writes one file with what its writer may read."""

import json
import re
import unittest
from pathlib import Path

from tests.support.programs import NEOX
from tests.support.test_cases import PoolTest

MARKUP = "</script><img src=x onerror=alert(1)><!--"


class Report(PoolTest):
    def report(self, *words, code=0, env=None):
        path = Path(self.path("reports/report.html"))
        path.unlink(missing_ok=True)
        self.assert_fails(self.muster(*words, "--html", str(path), env=env), code, "report written to")
        page = path.read_text()
        self.assertEqual(page.count("</script>"), 2)
        self.assertNotRegex(page, r"<(script|link|img)[^>]* (src|href)=|key=")
        return json.loads(re.search(r'id="report">(.*?)</script>', page)[1])

    def researcher(self, name):
        token = json.loads(self.muster("token", "create", "--role", "researcher", "--owner", name, "--json").stdout)
        return {"XDG_STATE_HOME": self.path(name), "MUSTER_TOKEN": token["word"]}

    def run_rows(self, name, rows, *flags, env):
        Path(self.path("quiz.jsonl")).write_text("".join(json.dumps(row) + "\n" for row in rows))
        flags = ("--tasks", self.path("quiz.jsonl"), "--redundancy", "1", "--name", name, *flags)
        return self.run_job(*flags, model=NEOX, env=env)[0]["job"]

    def test_reports_of_results_and_of_a_comparison(self):
        self.start_pool([[]])
        ada, sam = self.researcher("ada"), self.researcher("sam")
        rows = [{"question": f"{n} {MARKUP}", "choices": [f"yes {n}", "no"], "answer": "no"} for n in range(4)]
        job = self.run_rows("first", rows, "--prompt", "Secret: {question}", env=ada)
        self.run_rows("second", rows[:0:-1], env=ada)

        alone = self.report("results", "first", env=ada)
        self.assertEqual(alone["runs"][0]["settings"], {"prompt": "Secret: {question}"})
        (task,), ((score,),) = alone["answers"], (one["rows"] for one in alone["scores"])
        self.assertEqual(sum(one["answers"][0]["right"] for one in task["questions"]) / 4, score["value"])
        self.assertIn(MARKUP, task["questions"][0]["question"])
        self.assertEqual((task["questions"][0]["target"], alone["left_out"]), ("B. no", []))

        both = self.report("compare", "first", "second", "--max_drop", "0.99", code=1, env=ada)
        self.assertEqual([run["label"] for run in both["runs"]], ["first", "second"])
        self.assertEqual(sum(both["comparisons"][0]["counts"].values()), 3)
        self.assertNotEqual(both["gate"], "")
        first, *others = both["answers"][0]["questions"]
        self.assertIsNone(first["answers"][1])
        for number, question in enumerate(others, 1):
            self.assertIn(question["answers"][1]["text"]["marked"]["before"], (f"A. yes {number}", "B. no"))

        foreign = self.report("results", job, env=sam)
        self.assertEqual((foreign["answers"], foreign["scores"]), ([], alone["scores"]))
        self.assertNotRegex(json.dumps(foreign), "Secret|onerror|first")
        self.assertIn("could not be read", foreign["left_out"][0])

        self.assert_fails(self.muster("results", job, "--html", self.path("reports")), 74, "reports")


if __name__ == "__main__":
    unittest.main()
