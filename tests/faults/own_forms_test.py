"""Each model is asked in its own way, and a template gets the tools of each row (docs/reference/chat.md)."""
# ctest: LABELS needs.torch

import json
import unittest
from pathlib import Path

from tests.served.support import ServedTest
from tests.support.byte_model import write_byte_model
from tests.support.programs import WITH_LM_EVAL

TURNS = "{% for m in messages %}<{{ m.role }}>{{ m.content }}{% endfor %}<assistant>"
TOOLS = "{% for tool in tools or [] %}[{{ tool.function.name }}]{% endfor %}"


def asked(question, answer, **others):
    turns = {"system": "Be brief.", "user": question, "assistant": answer}
    return {"messages": [{"role": role, "content": text} for role, text in turns.items()], **others}


class OwnForms(ServedTest):
    def setUp(self):
        super().setUp()
        self.environment |= WITH_LM_EVAL

    def model(self, name, template=""):
        folder = Path(write_byte_model(self.folder / name, context=4096))
        if template:
            (folder / "chat_template.jinja").write_text(template)
        return str(folder)

    def write(self, name, rows):
        (self.folder / name).write_text("".join(json.dumps(row) + "\n" for row in rows))

    def run_local(self, *words, code=0):
        return self.muster("run", "--local", *words, "--gen_kwargs", "max_gen_toks=2", code=code)

    def first_prompt(self, model, task):
        (file,) = (self.folder / "out").rglob(f"*{model}/samples_{task}_*.jsonl")
        return json.loads(file.read_text().splitlines()[0])["arguments"]["gen_args_0"]["arg_0"]

    def test_a_base_model_and_a_chat_model_pair(self):
        models = self.model("base"), self.model("chat", TURNS)
        self.write("own.jsonl", [asked(f"{n} + 1?", str(n + 1)) for n in range(3)])
        self.write("picks.jsonl", [{"question": "Snow is", "choices": ["white", "red"], "answer": "white"}])
        words = (*models, "--tasks", "own.jsonl,picks.jsonl", "--name", "pair")
        self.assertIn("--apply_chat_template auto", self.run_local(*words, code=78).stderr)
        self.run_local(*words, "--apply_chat_template", "auto", "-o", "out", "-s")
        self.assertRegex(
            self.first_prompt("base", "own"), r"^Be brief\.\n\n(Q: [12] \+ 1\?\nA: [23]\n\n){2}Q: 0 \+ 1\?\nA:$"
        )
        self.assertEqual(self.first_prompt("chat", "own"), "<system>Be brief.<user>0 + 1?<assistant>")
        self.assertEqual([self.first_prompt(model, "picks") for model in ("base", "chat")], ["Snow is"] * 2)
        compared = json.loads(self.muster("compare", "--local", "pair", "--json", "--grading", "default").stdout)
        self.assertEqual([task["common"] for task in compared["tasks"]], [1, 3])
        self.assertIn('base: "Q: ... A:" with 2 examples. chat: its chat template.', compared["summary"]["caption"])
        self.assertEqual([one for one in compared["summary"]["warnings"] if "differ" in one], [])

    def test_tools_reach_the_template_or_get_a_warning(self):
        rows = [asked("Go!", None, tools=[{"name": name}]) for name in ("ping", "time")]
        for row in rows:
            row["messages"][-1]["tool_calls"] = [{"function": row["tools"][0]}]
        self.write("own.jsonl", rows)
        models = self.model("able", TOOLS + TURNS), self.model("unable", TURNS)
        done = self.run_local(*models, "--tasks", "own.jsonl", "--apply_chat_template", "-o", "out", "-s")
        self.assertEqual(self.first_prompt("_able", "own"), "[ping]<system>Be brief.<user>Go!<assistant>")
        self.assertRegex(done.stdout, "unable: own: the chat template leaves out the tools")
        self.assertIn("muster serve", done.stdout)


if __name__ == "__main__":
    unittest.main()
