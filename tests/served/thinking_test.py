"""Without flags, a served model that thinks gets room for it (docs/reference/served.md)."""

import json
import unittest

from tests.served.mock_server import error, stream
from tests.served.support import ServedTest, adds, sum_of, write_sums

THOUGHT = 3000  # Tokens.


def thinks(chat, form="reply"):
    """The server separates the thinking into a field, or the reply or the template opens it."""
    text = "Is it 7?\n\nNo. " * 20
    thought = {"field": {"reasoning_content": text}, "reply": f"<think>{text}", "template": text}[form]
    if chat.body["max_tokens"] <= THOUGHT:
        return stream(thought, finish_reason="length")
    return stream(thought, ("" if form == "field" else "</think>\n\n") + sum_of(chat))


def limits(server):
    return [chat.body["max_tokens"] for chat in server.chats]


class Thinking(ServedTest):
    def plain_run(self, server, *flags, code=0):
        words = ("--model_args", f"model=mock,base_url={server.url},max_retries=0", "--tasks", "sums.jsonl")
        done = self.muster("run", *words, "--json", *flags, code=code)
        self.said = done.stderr
        return json.loads(done.stdout.splitlines()[-1])["results"]["results"]["sums"] if code == 0 else None

    def test_the_first_reply_decides(self):
        for form in ("field", "reply", "template"):
            server = self.serve(lambda chat, form=form: thinks(chat, form))
            self.assertEqual(self.plain_run(server)["exact_match,none"], 1, form)
            self.assertEqual(limits(server), [1024] + [32768] * 6, form)
            self.assertEqual(self.said.count("mock thinks, so each reply may have up to 32768 tokens"), 1)
            self.assertNotIn("warning", self.said)

    def test_a_later_reply_may_think(self):
        server = self.serve(lambda chat: thinks(chat) if sum_of(chat) == "105" else adds(chat))
        self.assertEqual(self.plain_run(server)["exact_match,none"], 1)
        self.assertEqual(sorted(limits(server)), [1024] * 6 + [32768])

    def test_a_model_that_does_not_think_and_a_typed_limit_stay(self):
        server = self.serve()
        self.plain_run(server)
        self.assertEqual(limits(server), [1024] * 6)
        server = self.serve(thinks)
        self.assertEqual(self.plain_run(server, "--gen_kwargs", "max_gen_toks=100")["exact_match,none"], 0)
        self.assertEqual(limits(server), [100] * 6)

    def test_a_long_answer_is_not_thinking(self):
        server = self.serve(lambda chat: stream(f"{sum_of(chat)} and so on", finish_reason="length"))
        self.plain_run(server)
        self.assertEqual(limits(server), [1024, 32768] + [1024] * 5)

    def test_a_resumed_command_keeps_the_decision(self):
        write_sums(self.folder / "sums.jsonl", 30)
        server = self.serve(lambda chat: thinks(chat) if len(server.chats) <= 4 else error(401, "expired"))
        self.plain_run(server, code=77)
        server.answer = thinks
        server.chats.clear()
        self.assertEqual(self.plain_run(server)["exact_match,none"], 1)
        self.assertEqual(set(limits(server)), {32768})
        self.assertLess(len(server.chats), 30)

    def test_a_server_may_refuse_the_room(self):
        refusal = "max_tokens is too large. This model supports at most 8192 completion tokens."
        server = self.serve(lambda chat: thinks(chat) if chat.body["max_tokens"] <= 8192 else error(400, refusal))
        self.assertEqual(self.plain_run(server)["exact_match,none"], 1)


if __name__ == "__main__":
    unittest.main()
