"""`muster run --ssh` on a real sshd. `./dev system ssh` has the other tests."""
# ctest: LABELS needs.sshd

import os
import subprocess
import unittest
from pathlib import Path

from tests.clusters.lab import LabTest
from tests.clusters.network import enter_network
from tests.clusters.ssh_hosts import SshHosts
from tests.support.waiting import eventually

CAN_RUN = os.path.exists("/usr/sbin/sshd") and subprocess.run(["unshare", "--net", "true"], check=False).returncode == 0


@unittest.skipUnless(CAN_RUN, "it needs sshd, and root for its namespaces")
class Ssh(LabTest):
    def test_a_bare_host_computes_the_local_scores_and_keeps_only_the_program(self):
        hosts = SshHosts(Path(self.path("ssh")))
        self.environment |= hosts.env
        node = self.new_node("bare")
        hosts.add(node)
        killed = self.begin_run("--llm_name", self.model, "--tasks", self.questions(5000, "many"), "--ssh", "bare")
        eventually(lambda: list(node.scratch.rglob("model.safetensors")), "the weights have not arrived")
        (engine,) = eventually(lambda: node.pids_of("muster-engine serve"), "no engine has started")
        self.assertIn(f"{node.home}/.cache/muster/programs", Path(f"/proc/{engine}/maps").read_text())
        killed.kill()
        self.assert_nothing_is_left()

        run = self.begin_run(*self.job, "--ssh", "nowhere,bare", "--json")
        self.assertEqual(self.scores(run), self.local_scores())
        self.assertEqual(node.leftovers(), [])
        self.assertEqual((killed.count("sending muster to bare"), run.count("sending muster")), (1, 0))
        self.assertEqual(run.count("^muster: nowhere: ssh knows no such host"), 1, run.lines)


if __name__ == "__main__":
    if CAN_RUN:
        enter_network()
    unittest.main()
