"""Runs a real job on a temporary pool on this machine: a server, a coordinator and workers, two of which
become storage nodes. It prints the pool's events and the scores, and then removes the pool.
With --faults, it repeats the job while it kills a worker, the coordinator and a storage node, and
checks that the table is the same."""
import argparse
import math
import os
import re
import signal
import subprocess
import sys
import threading
import time

from tests.support.processes import NotSaid, Pool, free_port, from_the_bundle
from tests.support.programs import NO_DATA_DOWNLOADS
from tests.support.waiting import until

NEXT_STEP = "To evaluate your own models: ./dev install"


class DemoPool(Pool):
    """A pool whose processes have names, and tell what they do with these instead of ids."""

    def __init__(self, bin_dir, threads, insecure):
        super().__init__(bin_dir, "demo", insecure)
        for name in NO_DATA_DOWNLOADS:  # --tasks may name tasks whose data is on the Hub.
            del self.environment[name]
        self.threads, self.started = threads, time.monotonic()
        self.named, self.names = {}, {}  # Processes by name; names by the first half of a machine's id.
        self.printing, self.quiet = threading.Lock(), False
        self.killed = set()  # Processes that this program killed itself.

    def begin(self, name, role, *arguments):
        state = self.path(name.replace(" ", "-"))
        # A log, since a pool that is kept outlives this program.
        daemon = self.start(role, *arguments, state=state, log=state + ".log", heed=lambda line: self.hear(name, line))
        self.named[name], daemon.name = daemon, name

    def hear(self, name, line):
        # "12:00:00.000 worker: machine 0123456789abcdef (auto)"
        text = line.split(": ", 1)[-1]
        if match := re.match(r"machine ([0-9a-f]{16}) \(", text):
            self.names[match[1][:8]] = name
        self.tell(name, text)

    def tell(self, name, text):
        # The server logs every event of the pool, and the researcher's command those of the job.
        is_event = name == "server" and not re.search(r"^job |is lent to|becomes a storage node|state is in|is token", text)
        if self.quiet or not is_event:
            return
        # A machine gets its name; a job keeps the id that the researcher sees.
        story = re.sub(r"(?:machine|worker|coordinator) ([0-9a-f]{8})\b|\b([0-9a-f]{8})\b",
                       lambda m: self.names.get(m[1] or m[2], m[0]), text)
        self.say(name, re.sub(r" joined from \S+$", " joined", story))

    def say(self, who, text):
        with self.printing:
            print(f"{time.monotonic() - self.started:5.1f} s {who:11} {text}", flush=True)

    def stored_answers(self):
        return sum(int(found[1]) for daemon in self.daemons for line in list(daemon.lines)
                   if (found := re.search(r": storage: (\d+) records? of [0-9a-f]+ stored", line)))

    def wait_for(self, name, pattern, count=1, seconds=30):
        """Waits until `count` lines of the process called `name` match."""
        try:
            self.named[name].wait_for(pattern, count, seconds=seconds, check=self.check_alive)
        except NotSaid:
            self.check_alive()
            sys.exit(f"demo: {name} did not log '{pattern}' within {seconds} s")

    def pull_the_plug(self, name):
        """Of a process: SIGKILL."""
        self.killed.add(self.named[name])
        self.say(name, "\033[1;31mKILLED\033[0m" if sys.stdout.isatty() else "KILLED")
        self.named[name].kill()

    def check_alive(self):
        for daemon in self.daemons:
            if daemon not in self.killed and daemon.process.poll() not in (None, 0):
                sys.exit(f"demo: the {daemon.name} ended with exit code {daemon.process.returncode}:\n" + "\n".join(daemon.lines[-5:]))

    def close(self):
        self.quiet = True
        self.stop()
        super().close()


