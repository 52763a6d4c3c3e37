"""Only a reply that ended normally is an answer."""

import json
import unittest

from tests.served.mock_server import Chat, Reply, error, event, stream
from tests.served.support import ServedTest, adds, sum_of

ACCURACY = "muster_acc,number"


class Endings(ServedTest):
    def test_a_failure_is_retried_fails_alone_and_is_not_reused(self) -> None:
        begun = event({"content": "1"})
        faults = {
            "101": stream(finish_reason="network_error"),
            "102": stream(finish_reason="who_knows"),
            "103": Reply([begun, 'data: {"error": {"code": 503, "message": "Overloaded"}}\n\n']),
            "104": Reply(['data: {"error": {"code": null, "type": "server_error", "message": "Sorry"}}\n\n']),
            "105": stream("1", finish_reason="content_filter: RECITATION"),
        }
        server = self.serve(lambda chat: faults.get(sum_of(chat)) or adds(chat))
        args = "revision=a,max_retries=1,num_concurrent=5"
        self.assertIn("5 of 6 items failed", self.run_on(server.url, args=args, code=1).stderr)
        self.assertEqual(sorted(map(sum_of, server.chats)), sorted(["100", "105", *["101", "102", "103", "104"] * 2]))
        faults.clear()
        server.chats.clear()
        self.assertEqual(self.results(server.url, args=args)["results"]["sums"][ACCURACY], 1)
        self.assertEqual(len(server.chats), 5)

    def test_an_error_in_every_stream_keeps_its_exit_code(self) -> None:
        for kind, code in (("server_error", 78), ("authentication_error", 78), ("insufficient_quota", 75)):
            with self.subTest(kind):
                line = "data: " + json.dumps({"error": {"type": kind, "message": "Sorry"}}) + "\n\n"
                server = self.serve(lambda _, line=line: Reply([line]))
                self.assertIn("Sorry", self.run_on(server.url, args="max_retries=0", code=code).stderr)

    def test_loops_unknown_reasons_and_providers_are_noted_also_when_reused(self) -> None:
        def answer(chat: Chat) -> Reply:
            number = sum_of(chat)
            if number == "100":
                return Reply([event({"content": "0"})] * 31)
            provider = json.dumps({"provider": "Odd" if int(number) % 2 else "Even"})
            return Reply([f"data: {provider}\n\n", *stream(number, finish_reason="all_done").pieces])

        server = self.serve(answer)
        self.run_on(server.url, "--limit", "5", args="revision=a")
        results = self.results(server.url, args="revision=a")
        self.assertEqual(len(server.chats), 6 + 1, "the first reply is cut, and so might be thinking")
        self.assertAlmostEqual(results["results"]["sums"][ACCURACY], 5 / 6)
        self.assertIn("1 of 6 texts broke off in repetition and count as cut", results["notes"])
        self.assertIn("5 of 6 texts ended for an unknown reason (all_done)", results["notes"])
        self.assertIn("the answers come from 2 providers (Even, Odd)", results["notes"])
        self.assertEqual(results["muster"]["served"]["providers"], ["Even", "Odd"])

    def test_an_empty_answer_is_not_reused(self) -> None:
        server = self.serve(lambda chat: stream("") if len(server.chats) == 1 else adds(chat))
        self.run_on(server.url, "--limit", "2", args="revision=a")
        self.assertEqual(self.results(server.url, args="revision=a")["results"]["sums"][ACCURACY], 1)
        self.assertEqual(len(server.chats), 2 + 5)

    def test_white_space_after_an_empty_thought_is_no_stop_string(self) -> None:
        def answer(chat: Chat) -> Reply:
            deltas = [{"reasoning_content": "\n\n"}, {"content": "\n\n"}, {"content": sum_of(chat)}]
            return Reply([*map(event, deltas), event({}, "stop")])

        results = self.results(
            self.serve(answer).url, "--gen_kwargs", '{"until": ["\\n"]}', args="enable_thinking=False"
        )
        self.assertEqual(results["results"]["sums"][ACCURACY], 1)
        self.assertNotIn("the model thought", results["notes"])

    def test_too_much_in_flight_is_no_exhausted_credit(self) -> None:
        busy = error(402, "In-flight budget exhausted", {"Retry-After": "0"})
        server = self.serve(lambda chat: busy if len(server.chats) == 3 else adds(chat))
        self.assertIn("slowing down", self.run_on(server.url).stderr)


if __name__ == "__main__":
    unittest.main()
