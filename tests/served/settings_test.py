"""Settings that a server refuses, and values that it refuses."""

import json
import unittest

from tests.served.mock_server import Chat, Reply, error
from tests.served.support import ServedTest, adds, sum_of


class Settings(ServedTest):
    def test_a_refused_setting_is_dropped_and_noted(self) -> None:
        def answer(chat: Chat) -> Reply:
            if "max_tokens" in chat.body:
                text = "Unsupported parameter: 'max_tokens' is not supported. Use 'max_completion_tokens' instead."
                return error(400, text, param="max_tokens", code="unsupported_parameter")
            if "temperature" in chat.body:
                return error(400, "Unsupported value: 'temperature' does not support 0.", param="temperature")
            return error(400, 'Unknown name "seed": Cannot find field.') if "seed" in chat.body else adds(chat)

        server = self.serve(answer)
        results = self.results(server.url, args="num_concurrent=4")
        self.assertEqual(results["results"]["sums"]["muster_acc,number"], 1)
        self.assertIn("the server refused seed, temperature", results["notes"])
        self.assertEqual(len(server.chats), 3 + 6)
        self.assertEqual(server.chats[-1].body["max_completion_tokens"], 1024)

    def test_a_seed_has_three_spellings(self) -> None:
        def seeds(*flags: str, args: str = "") -> set[int]:
            server = self.serve()
            self.run_on(server.url, "--gen_kwargs", "temperature=0.6", *flags, args=args)
            return {chat.body["seed"] for chat in server.chats}

        expected = seeds("--seed", "42")
        self.assertEqual([seeds("seed=42"), seeds(args="seed=42")], [expected, expected])
        self.assertNotEqual(seeds("seed=43"), expected)
        self.assertIn("remove one", self.run_on(self.serve().url, "--seed", "1", args="seed=2", code=2).stderr)

    def test_the_wording_does_not_matter(self) -> None:
        raw = json.dumps({"error": {"message": "`temperature` is deprecated for this model."}})
        refusal = error(400, "Provider returned error", metadata={"provider_name": "Acme", "raw": raw})
        server = self.serve(lambda chat: adds(chat) if chat.body.get("temperature", 1) == 1 else refusal)
        for flags in ([], ["--gen_kwargs", "temperature=1.5"]):
            self.assertIn("the server refused temperature", self.results(server.url, *flags)["notes"])
        self.assertNotIn("refused", self.results(server.url, args='extra_body={"temperature":null}')["notes"])

        server = self.serve(lambda chat: error(400, "max_tokens?") if "max_tokens" in chat.body else adds(chat))
        self.run_on(server.url)
        self.assertEqual(server.chats[-1].body["max_completion_tokens"], 1024)

    def test_a_value_out_of_range_is_an_error(self) -> None:
        def answer(chat: Chat) -> Reply:
            if chat.body.get("max_tokens", 0) > 2000:
                return error(400, "max_tokens must be at most 2000")
            return error(400, "temperature must be at most 2") if chat.body.get("temperature", 0) > 2 else adds(chat)

        url = self.serve(answer).url
        self.assertIn("at most 2 (400)", self.run_on(url, "--gen_kwargs", "temperature=3", code=78).stderr)
        self.assertIn("lowered from 3000 to 2000", self.run_on(url, "--gen_kwargs", "max_gen_toks=3000").stdout)

    def test_an_error_that_quotes_the_request_drops_nothing(self) -> None:
        def answer(chat: Chat) -> Reply:
            return error(422, f"Too long: {sorted(chat.body)}") if sum_of(chat) == "100" else adds(chat)

        server = self.serve(answer)
        self.assertIn("1 of 6 items failed", self.run_on(server.url, code=1).stderr)
        self.assertEqual(server.chats[-1].body.keys(), server.chats[0].body.keys())


if __name__ == "__main__":
    unittest.main()
