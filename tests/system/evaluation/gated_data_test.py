"""Who can read the samples of a gated task, with the real lm-eval child."""
# ctest: LABELS long needs.torch

import json
import unittest
from pathlib import Path

from tests.support.chat_pool import GSM8K, ChatPoolTest


class GatedData(ChatPoolTest):
    def researcher(self, name: str) -> dict[str, str]:
        made = self.muster("token", "create", "--role", "researcher", "--owner", name, "--uses", "9", "--json")
        return {"MUSTER_TOKEN": json.loads(made.stdout)["word"]}

    def samples(self, folder: str) -> str:
        return "".join(path.read_text() for path in Path(self.path(folder)).rglob("samples_*"))

    def test_the_submitter_gets_the_scores_and_readers_get_the_samples(self) -> None:
        self.publish_model("lab/chat")
        self.write_splits(GSM8K)
        (self.data / "openai/gsm8k/README.md").write_text("---\ngated: true\n---\n")
        server = self.start("server", "--gated_reader", "Ada", "--storage_nodes", "1")
        server.wait_for("serving on")
        self.start("coordinator", env=self.env).wait_for("connected to the server")
        self.start("worker", env=self.env)
        ada, eve = self.researcher("ada"), self.researcher("eve")

        flags = ["--llm_name=lab/chat", "--tasks=gsm8k", "--apply_chat_template", "--num_fewshot=0", "--limit=2"]
        flags += ["--gen_kwargs=max_gen_toks=4", "--redundancy=1", "--log_samples"]
        done = self.muster("run", *flags, "--output_path", self.path("eve"), env=eve)
        self.assert_fails(done, 0, "--gated_reader")
        self.assertIn("exact_match", done.stdout)
        self.assertEqual(self.samples("eve"), "")
        job = json.loads(self.muster("jobs", "--json").stdout)["job"]
        self.assert_fails(self.muster("compare", job, job, env=eve), 0)

        def reads(folder: str, env: dict[str, str]) -> bool:
            self.assert_fails(self.muster("results", job, "-s", "--output_path", self.path(folder), env=env), 0)
            return "What is 18 + 0?" in self.samples(folder)

        self.assertTrue(reads("ada", ada))
        server.stop()
        self.start("server", state=server.state).wait_for("serving on")
        self.assertTrue(reads("operator", {}))
        self.assertFalse(reads("no longer ada", ada))


if __name__ == "__main__":
    unittest.main()