def flags():
    parser = argparse.ArgumentParser(prog="./dev demo", description=__doc__)
    parser.add_argument("--bin", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--model", required=True, help="a model directory or ORG/NAME")
    parser.add_argument("--limit", help="the number of items per task; default: all")
    parser.add_argument("--tasks", default="tinyMMLU,tinyHellaswag")
    parser.add_argument("--workers", type=int, default=6)
    parser.add_argument("--faults", action="store_true", help="repeat the job with three failures")
    either = parser.add_mutually_exclusive_group()
    either.add_argument("--keep", action="store_true", help="keep the pool and its website running")
    either.add_argument("--insecure", action="store_true", help="run without TLS and tokens, to measure their cost")
    return parser.parse_args()


def gather(pool, workers):
    """The manual's steps 1 to 4: workers join one after the other, then the coordinator."""
    pool.begin("server", "server")
    pool.wait_for("server", "serving on")
    for number in range(1, workers + 1):
        name = f"worker {number}"
        pool.begin(name, "worker", "--threads", str(pool.threads), "--owner", f"owner-{number}")
        pool.wait_for(name, "connected")
        if number <= 2:
            pool.wait_for("server", "holds a copy", count=number)
    pool.begin("coordinator", "coordinator")
    pool.wait_for("coordinator", "connected")
    pool.wait_for("server", "coordinator .* joined")


def ask(pool, args):
    """The words of a `muster run`, which are told."""
    job = from_the_bundle(["--tasks", args.tasks, *(["--limit", args.limit] if args.limit else [])])
    pool.say("researcher", f"muster run {args.model} {' '.join(job)}")
    return ["--llm_name", args.model, *job]


def begin_asking(pool, args, shown):
    """Starts a pool and a `muster run`. Of that command's lines, it prints those that match `shown`."""
    pool.quiet = True
    gather(pool, args.workers)
    pool.quiet = False
    run = pool.begin_run(*ask(pool, args), heed=lambda line: re.match(shown, line) and pool.say("researcher", line.strip()))
    pool.named["researcher"] = run
    return run


def undisturbed(pool, args):
    """The run, once it has ended, and its exit code."""
    run = begin_asking(pool, args, "finished|muster: ")
    return run, run.end(seconds=None)[0]


def three_failures(pool, args):
    """The manual's scenario 2: the run, its exit code, and the seconds without a coordinator."""
    run = begin_asking(pool, args, "finished|muster: |coordinator lost")
    victim = f"worker {args.workers}"
    pool.wait_for(victim, r": lease \d+: ", seconds=120)
    until(lambda: pool.stored_answers() > 0 or not run.alive(), seconds=math.inf)
    pool.pull_the_plug(victim)
    pool.wait_for("server", "is gone: its connection closed")

    began = time.monotonic()
    pool.pull_the_plug("coordinator")
    pool.wait_for("researcher", "coordinator lost, waiting")
    pool.begin("coordinator", "coordinator")
    pool.wait_for("coordinator", "taking over")
    away = time.monotonic() - began
    pool.say("coordinator", "resumes the job from the stored answers")

    stored = pool.stored_answers()
    until(lambda: pool.stored_answers() > stored or not run.alive(), seconds=math.inf)
    patterns = "storage node .* is down and no longer stores answers", "becomes a storage node"
    before = [pool.named["server"].count(pattern) for pattern in patterns]
    pool.pull_the_plug("worker 2")
    for pattern, count in zip(patterns, before):
        pool.wait_for("server", pattern, count + 1, seconds=60)
    return run, run.end(seconds=None)[0], away


def compare(args, calm, hurt, away):
    """The same table, and no more time lost than the failures account for."""
    same = calm.printed == hurt.printed
    print("\nThe table is " + ("the same as without failures." if same else "DIFFERENT from the one without failures:"))
    if not same:
        print("\n".join([*hurt.printed, *calm.printed]))
    computing = max(1, args.workers - 2)
    detection, lease = 1 + 1 + 10, 10  # Two closed lines, one silence; the longest time to a lease's end.
    limit = calm.seconds * computing / max(1, computing - 1) + away + detection + lease
    if hurt.seconds > limit:
        print(f"The job took {hurt.seconds:.0f} s, but the failures explain at most {limit:.0f} s "
              f"({computing} workers, then {computing - 1}; {away:.1f} s without a coordinator).")
    return same and hurt.seconds <= limit


def faults(args, threads):
    pools = []

    def fresh_pool(title):
        print(f"---- {title}")
        pools.append(DemoPool(args.bin, threads, args.insecure))
        return pools[-1]

    try:
        calm, code = undisturbed(fresh_pool("without failures"), args)
        pools[-1].close()
        if code != 0:
            return code
        hurt, code, away = three_failures(fresh_pool("with three failures"), args)
        if code != 0:
            return code
        pools[-1].quiet = True
        print(flush=True)
        subprocess.run([pools[-1].program, "results", *pools[-1].insecure], env={**os.environ, **pools[-1].address()}, check=True)
        if not compare(args, calm, hurt, away):
            return 1
        if args.keep:
            show_kept_pool(pools[-1], open_website(pools[-1]))
            pools.pop()
        else:
            print("\n" + NEXT_STEP)
        return 0
    except KeyboardInterrupt:
        print("\ndemo: stopping", file=sys.stderr)
        return 130
    finally:
        for pool in pools:
            pool.close()


def main():
    args = flags()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    threads = max(1, (os.cpu_count() or 1) // max(1, args.workers - 2))
    if args.faults:
        if args.workers < 5:
            sys.exit("demo: --faults requires at least 5 workers: two store answers, one is killed and two continue")
        return faults(args, threads)
    return flawless(args, threads)


def open_website(pool):
    """Its pages' address, once they are there."""
    address, downloads = f"127.0.0.1:{free_port()}", os.path.abspath("downloads")  # Those of ./dev package.
    pool.begin("website", "website", "--listen", address, "--database", pool.path("server", "server.db"), "--downloads", downloads)
    pool.wait_for("website", "the website is at")
    return f"http://{address}"


def show_kept_pool(pool, pages):
    pids = " ".join(str(daemon.process.pid) for daemon in pool.daemons if daemon.alive())
    print(f"\nThe pool is up.\nShow its status:   {pool.program} status --port {pool.port} "
          f"--token_file {pool.path('server', 'operator.token')}\n"
          f"Website:           {pages}\n"
          f"Create an account: {pool.program} user create NAME --email NAME@example.org --role operator "
          f"--state_dir {pool.path('server')}\n"
          f"Stop it:           kill {pids} && sleep 3 && rm -rf {pool.folder}")


def flawless(args, threads):
    pool, keep = DemoPool(args.bin, threads, args.insecure), False
    try:
        gather(pool, args.workers)
        pages = open_website(pool) if args.keep else ""
        words = ask(pool, args)
        pool.quiet = True
        print(flush=True)
        # At this terminal, and in its session: an interrupt reaches it, too.
        code = subprocess.call([pool.program, "run", *pool.insecure, *words], env={**os.environ, **pool.address()})
        keep = args.keep and code == 0
        if keep:
            show_kept_pool(pool, pages)
        elif code == 0:
            print("\nTo see the job survive three failures: ./dev demo --faults\n" + NEXT_STEP)
        return code
    except KeyboardInterrupt:
        print("\ndemo: stopping", file=sys.stderr)
        return 130
    finally:
        if not keep:
            pool.close()


if __name__ == "__main__":
    sys.exit(main())
