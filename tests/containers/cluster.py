"""Runs a test module on the one-node cluster of kubernetes.sh, which shares a private network with a Docker daemon."""

import json
import os
import shlex
import ssl
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from collections.abc import Callable
from typing import Any

from tests.containers.docker import CHECKOUT, OWN_NETWORK, TREE, Docker
from tests.support.waiting import eventually

IMAGES = ("muster:0.10.0", "muster-worker:0.10.0", "muster-sql:0.10.0")
SCRIPT = os.path.join(TREE, "tests/containers/kubernetes.sh")
NODE = "10.200.0.1"
INSIDE = "MUSTER_TEST_NODE"
FOLDER = os.environ.get(INSIDE, "")  # A temporary folder. It is set only in the process that runs on the node.
# Docker drops all forwarded packets, also those of pods, if it has to turn forwarding on itself.
FORWARDING = ("sh", "-c", 'echo 1 > /proc/sys/net/ipv4/ip_forward && exec "$@"', "sh")


def kubectl(*words: str, check: bool = True, **more: Any) -> str:
    done = subprocess.run(["kubectl", *words], capture_output=True, text=True, cwd=CHECKOUT, timeout=300, **more)
    if check and done.returncode != 0:
        raise AssertionError(f"kubectl {shlex.join(words)}: {done.stdout}\n{done.stderr}")
    return done.stdout


def pods(what: str = "{.items[*].metadata.name}", role: str = "") -> list[str]:
    chosen = ["-l", f"app.kubernetes.io/name={role}"] if role else []
    return kubectl("get", "pods", *chosen, "-o", f"jsonpath={what}").split()


def wait_for_four_pods() -> None:
    """Waits until the Secret's Job has ended, and `kubectl get pods` lists only the manual's four, all running."""

    def are_running() -> bool:
        has_ended = kubectl("get", "jobs", "-o", "jsonpath={.items[*].status.conditions[*].reason}") == "JobSuspended"
        rows = [line.split() for line in kubectl("get", "pods", "--no-headers").splitlines()]
        expected = [(name, "Running") for name in ("email", "server", "sql", "website")]
        return has_ended and [(row[0].partition("-")[0], row[2]) for row in rows] == expected

    try:
        eventually(are_running, "the four pods do not run", seconds=180)
    except AssertionError as error:
        error.add_note(kubectl("get", "pods,jobs,events") + kubectl("logs", "-l", "job-name", check=False))
        raise


def page(path: str, token: str = "") -> Any:
    """Returns a reply of the website's API, from the node's port. A token needs HTTPS."""
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    scheme, headers = ("https", {"Authorization": f"Bearer {token}"}) if token else ("http", {})
    request = urllib.request.Request(f"{scheme}://{NODE}:30001{path}", headers=headers)
    with urllib.request.urlopen(request, timeout=30, context=context) as reply:
        return json.load(reply)


def apply(**thing: Any) -> None:
    kubectl("apply", "-f", "-", input=json.dumps({"apiVersion": "v1", **thing}))


def offer(claim: str, folder: str) -> None:
    """Provides a volume for this claim, as a storage class would."""
    spec = {"capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": folder}}
    spec |= {"claimRef": {"namespace": "default", "name": claim}}
    apply(kind="PersistentVolume", metadata={"name": claim}, spec=spec)


def offer_empty(claim: str, owner: int) -> None:
    folder = os.path.join(FOLDER, claim)
    os.makedirs(folder, mode=0o700)
    os.chown(folder, owner, owner)
    offer(claim, folder)


def main(build: Callable[[Docker], None], environment: Callable[[], dict[str, str]] = dict) -> None:
    """Builds the images, and runs the calling module again on a node that has them. There it runs the tests."""
    if FOLDER:
        unittest.main()
    docker = Docker()
    try:
        build(docker)
        docker.start((*OWN_NETWORK, *FORWARDING))
        with tempfile.TemporaryDirectory() as folder:
            archive = os.path.join(folder, "images.tar")
            docker.ask("save", "-o", archive, *IMAGES)
            network = {"KUBERNETES_NETWORK": f"/proc/{docker.daemon.process.pid}/ns/net"}
            env = {**os.environ, **docker.env, **network, **environment(), INSIDE: folder}
            command = [SCRIPT, "node", archive, "--", sys.executable, *sys.orig_argv[1:]]
            sys.exit(subprocess.run(command, env=env).returncode)
    finally:
        docker.close()
