"""Plays `muster ask` and `muster report` for the plugin's unit tests.

It appends each call to calls.jsonl in MUSTER_BIN, and takes its behaviour from plan.json there. A log-likelihood is
minus the length of the continuation, and a generation is the plan's `text`, up to the first stop string.
"""

import json
import os
import signal
import sys
from pathlib import Path


def respond(request, plan):
    if request["kind"] == "generate_until":
        text = answer = plan.get("text", "one two") + str(request.get("repeat", ""))
        for stop in request["until"]:
            answer = answer.partition(stop)[0]
        return plan.get("response", {"text": text, "answer": answer})
    text = request.get("continuation", request.get("text"))
    return {"loglikelihood": -len(text), "is_greedy": len(text) == 1}


def emit(**event):
    print(json.dumps(event), flush=True)


def ask(items, plan):
    emit(type="accepted", job="0123abcd", run=1, attached=False)
    emit(type="progress", settled=0, total=len(items), reason="no machine yet")
    emit(type="unknown")
    if plan.get("interrupts"):
        os.kill(os.getppid(), signal.SIGINT)
        signal.pause()
    if "reason" in plan:
        emit(type="done", state="failed", reason=plan["reason"])
        sys.exit(1)
    for index, item in reversed(list(enumerate(items))[plan.get("omits", 0) :]):
        emit(type="answer", index=index, responses=[respond(request, plan) for request in item["requests"]])
    tasks = [{"task": task, "votes": 2, "note": ""} for task in dict.fromkeys(item["task"] for item in items)]
    model = {"commit": plan.get("commit", "c" * 40), "dtype": "float32"}
    remarks = {"note": plan.get("note", ""), "has_chat_template": plan.get("has_chat_template", False)}
    emit(type="done", state="done", model=model, tasks=tasks, **remarks)


def main():
    folder, command = Path(os.environ["MUSTER_BIN"]), sys.argv[1]
    plan = json.loads((folder / "plan.json").read_text())
    lines = [json.loads(line) for line in sys.stdin.buffer]
    call = {"arguments": sys.argv[1:], "lines": lines, "pid": os.getpid(), "server": os.environ.get("MUSTER_SERVER")}
    with (folder / "calls.jsonl").open("a") as calls:
        print(json.dumps(call), file=calls)
    if error := plan.get(f"{command}_error"):
        print(f"muster: {error}", file=sys.stderr)
        sys.exit(78)
    if command == "ask":
        ask(lines, plan)


if __name__ == "__main__":
    main()
