"""`--ray` on a real Ray cluster. `./dev system ray` runs it."""

import json
import unittest
from pathlib import Path

from tests.clusters import journeys
from tests.clusters.network import enter_network
from tests.clusters.ray_cluster import RayCluster
from tests.support.descendants import flags_of
from tests.support.stand_in_driver import NAME
from tests.support.terminal import on_terminal
from tests.support.waiting import eventually


class Ray(journeys.Journeys):
    def setUp(self):
        super().setUp()
        self.ray = RayCluster(Path(self.path("r")))
        self.addCleanup(self.ray.close)
        self.environment |= self.ray.env

    def add(self, name, env=None, **resources):
        node = self.new_node(name, env)
        self.ray.add(node, **resources)
        return node

    def flags(self):
        return ("--ray", str(len(self.nodes)))

    def label(self, node):
        return node.address

    def restart(self, node):
        self.ray.add(node)

    def test_a_check_comes_from_another_node(self):
        """Two workers of one faulty node would agree with each other."""
        self.use_stand_in_engines()
        self.add("faulty", cpus=2), self.add("sound", cpus=2)
        self.engines["faulty"].swap_best_choices()
        for engine in self.engines.values():
            engine.loads.close()
        run = self.begin_run(*self.job, "--ray", "4", "--redundancy", "2", "--quorum_wait", "1", "--json")
        for node in self.nodes:
            eventually(lambda node=node: len(node.pids_of("stand_in_engine")) == 2, "an engine has not started")
        for engine in self.engines.values():
            engine.loads.open()
        run.end()
        progress = [line for line in map(json.loads, run.printed) if line["type"] == "progress"]
        self.assertLessEqual(max(line["machines"] for line in progress), 2)
        self.assertEqual(run.process.returncode, 1, run.lines)
        self.assertRegex("\n".join(run.lines), "40 of 40|every item|all 40")

    def test_two_workers_of_one_node_count_as_one_machine(self):
        node = self.add("a", cpus=4)
        command = [self.program, "run", *self.job, "--ray", "2", "--redundancy", "2"]
        screen = on_terminal(command, self.folder, self.environment)
        self.assertIn("not cross-checked", " ".join(screen.text.split()))
        self.assertEqual(screen.written.count("sending muster"), 1)
        self.assertEqual(node.leftovers(), [])

    def test_workers_wait_for_a_new_node_and_get_their_share_of_cpus(self):
        self.use_stand_in_engines()
        run = self.begin_run(*self.job, "--ray", "2", "--cpus_per_worker", "3", "--json")
        run.wait_for(r"Ray is not starting a worker .*has 0 CPUs, and --cpus_per_worker is 3")
        node = self.new_node("a")
        self.engines["a"].scores.close()
        self.ray.add(node, cpus=4)
        (worker,) = eventually(lambda: node.pids_of("muster worker"), "no worker has started")
        self.assertIn("--threads=3", flags_of(worker))
        self.engines["a"].scores.open()
        self.assertEqual(self.scores(run), self.local_scores())
        self.assertEqual(run.count("is not starting"), 1)

    def test_each_worker_gets_a_gpu_of_its_own(self):
        cards = self.cards("a", {"waits_for": 2}, {"waits_for": 2})
        self.add("a", cards.env, cpus=2, gpus=2)
        run = self.begin_run(*self.job, "--ray", "2")
        self.assertEqual((run.end()[0], run.count(rf"computing on .* \({NAME}\)")), (0, 1), run.lines)
        self.assertEqual(set(cards.take_work()), {"transformers 0", "transformers 1"})

    def test_a_machine_outside_a_cluster_is_told_so(self):
        self.ray.close()
        for env, words in [
            ({"RAY_TMPDIR": self.path("none")}, "belongs to no Ray cluster"),
            ({"RAY_ADDRESS": "ray://head:10001"}, "must run on a node of the cluster"),
            ({"PYTHONPATH": ""}, "needs the cluster's Ray"),
            ({}, "cannot join the Ray cluster|belongs to no Ray cluster"),
        ]:
            with self.subTest(words):
                self.assert_one_error(self.begin_run(*self.job, "--ray", "2", env=env), 69, words)


if __name__ == "__main__":
    enter_network()
    unittest.main()
