"""Measures `muster compare` on two kept runs whose questions are shuffled: ./dev bench pairing.

The figures cover the command and the server that it starts. The memory is the peak of the larger process."""

import argparse
import json
import os
import random
import subprocess
import tempfile
from pathlib import Path

from tests.support.programs import MUSTER


def keep_run(folder: Path, name: str, numbers: list[int], env: dict[str, str]) -> None:
    right = random.Random(name)
    rows = (
        {"question": f"What is {n} plus 1?", "target": n + 1, "response": n + (right.random() < 0.8)} for n in numbers
    )
    with (folder / "sums.jsonl").open("w") as file:  # A child's peak memory includes this process's.
        file.writelines(json.dumps(row) + "\n" for row in rows)
    subprocess.run([MUSTER, "score", folder / "sums.jsonl", "--name", name], env=env, check=True, capture_output=True)


def measure(size: int) -> tuple[float, float]:
    """CPU seconds and MiB."""
    with tempfile.TemporaryDirectory() as folder:
        env = os.environ | {"XDG_STATE_HOME": folder}
        numbers = list(range(size))
        keep_run(Path(folder), "ordered", numbers, env)
        random.Random(1).shuffle(numbers)
        keep_run(Path(folder), "shuffled", numbers, env)
        command = [MUSTER, "compare", "--local", "ordered", "shuffled", "--json", "--grading", "default"]
        with subprocess.Popen(command, env=env, stdout=subprocess.PIPE) as process:
            assert process.stdout
            (task,) = json.load(process.stdout)["tasks"]
            _, _, usage = os.wait4(process.pid, 0)
        if task["common"] != size:
            raise SystemExit(f"only {task['common']} of {size} answers were paired")
        return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--sizes", default="10000,100000")
    first = None
    for size in map(int, parser.parse_args().sizes.split(",")):
        seconds, memory = measure(size)
        first = first or (seconds, memory)
        print(f"{size}: {seconds:.2f} s ({seconds / first[0]:.1f}x), {memory:.0f} MiB ({memory / first[1]:.1f}x)")


if __name__ == "__main__":
    main()
