"""Ollama and llama-server, with a context of 256 tokens."""
# ctest: LABELS needs.chat_servers long

import json
import unittest

from tests.served import real_servers
from tests.served.support import ServedTest

SHORT = ["--gen_kwargs", "max_gen_toks=12"]
FILES = ["--output_path", "out", "--log_samples"]


@unittest.skipUnless(real_servers.OLLAMA.exists(), "'./dev test served' installs the servers")
class RealServers(ServedTest):
    def write(self, name: str, *chats: list[str]) -> list[str]:
        roles = ("user", "assistant")
        rows = (
            {"messages": [{"role": roles[i % 2], "content": text} for i, text in enumerate(chat)], "answer": "Paris"}
            for chat in chats
        )
        (self.folder / name).write_text("".join(json.dumps(row) + "\n" for row in rows))
        return ["--tasks", name]

    def check(self, url: str, overflow: str) -> str:
        """Returns the messages of a repeated run."""
        question = "What is the capital of France?"
        capital = [*self.write("capital.jsonl", [question]), *SHORT]
        results = self.results(url, *capital, model="smol")
        self.assertEqual(results["results"]["capital"]["muster_acc,contains"], 1)
        self.assertGreater(results["muster"]["served"]["tokens"]["capital"]["prompt"], 10)
        self.assertIn("has no model 'large'; it has smol", self.run_on(url, model="large", code=78).stderr)

        # Ollama's /v1 would drop the earlier turns of this chat without a word.
        long = self.write("long.jsonl", [question], [*["word " * 60] * 10, question])
        failed = self.run_on(url, *long, *SHORT, model="smol", code=1)
        self.assertRegex(failed.stderr, f"1 of 2 items failed; long item 1: .*{overflow}")

        story = self.write("story.jsonl", ["Invent a strange name."])
        self.run_on(url, *story, *SHORT, "temperature=1.5", "--repeats", "4", *FILES, model="smol")
        (sample,) = self.samples("out")
        self.assertGreater(len(set(sample["resps"][0])), 2, sample["resps"])

        judge = ["--scorer", "judge:smol", "--judge_args", f"base_url={url},max_gen_toks=2"]
        (self.folder / "answers.jsonl").write_text(
            json.dumps({"question": question, "response": "word " * 400, "target": "Paris"})
        )
        self.assertIn(overflow, self.muster("score", "answers.jsonl", *judge, "--json").stdout)
        return self.run_on(url, *capital, model="smol").stderr

    def test_ollama(self) -> None:
        with real_servers.ollama(self.folder, context=256) as url:
            self.assertIn("its run is reused", self.check(url, "exceeds the context length"))

    def test_ollama_cuts_a_loop_and_takes_openais_fields(self) -> None:
        with real_servers.ollama(self.folder, context=256) as url:
            loop = self.write("loop.jsonl", ["Repeat this number: 1" + "0" * 60])
            results = self.results(url, *loop, "--gen_kwargs", "max_gen_toks=100", model="smol")
            self.assertIn("1 of 1 texts broke off in repetition and count as cut", results["notes"])

            capital = self.write("capital.jsonl", ["What is the capital of France?"])
            args = 'reasoning_effort=none,extra_body={"response_format":{"type":"json_object"}}'
            self.run_on(url, *capital, *SHORT, *FILES, args=args, model="smol")
            self.assertEqual(self.samples("out")[0]["filtered_resps"][0][0], "{")

    def test_llama_server(self) -> None:
        with real_servers.llama_server(context=256) as url:
            self.assertNotIn("reused", self.check(url, "exceeds the available context size"))


if __name__ == "__main__":
    unittest.main()
