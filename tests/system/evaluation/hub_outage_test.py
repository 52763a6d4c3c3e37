"""The Hub fails for a moment, stays down, or limits a user."""

import json
import shutil
import unittest
from pathlib import Path

from tests.faults.hub_test import SHARDS, in_shards
from tests.faults.models import Model
from tests.support.fake_hub import COMMIT, LARGE, files_in
from tests.support.terminal import on_terminal
from tests.support.test_cases import HubPoolTest

WARNING = f"lab/tiny@main is the cached revision {COMMIT}"


class HubOutage(HubPoolTest):
    def setUp(self):
        super().setUp()
        Model("gpt_neox").write(self.path("model"))
        self.hub.files = files_in(self.path("model"))
        quiz = self.write("quiz.jsonl", [{"context": "Which?", "choices": ["a", "b"], "gold": 0}])
        self.job = ("run", "lab/tiny", "--tasks", quiz)
        self.repository = Path(self.path("hf", "hub", "models--lab--tiny"))

    def on_terminal(self, *flags, code=0, **env):
        screen = on_terminal([self.program, *self.job, *flags], self.folder, self.address() | self.env | env, 400)
        self.assertEqual(screen.code, code, screen.text)
        return screen.text

    def test_only_a_terminal_takes_the_cached_revision(self):
        self.hub.errors = [(503, {}), (504, {})]
        job = self.json_lines(*self.job, "--local")[0]["job"]
        self.hub.errors = [(503, {"X-Error-Message": "We are upgrading"})] * 1000
        said = self.on_terminal("--local", "--verbose")
        self.assertEqual((said.count(WARNING), job in said), (1, True), said)
        piped = self.succeed(*self.job, "--local", code=75).stderr
        for said in (piped, self.on_terminal("--local", code=75, CI="true")):
            self.assertRegex(said, f"503, We are upgrading.*{COMMIT}.*HF_HUB_OFFLINE=1")
        self.env["HF_HUB_OFFLINE"] = "1"
        self.assertEqual(self.json_lines(*self.job, "--local")[0]["job"], job)

    def test_a_cache_of_another_tool_serves_if_it_is_complete(self):
        self.hub.files |= in_shards(self.hub.files.pop(LARGE))
        self.succeed(*self.job, "--local", "--no_keep")
        shutil.rmtree(self.repository / ".muster")
        self.hub.stop()
        for name in ("special_tokens_map.json", "added_tokens.json", "chat_template.jinja"):
            self.write(str(self.repository / ".no_exist" / COMMIT / name), "")
        # Nothing shows whether the repository has generation settings.
        self.assertNotIn("cached revision", self.on_terminal("--local", "--no_keep", code=75))
        listing = self.repository / "trees" / f"{COMMIT}.json"
        self.write(str(listing), json.dumps({"files": {"generation_config.json": {}}}))
        self.assertNotIn("cached revision", self.on_terminal("--local", "--no_keep", code=75))
        listing.write_text(json.dumps({"files": {name: {} for name in self.hub.files}}))
        self.assertIn(WARNING, self.on_terminal("--local", "--no_keep"))
        self.assertTrue((self.repository / ".no_exist" / COMMIT / "generation_config.json").exists())
        (self.repository / "snapshots" / COMMIT / SHARDS[1]).unlink()
        self.assertNotIn("cached revision", self.on_terminal("--local", "--no_keep", code=75))

    def test_a_refusal_a_moved_branch_and_a_pool_take_no_cached_revision(self):
        self.succeed(*self.job, "--local")
        for status, name, code in ((403, "GatedRepo", 77), (404, "RepoNotFound", 78)):
            self.hub.errors = [(status, {"X-Error-Code": name})] * 100
            self.on_terminal("--local", code=code)
        self.hub.errors = []
        self.hub.main = self.hub.commits["new"] = "f" * 40
        self.hub.list = lambda request, *_: self.hub.reply(request, 408)
        self.assertNotIn("cached revision", self.on_terminal("--local", code=75))
        self.hub.stop()
        self.start_pool([[]], env=self.env)
        self.assertNotIn("cached revision", self.on_terminal(code=75))

    def test_a_limit_names_the_explanation_and_the_token(self):
        self.hub.errors = [(429, {"RateLimit": '"api";r=0;t=3000', "X-Error-Message": "Too many calls"})] * 100
        self.assertRegex(self.succeed(*self.job, "--local", code=75).stderr, "Too many calls.*HF_TOKEN.*3000 s")
        self.hub.errors, self.hub.token, self.env["HF_TOKEN"] = [], "secret", "secret"
        self.hub.file_error = (402, {"X-Error-Code": "EgressLimitReached", "X-Error-Message": "Upgrade your plan"})
        said = self.succeed(*self.job, "--local", code=1).stderr
        self.assertIn("allowance is used up (402, Upgrade your plan)", said)
        self.assertEqual(("HF_TOKEN" in said, self.hub.downloads.count(LARGE)), (False, 1))


if __name__ == "__main__":
    unittest.main()
