#!/usr/bin/env python3
"""Runs fuzz targets under libFuzzer, in rounds, and says what came of each: how many inputs, how far the coverage
grew, and each finding with the command that replays it. Exits 1 when there is one. See docs/internals/fuzzing.md.

After each round tests/fuzz/corpus has what the target has learnt, and how long it has gone without a finding: so hours
add up over days and machines, and Ctrl-C costs a round at most."""
import argparse
import dataclasses
import fcntl
import io
import json
import math
import os
import re
import shutil
import signal
import subprocess
import sys
import tarfile
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

FUZZ = Path(__file__).resolve().parent.parent / "tests/fuzz"
ROUND = 600  # Seconds by the clock, at most.
# An input is broken off at these. libFuzzer reports it from 10 s on, which is a finding, too.
LIMITS = ["-timeout=30", "-rss_limit_mb=4096"]
# Where memory was allocated a replay tells; and what an input frees fits into a small quarantine.
SANITIZER = "malloc_context_size=0:quarantine_size_mb=16"
interrupted = threading.Event()


@dataclasses.dataclass
class Totals:
    """Of a target, since its last finding."""
    cpu_seconds: int = 0
    inputs: int = 0
    edges: int = 0  # That the last round reached.


class Corpus:
    """What is kept of one target: NAME.tar.xz, and its entry in totals.json."""

    def __init__(self, folder, name):
        self.name = name
        self.archive = folder / f"{name}.tar.xz"
        self.table = folder / "totals.json"

    def unpack(self, folder):
        if not self.archive.exists():
            return
        with tarfile.open(self.archive) as archive:
            for number, member in enumerate(archive):
                (folder / str(number)).write_bytes(archive.extractfile(member).read())

    def pack(self, folder):
        """The same inputs make the same bytes."""
        packed = io.BytesIO()
        with tarfile.open(fileobj=packed, mode="w:xz", format=tarfile.USTAR_FORMAT) as archive:
            for number, content in enumerate(sorted(path.read_bytes() for path in folder.iterdir())):
                member = tarfile.TarInfo(str(number))
                member.size = len(content)
                archive.addfile(member, io.BytesIO(content))
        replace(self.archive, packed.getvalue())

    def totals(self):
        return Totals(**self._all().get(self.name, {}))

    def set_totals(self, totals):
        lock = os.open(self.table.parent, os.O_RDONLY)  # Other targets are at work, too.
        try:
            fcntl.flock(lock, fcntl.LOCK_EX)
            entries = sorted({**self._all(), self.name: dataclasses.asdict(totals)}.items())
            lines = ",\n".join(f'  "{name}": {json.dumps(entry)}' for name, entry in entries)
            replace(self.table, f"{{\n{lines}\n}}\n".encode())
        finally:
            os.close(lock)

    def _all(self):
        return json.loads(self.table.read_text()) if self.table.exists() else {}


def say(line):
    """In one piece: other targets speak, too."""
    print(line + "\n", end="", flush=True)


def replace(path, content):
    part = path.with_suffix(".part")
    part.write_bytes(content)
    part.replace(path)


class Finding(Exception):
    """What went wrong, and how to see it again."""


class Fuzzer:
    """The fuzz program, for one target. What it said last, and what it has found, is in `findings` beside its folder."""
    INTERRUPTED = (72, -2, -15)  # libFuzzer's code; the signals, before it handles them.

    def __init__(self, folder, name):
        self.command = [str(folder / "fuzz"), f"--target={name}"]
        self.findings = folder.parent / "findings" / name
        self.findings.mkdir(parents=True, exist_ok=True)

    def search(self, inputs, seconds, seed):
        """Adds the seeds to the folder `inputs`, and what reaches further. Returns the Totals of this alone."""
        self._write_seeds(inputs)
        said, cpu = self._run(inputs, f"-dict={inputs}.dict", f"-max_total_time={seconds}", f"-seed={seed}", "-len_control=20",
                              "-max_len=16384", "-reload=0", "-print_final_stats=1", *self._flags())
        return Totals(int(cpu), int(re.search(r"number_of_executed_units: *(\d+)", said)[1]), int(re.findall(r" cov: (\d+)", said)[-1]))

    def reduce(self, inputs, fewer):
        """Into `fewer`: small ones of the inputs that together reach what all of them do."""
        self._run("-merge=1", fewer, inputs, *self._flags())

    def _write_seeds(self, inputs):
        """Twice, and they are named by what they hold: what is good for one process has to be for the next."""
        self._run("--seeds", inputs)
        once = set(inputs.iterdir())
        self._run("--seeds", inputs)
        if set(inputs.iterdir()) != once:
            raise Finding("its seeds differ from process to process, so the search would not begin with good ones")

    def _flags(self):
        return [f"-artifact_prefix={self.findings}/", *LIMITS]

    def _run(self, *arguments):
        if interrupted.is_set():
            raise KeyboardInterrupt
        log = self.findings.with_suffix(".log")
        with log.open("wb") as file:
            process = subprocess.Popen([*self.command, *arguments], stdout=file, stderr=file, env={"ASAN_OPTIONS": SANITIZER, **os.environ})
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        said = log.read_text(errors="replace")
        if interrupted.is_set() or process.returncode in self.INTERRUPTED:
            raise KeyboardInterrupt
        found = re.findall(r"Test unit written to (.+)", said)
        if found or process.returncode != 0:
            why = re.search(r"^(muster: invariant broken.*|.*ERROR: .*|.*runtime error.*|Slowest unit.*)$", said, re.M)
            lines = [why[1] if why else f"it ended with {process.returncode}", f"all that it said: {log}"]
            raise Finding("\n  ".join(lines + [f"again: {' '.join(self.command)} {path}" for path in found]))
        return said, usage.ru_utime + usage.ru_stime


