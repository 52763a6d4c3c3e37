"""`--model local-completions`, which sends each prompt as plain text."""

import itertools
import json
import unittest

from tests.served.mock_server import Chat, Reply, error, text_event, whole
from tests.served.support import ServedTest, adds, sum_of


def continues(chat: Chat) -> Reply:
    return whole(chat, f" {sum_of(chat)}")


class Completions(ServedTest):
    backend = "local-completions"

    def test_a_base_model_gets_the_plain_prompt_and_is_stopped_at_the_stop_string(self) -> None:
        def never_ends(chat: Chat) -> Reply:
            return Reply(server.stalled(text_event(f" {sum_of(chat)}\n"), text_event("\nWhat is 1 + 1?")))

        server = self.serve(never_ends)
        results = self.results(server.url + "/completions", "-o", "out", "--log_samples", args="timeout=20")
        self.assertEqual(results["results"]["sums"]["muster_acc,number"], 1)
        self.assertEqual(results["config"]["model"], "local-completions")
        self.assertEqual(server.paths.count("/v1/completions"), 6)
        sample = self.samples("out")[0]
        self.assertEqual(sample["resps"], [[" 100"]])
        self.assertEqual(server.chats[0].body["prompt"], sample["arguments"]["gen_args_0"]["arg_0"])
        self.assertNotIn("role", json.dumps(server.chats[0].body))

    def test_it_retries_and_resumes(self) -> None:
        faults = itertools.chain([None, error(500, "oops"), None, error(401, "no key")], itertools.repeat(None))
        server = self.serve(lambda chat: next(faults) or continues(chat))
        self.assertIn("2 of 6 answers are kept", self.run_on(server.url, code=77).stderr)
        self.assertEqual(self.results(server.url)["results"]["sums"]["muster_acc,number"], 1)
        self.assertEqual(len(server.chats), 6 + 2)

    def test_add_bos_token_reaches_vllm_and_separates_the_answers(self) -> None:
        server = self.serve(continues)
        server.pages["/v1/models"] = {"data": [{"id": "mock", "owned_by": "vllm"}]}
        cases = (("", [None] * 6), ("False", [False] * 6), ("True", [True] * 6), ("False", []), ("None", []))
        for given, sent in cases:
            server.chats.clear()
            said = self.run_on(server.url, args="revision=1" + (given and f",add_bos_token={given}")).stderr
            self.assertEqual([chat.body.get("add_special_tokens") for chat in server.chats], sent)
            self.assertNotIn("no effect", said)
        for args in ("add_bos_token=maybe", 'add_bos_token=True,extra_body={"user":"' + "x" * 995 + '"}'):
            self.assertIn("add_bos_token= has no effect", self.run_on(server.url, args=args).stderr)
            self.assertNotIn("add_special_tokens", server.chats[-1].body)
        server.pages["/v1/models"] = {"data": [{"id": "mock", "owned_by": "sglang"}]}
        self.assertIn("add_bos_token= has no effect", self.run_on(server.url, args="add_bos_token=False").stderr)
        self.assertNotIn("add_special_tokens", server.chats[-1].body)

    def test_ollama_applies_no_template(self) -> None:
        def answer(chat: Chat) -> Reply:
            return Reply([json.dumps({"response": sum_of(chat), "done": True, "done_reason": "stop"}) + "\n"])

        server = self.serve(answer)
        server.pages |= {"/api/version": {"version": "0.24.0"}, "/api/tags": {"models": [{"name": "mock:latest"}]}}
        self.assertEqual(self.results(server.url)["results"]["sums"]["muster_acc,number"], 1)
        self.assertEqual(server.paths.count("/api/generate"), 6)
        self.assertIs(server.chats[0].body["raw"], True)

    def test_a_chat_template_is_the_servers(self) -> None:
        server = self.serve(adds)
        self.assertIn("asks its chat API", self.run_on(server.url + "/completions", "--apply_chat_template").stderr)
        self.assertEqual(server.paths.count("/v1/chat/completions"), 6)

    def test_log_likelihoods_are_refused_with_the_command_for_the_models_files(self) -> None:
        (self.folder / "picks.jsonl").write_text('{"question": "Up?", "choices": ["yes", "no"], "answer": 0}\n')
        server = self.serve()
        done = self.run_on(server.url, "--tasks", "picks.jsonl", "--limit", "1", args="tokenizer=lab/m", code=78)
        self.assertIn("run the model's files: muster run --local lab/m --tasks picks.jsonl --limit 1\n", done.stderr)
        self.assertEqual(server.chats, [])


if __name__ == "__main__":
    unittest.main()
