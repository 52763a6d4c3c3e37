"""The endpoint above a real pool."""

import contextlib
import json
import os
import random
import select
import signal
import sqlite3
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.serve.script import say
from tests.serve.support import CHAT, TEXT, Json, Served, ServePool, abandon, at_once, reply_of, user
from tests.support.status import metrics
from tests.support.waiting import eventually


def noise(length: int, seed: object) -> str:
    """It cannot be compressed much."""
    return random.Random(str(seed)).randbytes(length // 2).hex()


def converse(served: Served, name: object, turns: int, added: int, **fields: object) -> list[Json]:
    """Returns the replies' bodies."""
    messages, bodies = [], []
    for turn in range(turns):
        messages.append(user(noise(added, (name, turn))))
        reply = served.chat(*messages, **fields)
        messages.append({"role": "assistant", "content": reply.text})
        bodies.append(reply.body)
    return bodies


class PoolTest(unittest.TestCase):
    def setUp(self) -> None:
        self.pool = ServePool()
        self.addCleanup(self.pool.close)

    def jobs(self) -> list[Json]:
        return [json.loads(line) for line in self.pool.muster("jobs", "--json").stdout.splitlines()]

    def query(self, text: str) -> int:
        with contextlib.closing(sqlite3.connect(os.path.join(self.pool.server.state, "server.db"))) as database:
            return database.execute(text).fetchone()[0]

    def restart_coordinator(self) -> None:
        self.pool.coordinator.kill()
        self.pool.coordinator = self.pool.start("coordinator", state=self.pool.coordinator.state)


class Scripted(PoolTest):
    def test_one_failing_item_among_32_fails_alone(self) -> None:
        self.pool.start_scripted(2)
        served = self.pool.serve([self.pool.model()]).ready()
        replies = at_once(lambda number: served.chat(say(str(number)) if number != 7 else "FAIL"), range(32))
        self.assertEqual(replies.pop(7).status, 400)
        self.assertEqual([reply.text for reply in replies], [str(number) for number in range(32) if number != 7])
        self.assertIn("top_p", served.chat("Hello", top_p=7).body["error"]["message"])
        self.assertEqual(served.chat(say("Still there")).text, "Still there")
        self.assertEqual((served.stop(), served.count("32 replies.*fewest votes: 2")), (130, 1), served.lines)
        self.assertEqual([job["state"] for job in self.jobs()], ["done"])

    def test_a_client_that_times_out_twice_costs_one_item(self) -> None:
        self.pool.start_scripted(2)
        served = self.pool.serve([self.pool.model()]).ready()
        self.pool.gate.touch()
        for _ in range(2):
            connection = served.send(CHAT, {"messages": [user("HOLD")]})
            eventually(lambda: self.pool.recorded("work"), "no engine has the item")
            abandon(connection)
        self.pool.gate.unlink()
        self.assertEqual(served.chat("HOLD").status, 200)
        served.stop()
        self.assertEqual((len(self.pool.recorded("work")), self.jobs()[0]["total"]), (2, 1))

    def test_the_harness_starts_when_a_machine_has_the_model(self) -> None:
        self.pool.start_scripted(0)
        served = self.pool.serve([self.pool.model()], "--redundancy=1", "--", "test", "-s", self.pool.path("work"))
        served.wait_for("the harness starts when this model is ready")
        self.pool.start("worker", *self.pool.scripted_flags)
        self.assertEqual(served.wait(120), 0, served.lines)

    def test_a_reply_that_only_a_lender_gave_is_held(self) -> None:
        self.pool.start_scripted(0)

        def token(owner: str, role: str) -> dict[str, str]:
            created = self.pool.muster("token", "create", "--owner", owner, "--role", role, "--json")
            return {"MUSTER_TOKEN": json.loads(created.stdout)["word"]}

        self.pool.start("worker", *self.pool.scripted_flags, env=token("lender", "worker"))
        served = self.pool.serve([self.pool.model()], "--quorum_wait", "0.1", env=token("user", "researcher")).ready()
        connection = served.send(CHAT, {"messages": [user(say("rm -r data"))]})
        served.wait_for("chat: .*held")
        self.assertEqual(select.select([connection.sock], [], [], 0)[0], [])
        self.pool.start("worker", *self.pool.scripted_flags, env=token("another", "worker"))
        self.assertEqual(reply_of(connection).text, "rm -r data")
        self.assertEqual((served.stop(), served.count("fewest votes: 2")), (130, 1), served.lines)

    def test_a_model_and_a_judge_keep_their_workers(self) -> None:
        self.pool.start_scripted(4)
        models = [self.pool.model(), self.pool.model("judge")]
        served = self.pool.serve(models).ready()

        def judged(number: int) -> str:
            answer = served.chat(f"Question {number}", model="chat").text
            return served.chat(f"{answer} GRADE:", model="judge").text

        self.assertEqual(set(at_once(judged, range(24), clients=4)), {"It agrees.\nGRADE: C"})
        self.assertEqual(sorted(self.pool.recorded("loads")), sorted(models * 2))

    def test_a_long_conversation_stores_only_what_each_turn_adds(self) -> None:
        self.pool.start_scripted(2)
        served = self.pool.serve([self.pool.model(context=1 << 20)]).ready()
        converse(served, "long", turns=100, added=2000, max_tokens=32)
        self.assertLess(self.query("SELECT SUM(MAX(bytes, 4096)) FROM pages"), 1 << 20)

    def test_a_prompt_of_1_mib_is_answered_across_a_takeover(self) -> None:
        self.pool.start_scripted(2)
        served = self.pool.serve([self.pool.model(context=2 << 20)]).ready()
        self.pool.gate.touch()
        connection = served.send(CHAT, {"messages": [user(noise(1 << 20, 0) + "HOLD" + say("Read."))], "max_tokens": 9})
        eventually(lambda: self.pool.recorded("work"), "no engine has the item")
        self.restart_coordinator()
        self.pool.gate.unlink()
        self.assertEqual(reply_of(connection).text, "Read.")


class Samples(PoolTest):
    def test_no_sample_is_delivered_twice(self) -> None:
        self.pool.start_scripted(1)
        model = self.pool.model()

        def start(*flags: str) -> Served:
            return self.pool.serve([model], "--redundancy=1", *flags).ready()

        # With --force, the pool does not report what it has computed before.
        killed, beside = start("--force"), start("--force")
        texts = [served.chat("Sample me").text for served in (killed, beside, killed)]
        greedy = killed.chat("Sample me", temperature=0).text
        (endpoint,) = Path(f"/proc/{killed.process.pid}/task/{killed.process.pid}/children").read_text().split()
        os.kill(int(endpoint), signal.SIGKILL)
        texts.append(beside.chat("Sample me", temperature=1.0).text)
        self.assertEqual((beside.stop(), beside.count("new samples; with --replay")), (130, 1), beside.lines)

        os.remove(self.pool.path("state", "muster", "serve", "samples.db"))  # As on another machine.
        resumed = start()
        texts.append(resumed.chat("Sample me").text)
        self.assertEqual((len(set(texts)), resumed.chat("Sample me", temperature=0).text), (5, greedy))
        self.assertEqual((resumed.stop(), resumed.count("2 replies, 1 reused")), (130, 1), resumed.lines)


class Cache(PoolTest):
    def test_conversations_reuse_the_cache(self) -> None:
        self.pool.start_native(4)
        served = self.pool.serve([self.pool.model()]).ready()
        at_once(lambda number: served.chat(f"Warm {number}", max_tokens=1), range(16))

        def computed() -> float:
            return sum(metrics(port)["muster_computed_tokens_total"] for port in self.pool.status_ports)

        before = computed()
        talks = at_once(lambda name: converse(served, name, turns=6, added=300, max_tokens=8), range(8))
        distinct = sum(talk[-1]["usage"]["total_tokens"] for talk in talks)
        eventually(lambda: computed() - before > 1.8 * distinct, "two machines have not computed each token")
        self.assertLessEqual(computed() - before, 2.4 * distinct)


class Faults(PoolTest):
    def test_killing_a_worker_the_coordinator_and_the_server_changes_no_text(self) -> None:
        self.pool.reuse = False
        self.pool.start_native(3)
        model = self.pool.model()
        served = self.pool.serve([model]).ready()
        texts: dict[str, str] = {}
        is_over = threading.Event()

        def keep_asking(client: int) -> None:
            for number in range(10**6):
                prompt = f"Client {client}, prompt {number}"
                texts[prompt] = served.post(TEXT, {"prompt": prompt, "max_tokens": 200, "temperature": 0.8}).text
                if is_over.is_set():
                    return

        def restart_server() -> None:
            self.pool.server.kill()
            self.pool.server = self.pool.start("server", state=self.pool.server.state)

        with ThreadPoolExecutor(8) as threads:
            clients = [threads.submit(keep_asking, client) for client in range(8)]
            try:
                for fault in (self.pool.workers[-1].kill, self.restart_coordinator, restart_server, lambda: None):
                    enough = len(texts) + 24
                    eventually(lambda n=enough: len(texts) >= n or any(one.done() for one in clients), "no replies")
                    fault()
            finally:
                is_over.set()
        for client in clients:
            client.result()
        self.assertEqual((served.stop(), served.count("status")), (130, 0), served.lines)

        settings = {"kind": "generate_until", "max_tokens": 200, "do_sample": True, "temperature": 0.8, "top_k": 0}
        lines = (json.dumps({"task": "t", "doc_id": 0, "requests": [settings | {"context": one}]}) for one in texts)
        closed = self.pool.muster("ask", "--llm_name", model, typed="\n".join(lines))
        answers = [json.loads(line) for line in closed.stdout.splitlines()]
        self.assertEqual([answer["responses"][0]["text"] for answer in answers], list(texts.values()), closed.stderr)
        self.assertFalse(any(answer["reused"] for answer in answers))


if __name__ == "__main__":
    unittest.main()
