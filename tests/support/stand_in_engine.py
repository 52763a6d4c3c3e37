#!/usr/bin/env python3
"""Stands in for muster-engine and does what a test says, at the moment it says so:

    stand_in_engine.py serve --fd N

The folder MUSTER_STAND_IN says what; each where it is there, looked for anew at each message:

    engine    the real muster-engine, which is asked; without it every request scores -1
    info      a real muster-engine that answers only the command `info`
    load      a FIFO: a load goes on when whoever opened it for writing has closed it; with "refuse" written into it, it fails
    score     a FIFO: each item likewise; with "crash" written into it, the child ends instead, and with "nan" it scores NaN
    fail      a text: each item that contains it fails
    sleep     the seconds that each item takes; read once
    progress  while a score is held back, the item moves on all the same
    model     names the folder that is loaded instead of the one asked for
    note      what is odd about a model that is loaded
    allocate  the number of bytes that the child fills when it gets an item
    starts    gets a line when a child starts
    scored    if it is there, it gets a line for each item that is answered
    swap      if it is there, the real engine's two most likely choices are exchanged in every answer
    wrong     if it is there, the last request of each item scores 0 instead of -1
    lists     "cut": the real engine's token lists lose a byte; "top": their last position gets another top token
    engines   gets a line with the engine that a child is started as
    native    if it is there, the native engine refuses every model
    kinds     the kinds of request that the native engine reports, separated by spaces
    caches    gets a line with the kv_cache_bytes of each load that has them
    devices   gets a line with the device that a load asks for; it is the CPU that computes

StandInEngine writes such a folder for a pool in Python; src/io/engine/engine_process_test.cc does so by itself. The frames are
those of docs/internals/engine-protocol.md."""
import contextlib
import ctypes
import functools
import itertools
import os
import signal
import socket
import subprocess
import sys
import threading
import time

if __package__:
    from .engine_loop import EngineLoop, receive, send
else:  # A worker starts this file as a script, which can import only from its own folder.
    from engine_loop import EngineLoop, receive, send

PROGRESS_EVERY_S = 0.5
PR_SET_PDEATHSIG = 1
COMPUTED_TOKENS = itertools.count(10, 10)  # Each item computes ten.
PROGRAM = os.path.abspath(__file__)


class Gate:
    """A FIFO at `path` while it is closed: engines that come to it wait until it is opened."""

    def __init__(self, path):
        self.path = path

    def close(self):
        with contextlib.suppress(FileExistsError):
            os.mkfifo(self.path)

    def open(self):
        """Those that wait go on, and whoever comes later is not held."""
        with contextlib.suppress(FileNotFoundError):
            # For both ways, since to open it for writing alone would wait for an engine.
            self._let_through(os.open(self.path, os.O_RDWR))

    def pass_one(self):
        """The engines that wait at it now go on, and it stays closed. Returns whether there were any."""
        with contextlib.suppress(OSError):
            os.close(os.open(self.path, os.O_WRONLY | os.O_NONBLOCK))
            return True
        return False

    def crash_one(self):
        """Waits until an engine is at it, which then ends. Nobody is held any more."""
        self._let_through(os.open(self.path, os.O_WRONLY), b"crash")

    def _let_through(self, held, words=b""):
        os.remove(self.path)
        os.write(held, words)
        os.close(held)


class StandInEngine:
    """What the engines do of those workers that are started with `env`, from a folder with `install`ed stand-ins.

      folder    is made for it
      real      a muster-engine that gives the answers; None: each is -1"""

    def __init__(self, folder, real=None):
        os.mkdir(folder)
        self.folder, self.env = folder, {"MUSTER_STAND_IN": folder}
        self.loads, self.scores = Gate(os.path.join(folder, "load")), Gate(os.path.join(folder, "score"))
        if real:
            os.symlink(real, os.path.join(folder, "engine"))

    @staticmethod
    def install(folder):
        """Where muster looks for its engine: beside itself."""
        os.symlink(PROGRAM, os.path.join(folder, "muster-engine"))

    def say_progress(self):
        with open(os.path.join(self.folder, "progress"), "w"):
            pass

    def say_no_progress(self):
        os.remove(os.path.join(self.folder, "progress"))

    def load_instead(self, model):
        with open(os.path.join(self.folder, "model"), "w") as file:
            file.write(model)

    def sleep_per_item(self, seconds):
        with open(os.path.join(self.folder, "sleep"), "w") as file:
            file.write(str(seconds))

    def crash_on_every_item(self):
        with open(os.path.join(self.folder, "score"), "w") as file:
            file.write("crash")

    def fail_items(self, text: str) -> None:
        with open(os.path.join(self.folder, "fail"), "w") as file:
            file.write(text)

    def answer_wrongly(self) -> None:
        with open(os.path.join(self.folder, "wrong"), "w"):
            pass

    def swap_best_choices(self):
        with open(os.path.join(self.folder, "swap"), "w"):
            pass

    def starts(self):
        with open(os.path.join(self.folder, "starts")) as lines:
            return len(lines.readlines())


# What follows is the program.

def told(name):
    """What a test has written into a file, or writes into a FIFO until it closes it; nothing where there is none."""
    try:
        with open(os.path.join(os.environ["MUSTER_STAND_IN"], name)) as file:
            return file.read()
    except FileNotFoundError:
        return ""


def is_there(name):
    return os.path.exists(os.path.join(os.environ["MUSTER_STAND_IN"], name))


@functools.cache
def seconds_per_item():
    return float(told("sleep") or 0)


