"""Gives `muster ask` and `muster report` their input, and interprets their output. See docs/reference/ask.md."""

import json
import os
import re
import signal
import sys
import tempfile
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any

from tqdm import tqdm

from lm_eval_muster.errors import EXIT_DETACHED, EXIT_FAILED, EXIT_UNSUPPORTED, Detached, MusterError
from lm_eval_muster.items import Item
from muster.api.errors import UnsupportedError
from muster.api.program import ONE_MACHINE_NOTE, PREFIX, Event, Listener, Output, find_program, run_program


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
            find_program()
        except UnsupportedError as error:
            raise MusterError(str(error)) from None
        self._flags = flags
        self._environment = dict(environment)
        self._shown_notes: set[str] = set()

    def ask(self, items: list[Item], flags: list[str], title: str) -> Job:
        """Runs one job to its end, with a progress bar. Every item of the result has all its responses."""
        job = Job()
        for item in items:
            job.documents.setdefault(item.task, set()).add(item.doc_id)
        with tqdm(total=len(items), desc=title, unit="item") as bar:
            output = _AskOutput(job, items, bar, self.show_note)
            try:
                code = self._run(["ask", "--json", *flags], (item.line for item in items), output)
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
            raise _failure(code, job, output.messages)
        if any(len(job.responses.get(index, ())) != item.size for index, item in enumerate(items)):
            raise MusterError(f"answers of job {job.id} are missing; repeat the command to read them", EXIT_FAILED)
        return job

    def report(self, job: Job, report: Mapping[str, object], is_local: bool = False) -> None:
        output, text = Output(quiet=True), json.dumps(report, allow_nan=False).encode()
        arguments = ["report", job.id, "--run", str(job.run), *(["--local"] if is_local else [])]
        output.exit_code = self._run(arguments, [text], output)
        output.check()

    def show_note(self, note: str) -> None:
        """Prints a note once, although several jobs may have it."""
        if note not in self._shown_notes:
            self._shown_notes.add(note)
            tqdm.write(PREFIX + note, file=sys.stderr)

    def _run(self, arguments: list[str], lines: Iterable[bytes], listener: Listener) -> int:
        with tempfile.TemporaryFile() as file:
            file.writelines(lines)
            file.seek(0)
            return run_program([*arguments, *self._flags], listener, file, os.environ | self._environment)


@dataclass
class _AskOutput(Listener):
    """Fills in `job`, moves the progress bar, and shows the messages in the plugin's terms."""

    job: Job
    items: list[Item]
    bar: Any
    show_note: Callable[[str], None]
    messages: list[str] = field(default_factory=list)

    def add_event(self, event: Event) -> None:
        job, bar = self.job, self.bar
        match event:
            case {"type": "accepted", "job": str(name), "run": int(run)}:
                job.id, job.run = name, run
            case {"type": "progress", "settled": int(settled)}:
                bar.set_postfix_str(event.get("local_reason", event.get("reason", "")), refresh=False)
                if not bar.update(settled - bar.n):
                    bar.refresh()
            case {"type": "answer", "index": int(index), "responses": list(responses)}:
                job.responses[index] = responses
            case {"type": "done", "state": state}:
                job.summary = event
                if state == "done":
                    bar.set_postfix_str("", refresh=False)
                    bar.update(bar.total - bar.n)

    def add_message(self, line: str) -> None:
        if line.rstrip() == ONE_MACHINE_NOTE:
            return
        message = _name_document(line.rstrip().removeprefix(PREFIX), self.items)
        self.messages.append(message.replace("add --local", "add local=True to --model_args"))
        self.show_note(self.messages[-1].replace("use --force", "add force=True to --model_args"))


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
        # A wrong command line can only come from the model's arguments.
        if code == 2:
            advice = "check --model_args, and that muster is as new as this plugin"
            return MusterError(f"'muster ask' refused its arguments ({messages[-1]}); {advice}", EXIT_UNSUPPORTED)
        return MusterError(messages[-1], code, is_shown=True)
    return MusterError(f"'muster ask' ended early with status {code}; repeat the command to attach", EXIT_FAILED)
