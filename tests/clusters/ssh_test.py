"""`--ssh` on real OpenSSH servers. `./dev system ssh` runs it."""

import os
import signal
import subprocess
import unittest
from pathlib import Path

from tests.clusters import journeys
from tests.clusters.network import OWN_ADDRESS, enter_network
from tests.clusters.ssh_hosts import SshHosts
from tests.slurm.cluster import output_of
from tests.support.stand_in_driver import NAME
from tests.support.waiting import eventually


class Ssh(journeys.Journeys):
    def setUp(self):
        super().setUp()
        self.hosts = SshHosts(Path(self.path("ssh")))
        self.environment |= self.hosts.env

    def add(self, name, env=None, **settings):
        node = self.new_node(name, env)
        self.hosts.add(node, **settings)
        return node

    def flags(self):
        return ("--ssh", ",".join(node.name for node in self.nodes))

    def label(self, node):
        return node.name

    def restart(self, node):
        self.hosts.start(node)

    def with_program(self, name, text):
        """A node's environment in which this shell script stands in for a program."""
        program = Path(self.path(f"bin-{name}", name))
        program.parent.mkdir()
        program.write_text(f"#!/bin/sh\n{text}\n")
        program.chmod(0o755)
        return {"PATH": f"{program.parent}:/usr/bin:/bin"}

    def add_bad_hosts(self):
        """Returns the exit code and the message of each."""
        self.add("stranger", is_known=False)
        self.add("locked", server="AuthorizedKeysFile none")
        self.add("strict", server="AllowTcpForwarding no")
        self.add("arm", self.with_program("uname", "echo Linux aarch64"))
        self.add("closed", server="ForceCommand echo Your account has expired")
        self.add("off", user="Port 23")
        full = self.add("full")
        full.run("mount", "-t", "tmpfs", "-o", "size=4m", "none", str(full.home))
        cramped = self.add("cramped")
        cramped.run("mount", "-t", "tmpfs", "-o", "size=1m", "none", "/var/tmp")
        return {
            "nowhere": (69, "nowhere: ssh knows no such host; correct it"),
            "stranger": (69, "stranger: its host key is not known; run 'ssh stranger' once"),
            "locked": (69, "locked: it refuses your key.*'ssh-copy-id locked'"),
            "off": (69, "off: it refuses the connection; check"),
            "closed": (69, r"closed: no shell has started \(Your account has expired\); check"),
            "strict": (78, "strict: its sshd forbids port forwarding; .*--ssh_address"),
            "arm": (78, "arm: it is Linux aarch64, and this muster is for Linux .*; run the command on"),
            "full": (78, "full: cannot unpack muster in .*; free some space there"),
            "cramped": (78, "cramped: .*; free some space in /var/tmp, or set TMPDIR"),
        }

    def test_a_bad_host_gets_one_line_and_the_others_do_the_job(self):
        bad = self.add_bad_hosts()
        for host, (code, words) in bad.items():
            with self.subTest(host):
                self.assert_one_error(self.begin_run(*self.job, "--ssh", host), code, words)
        run = self.begin_run(*self.job, "--ssh", "nowhere,locked,strict")
        self.assertNotEqual(run.end()[0], 0)
        self.assertEqual(run.lines[-1], "muster: no node can run the job")
        self.use_stand_in_engines()
        self.add("good")
        self.engines["good"].say_progress()
        self.engines["good"].scores.close()
        run = self.begin_run(*self.job, "--json", "--ssh", ",".join([*bad, "good"]))
        for _, words in bad.values():
            run.wait_for(words)
        self.engines["good"].scores.open()
        self.assertEqual(self.scores(run), self.local_scores())
        self.assertEqual([run.count(words) for _, words in bad.values()], [1] * len(bad), run.lines)
        self.assert_nothing_is_left()

    def test_a_host_without_forwarding_connects_directly(self):
        self.add("strict", server="AllowTcpForwarding no")
        self.finished(self.borrow(*self.job, "--json", "--ssh_address", OWN_ADDRESS))
        unreachable = self.borrow(*self.job, "--ssh_address", "198.19.0.1")
        self.assert_one_error(unreachable, 69, "strict: it cannot reach the server at 198.19.0.1:.*--ssh_address")

    def test_the_users_configuration_applies(self):
        self.add("gate")
        shared = f"ControlMaster auto\nControlPath {self.path('master')}"
        self.add("inner", user=f"ProxyJump gate\nLocalForward 7777 127.0.0.1:1\nRemoteCommand tmux\n{shared}")
        self.add("noisy", user="LocalForward 7777 127.0.0.1:1", server=f"Banner {self.hosts.folder}/config")
        (self.nodes[-1].home / ".bashrc").write_text("printf 'Welcome'; echo 'no conda' >&2")
        session = subprocess.Popen([self.hosts.folder / "ssh", "-N", "-o", "RemoteCommand=none", "inner"])
        self.addCleanup(session.wait)
        self.addCleanup(session.kill)
        eventually(Path(self.path("master")).exists, "the shared connection is not there")
        # From now on, only the open session reaches it, as with a second factor.
        (listener,) = self.nodes[1].pids_of("[listener]")
        os.kill(listener, signal.SIGKILL)
        for host in ("inner", "noisy", f"root@{self.nodes[0].address}:22"):
            with self.subTest(host):
                self.finished(self.begin_run(*self.job, "--force", "--json", "--ssh", host))
        self.assert_nothing_is_left()

    def test_the_server_stays_on_loopback_and_localhost_needs_no_ssh(self):
        self.use_stand_in_engines()
        node = self.add("a")
        self.engines["a"].loads.close()
        run = self.begin_run(*self.job, "--ssh", "localhost,a,a", "--redundancy", "2")
        self.wait_for_weights(node)
        listening = output_of("ss", "-Hltn") + "\n" + node.run("ss", "-Hltn", "sport != 22")
        self.assertEqual([line for line in listening.splitlines() if "127.0.0.1" not in line], [])
        self.engines["a"].loads.open()
        self.assertEqual((run.end()[0], run.count("on 2 machines"), run.count("sending muster")), (0, 1, 1), run.lines)

    def test_a_host_never_counts_twice(self):
        first = self.add("a")
        twice = f"a,root@{first.address}"
        for flags in (("a",), ("a,nowhere",), ("a,nowhere", "--redundancy", "2"), (twice,), (twice, "--no_keep")):
            with self.subTest(flags):
                run = self.begin_run(*self.job, "--quorum_wait", "1", "--ssh", *flags)
                self.assertRegex(run.end()[1], r"\|acc .*\| *1( \((not cross-checked|40 of 40 .*)\))? *\|exact")
                self.assertEqual(run.count("2 machines"), 0, run.lines)
        self.finished(self.begin_run(*self.job, "--ssh", self.add("b").name, "--force", "--limit", "1", "--json"))
        run = self.begin_run(*self.job, "--ssh", "a,b", "--redundancy", "2")
        self.assertRegex(run.end()[1], r"\|acc .*\| *2\|exact")

    def test_a_gpu_is_used_or_refused(self):
        cards = self.cards("a", {}, {})
        self.add("bare", {"LD_LIBRARY_PATH": cards.env["LD_LIBRARY_PATH"]})
        refused = rf"bare: it cannot use its {NAME}, .*--device cpu: /\S+ lacks torch; .*pip install 'torch>="
        self.assert_one_error(self.borrow(*self.job), 78, refused)
        self.assertEqual(self.scores(self.borrow(*self.job, "--json", "--device", "cpu")), self.local_scores())
        self.add("plain")
        cuda = self.begin_run(*self.job, "--ssh", "plain", "--device", "cuda")
        self.assert_one_error(cuda, 78, "plain: it gives its worker no GPU .*--device cpu")
        self.add("gpu", cards.env)
        run = self.begin_run(*self.job, "--ssh", "gpu")
        self.assertEqual((run.end()[0], run.count(rf"computing on gpu \(2 x {NAME}\)")), (0, 1), run.lines)
        self.assertEqual(sum(map(len, cards.take_work().values())), 40)

    def test_a_name_is_never_an_option_or_a_command(self):
        mark = self.path("mark")
        for host in (f"-oProxyCommand=touch {mark}", f"a;touch {mark}", "me@-x", "$(id)", ""):
            with self.subTest(host):
                self.assert_one_error(self.begin_run(*self.job, "--ssh", "a", "--ssh", host), 2, "ssh")
        self.assertFalse(os.path.exists(mark))


if __name__ == "__main__":
    enter_network()
    unittest.main()
