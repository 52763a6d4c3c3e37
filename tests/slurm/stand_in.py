"""Stands in for sbatch, squeue and scancel: stand_in.py FOLDER PROGRAM ARGUMENT...

Its only partition is "main". A job starts at once if enough of CPUS are free, and otherwise stays pending.
While FOLDER/drained exists, --test-only finds no node. FOLDER/second-node doubles the CPUs."""

import argparse
import contextlib
import json
import os
import shlex
import signal
import subprocess
import sys
from pathlib import Path

CPUS = 4


def install(folder):
    """Writes the three programs into a new folder, and returns the environment that finds them."""
    os.mkdir(folder)
    for name in ("sbatch", "squeue", "scancel"):
        command = shlex.join([os.path.realpath(sys.executable), "-IS", os.path.abspath(__file__), folder, name])
        Path(folder, name).write_text(f'#!/bin/sh\nexec {command} "$@"\n')
        Path(folder, name).chmod(0o755)
    return {"PATH": os.pathsep.join([folder, os.path.dirname(os.path.realpath(sys.executable)), os.environ["PATH"]])}


def state_of(folder, job):
    with contextlib.suppress(OSError):
        if "\nState:\tZ" not in Path(f"/proc/{job['pid']}/status").read_text():
            return "RUNNING"
    if (folder / f"{job['id']}.cancelled").exists():
        return "CANCELLED"
    return "COMPLETED" if job["pid"] else "PENDING"


def exported(names: str) -> dict[str, str]:
    """MUSTER_STAND_IN stands for what a login profile sets."""
    kept = {"HOME", "MUSTER_STAND_IN", *names.split(",")}
    return {name: value for name, value in os.environ.items() if "ALL" in kept or name in kept}


def total_cpus(folder: Path) -> int:
    return 2 * CPUS if (folder / "second-node").exists() else CPUS


def sbatch(folder, jobs, flags):
    if flags.partition != "main":
        sys.exit(f"sbatch: error: invalid partition specified: {flags.partition}")
    if flags.cpus_per_task > CPUS or (flags.test_only and (folder / "drained").exists()):
        sys.exit("allocation failure: Requested node configuration is not available")
    if flags.test_only:
        return
    job = {"id": str(len(jobs) + 1), "name": flags.job_name, "cpus": flags.cpus_per_task, "pid": None}
    job["arguments"] = sys.argv[3:]
    if sum(other["cpus"] for other in jobs if state_of(folder, other) == "RUNNING") + job["cpus"] <= total_cpus(folder):
        env = {**exported(flags.export), "SLURM_JOB_ID": job["id"], "SLURM_CPUS_ON_NODE": str(job["cpus"])}
        with open(flags.output.replace("%%", "%"), "a") as log:
            command = ["sh", "-c", flags.wrap]
            job["pid"] = subprocess.Popen(command, env=env, stdout=log, stderr=log, start_new_session=True).pid
    (folder / "new").write_text(json.dumps([*jobs, job]))
    (folder / "new").replace(folder / "jobs")
    print(job["id"])


def main():
    folder, program = Path(sys.argv[1]), sys.argv[2]
    parser = argparse.ArgumentParser()
    for name in ("job-name", "name", "output", "wrap", "states", "jobs", "user", "format", "nodes", "open-mode"):
        parser.add_argument("--" + name)
    for name in ("test-only", "parsable", "noheader", "all"):
        parser.add_argument("--" + name, action="store_true")
    parser.add_argument("--export", default=os.environ.get("SBATCH_EXPORT", "ALL"))
    parser.add_argument("--partition", default="main")
    parser.add_argument("--cpus-per-task", type=int, default=1)
    parser.add_argument("ids", nargs="*")
    flags = parser.parse_args(sys.argv[3:])
    jobs = json.loads((folder / "jobs").read_text()) if (folder / "jobs").exists() else []
    if program == "sbatch":
        return sbatch(folder, jobs, flags)
    for job in jobs:
        state = state_of(folder, job)
        is_selected = flags.name in (None, job["name"]) and (not flags.ids or job["id"] in flags.ids)
        if not is_selected or (state not in ("RUNNING", "PENDING") and flags.states != "all"):
            continue
        if program == "squeue":
            print(job["id"], state, "Resources" if state == "PENDING" else "None", sep="|")
            continue
        (folder / f"{job['id']}.cancelled").touch()
        if state == "RUNNING":
            with contextlib.suppress(ProcessLookupError):
                os.kill(job["pid"], signal.SIGKILL)


if __name__ == "__main__":
    main()
