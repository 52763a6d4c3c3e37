"""A real Ray cluster on the nodes of network.py. The head is the user's machine, and computes nothing."""

import os
from pathlib import Path

from tests.clusters.network import OWN_ADDRESS, Node, assert_isolated
from tests.support.processes import Process, free_port
from tests.support.programs import MODELS

DEPS = Path(MODELS).parent / "deps"
RAY = DEPS / "test-ray"  # It asks no cloud's metadata address: see tools/silence_ray.py.
PYTHON = DEPS / "python/bin/python3"
START = [str(PYTHON), "-m", "ray.scripts.scripts", "start", "--block", "--disable-usage-stats"]
START += ["--object-store-memory=200000000"]
RAY_ENV = {"PYTHONPATH": str(RAY), "RAY_memory_monitor_refresh_ms": "0", "RAY_AUTH_TOKEN": os.urandom(16).hex()}


class RayCluster:
    """`env` is the user's. `folder` needs a short path, because Ray keeps sockets in it."""

    def __init__(self, folder: Path) -> None:
        assert_isolated()
        self.address = f"{OWN_ADDRESS}:{(port := free_port())}"
        self.env = RAY_ENV | {"PATH": f"{PYTHON.parent}:{os.environ['PATH']}", "RAY_TMPDIR": str(folder)}
        folder.mkdir()
        flags = ["--head", f"--port={port}", f"--node-ip-address={OWN_ADDRESS}", "--num-cpus=0", "--num-gpus=0"]
        # Its own space of process ids ends all of Ray's processes with it.
        holder = ["setpriv", "--pdeathsig", "KILL", "unshare", "--pid", "--fork", "--kill-child", "--mount-proc"]
        command = [*holder, *START, *flags, "--include-dashboard=false"]
        self.head = Process(command, env=self.env | {"PYTHONUNBUFFERED": "1"}, log=folder / "log")
        self.head.wait_for("Ray runtime started")

    def add(self, node: Node, cpus: int = 1, gpus: int = 0) -> None:
        node.env |= RAY_ENV | {"PYTHONUNBUFFERED": "1"}
        flags = [f"--address={self.address}", f"--node-ip-address={node.address}"]
        node.start(*START, *flags, f"--num-cpus={cpus}", f"--num-gpus={gpus}").wait_for("Ray runtime started")

    def close(self) -> None:
        self.head.kill()
