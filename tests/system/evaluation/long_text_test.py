"""Texts of many segments go through a pool with two votes."""
# ctest: LABELS long

import json
import re
import unittest
from pathlib import Path
from typing import Any

from tests.support.byte_model import END_TOKEN, write_byte_model
from tests.support.processes import Process, Run
from tests.support.test_cases import PoolTest

SETTINGS = {"do_sample": True, "temperature": 1, "min_p": 0.02, "frequency_penalty": 0.01}


def peak_kib(daemon: Process) -> int:
    status = Path(f"/proc/{daemon.process.pid}/status").read_text()
    return int(re.findall(r"VmHWM:\s*(\d+)", status)[0])


class LongTextTest(PoolTest):
    def serve(self, context: int) -> None:
        self.reuse = True
        self.model = write_byte_model(Path(self.path("model")), context)
        self.start_pool([["--role", "storage"]] * 2)
        self.received: list[int] = []
        self.counted = self.relay(lambda _, upwards, piece: self.received.append(0 if upwards else len(piece)))
        self.computers = [self.add_computer() for _ in range(2)]

    def add_computer(self) -> Process:
        flags = ("--role", "compute", "--engine", "native", "--threads", "1", "--priority", "normal")
        worker: Process = self.start("worker", *flags, port=self.counted.port)
        worker.wait_for("connected to")
        return worker

    def begin(self, tokens: int, *flags: str, task: str = "long", **more: object) -> Run:
        request = {"kind": "generate_until", "context": "Once", "max_tokens": tokens, "suppress_tokens": [END_TOKEN]}
        items = Path(self.path("items.jsonl"))
        items.write_text(json.dumps({"task": task, "doc_id": 0, "requests": [{**request, **SETTINGS, **more}]}))
        run = Run([self.program, "ask", "--llm_name", self.model, "--json", *flags, str(items)], env=self.address())
        self.runs.append(run)
        return run

    def answer_of(self, run: Run) -> Any:
        code, printed, complaints = run.end(seconds=800)
        self.assertEqual(code, 0, complaints)
        answer, done = map(json.loads, printed.splitlines()[-2:])
        self.assertEqual(answer["votes"], 2)
        response = answer["responses"][0]
        self.assertEqual(response["text"], bytes(response["token_ids"]).decode(errors="replace"))
        return {**response, "reused": answer["reused"], "note": done["tasks"][0]["note"]}

    def measure(self, tokens: int) -> tuple[Any, float]:
        """The answer, and the bytes that the workers received per lease."""
        self.received.clear()
        before = self.leases()
        answer = self.answer_of(self.begin(tokens))
        per_lease = sum(self.received) / (self.leases() - before)
        peaks = [peak_kib(daemon) for daemon in (self.coordinator, self.server, self.computers[0])]
        print(f"{tokens} tokens: {per_lease:.0f} bytes per lease; peak KiB of coordinator, server, worker: {peaks}")
        return answer, per_lease

    def leases(self) -> int:
        return sum(worker.count(r"lease \d+: 1 item") for worker in self.computers)

    def test_a_killed_worker_or_coordinator_costs_one_segment(self) -> None:
        self.serve(context=65_536)
        _, short_lease = self.measure(10_000)
        short_peak = peak_kib(self.coordinator)
        undisturbed, long_lease = self.measure(40_000)
        self.assertEqual((undisturbed["tokens"], undisturbed["ending"]), (40_000, "limit"))
        self.assertLess(long_lease - short_lease, 3 * 30_000)
        self.assertLess(peak_kib(self.coordinator) - short_peak, 16 << 10)

        # With one item, segment n has the index n.
        before, seen = self.leases(), self.coordinator.count(": item 4")
        run = self.begin(40_000, "--force")
        self.coordinator.wait_for(": item 4", seen + 1)
        generator = re.findall(r"to (\w+): item 4", "\n".join(self.coordinator.lines))[seen]
        next(worker for worker in self.computers if worker.count(generator)).kill()
        seen = self.coordinator.count(": item 7")
        self.computers.append(self.add_computer())
        # A text runs ahead of its checks. The second lease of a segment is its check, which waits for all earlier ones.
        self.coordinator.wait_for(": item 7", seen + 2)
        self.coordinator.kill()
        successor = self.start("coordinator", state=self.coordinator.state)
        self.assertEqual(self.answer_of(run), undisturbed)
        self.assertEqual(successor.count(r"lease \d+ to \w+: item [0-6]"), 0)
        self.assertLessEqual(self.leases() - before, 2 * (10 + 2))

        self.assertEqual(self.answer_of(self.begin(40_000, task="again")), {**undisturbed, "reused": True})

    def test_a_text_with_one_vote_is_only_checked_by_a_later_job(self) -> None:
        self.serve(8192)
        code, printed, complaints = self.begin(4200, "--redundancy", "1").end(seconds=800)
        self.assertEqual(code, 0, complaints)
        first = json.loads(printed.splitlines()[-2])["responses"][0]
        self.assertEqual(self.answer_of(self.begin(4200))["token_ids"], first["token_ids"])
        self.assertEqual(self.leases(), 4, "each job leases each of the two segments once")

    def test_the_context_ends_a_text_and_never_cuts_its_prompt(self) -> None:
        self.serve(context=5000)
        answer = self.answer_of(self.begin(32_768, think_end_token="e"))
        self.assertEqual((answer["tokens"], answer["ending"]), (5000 - len("Once"), "limit"))
        self.assertEqual(answer["answer_offset"], answer["text"].encode().rindex(b"e") + 1)
        self.assertIn("the limit was the model's context", answer["note"])

        code, _, complaints = self.begin(32_768, context="x" * 5000).end()
        self.assertEqual(code, 1, complaints)
        self.assertIn("the prompt has 5000 tokens and leaves no room", complaints)


if __name__ == "__main__":
    unittest.main()
