"""A served model as the judge."""

import json
import re
import unittest

from tests.served.mock_server import Chat, Reply, error, stream
from tests.served.support import KEY, ServedTest, sum_of
from tests.support.schemas import described

WORDS = {"101": "a hundred and one", "102": "seven"}


def spells(chat: Chat) -> Reply:
    return stream(WORDS.get(sum_of(chat), sum_of(chat)))


def judges(chat: Chat) -> Reply:
    """It accepts a response that repeats the target's number, or spells 101."""
    numbers = re.findall(r"\b10[1-5]\b", chat.question)
    is_right = len(numbers) > len(set(numbers)) or (WORDS["101"] in chat.question and "101" in numbers)
    return stream({"reasoning": "No? Yes?"}, "Yes" if is_right else "No")


class Judge(ServedTest):
    def setUp(self) -> None:
        super().setUp()
        rows = ({"question": "How many?", "target": "101", "response": text} for text in ("101", *WORDS.values()))
        (self.folder / "answers.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))

    def score(self, url: str, args: str = "") -> list[dict[str, object]]:
        done = self.muster(
            "score", "answers.jsonl", "--json", "--scorer", "judge:j", "--judge_args", f"base_url={url},{args}"
        )
        return [described("scored_text", json.loads(line)) for line in done.stdout.splitlines()]

    def test_it_judges_the_rules_misses_of_a_served_run_without_the_other_servers_key(self) -> None:
        self.environment["OPENAI_API_KEY"] = KEY
        model, judge = self.serve(spells), self.serve(judges)
        flags = ["--scorer", "rules+judge:j", "--judge_args", f"base_url={judge.url}", "--name", "first"]
        done = self.run_on(model.url, *flags)
        self.assertRegex(done.stdout, r"rules\+judge:j:\w+ *\|.*0\.8333")
        self.assertIn(f"the judge at {judge.host} receives", done.stderr)
        self.assertEqual({chat.authorization for chat in model.chats}, {f"Bearer {KEY}"})
        self.assertEqual({(chat.authorization, chat.body["model"]) for chat in judge.chats}, {(None, "j")})
        self.assertIn("0.8333", self.muster("results", "first").stdout)

    def test_its_hash_covers_its_address_version_and_settings(self) -> None:
        one, other = self.serve(judges), self.serve(judges)
        self.assertEqual([line["correct"] for line in self.score(one.url)], [True, True, False])
        cases = [(one, ""), (other, ""), (one, "revision=2"), (one, "max_gen_toks=9"), (one, "reasoning_effort=low")]
        names = [self.score(server.url, args)[0]["scorer"] for server, args in cases]
        self.assertEqual(len(set(names)), len(cases))
        one.chats.clear()
        self.assertEqual(self.score(one.url, "revision=2,num_concurrent=4")[0]["scorer"], names[2])
        self.assertEqual(one.chats, [])

    def test_an_error_or_endless_thinking_is_no_verdict(self) -> None:
        def answer(chat: Chat) -> Reply:
            if "seven" in chat.question:
                return error(400, "too long")
            return (
                stream({"reasoning": "Yes"}, finish_reason="length") if WORDS["101"] in chat.question else judges(chat)
            )

        lines = self.score(self.serve(answer).url)
        self.assertEqual([line["cause"] for line in lines], ["right", "not_graded", "not_graded"])

    def test_a_judge_whose_template_takes_no_arguments_is_asked_without_them(self) -> None:
        refusal = error(400, "chat_template is not supported for Mistral tokenizers.")
        judge = self.serve(lambda chat: refusal if "chat_template_kwargs" in chat.body else judges(chat))
        judge.pages["/v1/models"] = {"data": [{"id": "j", "owned_by": "vllm"}]}
        self.assertEqual([line["correct"] for line in self.score(judge.url)], [True, True, False])
        self.assertEqual(judge.chats[0].body["chat_template_kwargs"], {"enable_thinking": False})

    def test_a_key_among_its_arguments_is_refused_before_the_command_is_recorded(self) -> None:
        judge = self.serve(judges)
        flags = ["--scorer", "judge:j", "--judge_args", f"base_url={judge.url},api_key={KEY}"]
        self.assert_nowhere(KEY, self.muster("run", "--local", "--llm_name", "./none", *flags, code=2))


if __name__ == "__main__":
    unittest.main()
