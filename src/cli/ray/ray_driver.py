"""Connects sockets to shells in Ray actors. RayPipes runs it with the Python of the cluster's own Ray.

Its argument is RayPipes::Options as JSON. Its standard input is a socket that carries one descriptor for each worker.
It must run on every Python that Ray supports, and imports nothing of muster.
"""

from __future__ import annotations

import contextlib
import json
import os
import socket
import subprocess
import sys
import threading
from typing import Any, NoReturn

PIECE_BYTES = 4 << 20
ADVISE_AFTER_S = 10
MAX_CPUS_BESIDE_A_GPU = 4


def line(kind: str, text: object = "") -> bytes:
    """A message of cli/cluster/node_messages.h."""
    return f"\nmuster-node {kind} {' '.join(str(text).split())}\n".encode()


def refuse(text: str) -> NoReturn:
    os.write(1, line("refused", text))
    os._exit(1)


class Shell:
    """The actor. Ray closes the shell's input when the actor ends, and the node's guard then cleans up."""

    def start(self, has_gpus: bool) -> str:
        import ray

        environment = dict(os.environ)
        environment["PATH"] = os.path.dirname(sys.executable) + os.pathsep + environment.get("PATH", os.defpath)
        environment.pop("OMP_NUM_THREADS", None)  # Ray's value would overrule --threads.
        if not has_gpus:
            environment["CUDA_VISIBLE_DEVICES"] = ""
        self.pipe, theirs = socket.socketpair()
        with theirs:
            streams: dict[str, Any] = dict.fromkeys(("stdin", "stdout", "stderr"), theirs)
            # Ray kills an actor's process group and its children, so the shell is in neither.
            detached = ["sh", "-c", "exec 3<&0; sh <&3 3<&- &"]
            subprocess.run(detached, env=environment, start_new_session=True, check=True, **streams)
        return str(ray.util.get_node_ip_address())

    def write(self, data: bytes, _started: str) -> None:
        """Ray delays the call until `_started`, the result of start(), is there."""
        with contextlib.suppress(OSError):
            if data:
                self.pipe.sendall(data)
            else:
                self.pipe.shutdown(socket.SHUT_WR)

    def read(self) -> bytes:
        return self.pipe.recv(PIECE_BYTES)


def share_of(workers: int, gpus: int, nodes: list[dict[str, float]], free_cpus: float) -> int:
    """The CPUs for each worker: as many as let all workers start, and a few if they compute on GPUs."""
    if gpus:
        shares = [node.get("CPU", 0) * gpus // node["GPU"] for node in nodes if node.get("GPU", 0) >= gpus]
        return max(1, int(min([MAX_CPUS_BESIDE_A_GPU, *shares])))
    sizes = range(int(free_cpus) // workers, 1, -1)
    return next((size for size in sizes if sum(node.get("CPU", 0) // size for node in nodes) >= workers), 1)


def send_input(ray: Any, pipe: socket.socket, shell: Any, started: Any) -> None:
    """At the end of the input, an actor that has not started is cancelled."""
    with contextlib.suppress(OSError, ray.exceptions.RayError):
        written: list[Any] = []
        while data := pipe.recv(PIECE_BYTES):
            # The first piece is the script, which waits in Ray until the actor has started.
            ray.get(written)
            written = [shell.write.remote(data, started)]
        if ray.wait([started], timeout=0)[0]:
            ray.get(written)
            ray.get(shell.write.remote(b"", started))
            return
    ray.kill(shell)


def resources_of_nodes(ray: Any) -> list[dict[str, float]]:
    return [node["Resources"] for node in ray.nodes() if node["Alive"]]


def advice_for(ray: Any, gpus: int, cpus: int) -> str:
    for kind, wanted, flag in (("GPU", gpus, "--gpus_per_worker"), ("CPU", cpus, "--cpus_per_worker")):
        most = max(node.get(kind, 0) for node in resources_of_nodes(ray))
        if most < wanted:
            return f"the largest node has {most:g} {kind}s, and {flag} is {wanted}; it waits for a larger node"
    return "it waits for a free or a new node"


def serve(ray: Any, actors: Any, pipe: socket.socket, server: str, gpus: int, cpus: int) -> None:
    shell = actors.remote()
    started = shell.start.remote(gpus > 0)
    threading.Thread(target=send_input, args=(ray, pipe, shell, started), daemon=True).start()
    with pipe, contextlib.suppress(OSError):
        try:
            if not ray.wait([started], timeout=ADVISE_AFTER_S)[0]:
                pipe.sendall(line("pending", advice_for(ray, gpus, cpus)))
            pipe.sendall(line("name", ray.get(started)) + line("server", server) + line("flag", f"--threads={cpus}"))
            while data := ray.get(shell.read.remote()):
                pipe.sendall(data)
        except ray.exceptions.RayError as error:
            pipe.sendall(line("cause", f"Ray cannot run a worker: {str(error).strip().splitlines()[-1]}"))
        finally:
            ray.kill(shell)
            pipe.shutdown(socket.SHUT_RDWR)


def join_cluster() -> Any:
    sys.path = [entry for entry in sys.path if entry]  # The working directory may have a file ray.py.
    if os.environ.get("RAY_ADDRESS", "").startswith(("ray://", "http")):
        refuse("--ray must run on a node of the cluster; run it there, and unset RAY_ADDRESS")
    try:
        import ray
    except ImportError:
        refuse(f"--ray needs the cluster's Ray, which {sys.executable} lacks; activate the environment that has it")
    try:
        ray.init(address="auto", log_to_driver=False, logging_level="error")
    except ConnectionError:
        refuse("this machine belongs to no Ray cluster; run the command on one of its nodes, or run 'ray start' first")
    except Exception as error:  # Such as a missing token, or another version of Ray.
        refuse(f"cannot join the Ray cluster: {error}")
    return ray


def main() -> None:
    settings = json.loads(sys.argv[1])
    ray = join_cluster()
    nodes = resources_of_nodes(ray)
    gpus = settings["gpus"]
    if gpus is None:
        gpus = int(settings["may_use_gpus"] and any(node.get("GPU") for node in nodes))
    cpus = settings["cpus"] or share_of(settings["workers"], gpus, nodes, ray.available_resources().get("CPU", 0))
    host = settings["host"] or ray.util.get_node_ip_address()
    server = f"[{host}]:{settings['port']}" if ":" in host else f"{host}:{settings['port']}"
    actors = ray.remote(num_cpus=cpus, num_gpus=gpus, max_concurrency=3, scheduling_strategy="SPREAD")(Shell)
    os.write(1, line("ready"))
    # Nobody reads the output from now on, so a full buffer would block Ray's threads.
    with open(os.devnull, "wb") as null:
        os.dup2(null.fileno(), 1)
        os.dup2(null.fileno(), 2)
    control = socket.socket(fileno=0)
    while descriptors := socket.recv_fds(control, 1, 1)[1]:
        pipe = socket.socket(fileno=descriptors[0])
        threading.Thread(target=serve, args=(ray, actors, pipe, server, gpus, cpus), daemon=True).start()
    os._exit(0)


if __name__ == "__main__":
    main()
