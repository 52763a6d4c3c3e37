"""`muster run --ssh` and `--ray` on real sshd and Ray, in network namespaces. It needs root.

Each time is that of the whole command, with the program cached on the nodes and a checkpoint that they must get.

- The start is a run of one question, beside `--local`. It includes the cleanup, and is the median of five.
- Four nodes with sleeping engines run beside a pool that already runs on them, with the same votes and shared weights.
- Two Ray nodes of one core each run beside lm-eval on two fixed shards in Ray tasks. The scores must be equal.
- The ideal time of uneven nodes is the work divided by their speeds, without any start or check.
"""

import argparse
import contextlib
import json
import os
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Iterator, Sequence
from pathlib import Path

from tests.clusters.lab import Lab
from tests.clusters.network import OWN_ADDRESS, enter_network
from tests.clusters.ray_cluster import DEPS, PYTHON, RayCluster
from tests.clusters.ssh_hosts import SshHosts
from tests.support.programs import BIN, DATASETS, MODELS

ITEM_SECONDS = 0.1
PEER_CASES = (("pythia-14m", 600), ("SmolLM2-135M-Instruct", 600))  # Questions of arc_easy.
# Each task computes one shard on its node, and the driver adds up the right answers.
PEER = """
import json, os, subprocess, sys, tempfile, glob, ray
program, model, data, items = *sys.argv[1:4], int(sys.argv[4])

@ray.remote(num_cpus=1, scheduling_strategy="SPREAD")
def shard(ids):
    with tempfile.TemporaryDirectory() as out:
        flags = ["--model=hf", "--device=cpu", "--batch_size=16", "--tasks=arc_easy", f"--output_path={out}"]
        flags += [f"--model_args=pretrained={model},dtype=float32", "--samples=" + json.dumps({"arc_easy": ids})]
        env = {**os.environ, "HF_DATASETS_OFFLINE": "1", "PYTHONPATH": ""}
        subprocess.run([program, *flags], cwd=data, env=env, check=True, capture_output=True)
        scores = json.load(open(glob.glob(out + "/*/results_*")[0]))["results"]["arc_easy"]
    return round(scores["acc,none"] * len(ids))

ray.init(address="auto", log_to_driver=False, logging_level="error")
print(sum(ray.get([shard.remote(list(range(first, items, 2))) for first in range(2)])) / items)
"""


class Nodes(Lab):
    """Without `seconds`, two nodes with the real engine on one core each. Otherwise one node for each."""

    def __init__(self, bin_dir: str, kind: str, seconds: Sequence[float] = ()) -> None:
        self.open_lab(bin_dir)
        self.environment["MUSTER_DATA_DIR"] = DATASETS
        if seconds:
            self.use_stand_in_engines()
        self.cluster = RayCluster(Path(self.path("r"))) if kind == "ray" else SshHosts(Path(self.path("ssh")))
        self.environment |= self.cluster.env
        cores = sorted(os.sched_getaffinity(0))
        for number in range(len(seconds) or 2):
            node = self.new_node(f"node{number}", computes=False)
            if seconds:
                self.engines[node.name].sleep_per_item(seconds[number])
            else:
                os.sched_setaffinity(0, {cores[number % len(cores)]})
            self.cluster.add(node)
            os.sched_setaffinity(0, cores)
        names = [node.name for node in self.nodes]
        self.flags = ["--ray", str(len(names))] if kind == "ray" else ["--ssh", ",".join(names)]
        self.time_job(10 * len(names))

    def start_pool_by_hand(self) -> None:
        self.start("server", "--ip", "0.0.0.0").wait_for("serving on")
        self.start("coordinator").wait_for("connected to the server")
        token = json.loads(self.muster("token", "create", "--owner", "lab", "--trusted", "--json").stdout)["word"]
        for node in self.nodes:
            (program,) = node.home.glob(".cache/muster/programs/*/bin/muster")
            node.env["MUSTER_TOKEN"] = token
            node.start(str(program), "worker", f"--ip={OWN_ADDRESS}:{self.port}").wait_for("connected to the server")

    def time_run(self, *words: str) -> tuple[float, str]:
        run = self.begin_run(*words, env={"MUSTER_NO_KEEP": "1"})
        code, printed, notes = run.end()
        assert code == 0, notes
        return float(run.seconds), printed

    def time_job(self, items: int, flags: Sequence[str] = ()) -> float:
        return self.time_run("--llm_name", self.model, "--tasks", self.questions(items), *(flags or self.flags))[0]