@contextlib.contextmanager
def progress_said(worker, item):
    over = threading.Event()

    def say():
        while not over.wait(PROGRESS_EVERY_S):
            send(worker, {"type": "progress", "id": item})

    thread = threading.Thread(target=say)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()


def hold_back(message, worker):
    """Returns when the test lets the message through, with what it has written."""
    kind = message["type"]
    _allocated = b"x" * int(kind == "score" and told("allocate") or 0)
    with progress_said(worker, message["id"]) if kind == "score" and is_there("progress") else contextlib.nullcontext():
        words = told(kind)
        if kind == "score" and seconds_per_item():
            time.sleep(seconds_per_item())
    if words == "crash":
        os._exit(1)
    return words


def result_of(request, score):
    """A generated text is "a" repeated to the token limit, one segment at a time."""
    if isinstance(request, list) or request["kind"] != "generate":
        return [score, False, 1, 1.0]
    done = len(request.get("prefix", []))
    rest = request["max_gen_toks"] - done
    count = min(rest, request.get("segment_tokens", rest))
    ids, drafts = [1] * count, request.get("drafts", [])
    return {"text": "a" * count, "text_offset": done, "tokens": count, "token_ids": ids, "logprobs": [score] * count,
            "loglikelihood": score * count, "ending": "limit" if count == rest else "segment", "is_greedy": True,
            "draft": drafts.index(ids) if ids in drafts else -1, "repairable": []}


def answer(message, words):
    if (text := told("fail")) and text in str(message.get("requests", "")):
        return {"type": "failed", "id": message["id"], "code": "failed", "message": "out of memory"}
    if words == "refuse" or (is_there("native") and "--engine" not in sys.argv):
        return {"type": "failed", "id": message["id"], "code": "unsupported", "message": message["model"] + "/config.json: odd"}
    if message["type"] == "load":
        with open(os.path.join(os.environ["MUSTER_STAND_IN"], "devices"), "a") as devices:
            devices.write(message["device"] + "\n")
        if "kv_cache_bytes" in message:
            with open(os.path.join(os.environ["MUSTER_STAND_IN"], "caches"), "a") as caches:
                caches.write(f"{message['kv_cache_bytes']}\n")
        kinds = ("--engine" not in sys.argv and told("kinds").split()) or ["loglikelihood", "rolling", "generate"]
        return {"type": "ready", "id": message["id"], "device": "cpu", "numeric_class": "stand-in", "parameters": 1, "note": told("note"),
                "tolerance": 0.25, "kinds": kinds}
    if is_there("scored"):
        with open(os.path.join(os.environ["MUSTER_STAND_IN"], "scored"), "a") as scored:
            scored.write("item\n")
    results = [result_of(request, float("nan") if words == "nan" else -1.0) for request in message["requests"]]
    if is_there("wrong"):
        results[-1] = result_of(message["requests"][-1], 0.0)
    return {"type": "scores", "id": message["id"], "model_digest": "0" * 64, "computed_tokens": next(COMPUTED_TOKENS),
            "results": results}


def pass_answers(engine, worker):
    with contextlib.suppress(OSError, SystemExit):
        while is_there("swap") or is_there("lists"):
            message = receive(engine)
            if message["type"] == "scores" and is_there("lists"):
                lists = bytearray(message["results"][0][4])
                lists[-236] ^= 1
                message["results"][0][4] = bytes(lists[:-1] if told("lists") == "cut" else lists)
            elif message["type"] == "scores":
                first, second = sorted(message["results"], reverse=True)[:2]
                first[0], second[0] = second[0], first[0]
            send(worker, message)
        while piece := engine.recv(1 << 16):
            worker.sendall(piece)
    os._exit(1)


def start_engine(worker):
    """The line to a real engine, whose answers go straight to the worker."""
    ours, theirs = socket.socketpair()
    program = os.path.realpath(os.path.join(os.environ["MUSTER_STAND_IN"], "engine"))
    subprocess.Popen([program, "serve", "--fd", str(theirs.fileno()), *sys.argv[4:]], pass_fds=[theirs.fileno()])
    theirs.close()
    threading.Thread(target=pass_answers, args=(ours, worker), daemon=True).start()
    return ours


class ToldEngine(EngineLoop):
    """Its queue holds a load, or items as messages of their own."""

    def __init__(self):
        super().__init__()
        self.engine = start_engine(self.worker) if is_there("engine") else None

    def load(self, message):
        self.queue["load"] = message

    def step(self):
        message = {"type": "score", **self.queue.pop(next(iter(self.queue)))}
        words = hold_back(message, self.worker)
        if message["type"] == "load" and (model := told("model")):
            message["model"] = model
        if self.engine:
            send(self.engine, message if message["type"] == "load" else {"type": "score", "items": [message]})
        else:
            self.send(answer(message, words))


def main():
    if sys.argv[1] == "installed":
        return print("{}")
    for real in ("engine", "info"):
        if sys.argv[1] == "info" and is_there(real):
            os.execv(os.path.join(os.environ["MUSTER_STAND_IN"], real), sys.argv)
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)  # As muster-engine: killed with its worker.
    with open(os.path.join(os.environ["MUSTER_STAND_IN"], "starts"), "a") as starts:
        starts.write("start\n")
    with open(os.path.join(os.environ["MUSTER_STAND_IN"], "engines"), "a") as engines:
        engines.write((sys.argv[-1] if "--engine" in sys.argv else "native") + "\n")
    ToldEngine().serve()


if __name__ == "__main__":
    main()
