"""Runs every line of docs/pools/manual.md in one shell, with a real Kubernetes and a real Docker.

The test replaces the example address. It adds --limit, a stand-in Hub, and a CPU limit that keeps the second job
running until all three failures have happened.
"""

import os
import re
import shlex
import shutil
import subprocess
import sys
import time
import unittest
from pathlib import Path

from tests.containers.cluster import FOLDER, NODE, kubectl, main, offer_empty, page, pods, wait_for_four_pods
from tests.containers.docker import CHECKOUT, TREE, Docker
from tests.containers.table import say, values_of
from tests.support.fake_hub import FakeHub
from tests.support.programs import DATASETS, MODELS, MUSTER
from tests.support.waiting import eventually, until

PAGE = Path(TREE, "docs/pools/manual.md").read_text().replace("192.0.2.7", NODE)
BUILDS, STEPS = (re.findall(r"(?m)^    (\S.*)", part) for part in PAGE.split("## Start the server"))
MODEL, EXAMPLES = "EleutherAI/pythia-14m", "tinyBenchmarks/tinyHellaswag"
LIMIT = "40"
SLAVES = [f"sit-slave-{number}" for number in range(1, 7)]
STORING, WORKING = SLAVES[:2], SLAVES[2:]
STORED = r"storage: \d+ records? of .* stored"


def build(daemon: Docker) -> None:
    with daemon.for_building():
        files = os.pathsep.join(["docker-compose.yml", daemon.host_network_for_builds()])
        daemon.do("bash", "-ec", "\n".join(BUILDS), env={"COMPOSE_FILE": files})