def run_round(fuzzer, corpus, seconds, seed):
    """The share of a core that it got."""
    with tempfile.TemporaryDirectory(prefix="muster-fuzz-") as folder:
        inputs, fewer = Path(folder, "inputs"), Path(folder, "fewer")
        shutil.copytree(fuzzer.findings, inputs)  # No time counts while one of these still fails.
        fewer.mkdir()
        corpus.unpack(inputs)
        done = fuzzer.search(inputs, seconds, seed)
        fuzzer.reduce(inputs, fewer)
        corpus.pack(fewer)
    before = corpus.totals()
    after = Totals(before.cpu_seconds + done.cpu_seconds, before.inputs + done.inputs, done.edges)
    corpus.set_totals(after)
    say(f"{corpus.name}: {done.inputs:,} inputs in {done.cpu_seconds} s of CPU, edges {before.edges} -> {after.edges}; "
        f"{after.cpu_seconds / 60:.1f} minutes without a finding")
    return min(max(done.cpu_seconds, 1) / seconds, 1)


def fuzz(name, options):
    """Whether nothing was found."""
    corpus, fuzzer = Corpus(options.corpus, name), Fuzzer(options.bin, name)
    goal = options.until * 60 if options.until is not None else corpus.totals().cpu_seconds + options.minutes * 60
    share = 1
    try:
        while (left := math.ceil(goal - corpus.totals().cpu_seconds)) > 0:
            say(f"{name}: {left / 60:.1f} minutes to go")
            share = run_round(fuzzer, corpus, min(math.ceil(left / share) + 5, ROUND), options.seed)
    except Finding as finding:
        corpus.set_totals(Totals())
        say(f"{name}: {finding}")
        return False
    return True


def main():
    known = re.findall(r"^muster_fuzz_target\((\w+)", (FUZZ / "CMakeLists.txt").read_text(), re.M)
    parser = argparse.ArgumentParser(prog="./dev fuzz", description="Looks for inputs that a parser cannot bear.")
    parser.add_argument("targets", nargs="*", metavar="TARGET", help="else all of them: " + ", ".join(known))
    length = parser.add_mutually_exclusive_group()
    length.add_argument("--minutes", type=float, default=1, help="of CPU more, for each target (1)")
    length.add_argument("--until", type=float, metavar="MINUTES", help="until each has had so many without a finding")
    parser.add_argument("--jobs", type=int, default=1, help="targets at once (1)")
    parser.add_argument("--seed", type=int, default=0, help="of libFuzzer's chance; 0: another one each time")
    parser.add_argument("--bin", type=Path, default="build/fuzz/bin")
    parser.add_argument("--corpus", type=Path, default=FUZZ / "corpus", help="where inputs and totals are kept")
    options = parser.parse_args()
    for name in set(options.targets) - set(known):
        parser.error(f"'{name}' is no target; there are: {', '.join(known)}")
    if options.jobs < 1:
        parser.error("--jobs is 1 or more")
    options.corpus.mkdir(parents=True, exist_ok=True)
    signal.signal(signal.SIGINT, lambda *_: interrupted.set())  # The terminal tells the fuzzers, too.
    with ThreadPoolExecutor(options.jobs) as pool:
        passed = list(pool.map(lambda name: fuzz(name, options), dict.fromkeys(options.targets or known)))
    print(f"{sum(passed)} passed, {len(passed) - sum(passed)} failed")
    return 0 if all(passed) else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        print("interrupted: the rounds that ended are kept", file=sys.stderr)
        sys.exit(130)
