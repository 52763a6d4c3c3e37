"""Clocks that are wrong: what runs with them sees the date that a file says (libfaketime)."""
import glob
import os
import platform

from .programs import ROOT

FAKER = str(ROOT / "build/conda-tests/lib/faketime/libfaketimeMT.so.1")
if not os.path.exists(FAKER):
    FAKER = f"/usr/lib/{platform.machine()}-linux-gnu/faketime/libfaketimeMT.so.1"
LASTS_DAYS, DUE_DAYS = 90, 60  # A certificate, and when a new one is asked for.


class ClocksTest:
    """For a PoolTest, first of its classes. What it starts after set_up_clock() goes by the clock "clock", or by the one whose
    `clock(name)` is in its environment."""

    def set_up_clock(self):
        # Only what says the date is moved: how long something takes is as long as ever.
        self.environment |= {"LD_PRELOAD": FAKER, "FAKETIME_NO_CACHE": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
                             **self.clock("clock")}
        self.set_clock("+0d")

    def clock(self, name):
        return {"FAKETIME_TIMESTAMP_FILE": self.path(name)}

    def set_clock(self, offset, name="clock"):
        with open(self.path("next"), "w") as file:
            file.write(offset + "\n")
        os.rename(self.path("next"), self.path(name))


def certificate(state):
    """That of the machine whose state folder this is."""
    with open(glob.glob(os.path.join(state, "**", "membership.pem"), recursive=True)[0]) as file:
        return file.read()
