"""Runs `muster ask` and `muster report`. Their contract is docs/ask.md."""

import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import IO, Any

from tqdm import tqdm

from lm_eval_muster.errors import EXIT_DETACHED, EXIT_FAILED, EXIT_UNSUPPORTED, Detached, MusterError
from lm_eval_muster.items import Item
from muster.api.errors import UnsupportedError
from muster.api.program import find_program

_PREFIX = "muster: "
_DETACH_SECONDS = 5


@dataclass
class Job:
    """`responses` has one list per item, `summary` is the `done` event, and `documents` has doc_ids by task."""

    id: str = ""
    run: int = 0
    responses: dict[int, list[dict[str, Any]]] = field(default_factory=dict)
    documents: dict[str, set[int]] = field(default_factory=dict)
    summary: dict[str, Any] = field(default_factory=dict)


class Client:
    """`flags` and `environment` select the server, and apply to every command."""

    def __init__(self, flags: list[str], environment: Mapping[str, str]) -> None:
        try:
            self._program = find_program()
        except UnsupportedError as error:
            raise MusterError(str(error)) from None
        self._flags = flags
        self._environment = dict(environment)
        self._shown_notes: set[str] = set()

    def ask(self, items: list[Item], flags: list[str], title: str) -> Job:
        """Runs one job to its end, with a progress bar. Every item of the result has all its responses."""
        job, messages = Job(), list[str]()
        for item in items:
            job.documents.setdefault(item.task, set()).add(item.doc_id)
        with tempfile.TemporaryFile() as lines, tqdm(total=len(items), desc=title, unit="item") as bar:
            lines.writelines(item.line for item in items)
            lines.seek(0)
            try:
                code = self._run_ask(flags, lines, items, job, messages, bar)
            except KeyboardInterrupt:
                code = EXIT_DETACHED
        if code in (EXIT_DETACHED, -signal.SIGINT):
            if "--local" in flags:
                raise Detached("interrupted; repeat the command to resume")
            if not job.id:
                raise Detached("interrupted; if the pool has accepted the job, it keeps running; see 'muster jobs'")
            raise Detached(
                f"job {job.id} keeps running; repeat the command to attach, or stop it with 'muster cancel {job.id}'"
            )
        if code != 0 or job.summary.get("state") != "done":
            raise _failure(code, job, messages)
        if any(len(job.responses.get(index, ())) != item.size for index, item in enumerate(items)):
            raise MusterError(f"answers of job {job.id} are missing; repeat the command to read them", EXIT_FAILED)
        return job

    def report(self, job: Job, report: Mapping[str, object]) -> None:
        done = subprocess.run(
            [self._program, "report", job.id, "--run", str(job.run), *self._flags],
            input=json.dumps(report, allow_nan=False).encode(),
            capture_output=True,
            env=os.environ | self._environment,
        )
        if done.returncode != 0:
            lines = done.stderr.decode(errors="replace").splitlines() or [f"exit code {done.returncode}"]
            raise MusterError(lines[-1].removeprefix(_PREFIX), done.returncode)

    def show_note(self, note: str) -> None:
        """Prints a note once, although several jobs may have it."""
        if note not in self._shown_notes:
            self._shown_notes.add(note)
            tqdm.write(_PREFIX + note, file=sys.stderr)

    def _run_ask(
        self, flags: list[str], lines: IO[bytes], items: list[Item], job: Job, messages: list[str], bar: Any
    ) -> int:
        command = [self._program, "ask", "--json", *flags, *self._flags]
        environment = os.environ | self._environment
        with subprocess.Popen(
            command, stdin=lines, stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=environment
        ) as process:
            reader = threading.Thread(target=self._relay, args=(process.stderr, items, messages), daemon=True)
            reader.start()
            try:
                for line in process.stdout or ():
                    _apply_event(line, job, bar)
                return process.wait()
            finally:
                _detach(process)
                reader.join(_DETACH_SECONDS)

    def _relay(self, stream: Iterable[bytes], items: list[Item], messages: list[str]) -> None:
        for line in stream:
            messages.append(_name_document(line.decode(errors="replace").rstrip().removeprefix(_PREFIX), items))
            messages[-1] = messages[-1].replace("add --local", "add local=True to --model_args")
            self.show_note(messages[-1].replace("use --force", "add force=True to --model_args"))


def _apply_event(line: bytes, job: Job, bar: Any) -> None:
    try:
        event = json.loads(line)
    except ValueError:
        return  # A killed process can leave half a line. The exit code and the count of answers reveal the loss.
    match event:
        case {"type": "accepted", "job": str(name), "run": int(run)}:
            job.id, job.run = name, run
        case {"type": "progress", "settled": int(settled)}:
            bar.set_postfix_str(event.get("reason", ""), refresh=False)
            if not bar.update(settled - bar.n):
                bar.refresh()
        case {"type": "answer", "index": int(index), "responses": list(responses)}:
            job.responses[index] = responses
        case {"type": "done", "state": state}:
            job.summary = event
            if state == "done":
                bar.set_postfix_str("", refresh=False)
                bar.update(bar.total - bar.n)


def _detach(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    try:
        process.wait(_DETACH_SECONDS)
    except subprocess.TimeoutExpired:
        process.kill()


def _name_document(message: str, items: list[Item]) -> str:
    """The user never sees the input, so its line numbers mean nothing to them."""

    def place(found: re.Match[str]) -> str:
        index = int(found[1]) - 1
        return items[index].place if 0 <= index < len(items) else found[0]

    return re.sub(r"^(?:standard input[:,] )?line (\d+)", place, message)


def _failure(code: int, job: Job, messages: list[str]) -> MusterError:
    if reason := job.summary.get("reason"):
        is_shown = bool(messages) and reason in messages[-1]
        return MusterError(f"job {job.id} {job.summary['state']}: {reason}", EXIT_FAILED, is_shown)
    if code > 0 and messages:
        # A wrong command line can only come from the model's arguments, or from a muster without `ask`.
        if code == 2:
            advice = "check --model_args, and that 'muster ask --help' works"
            return MusterError(f"'muster ask' refused its arguments ({messages[-1]}); {advice}", EXIT_UNSUPPORTED)
        return MusterError(messages[-1], code, is_shown=True)
    return MusterError(f"'muster ask' ended early with status {code}; repeat the command to attach", EXIT_FAILED)
