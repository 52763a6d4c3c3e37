"""The engine as a process, over the worker's protocol."""

import itertools
import threading
from pathlib import Path

import pytest
import tiny
from worker import Worker

from muster.engine import progress
from muster.engine.base.requests import Decoding, Generate, Loglikelihood, Rolling

ENDLESS = [{"kind": "rolling", "text": "".join(map(str, range(start, start + 8000)))} for start in range(30)]


@pytest.fixture(scope="module")
def worker():
    with Worker() as one:
        yield one


def test_answers_all_three_kinds(worker, llama):
    ready = worker.load(llama, dtype="auto", max_length=64, add_bos_token=False)
    assert ready["numeric_class"].startswith("approximate-float32-")
    assert (ready["type"], ready["engine"], ready["device"], ready["note"]) == ("ready", "transformers", "cpu", "")
    assert ready["kinds"] == ["loglikelihood", "rolling", "generate"]
    assert ready["memory_bytes"] > 4 * ready["parameters"] > 0
    assert ready["tolerance"] == 1e-4
    assert ready["max_texts"] == 64 and ready["cache_tokens"] > 64 * 64
    generate = {"kind": "generate", "context": "Once", "until": ["\n"], "max_gen_toks": 5}
    worker.score({7: [["One", " two"], {"kind": "rolling", "text": "three " * 20}, generate]})
    answer = worker.answer()
    engine = tiny.load(llama, max_length=64, add_bos_token=False)
    requests = [Loglikelihood("One", " two"), Rolling("three " * 20), Generate("Once", ("\n",), 5, Decoding())]
    *scores, generation = tiny.results(engine, requests)
    assert (answer["type"], answer["id"], answer["model_digest"]) == ("scores", 7, engine.digest())
    for got, score in zip(answer["results"], scores, strict=False):
        assert got == pytest.approx([score.loglikelihood, score.is_greedy, score.tokens, score.margin], abs=1e-3)
    expected = {"text": generation.text, "tokens": generation.tokens, "token_ids": list(generation.token_ids)}
    expected["loglikelihood"] = pytest.approx(generation.loglikelihood, abs=1e-3)
    expected["logprobs"] = pytest.approx(list(generation.logprobs), abs=1e-3)
    expected |= {"ending": generation.ending, "text_offset": 0, "repairable": []}
    expected["is_greedy"] = True
    assert answer["results"][2] == expected | {"draft": -1}
    worker.score({8: [generate | {"drafts": [[2**32 - 1], expected["token_ids"]]}]})
    checked = worker.answer()
    assert checked["results"] == [expected | {"draft": 1}]
    assert (checked["running_texts"], checked["generated_tokens"]) == (0, generation.tokens)


def test_prefix_token_id_may_be_0(worker, llama):
    worker.load(llama, prefix_token_id=0)
    worker.score({1: [["", "a"], ["<pad>", "a"], ["<s>", "a"]]})
    empty, explicit, begin = (result[0] for result in worker.answer()["results"])
    assert empty == pytest.approx(explicit, abs=1e-4) != begin
    assert worker.load(llama, prefix_token_id=260)["code"] == "unsupported"


def test_tolerance_follows_the_dtype(worker, llama):
    tolerances = [worker.load(llama, dtype=dtype)["tolerance"] for dtype in ("float32", "float16", "bfloat16")]
    assert tolerances[2] > 3 * tolerances[1] > 9 * tolerances[0]


def test_bad_items_fail_alone(worker, llama):
    worker.load(llama)
    worker.score({1: [["a", "b"], ["a", ""]], 2: [["a", "b"]], 3: [["a"]], 4: []})
    answers = {answer["id"]: answer for answer in (worker.answer() for _ in range(4))}
    assert (answers[1]["code"], answers[1]["message"]) == ("unsupported", "request 1: the continuation is empty")
    assert len(answers[2]["results"]) == 1
    assert answers[3]["code"] == "data loss"
    assert answers[4]["results"] == []


def test_survives_failed_loads(worker, llama):
    assert worker.load(llama / "absent")["code"] == "not found"
    assert worker.load(llama, dtype="int8")["code"] == "invalid argument"
    worker.score({1: [["a", "b"]]})
    assert worker.answer()["code"] == "failed"
    assert worker.load(llama)["type"] == "ready"


def test_reports_progress_answers_early_and_obeys_withdrawal(worker, llama):
    worker.load(llama)
    worker.score({1: ENDLESS, 2: [["!", "!"]]})
    worker.score({3: [["a", "b"]], 4: [["c", "d"]]})
    assert worker.answer()["id"] == 2
    assert worker.receive() == {"type": "progress", "id": 1, "running_texts": 0, "generated_tokens": 0}
    assert Path(f"/proc/{worker.process.pid}/comm").read_text() == "muster-scoring\n"
    worker.send(type="withdraw", ids=[1, 3, 99])
    worker.score({5: [["e", "f"]]})
    assert [worker.answer()["id"], worker.answer()["id"]] == [4, 5]


def test_exits_when_the_socket_closes_during_work(worker, llama):
    worker.load(llama)
    worker.score({1: ENDLESS})
    assert worker.receive()["type"] == "progress"
    worker.close()
    assert worker.process.wait(60) == 0


def test_progress_stops_when_the_model_hangs(monkeypatch):
    now, reports, done = itertools.count(0, 25), [], threading.Event()
    sleeps = iter(range(10))
    started = threading.Event()

    class Clock:
        monotonic = staticmethod(lambda: next(now))

        @staticmethod
        def sleep(_):
            started.wait()
            if next(sleeps, None) is None:
                done.set()
                threading.Event().wait()

    monkeypatch.setattr(progress, "time", Clock)
    progress.Progress(reports.append).set_item(5)
    started.set()
    assert done.wait(60)
    assert reports == [5, 5]  # After 25 s and 50 s, but not after 75 s.
