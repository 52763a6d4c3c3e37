"""Machines on a network that has no link to the outside. Each has its own processes, name and disks. It needs root."""

import contextlib
import os
import shutil
import signal
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

from tests.slurm.cluster import enter_namespaces, output_of
from tests.support.descendants import flags_of
from tests.support.processes import Process
from tests.support.waiting import eventually

NETWORK = "198.18.0"  # Reserved for tests of networks.
OWN_ADDRESS = f"{NETWORK}.1"
BRIDGE = "cluster"
# The shell is the first process, and collects orphans while it waits.
BOOT = """
mount -t tmpfs none /run && mount -t tmpfs none /dev/shm && mount --bind "$1/scratch" /var/tmp || exit
mount -t tmpfs -o ro none "$2" && hostname "$3" && echo booted >&2 && while :; do sleep 3600 & wait; done
"""


def enter_network() -> None:
    """Call it before any thread starts. The process stays in the network afterwards."""
    enter_namespaces()
    output_of("ip", "link", "add", BRIDGE, "address", "02:00:00:00:00:01", "type", "bridge")
    output_of("ip", "address", "add", f"{OWN_ADDRESS}/24", "dev", BRIDGE)
    output_of("ip", "link", "set", BRIDGE, "up")


def assert_isolated() -> None:
    routes = output_of("ip", "route").splitlines()
    assert routes and all(f"dev {BRIDGE} " in route for route in routes), "call enter_network() first"


class Node:
    """`hidden` is a folder of the user's machine that the node does not see."""

    count = 0

    def __init__(self, name: str, folder: Path, hidden: Path, env: Mapping[str, str]) -> None:
        assert_isolated()
        Node.count += 1
        self.name, self.folder, self.hidden = name, folder, hidden
        self.number = 2 + Node.count % 250
        self.address = f"{NETWORK}.{self.number}"
        self.home, self.scratch = folder / "home", folder / "scratch"
        self.home.mkdir(parents=True)
        self.scratch.mkdir()
        self.env = {"PATH": "/usr/bin:/bin", "HOME": str(self.home), "MUSTER_PRIORITY": "normal", **env}
        self.daemons: list[Process] = []
        self.boot()

    def boot(self) -> None:
        spaces = ["--net", "--mount", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc"]
        boot = ["sh", "-c", BOOT, "boot", str(self.folder), str(self.hidden), self.name]
        self.holder = Process(["setpriv", "--pdeathsig", "KILL", "unshare", *spaces, *boot])
        self.holder.wait_for("booted")
        pid = self.holder.process.pid
        self.init = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()[0]
        self.wire = f"wire{self.init}"
        peer = ["peer", "name", "eth0", "address", f"02:00:00:00:01:{self.number:02x}", "netns", self.init]
        output_of("ip", "link", "add", self.wire, "type", "veth", *peer)
        output_of("ip", "link", "set", self.wire, "master", BRIDGE, "up")
        self.run("sh", "-c", f"ip link set lo up && ip address add {self.address}/24 dev eth0 && ip link set eth0 up")

    def inside(self, command: Sequence[str]) -> list[str]:
        variables = [f"{name}={value}" for name, value in self.env.items()]
        spaces = ["--net", "--mount", "--uts", "--pid"]
        return ["nsenter", "--target", self.init, *spaces, "env", "-i", "-C", str(self.home), *variables, *command]

    def run(self, *command: str) -> str:
        return output_of(*self.inside(command))

    def start(self, *command: str) -> Process:
        self.daemons.append(Process(self.inside(command), log=self.folder / "log"))
        return self.daemons[-1]

    def lose_power(self) -> None:
        """All its processes end at once, and its disks stay."""
        if self.holder.alive():
            os.kill(int(self.init), signal.SIGKILL)
        for process in [*self.daemons, self.holder]:
            process.wait()
        self.daemons.clear()
        subprocess.run(["ip", "link", "delete", self.wire], capture_output=True, check=False)

    def set_link(self, *, works: bool) -> None:
        """Without the bridge, packets vanish, and neither side gets an error."""
        output_of("ip", "link", "set", self.wire, *(["master", BRIDGE] if works else ["nomaster"]))

    def limit_download(self, rate: str) -> None:
        limit = ["tbf", "rate", rate, "burst", "64kb", "latency", "50ms"]
        output_of("tc", "qdisc", "add", "dev", self.wire, "root", *limit)

    def processes(self) -> dict[int, str]:
        """The command lines, by the ids that the processes have outside."""
        own = os.readlink(f"/proc/{self.init}/ns/pid")
        found = {}
        for folder in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if os.readlink(folder / "ns/pid") == own:
                    found[int(folder.name)] = " ".join(flags_of(int(folder.name))).strip()
        return found

    def pids_of(self, words: str) -> list[int]:
        return [pid for pid, line in self.processes().items() if words in line]

    def leftovers(self) -> list[str]:
        """What a run may not leave: its processes, its private files, and half a copy of the program."""
        marks = ("muster/programs", "stand_in_", "muster.engine")
        lines = self.processes().values()
        ours = [line for line in lines if line == "sh" or any(mark in line for mark in marks)]
        files = [*self.scratch.iterdir(), *self.home.glob(".cache/muster/programs/part.*")]
        return ours + [str(path) for path in files]

    def wait_until_clean(self) -> None:
        try:
            eventually(lambda: not self.leftovers(), "")
        except AssertionError:
            raise AssertionError(f"{self.name} still has {self.leftovers()}") from None

    def forget_program(self) -> None:
        shutil.rmtree(self.home / ".cache", ignore_errors=True)
