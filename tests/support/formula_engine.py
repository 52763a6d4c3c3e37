#!/usr/bin/env python3
"""A stand-in for the transformers engine that serves every kind of request. Each answer is a function of its request,
so a test can give the same answers to lm-eval. A worker finds it through MUSTER_TRANSFORMERS_ENGINE."""

import itertools
import json
import os
import zlib

if __package__:
    from .engine_loop import EngineLoop
else:  # A worker starts this file as a script, which can import only from its own folder.
    from engine_loop import EngineLoop

PROGRAM = os.path.abspath(__file__)


def checksum(*texts):
    return zlib.crc32(json.dumps(texts).encode())


def loglikelihood(context, continuation):
    """The score, and whether the continuation is greedy."""
    number = checksum(context, continuation)
    return -1 - number % 9973 / 1000, number % 2 == 0


def generated(context):
    """Text that is not yet cut at a stop string. It is sometimes right for GSM8K's first problems."""
    number = checksum(context)
    answer = (18, 3)[number % 2]
    return (f"It is ${answer}.", f"Not 5.\n#### {answer}", "Unknown")[number % 3] + "\n\nQuestion: 7"


def result_of(request):
    if isinstance(request, list):
        return [*loglikelihood(*request), 1, 1.0]
    if request["kind"] == "rolling":
        return [*loglikelihood("", request["text"]), 1, 1.0]
    tokens = {"tokens": 1, "token_ids": [1], "logprobs": [-1.0], "loglikelihood": -1.0}
    return {"text": generated(request["context"]), "ending": "stop_string", **tokens}


class FormulaEngine(EngineLoop):
    def __init__(self, answer):
        super().__init__()
        self.answer = answer

    def load(self, message):
        self.send_ready(message, "formula")

    def add(self, item):
        for previous, request in itertools.pairwise(item["requests"]):
            if isinstance(request, list) and request[0] is None:
                request[0] = previous[0]
        self.send_scores(item, [self.answer(request) for request in item["requests"]])


def serve(answer):
    FormulaEngine(answer).serve()


if __name__ == "__main__":
    serve(result_of)
