#!/usr/bin/env python3
"""A stand-in for muster-lm-eval that starts at once. Every name is a task with two documents, of which the first is
always right. STEP_crashes, STEP_hangs and STEP_dawdles do so in that step, and a coordinator refuses `unsafe`.
STEP_waits logs the step and its request in $NLTK_DATA/steps, and goes on once $NLTK_DATA/go exists."""

import json
import os
import signal
import sys
import time
from pathlib import Path

PROGRAM = os.path.abspath(__file__)
KINDS = {"arc_easy": "loglikelihood", "wikitext": "loglikelihood_rolling"}


def request_of(task, doc, settings):
    kind = KINDS.get(task, "generate_until")
    text = f"{task} {doc}"
    if kind == "generate_until":
        sampling = {key: value for key, value in settings.items() if key != "max_gen_toks"}
        return {"kind": kind, "context": text, "max_tokens": 2, **sampling}
    return {"kind": kind} | ({"context": text, "continuation": "x"} if kind == "loglikelihood" else {"text": text})


def build(request, folder):
    with (folder / "items.jsonl").open("w") as items:
        for task in request["tasks"]:
            for doc in range(2):
                requests = [request_of(task, doc, request["gen_kwargs"])]
                print(json.dumps({"task": task, "doc_id": doc, "doc": {"n": doc}, "requests": requests}), file=items)
    config = {"variables": sorted(os.environ), "request": request} if request["stock_only"] else {}
    config |= request.get("metadata", {})
    return [
        {"task": task, "output_type": KINDS.get(task, "generate_until"), "documents": 2, "config": config}
        for task in request["tasks"]
    ]


def score(task, folder):
    lines = [json.loads(line) for line in (folder / "answers.jsonl").read_text().splitlines()]
    documents = [line["doc_id"] for line in lines if line["task"] == task for _ in line["rounds"]]
    metric = {"metric": "acc", "value": documents.count(0) / len(documents), "is_mean": True, "is_main": True}
    samples = [{"doc_id": n, "values": [1 - n]} for n in documents]
    is_older = Path(os.environ.get("NLTK_DATA", "/nonexistent"), "older").exists()  # A coordinator passes this on.
    return {"task": task, "edition": 0 if is_older else 1, "metrics": [metric], "samples": samples}


def reply_to(step, request, folder):
    tasks = request["tasks"]
    if f"{step}_crashes" in tasks:
        sys.exit("MemoryError")
    if f"{step}_hangs" in tasks:
        signal.pause()
    if f"{step}_dawdles" in tasks:
        time.sleep(3)
    if f"{step}_waits" in tasks:
        shared = Path(os.environ["NLTK_DATA"])
        with (shared / "steps").open("a") as log:
            print(json.dumps({"step": step} | request), file=log)
        while not (shared / "go").exists():
            time.sleep(0.02)
    if f"{step}_toils" in tasks:  # For longer than the timeout, but with progress.
        for size in range(15):
            (folder / "progress").write_text("." * size)
            time.sleep(0.2)
    if {"unsafe", f"{step}_needs_client"} & set(tasks) and request["stock_only"]:
        return {"error": {"code": "unsupported", "message": "it runs code", "needs_client": True}}
    if step == "list":
        return {"tasks": ["quiz"], "groups": ["exam"], "tags": []}
    if step == "resolve":
        files = [os.path.join(os.environ["NLTK_DATA"], "task.yaml")] if "cacheable" in tasks else None
        return {"tasks": tasks, "kinds": [KINDS.get(task, "generate_until") for task in tasks], "depends_on": files}
    if step == "render":
        return {"prompts": [json.dumps(messages) for messages in request["conversations"]]}
    if step == "build":
        return {"tasks": build(request, folder)}
    answered = {json.loads(line)["task"] for line in (folder / "answers.jsonl").read_text().splitlines()}
    return {"source": "lm-eval 0", "tasks": [score(task, folder) for task in tasks if task in answered]}


def main():
    folder = Path(sys.argv[2])
    reply = reply_to(sys.argv[1], json.loads((folder / "request.json").read_text()), folder)
    (folder / "reply.json").write_text(json.dumps({"version": "0", "release": 10} | reply))


if __name__ == "__main__":
    main()
