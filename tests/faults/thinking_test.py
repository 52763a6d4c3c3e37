"""Without flags, a model that thinks gets room for it, and only its answer is scored (docs/reference/chat.md)."""
# ctest: LABELS needs.torch

import json
import unittest
from pathlib import Path

from tests.served.support import ServedTest
from tests.support.chain_model import write_chain_model
from tests.support.programs import WITH_LM_EVAL, WITH_TRANSFORMERS

MARKERS = ["<think>", "</think>"]
# The prompt ends like the question, which so selects the reply.
ECHO = "{% for m in messages %}[{{ m.role }}]{{ m.content }}{% endfor %}"
OPENING = ECHO + "[assistant]<think>\n{{ '' }}"
ENDLESS = [f" word{n}" for n in range(1100)]


def thought(tokens):
    return [" Rome?", "\n\n", *(f" step{n}" for n in range(tokens)), "</think>", " Paris"]


def use_transformers(model):
    """The native engine lacks this activation."""
    config = Path(model, "config.json")
    config.write_text(json.dumps(json.loads(config.read_text()) | {"hidden_act": "mish"}))


class Thinking(ServedTest):
    def setUp(self):
        super().setUp()
        self.environment |= WITH_LM_EVAL | WITH_TRANSFORMERS

    def ask(self, model, questions, *flags):
        rows = [{"question": question, "answer": "Paris"} for question in questions]
        (self.folder / "own.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))
        out = f"out{len(list(self.folder.iterdir()))}"
        done = self.muster("run", "--local", model, "--tasks", "own.jsonl", "-o", out, "-s", *flags)
        self.said = done.stdout + done.stderr
        samples = self.samples(out)
        return [one["exact_match"] for one in samples], [one["resps"][0][0] for one in samples]

    def test_a_prompt_that_opens_the_thinking(self):
        model = write_chain_model(self.folder / "m", {"\n": thought(3000)}, OPENING)
        self.assertEqual(self.ask(model, ["Capital?", "Which city?"])[0], [1, 1])
        self.assertIn("thinks for up to 32768 tokens", self.said)
        self.assertNotIn("warning", self.said)
        self.assertEqual(self.ask(model, ["Capital?"], "--gen_kwargs", "max_gen_toks=50")[0], [0])

    def test_only_a_reply_that_opens_the_thinking_gets_the_room(self):
        for engine, tokens in (("native", 3000), ("transformers", 1100)):
            replies = {"?": ["<think>", *thought(tokens)], "!": ENDLESS, ".": ["Paris"]}
            model = write_chain_model(self.folder / engine, replies, ECHO, MARKERS)
            if engine == "transformers":
                use_transformers(model)
            scores, texts = self.ask(model, ["Capital?", "Talk!", "Name it."])
            self.assertIn(f"computing with {engine}", self.said)
            self.assertEqual((scores, texts[1]), ([1, 0, 1], "".join(ENDLESS[:1024]).lstrip()), engine)
            self.assertNotIn("asked again", self.said)

    def test_a_fine_tune_whose_files_name_no_format(self):
        model = write_chain_model(self.folder / "m", {"?": ["<think>", *thought(3000)], ".": ["Paris"]}, ECHO)
        for _ in range(2):
            self.assertEqual(self.ask(model, ["Capital?", "Name it."])[0], [1, 1])
            self.assertNotIn("warning", self.said)

    def test_the_job_without_room_never_stands_for_the_fine_tune(self):
        chat = write_chain_model(self.folder / "chat", {"?": ["Paris"]}, ECHO)
        tuned = write_chain_model(self.folder / "tuned", {"?": ["<think>", *thought(1100)]}, ECHO)
        (self.folder / "own.jsonl").write_text(json.dumps({"question": "Capital?", "answer": "Paris"}))
        for name, models in (("pair", (chat, tuned)), ("pair", (chat, tuned)), ("alone", (tuned,))):
            self.muster("run", "--local", *models, "--tasks", "own.jsonl", "--name", name)
            for runs in ((name,) if len(models) == 2 else (chat, name), (chat, tuned)):
                done = self.muster("compare", "--local", *runs, "--json")
                compared = json.loads(done.stdout)
                self.assertEqual([compared["tasks"][0][side] for side in ("score_a", "score_b")], [1, 1], runs)
                self.assertEqual((compared["summary"]["warnings"], "several jobs" in done.stderr), ([], False))
        self.muster("rm", "--local", "alone")
        self.assertNotIn("tuned", self.muster("jobs", "--local", "--all").stdout)

        done = self.muster("run", "--local", chat, tuned, "--tasks", "own.jsonl", "--name", "last", "--json")
        second = json.loads(done.stdout.splitlines()[-1])["models"][1]["job"]
        self.muster("rename", "--local", second, "best")
        renamed = json.loads(self.muster("compare", "--local", "last", "--json").stdout)
        self.assertEqual(renamed["tasks"][0]["score_b"], 1)
        self.muster("rm", "--local", "best")
        refused = self.muster("compare", "--local", tuned, chat, "--max_drop", "0.02", code=1)
        self.assertIn("the baseline had no room to think", refused.stdout + refused.stderr)

    def test_a_model_that_never_thinks_is_asked_as_before(self):
        model = write_chain_model(self.folder / "m", {"?": ["Paris"]}, ECHO)
        self.assertEqual(self.ask(model, ["Capital?"])[0], [1])
        request = json.loads(self.muster("requests", "own.jsonl", "--llm_name", model).stdout)
        self.assertEqual(request, {"context": "[user]Capital?", "until": [], "max_gen_toks": 1024})

    def test_choices_are_scored_after_the_thinking(self):
        model = write_chain_model(self.folder / "m", {"\n": thought(3)}, OPENING)
        (self.folder / "own.jsonl").write_text(json.dumps({"question": "Snow?", "choices": ["a", "b"], "answer": "a"}))
        self.muster("run", "--local", model, "--tasks", "own.jsonl", "--apply_chat_template", "-o", "out", "-s")
        self.assertRegex(self.samples("out")[0]["arguments"]["gen_args_0"]["arg_0"], r"<think>\s*</think>\s*$")


if __name__ == "__main__":
    unittest.main()
