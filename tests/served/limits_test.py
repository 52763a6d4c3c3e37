"""A server's limit on single requests leaves the rest of a run usable."""

import json
import unittest
from collections.abc import Iterator

from tests.served.mock_server import Chat, MockServer, Reply, error, stream
from tests.served.support import ServedTest, adds, sum_of, write_sums


class Limits(ServedTest):
    def failing(self, name: str, *flags: str, too_long: str = "", wrong: str = "") -> None:
        """A run in which the question with the sum `too_long` fails."""

        def answer(chat: Chat) -> Reply:
            if sum_of(chat) == too_long:
                return error(400, "the prompt exceeds the context")
            return stream("1") if sum_of(chat) == wrong else adds(chat)

        self.run_on(self.serve(answer).url, "--name", name, *flags, code=1 if too_long else 0)

    def test_a_comparison_pairs_the_items_that_did_not_fail(self) -> None:
        write_sums(self.folder / "sums.jsonl", 20)
        self.failing("a", too_long="103")
        self.failing("b", too_long="103", wrong="105")
        done = self.muster("compare", "a", "b", "--html", "report.html", code=1)
        self.assertIn("|1.0000|0.9474|-0.0526|    19|1 of A, 1 of B|", done.stdout)
        self.assertIn("(incomplete: 1 item failed)", done.stdout)
        listed = self.muster("compare", "a", "b", "--json", "--show", "changed", code=1)
        self.assertEqual([pair["target"] for pair in json.loads(listed.stdout)["tasks"][0]["answers"]], ["105"])
        self.assertIn("Gate FAILED", self.muster("compare", "a", "a", "--max_drop", "0.5", code=1).stdout)

    def test_a_failed_item_is_no_wrong_answer_among_samples_or_repeated_rows(self) -> None:
        rows = self.folder / "sums.jsonl"
        rows.write_text(rows.read_text() * 2)
        flags = ("--repeats", "2", "--gen_kwargs", "temperature=1")
        self.failing("a", *flags)
        self.failing("b", *flags, too_long="101")
        done = self.muster("compare", "a", "b", code=1)
        self.assertIn("|1.0000|1.0000|+0.0000|    10|2 of A, 2 of B|", done.stdout)

    def vllm(self) -> MockServer:
        def answer(chat: Chat) -> Reply:
            fits = chat.body["max_tokens"] + len(chat.question.split()) <= 4096
            return adds(chat) if fits else error(400, "This model's maximum context length is 4096 tokens.")

        server = self.serve(answer)
        server.pages["/v1/models"] = {"data": [{"id": "mock", "owned_by": "vllm", "max_model_len": 4096}]}
        return server

    def test_a_token_limit_that_the_context_cannot_hold_is_lowered(self) -> None:
        for limit, sent in ((8192, 2048), (4095, 2048), (4000, 4000)):
            server = self.vllm()
            results = self.results(server.url, "--gen_kwargs", f"max_gen_toks={limit}")
            self.assertEqual(results["results"]["sums"]["muster_acc,number"], 1)
            self.assertEqual({chat.body["max_tokens"] for chat in server.chats}, {sent})
            self.assertEqual(f"was lowered from {limit} to 2048" in results["notes"], limit != sent)

    def limited(self, highest: int, message: str, status: int = 400) -> MockServer:
        write_sums(self.folder / "sums.jsonl", 60)
        return self.serve(lambda chat: adds(chat) if chat.body["max_tokens"] <= highest else error(status, message))

    def test_a_token_limit_may_be_refused_with_another_status(self) -> None:
        for status, message, sent in ((500, "At most 4096 tokens", 4096), (429, "Request too large: Limit 4100", 2050)):
            url = self.limited(4096, message, status).url
            results = self.results(url, "--gen_kwargs", "max_gen_toks=32768", args="max_retries=1")
            self.assertIn(f"max_gen_toks was lowered from 32768 to {sent}", results["notes"])

    def test_accidents_neither_lower_the_limit_nor_stop_the_run(self) -> None:
        flags = ("--gen_kwargs", "max_gen_toks=4000")
        for message in ("Out of memory: 512 MiB", "Cannot generate 512 tokens", "Internal error"):
            failures = iter([True, False, True, False, True])

            def answer(chat: Chat, message: str = message, failures: Iterator[bool] = failures) -> Reply:
                return error(500, message) if next(failures, False) else adds(chat)

            server = self.serve(answer)
            done = self.run_on(server.url, *flags, args="max_retries=0", code=1)
            self.assertNotRegex(done.stdout + done.stderr, "lower|refuses")
            self.assertEqual(server.chats[-1].body["max_tokens"], 4000)

    def test_a_limit_that_only_the_shortest_prompts_fit_is_lowered(self) -> None:
        def answer(chat: Chat) -> Reply:
            prompt = 5 if chat.question == "Hi" or int(sum_of(chat)) % period == 0 else 200 + int(sum_of(chat))
            refusal = message.format(prompt=prompt, left=4096 - prompt)
            return adds(chat) if prompt + chat.body["max_tokens"] <= 4096 else error(400, refusal)

        write_sums(self.folder / "sums.jsonl", 60)
        total = "Both must be <= 4096. Given: {prompt} and 4000"
        for period, asked, message in ((100, 4000, total), (5, 4000, total), (997, 8000, "At most {left}")):
            with self.subTest(period=period, message=message):
                results = self.results(self.serve(answer).url, "--gen_kwargs", f"max_gen_toks={asked}")
                self.assertEqual(results["results"]["sums"]["muster_acc,number"], 1)
                self.assertRegex(results["notes"], f"max_gen_toks was lowered from {asked} to ")

    def test_a_token_limit_may_leave_room_only_for_a_trivial_prompt(self) -> None:
        def answer(chat: Chat) -> Reply:
            return adds(chat) if chat.body["max_tokens"] + 30 * len(chat.question) <= 8192 else error(400, message)

        write_sums(self.folder / "sums.jsonl", 60)
        server, flags = self.serve(answer), ("--gen_kwargs", "max_gen_toks=8000")
        message = "The context has 8192 tokens, but you asked for 8313 (313 and 8000)."
        self.assertIn("lowered from 8000 to 4000", self.results(server.url, *flags)["notes"])
        message = "Too long"
        server.chats.clear()
        self.assertIn("lower it with --gen_kwargs max_gen_toks", self.run_on(server.url, *flags, code=78).stderr)
        self.assertLessEqual(len(server.chats), 20)

    def test_a_refused_token_limit_is_lowered_to_the_stated_one(self) -> None:
        for highest, sent, message in (
            (16384, 16384, "max_tokens is too large: 32768. This model supports at most 16384 completion tokens."),
            (32000, 32000, "max_tokens: 32768 > 32000, the most for model-4-20250514 (code 20015)"),
            (8192, 8192, "The range of max_tokens is [1,8192]; request 31007"),
            (8192, 8192, "The output length goes from 1 (inclusive) to 8193 (exclusive)."),
            (4096, 4096, "Höchstens 4,096 Tokens."),
            (8180, 4096, "The context has 8192 tokens, and you asked for 32780 (12 and 32768)."),
            (32700, 28672, "The context has 32768 tokens."),
        ):
            server = self.limited(highest, message)
            results = self.results(server.url, "--gen_kwargs", "max_gen_toks=32768", args="num_concurrent=32")
            self.assertEqual(results["results"]["sums"]["muster_acc,number"], 1, message)
            self.assertIn(f"max_gen_toks was lowered from 32768 to {sent}", results["notes"], message)
            self.assertEqual(results["configs"]["sums"]["generation_kwargs"]["max_gen_toks"], sent)
            self.assertEqual([chat.body["max_tokens"] for chat in server.chats[-60:]], [sent] * 60)
            self.assertLessEqual(len(server.chats), 60 + 12)

    def test_a_refused_token_limit_without_a_maximum_stops_the_run(self) -> None:
        for message in ("Bad request", "max_tokens 32768 is too large (error 1210)", "Errors 31000, 30000, 29000, 500"):
            server = self.limited(4096, message)
            flags = ("--gen_kwargs", "max_gen_toks=32768")
            said = self.run_on(server.url, *flags, args="num_concurrent=32", code=78).stderr
            self.assertIn(f"refuses a limit of 32768 tokens: {message} (400); lower it with --gen_kwargs max_gen", said)
            self.assertLessEqual(len(server.chats), 20)


if __name__ == "__main__":
    unittest.main()