def docker(*words: str, check: bool = True) -> str:
    done = subprocess.run(["docker", *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=check)
    return done.stdout


def console(name: str) -> str:
    return kubectl("logs", "deploy/server") if name == "server" else docker("logs", name)


def count(name: str, pattern: str) -> int:
    return len(re.findall(pattern, console(name)))


def wait_for(name: str, pattern: str, times: int = 1) -> None:
    if not until(lambda: count(name, pattern) >= times):
        raise AssertionError(f"{name} did not log '{pattern}' {times} times:\n{console(name)[-4000:]}")


def files_of(folder: Path) -> dict[str, bytes]:
    paths = (path for path in folder.rglob("*") if path.is_file() and ".cache" not in path.relative_to(folder).parts)
    return {str(path.relative_to(folder)): path.read_bytes() for path in paths}


def published_examples() -> dict[str, bytes]:
    """Repeats the tests' rows, because muster refuses a download without the published number of them."""
    name, deps = "data/train-00000-of-00001.parquet", Path(DATASETS).parent
    code = """import sys, pyarrow, pyarrow.parquet as parquet
rows = parquet.ParquetFile(sys.argv[1]).read()
parquet.write_table(pyarrow.concat_tables([rows] * (39905 // len(rows) + 1)).slice(0, 39905), sys.stdout.buffer)"""
    command = [deps / "python/bin/python", "-c", code, Path(DATASETS, EXAMPLES, name)]
    return {name: subprocess.check_output(command, env={**os.environ, "PYTHONPATH": str(deps / "arrow")})}


class Reader:
    """A shell into which the page's lines are typed, in their order."""

    def __init__(self, hub_variables: dict[str, str]) -> None:
        self.lines = list(STEPS)
        self.output = Path(FOLDER, "output")
        programs = Path(FOLDER, "bin")
        programs.mkdir()
        hub_flags = shlex.join(f"--env={name}={value}" for name, value in hub_variables.items())
        real = shutil.which("docker")
        for name, script in {
            "python": f'exec {sys.executable} "$@" --limit {LIMIT}',
            "docker": f'echo "$@" >> {FOLDER}/arguments\n'
            f'[ "$1" != run ] || {{ shift; set -- run {hub_flags} "$@"; }}\nexec {real} "$@"',
        }.items():
            (programs / name).write_text(f"#!/bin/sh\n{script}\n")
            (programs / name).chmod(0o755)
        path = [folder for folder in os.get_exec_path() if not shutil.which("muster", path=folder)]
        env = {name: value for name, value in os.environ.items() if not name.startswith(("MUSTER_", "HF_", "XDG_"))}
        env |= {"HOME": FOLDER, "PATH": os.pathsep.join([str(programs), *path])}
        self.shell = subprocess.Popen(
            ["bash", "-eo", "pipefail"], cwd=CHECKOUT, env=env, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE
        )

    def type_through(self, beginning: str) -> str:
        """Types the next lines, up to one that begins so, and returns that line's output."""
        while True:
            line = self.lines.pop(0)
            self.output = Path(FOLDER, f"output-{len(self.lines)}")
            print(f"{{ {line}\n}} < /dev/null > {self.output} 2>&1; echo", file=self.shell.stdin, flush=True)
            if not self.shell.stdout.readline():
                raise AssertionError(f"{line}\nfailed:\n{self.output.read_text()}")
            if line.startswith(beginning):
                return self.output.read_text()


class Manual(unittest.TestCase):
    def setUp(self) -> None:
        hub = FakeHub(host=NODE)
        self.addCleanup(hub.stop)
        hub.others[MODEL] = files_of(Path(MODELS, "pythia-14m"))
        hub.data_sets[EXAMPLES] = published_examples()
        self.hub_variables = {"HF_ENDPOINT": hub.url, "MUSTER_IRT_URL": "none"}
        self.reader = Reader(self.hub_variables)
        self.addCleanup(self.reader.shell.communicate, "kill $(jobs -p) 2> /dev/null", timeout=60)
        self.addCleanup(lambda: docker("rm", "-fv", *docker("ps", "-aq").split(), check=False))
        offer_empty("data-sql-0", 10002)

    def test_from_the_first_line_to_the_last(self) -> None:
        self.start_server()
        self.start_machines()
        table = self.reader.type_through("python send.py")
        self.assertEqual(values_of(table), self.values_without_a_pool(), table)
        self.assertEqual(set(re.findall(r"\| +(\d)\|exact\|", table)), {"2"}, table)
        for name in WORKING:
            wait_for(name, r"lease \d+: ")
        for name in STORING:
            wait_for(name, STORED)
        after_failures = self.fail_three_times()
        say("after three failures:\n" + after_failures)
        self.assertEqual(values_of(after_failures), values_of(table), after_failures)
        self.start_afresh()
        self.assertEqual(self.reader.lines, [])
        self.assertNotRegex(Path(FOLDER, "arguments").read_text(), r"muster_\w{80}")

    def start_server(self) -> None:
        began = time.monotonic()
        self.reader.type_through("kubectl apply")
        wait_for_four_pods()
        say(f"four pods run {time.monotonic() - began:.1f} s after kubectl apply")
        services = self.reader.type_through("kubectl get svc").splitlines()[1:]
        self.assertEqual([row.split()[0] for row in services], ["email", "kubernetes", "server", "sql", "website"])
        self.reader.type_through("kubectl rollout status deploy/website")
        send = Path(CHECKOUT, "send.py")
        lines = send.read_text().splitlines()
        self.assertEqual(lines[12], 'SERVER = ""')
        (lines[12],) = re.findall(r"(?m)^SERVER = .*", PAGE)
        send.write_text("\n".join(lines))

    def start_machines(self) -> None:
        for number in (1, 2):
            self.reader.type_through(f"slave {number}")
            wait_for(f"sit-slave-{number}", "storage: ready")
        wait_for("server", "copies 2 of 2")
        self.reader.type_through("MUSTER_TOKEN=$master_token")
        for name in (*WORKING, "sit-master"):
            wait_for(name, "connected to the server")
            self.assertNotIn("storage: ready", console(name))
        eventually(lambda: len(page("/api/v1/machines")["items"]) == 7, "the website does not show seven machines")
        self.assertIn("at_ms", page("/api/v1/pool"))

    def values_without_a_pool(self) -> list[str]:
        env = {**os.environ, **self.hub_variables, "HF_HOME": os.path.join(FOLDER, "hub")}
        command = [MUSTER, "run", "--local", "--llm_name", MODEL, "--limit", LIMIT]
        values = values_of(subprocess.check_output(command, env=env, text=True, timeout=600))
        self.assertEqual(len(values), 4)
        return values

    def fail_three_times(self) -> str:
        """Returns the output of send.py."""
        leases, records = count("sit-slave-6", r"lease \d+: "), count("sit-slave-1", STORED)
        docker("update", "--cpu-quota=3000", *SLAVES)
        self.reader.type_through("python send.py")
        send = self.reader.output
        wait_for("sit-slave-6", r"lease \d+: ", leases + 1)
        self.reader.type_through("docker stop sit-slave-6")
        self.reader.type_through("docker stop sit-master")
        eventually(lambda: "coordinator lost, waiting" in send.read_text(), "send.py does not report the master's loss")
        self.reader.type_through("docker start sit-master")
        wait_for("sit-master", "taking over")
        wait_for("sit-slave-1", STORED, records + 1)
        self.reader.type_through("docker stop sit-slave-1")
        self.assertEqual(values_of(send.read_text()), [], "the job ended before the third failure")
        docker("update", "--cpu-quota=-1", *SLAVES)
        # Docker kills a node that needs more than 10 s to hand its copy over.
        wait_for("server", "storage node .* is (leaving|down)")
        wait_for("server", "becomes a storage node", 3)
        self.reader.type_through("wait")
        return send.read_text()

    def start_afresh(self) -> None:
        other = docker("create", "sit-distributed-slave").strip()
        self.reader.type_through("docker rm")
        self.assertEqual(docker("ps", "-aq", "--no-trunc").split(), [other])
        eventually(lambda: not pods(), "pods are left")
        kept = ["persistentvolumeclaim/data-sql-0", "secret/muster", "secret/muster-tokens"]
        self.assertEqual(kubectl("get", "pvc,secret", "-o", "name").split(), kept)
        kubectl("apply", "-f", "k8s/")
        kubectl("wait", "--for=condition=Available", "deploy/server", "deploy/website", "--timeout=3m")
        self.assertIn("done", kubectl("exec", "deploy/server", "--", "muster", "jobs"))


if __name__ == "__main__":
    main(build)
