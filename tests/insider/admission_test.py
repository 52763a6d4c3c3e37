"""Who is let in: coordinators that nobody asked for, copies of a key, and words that are no words."""
import os
import shutil
import unittest

import grpc
from tests.insider.insider import WAIT_S, InsiderTest
from tests.insider.rogue import COMPUTE_FLAG, COORDINATOR_FLAG, RELEASE, Identity, Researcher, Rogue


class Coordinators(InsiderTest):
    def assert_refused(self, node):
        node.wait_closed(WAIT_S)
        self.assertIn("--coordinator", node.refusal)

    def test_one_that_nobody_asked_for_is_refused(self):
        self.start_honest_pool()
        table = self.undisturbed()
        self.assert_refused(self.add(Rogue(self.port, flag=COORDINATOR_FLAG)))
        self.assert_honest(self.begin_job(), table)

    def test_it_is_refused_while_the_first_is_away_and_after_a_restart(self):
        self.start_honest_pool()
        self.coordinator.stop()
        self.assert_refused(self.add(Rogue(self.port, flag=COORDINATOR_FLAG)))
        self.server.stop()
        self.server = self.start("server", state=self.server.state)
        self.server.wait_for("serving on")
        self.assert_refused(self.add(Rogue(self.port, flag=COORDINATOR_FLAG)))

    def test_a_worker_does_not_become_one_by_a_second_hello(self):
        self.start_honest_pool()
        table = self.undisturbed()
        job = self.begin_held_job()
        node = self.rogue()
        self.add(Rogue(self.port, flag=COORDINATOR_FLAG, identity=node.identity)).wait_closed(WAIT_S)
        self.assert_honest(job, table)

    def test_those_that_the_operator_names_are_admitted(self):
        self.start_server()
        first = self.join("coordinator")
        second = Rogue(self.port, flag=COORDINATOR_FLAG)
        self.assert_refused(self.add(second))
        self.server.stop()
        named = [first.machine, second.machine]
        self.server = self.start("server", "--coordinator", named[0], "--coordinator", named[1],
                                 state=self.server.state)
        self.server.wait_for("serving on")
        self.rogue(Rogue, flag=COORDINATOR_FLAG, identity=second.identity)
        self.assert_refused(self.add(Rogue(self.port, flag=COORDINATOR_FLAG)))


class Releases(InsiderTest):
    def of_release(self, number, flag=COMPUTE_FLAG):
        def say(hello):
            hello.release, hello.version = number, f"0.{number}.0"
        return self.add(Rogue(self.port, flag=flag, change=say))

    def test_a_worker_may_be_one_release_behind_and_a_coordinator_may_not(self):
        self.start_server()
        self.of_release(RELEASE - 1).wait_joined(WAIT_S)
        for number, flag, step in ((RELEASE - 2, COMPUTE_FLAG, f"upgrade it to 0.{RELEASE}"),
                                   (RELEASE - 1, COORDINATOR_FLAG, f"upgrade it to 0.{RELEASE}"),
                                   (RELEASE + 1, COMPUTE_FLAG, f"upgrade the server to 0.{RELEASE + 1} first")):
            node = self.of_release(number, flag)
            node.wait_closed(WAIT_S)
            self.assertIn(step, node.refusal)
            self.server.wait_for(f"is refused: it runs muster 0.{number},")

    def test_a_client_may_be_one_release_behind(self):
        self.start_server()

        def status(number):
            return self.add_researcher(Researcher(self.port, user_agent=f"muster-release/{number}")).status()
        for number in (RELEASE - 1, RELEASE):
            self.assertEqual(status(number).release, RELEASE)
        for number, step in ((RELEASE - 2, "upgrade it to"), (RELEASE + 1, "upgrade the server")):
            with self.assertRaisesRegex(grpc.RpcError, step):
                status(number)


class Identities(InsiderTest):
    def test_two_machines_with_one_key_are_told_so(self):
        self.start_server()
        first = self.start_computer()
        clone = self.path("clone")
        os.mkdir(clone)
        shutil.copy2(os.path.join(first.state, "machine.key"), clone)
        second = self.start("worker", "--role", "compute", state=clone)
        for one in (first, second):
            one.wait_for("two machines share an identity")

    def test_a_machine_that_connects_again_and_again_has_to_wait(self):
        self.start_server()
        identity = Identity()
        for _ in range(60):
            self.rogue(Rogue, identity=identity).leave()
        again = self.add(Rogue(self.port, identity=identity))
        again.wait_closed(WAIT_S)
        self.assertIn("60 times in a minute", again.refusal)
        self.rogue(Rogue)  # Another machine may come.

    def test_foreign_words_reach_no_terminal_as_they_are(self):
        self.start_server()
        self.rogue(Rogue, owner="\x1b[2J\x9b2Jowned\nby me")
        self.assertTrue(self.muster("status", "--json").stdout.isascii())
        status = self.muster("status")
        self.assertIn("owned", status.stdout)
        self.assertEqual([line for line in status.stdout.splitlines() if line.startswith("by me")], [])
        self.assertNotIn("\x9b", status.stdout)
        self.assertNotIn("\x1b", status.stdout + "".join(self.server.lines))


if __name__ == "__main__":
    unittest.main()
