"""Scenario 2 of the manual with real processes: a worker, the coordinator and a storage node are killed
while a job runs, and the table of the undisturbed run arrives."""
# ctest: RUN_SERIAL ON
import json
import os
import shutil
import unittest

from tests.support.evaluation import scores_alone
from tests.support.programs import ENGINE, MODELS
from tests.support.stand_in_engine import StandInEngine
from tests.support.test_cases import PoolTest
from tests.support.waiting import eventually

PYTHIA = os.path.join(MODELS, "pythia-14m")


class Scenario2(PoolTest):
    def test_three_failures_and_the_same_numbers(self):
        # The real engine computes, but only the items that the test lets through. The job so outlasts the failures.
        engine = StandInEngine(self.path("engine"), real=ENGINE)
        engine.say_progress()
        engine.scores.close()
        StandInEngine.install(self.folder)
        program = shutil.copy2(self.program, self.folder)
        self.start_pool([])
        for number in range(1, 7):
            self.workers.append(self.start("worker", "--threads", "1", "--owner", f"owner-{number}", program=program, env=engine.env))
            self.server.wait_for("worker .* joined", number)
        self.server.wait_for("copies 2 of 2")
        run = self.begin_run("--llm_name", PYTHIA, "--tasks", "tinyMMLU", "--limit", "6", "--json")

        worker = self.workers[5]
        worker.wait_for(r"lease \d+: ")
        worker.kill()
        self.server.wait_for("machine .* is gone: its connection closed")

        eventually(engine.scores.pass_one, "no engine has an item")
        eventually(lambda: any(one.count("done and stored") for one in self.workers), "no answer is stored")
        state = self.coordinator.state
        self.coordinator.kill()
        self.server.wait_for(r"machine .* is gone: its connection closed", count=2)
        successor = self.start("coordinator", state=state)
        successor.wait_for("taking over")

        self.workers[0].wait_for(r"storage: \d+ records? of .* stored")
        self.workers[1].kill()
        self.server.wait_for("storage node .* is down and no longer stores answers")
        engine.scores.open()
        self.server.wait_for("becomes a storage node", count=3)

        code, out, err = run.end()
        self.assertEqual(code, 0, err)
        self.assertIn("coordinator lost, waiting", err)
        results = json.loads(out.splitlines()[-1])["results"]
        got = results["results"]["tinyMMLU"]
        self.assertEqual((got["acc,none"], got["acc_norm_raw,none"]), scores_alone(PYTHIA, "tinyMMLU", 6))
        self.assertEqual(results["muster"]["votes"]["tinyMMLU"]["items_below"], 0)


if __name__ == "__main__":
    unittest.main()
