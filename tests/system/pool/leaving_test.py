"""Machines that are told to end, by their lenders or by an operator: nothing is lost with them."""
import contextlib
import json
import os
import shutil
import signal
import unittest

from tests.support.processes import RUN_S
from tests.support.programs import MUSTER, NEOX
from tests.support.stand_in_engine import StandInEngine
from tests.support.test_cases import PoolTest
from tests.support.waiting import eventually

JOB = ["--llm_name", NEOX, "--tasks", "tinyHellaswag", "--limit", "12", "--json"]


class Leaving(PoolTest):
    def machines(self):
        status = json.loads(self.muster("status", "--json").stdout)
        return {machine["machine"]: machine["state"] for machine in status["machines"]}

    def machine_of(self, worker):
        line = next(line for line in worker.lines if "machine " in line)
        return line.split("machine ")[1].split()[0]

    def test_who_works_works_off_its_lease_first(self):
        self.start_pool([["--role", "storage"]] * 2)
        os.mkdir(self.path("bin"))
        StandInEngine.install(self.path("bin"))
        program = shutil.copy2(MUSTER, self.path("bin"))
        held, free = StandInEngine(self.path("held")), StandInEngine(self.path("free"))
        held.say_progress()
        held.scores.close()
        free.loads.close()
        leaver, *_ = (self.start("worker", "--role", "compute", program=program, env=one.env) for one in (held, free, free))
        self.server.wait_for("worker .* joined", 5)
        run = self.begin_run(*JOB)
        leaver.wait_for(r"lease \d+: ")
        leaver.send_signal(signal.SIGTERM)
        self.server.wait_for(f"machine {self.machine_of(leaver)[:8]}.* is leaving")
        held.scores.open()
        free.loads.open()
        self.assertEqual(leaver.wait(), 0)
        code, printed, complaints = run.end(RUN_S)
        self.assertEqual(code, 0, complaints)
        job = json.loads(printed.splitlines()[0])["job"]
        why = self.muster("why", job).stdout
        self.assertNotIn("lost while working", why)
        self.assertNotIn("expired", why)

    def test_a_store_goes_when_another_holds_its_copy(self):
        self.start_pool([["--role", "storage"]] * 3)
        eventually(lambda: sorted(self.machines().values()).count("storage") == 2, "the view is not full")
        leaver = next(worker for worker in self.workers if self.machines()[self.machine_of(worker)] == "storage")
        self.assertEqual(leaver.stop(), 0)
        self.server.wait_for("is leaving; others hold its copy")
        states = [state for machine, state in self.machines().items() if machine != self.machine_of(leaver)]
        self.assertEqual(states.count("storage"), 2)
        self.assertEqual(self.server.count("is down and no longer stores answers"), 0)

    def test_all_at_once_wait_for_nobody(self):
        self.start_pool([["--role", "storage"]] * 3)
        eventually(lambda: sorted(self.machines().values()).count("storage") == 2, "the view is not full")
        for worker in self.workers:
            worker.send_signal(signal.SIGSTOP)
        for worker in self.workers:
            worker.send_signal(signal.SIGTERM)
        for worker in self.workers:
            worker.send_signal(signal.SIGCONT)
        self.assertEqual([worker.wait(60) for worker in self.workers], [0, 0, 0])

    def test_a_server_that_does_not_answer_holds_nobody(self):
        self.start_pool([["--role", "compute", "--drain", drain] for drain in ("10m", "10m", "0")])
        for worker in self.workers:
            worker.wait_for("connected to")
        self.server.send_signal(signal.SIGSTOP)
        twice, patient, at_once = self.workers
        twice.send_signal(signal.SIGTERM)
        twice.wait_for("leaving after the current work is done")
        self.assertEqual(twice.stop(), 130)  # A second one.
        self.assertEqual(at_once.stop(), 0)
        self.assertEqual(at_once.count("leaving"), 0)
        self.assertEqual(patient.stop(), 0)
        self.server.send_signal(signal.SIGCONT)

    def start_unread(self):
        """A coordinator at work whose stderr is full and read by nobody, as in a terminal that stands still."""
        reader, writer = os.pipe()
        self.addCleanup(os.close, reader)
        self.addCleanup(os.close, writer)
        before = self.server.count("coordinator .* joined")
        coordinator = self.start("coordinator", in_child=lambda: os.dup2(writer, 2))
        self.server.wait_for("coordinator .* joined", before + 1)
        filler = os.open(f"/proc/self/fd/{writer}", os.O_WRONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, filler)
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(filler, bytes(4096))
        return coordinator

    def test_a_log_that_nobody_reads_holds_nobody(self):
        self.start_pool([], coordinator=False)
        once, twice = self.start_unread(), self.start_unread()
        self.assertEqual(once.stop(), 0)
        for number in (signal.SIGTERM, signal.SIGINT):
            twice.send_signal(number)
        self.assertEqual(twice.wait(), 130)

    def test_a_server_that_ends_too_holds_nobody(self):
        self.start_pool([["--role", "storage", "--drain", "10m"]] * 4)
        eventually(lambda: sorted(self.machines().values()).count("storage") == 2, "the view is not full")
        for process in (*self.workers, self.server):
            process.send_signal(signal.SIGTERM)
        self.assertEqual([worker.wait(60) for worker in self.workers], [0] * 4)

    def test_an_operator_drains_one(self):
        self.start_pool([["--role", "compute"]], coordinator=False)
        worker, = self.workers
        worker.wait_for("connected to")
        machine = self.machine_of(worker)
        done = self.muster("machine", "drain", machine[:6])
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("removed once it holds no work or data", done.stdout)
        self.assertEqual(worker.wait(60), 77)
        self.assertIn("'muster pardon", "\n".join(worker.lines))
        ls = json.loads(self.muster("machine", "ls", "--json").stdout)
        self.assertEqual([one["state"] for one in ls["machines"] if one["machine"] == machine], ["removed"])
        self.assertEqual(self.muster("pardon", machine).returncode, 0)
        self.start("worker", "--role", "compute", state=worker.state).wait_for("connected to")


if __name__ == "__main__":
    unittest.main()
