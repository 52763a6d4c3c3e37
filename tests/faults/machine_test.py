"""Rows 23 and 24: the engine on a machine that others use, too."""
import json
import os
import socket
import subprocess
import sys
import unittest

from tests.support.engine_loop import receive, send
from tests.support.programs import ENGINE, NEOX
from tests.support.waiting import eventually

PR_SET_NAME = 15


def states(pid):
    """The scheduler's state of each thread: R if it runs or wants to."""
    found = []
    for thread in os.listdir(f"/proc/{pid}/task"):
        with open(f"/proc/{pid}/task/{thread}/stat") as stat:
            found.append(stat.read().rpartition(")")[2].split()[0])
    return found


def threads(cores=None):
    """With how many the engine would compute now, were it bound to these cores."""
    bound = (lambda: os.sched_setaffinity(0, cores)) if cores else None
    done = subprocess.run([ENGINE, "info", "--model", NEOX], capture_output=True, check=True, preexec_fn=bound)
    return json.loads(done.stdout)["threads"]


AT_WORK = f"""
import ctypes, sys
ctypes.CDLL(None).prctl({PR_SET_NAME}, b"muster-scoring")
print(flush=True)
sys.stdin.read()
"""


def engine_at_work():
    """A process that says what an engine says while it computes, until its input ends."""
    process = subprocess.Popen([sys.executable, "-c", AT_WORK], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    process.stdout.readline()
    return process


class Machine(unittest.TestCase):
    def test_23_a_thread_that_waits_gives_its_core_away(self):
        ours, theirs = socket.socketpair()
        with theirs:
            engine = subprocess.Popen([ENGINE, "serve", "--fd", str(theirs.fileno())], pass_fds=[theirs.fileno()])
        with engine, ours:
            send(ours, {"type": "load", "id": 1, "model": NEOX, "threads": 3})
            self.assertEqual(receive(ours)["type"], "ready")
            eventually(lambda: states(engine.pid) == ["S"] * 3, "a thread without work keeps running")

    def test_24_cores_are_those_it_may_use(self):
        self.assertEqual(threads({min(os.sched_getaffinity(0))}), 1)

    def test_24_cores_are_shared_with_the_engines_beside_it(self):
        others = [engine_at_work() for _ in range(2 * len(os.sched_getaffinity(0)))]
        try:
            self.assertEqual(threads(), 1)
        finally:
            for process in others:
                process.communicate()


if __name__ == "__main__":
    unittest.main()
