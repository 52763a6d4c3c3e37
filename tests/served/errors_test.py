"""Wrong keys and addresses, the documented errors of hosted services, and broken replies."""

import json
import threading
import unittest

from tests.served.mock_server import Chat, Reply, error, event, stream
from tests.served.support import KEY, ServedTest, adds, sum_of, write_sums
from tests.support.processes import free_port


class Errors(ServedTest):
    def test_a_wrong_key_model_or_address_ends_at_the_first_request(self) -> None:
        self.environment["OPENAI_API_KEY"] = KEY
        elsewhere = self.serve()
        cases = [
            (error(401, f"Incorrect API key provided: {KEY}"), 77, "provided: [key] (401); check the key in OPENAI_"),
            (error(404, "The model `mock` does not exist"), 78, "does not exist (404); check base_url"),
            (error(402, "Insufficient credits"), 75, "the credit is exhausted"),
            (error(429, "Daily limit", {"Retry-After": "86400"}), 75, "Daily limit"),
            (Reply([], 307, {"Location": elsewhere.url + "/chat/completions"}), 78, "muster follows no redirect"),
        ]
        for reply, code, words in cases:
            with self.subTest(words):
                server = self.serve(lambda chat, reply=reply: reply)
                done = self.run_on(server.url, args="num_concurrent=4", code=code)
                self.assertIn(words, done.stderr)
                self.assertEqual([chat.authorization for chat in server.chats], [f"Bearer {KEY}"])
                self.assert_nowhere(KEY, done)
        self.assertEqual(elsewhere.paths, [])
        self.assertIn("check base_url", self.run_on(f"http://127.0.0.1:{free_port()}/v1", code=69).stderr)

    def test_an_error_that_a_trivial_request_also_gets_stops_the_run(self) -> None:
        for reply, code, words in [
            (error(400, "API key not valid"), 78, "API key not valid"),
            (Reply(['{"error": "Unexpected endpoint or method."}']), 78, "Unexpected endpoint"),
            (Reply(["<html>Sign in</html>"]), 69, "no chat completion: <html>Sign in"),
        ]:
            with self.subTest(words):
                server = self.serve(lambda chat, reply=reply: reply)
                self.assertIn(words, self.run_on(server.url, args="num_concurrent=4,max_retries=0", code=code).stderr)
                self.assertEqual(len(server.chats), 2)

    def test_a_key_is_refused_in_arguments_and_kept_out_of_files(self) -> None:
        server = self.serve(lambda chat: stream(f"{chat.authorization} {sum_of(chat)}"))
        for url, args in [
            (server.url, f"api_key={KEY}"),
            (server.url, f"api_key_env={KEY}"),
            (server.url, KEY),
            (f"http://user:{KEY}@{server.host}/v1", ""),
            (f"{server.url}?key={KEY}", ""),
        ]:
            self.assert_nowhere(KEY, self.run_on(url, args=args, code=2))
        self.assertEqual(server.paths, [])
        self.environment |= {"OWN_KEY": KEY + "\n", "OPENAI_API_KEY": "sk-another-key-0123456789"}
        done = self.run_on(
            server.url, "--output_path", "out", "--log_samples", args="api_key_env=OWN_KEY,api_key=EMPTY"
        )
        self.assertEqual({chat.authorization for chat in server.chats}, {f"Bearer {KEY}"})
        self.assert_nowhere(KEY, done)

    def test_the_default_key_goes_only_to_its_own_server(self) -> None:
        own, other = self.serve(), self.serve()
        self.environment |= {"OPENAI_API_KEY": KEY, "OPENAI_BASE_URL": own.url}
        self.run_on(other.url)
        self.muster("run", "--model", "openai-chat-completions", "--model_args", "model=mock", "--tasks", "sums.jsonl")
        self.assertEqual({chat.authorization for chat in other.chats}, {None})
        self.assertEqual({chat.authorization for chat in own.chats}, {f"Bearer {KEY}"})

    def test_an_error_is_a_failed_item_and_only_that_is_asked_again(self) -> None:
        write_sums(self.folder / "sums.jsonl", 20)
        is_broken = True

        def answer(chat: Chat) -> Reply:
            begun = event({"content": sum_of(chat)})
            faults = {
                "101": error(400, "This model's maximum context length is 8 tokens"),
                "103": error(500, "oops"),
                "105": Reply([begun, 'data: {"error": {"code": 502, "message": "Provider disconnected"}}\n\n']),
                "107": Reply([begun]),
                "109": Reply([begun, "data: {not json\n\n"]),
                "111": Reply(server.stalled(begun)),
                "113": Reply(server.endless(event({"content": "x" * 50_000}))),
                "115": Reply(server.endless(": keep-alive" + " " * 50_000 + "\n")),
                "117": stream(sum_of(chat), finish_reason="content_filter"),
                "119": Reply(server.endless("x" * 50_000), 502),
            }
            return faults.get(sum_of(chat), adds(chat)) if is_broken else adds(chat)

        server = self.serve(answer)
        args = "num_concurrent=4,timeout=3,max_retries=0"
        line = json.loads(self.run_on(server.url, "--json", args=args, code=1).stdout.splitlines()[-1])
        self.assertIn("10 of 20 items failed; sums item 1: This model's maximum context length", line["reason"])
        self.assertRegex(
            line["partial"]["table"], r"muster_acc \(incomplete: 10 failed\).*1\.0000.*\[0\.5000, 1\.0000\]"
        )
        is_broken = False
        server.chats.clear()
        self.assertIn("1.0000", self.run_on(server.url, args=args).stdout)
        self.assertEqual(len(server.chats), 10)

    def test_accidents_and_rate_limits_fail_no_item(self) -> None:
        write_sums(self.folder / "sums.jsonl", 40)
        seen: set[str] = set()
        faults = [error(429, "Rate limit", {"retry-after-ms": "20"}), error(503, "Busy"), error(500, "oops"), Reply([])]
        lock = threading.Lock()

        def answer(chat: Chat) -> Reply:
            with lock:
                is_first = chat.question not in seen
                seen.add(chat.question)
            return faults[int(sum_of(chat)) // 5 % 4] if is_first and int(sum_of(chat)) % 5 == 0 else adds(chat)

        server = self.serve(answer)
        done = self.run_on(server.url, args="num_concurrent=8")
        self.assertIn("1.0000", done.stdout)
        self.assertIn("slowing down", done.stderr)
        self.assertEqual(len(server.chats), 40 + 8)

    def test_a_pool_takes_no_part(self) -> None:
        server = self.serve()
        self.assertIn("remove --ip", self.run_on(server.url, "--ip", server.host, code=2).stderr)
        self.assertEqual(server.paths, [])


if __name__ == "__main__":
    unittest.main()