@contextlib.contextmanager
def nodes_of(bin_dir: str, kind: str, seconds: Sequence[float] = ()) -> Iterator[Nodes]:
    with contextlib.closing(Nodes(bin_dir, kind, seconds)) as nodes:
        try:
            yield nodes
        finally:
            if isinstance(nodes.cluster, RayCluster):
                nodes.cluster.close()


def print_start(bin_dir: str, kind: str) -> None:
    with nodes_of(bin_dir, kind) as nodes:
        pairs = [(nodes.time_job(1, ["--local"]), nodes.time_job(1)) for _ in range(5)]
    local, borrowed = (statistics.median(times) for times in zip(*pairs, strict=True))
    print(f"{kind}: one question takes {borrowed:.1f} s, and {local:.1f} s with --local", flush=True)


def print_four_nodes(bin_dir: str, kind: str, seconds: float) -> None:
    items = round(4 * seconds / ITEM_SECONDS)
    with nodes_of(bin_dir, kind, [ITEM_SECONDS] * 4) as nodes:
        took = nodes.time_job(items)
        nodes.start_pool_by_hand()
        by_hand = nodes.time_job(items, ["--share_weights", "--redundancy", "trusted"])
    print(f"{kind}: four nodes take {took:.1f} s, and a running pool {by_hand:.1f} s: {by_hand / took:.1%}", flush=True)


def print_uneven_nodes(bin_dir: str, kind: str, seconds: float) -> None:
    with nodes_of(bin_dir, kind, [ITEM_SECONDS, 4 * ITEM_SECONDS]) as nodes:
        took = nodes.time_job(round(1.25 * seconds / ITEM_SECONDS))
    print(f"{kind}: with one node four times slower, {took:.1f} s; the ideal is {seconds:.0f} s", flush=True)
    with nodes_of(bin_dir, kind, [ITEM_SECONDS] * 2) as nodes:
        death = threading.Timer(seconds / 2, nodes.nodes[1].lose_power)
        death.start()
        took = nodes.time_job(round(1.5 * seconds / ITEM_SECONDS))
        death.join()
    print(f"{kind}: with one node killed halfway, {took:.1f} s; the ideal is {seconds:.0f} s", flush=True)


def print_peer(bin_dir: str) -> None:
    with nodes_of(bin_dir, "ray") as nodes:

        def run_peer(model: str, items: int) -> float:
            command = [str(PYTHON), "-c", PEER, str(DEPS / "transformers/bin/lm_eval"), model, DATASETS, str(items)]
            return float(subprocess.check_output(command, env=os.environ | nodes.environment, text=True))

        for name, items in PEER_CASES:
            model = os.path.join(MODELS, name)
            run_peer(model, 2)  # It then waits neither for the disk nor for Python's compiler.
            began = time.monotonic()
            theirs = run_peer(model, items)
            peer = time.monotonic() - began
            job = ["--llm_name", model, "--tasks", "arc_easy", "--limit", str(items), "--json"]
            took, printed = nodes.time_run(*job, *nodes.flags)
            (done,) = (line for line in map(json.loads, printed.splitlines()) if line["type"] == "done")
            ours = done["results"]["results"]["arc_easy"]["acc,none"]
            print(f"ray: {name} on {items} questions takes {took:.1f} s, and lm-eval {peer:.1f} s: ", end="")
            print(f"{peer / took:.1f} times as fast, with accuracies of {ours:.4f} and {theirs:.4f}", flush=True)
            if round(ours * items) != round(theirs * items):
                sys.exit("the scores differ")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("kind", choices=["ssh", "ray"])
    parser.add_argument("--seconds", type=float, default=60, help="the work per node")
    parser.add_argument("--bin", default=BIN, help="the folder of the programs")
    args = parser.parse_args()
    enter_network()
    print_start(args.bin, args.kind)
    print_four_nodes(args.bin, args.kind, args.seconds)
    print_uneven_nodes(args.bin, args.kind, args.seconds)
    if args.kind == "ray":
        print_peer(args.bin)


if __name__ == "__main__":
    main()
