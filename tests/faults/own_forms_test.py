"""Each model is asked in its own way, and a template gets the tools of each row (docs/reference/chat.md)."""
# ctest: LABELS needs.torch

import csv
import json
import re
import shutil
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

    def model(self, name, template="", context=4096):
        folder = Path(write_byte_model(self.folder / name, context=context))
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
        self.assertIn("cannot be sent as", self.run_local(*words, "--apply_chat_template", "false", code=78).stderr)
        self.run_local(*words, "-o", "out", "-s")
        self.assertRegex(
            self.first_prompt("base", "own"), r"^Be brief\.\n\n(Q: [12] \+ 1\?\nA: [23]\n\n){2}Q: 0 \+ 1\?\nA:$"
        )
        self.assertEqual(self.first_prompt("chat", "own"), "<system>Be brief.<user>0 + 1?<assistant>")
        self.assertEqual([self.first_prompt(model, "picks") for model in ("base", "chat")], ["Snow is"] * 2)
        compared = json.loads(self.muster("compare", "--local", "pair", "--json").stdout)
        self.assertEqual([task["common"] for task in compared["tasks"]], [1, 3])
        self.assertIn('base: "Q: ... A:" with 2 examples. chat: its chat template.', compared["summary"]["caption"])
        self.assertEqual([one for one in compared["summary"]["warnings"] if "differ" in one], [])

    def test_both_forms_share_the_column_of_a_sweep(self):
        models = self.model("base"), self.model("chat", TURNS)
        self.write("talk.jsonl", [asked(f"{n} + 1?", str(n + 1)) for n in range(4)])
        self.write("asked.jsonl", [{"question": f"{n} + 1?", "answer": str(n + 1)} for n in range(4)])
        self.write("labels.jsonl", [{"text": f"Mail {n}", "label": ("spam", "work")[n % 2]} for n in range(8)])
        done = self.run_local(*models, "--tasks", "talk.jsonl,asked.jsonl,labels.jsonl", "-o", "out")
        (summary,) = (self.folder / "out").glob("*.csv")
        rows = list(csv.DictReader(summary.read_text().splitlines()))
        self.assertEqual([name for name in rows[0] if "(2)" in name], [])
        self.assertEqual([(row["talk_shots"], row["asked_shots"]) for row in rows], [("2", "2"), ("0", "0")])
        self.assertNotIn("", [row[task] for row in rows for task in ("talk", "asked", "labels")])
        self.assertIn("chat models with their templates and others with plain prompts", done.stdout)
        self.assertNotIn("num_fewshot", done.stdout)

        varied = ("--vary", "num_fewshot=3", "--vary", "num_fewshot=0", "--json")
        done = self.run_local(*models, "--tasks", "asked.jsonl", *varied)
        summary = json.loads(done.stdout.splitlines()[-1])
        shots = [{name: score["shots"] for name, score in row["scores"].items()} for row in summary["models"]]
        self.assertEqual(shots, [{"asked": 3}, {"asked (2)": 0}] * 2)

    def test_files_that_get_no_template_beside_one_that_does(self):
        models = self.model("chat", TURNS), self.model("base")
        self.write("asked.jsonl", [{"question": f"{n} + 1?", "answer": str(n + 1)} for n in range(3)])
        self.write("raw.jsonl", [{"prompt": f"{n} + 1 =", "completion": str(n + 1)} for n in range(3)])
        self.write("picks.jsonl", [{"question": "Snow is", "choices": ["white", "red"], "answer": "white"}])
        done = self.run_local(*models, "--tasks", "asked.jsonl,raw.jsonl,picks.jsonl", "--json")
        last = json.loads(done.stdout.splitlines()[-1])
        self.assertEqual(sorted(column["name"] for column in last["columns"]), ["asked", "picks", "raw"])
        self.assertNotIn("template", str(last["columns"]))
        self.assertIn("no chat template for picks and raw", last["summary"]["caption"])
        for name, tasks in (("both", "asked.jsonl,picks.jsonl"), ("alone", "picks.jsonl")):
            self.run_local(models[0], "--tasks", tasks, "--name", name, "-o", name, "-s")
            compared = json.loads(self.muster("compare", "--local", f"./{name}", name, "--json").stdout)
            self.assertNotIn("sent without", str(compared["warnings"] + compared["summary"]["warnings"]))

    def test_a_small_context_makes_no_other_column(self):
        models = self.model("large", TURNS, context=1200), self.model("small", TURNS, context=400)
        self.write("own.jsonl", [{"question": "1 + 1?", "answer": "2"}])
        done = self.muster("run", "--local", *models, "--tasks", "own.jsonl", "--json")
        summary = json.loads(done.stdout.splitlines()[-1])
        self.assertEqual([list(row["scores"]) for row in summary["models"]], [["own"], ["own"]])

    def test_what_is_sent_as_it_is(self):
        models = self.model("base"), self.model("chat", TURNS)
        for name, prompt, target in (("asked", "question", "answer"), ("raw", "prompt", "completion")):
            self.write(f"{name}.jsonl", [{prompt: f"{n} + 1 =", target: str(n + 1)} for n in range(3)])
        shutil.copy(self.folder / "asked.jsonl", self.folder / "stopped.jsonl")
        self.write("stopped.task.json", [{"until": ["."]}])
        self.write("labels.jsonl", [{"text": f"Mail {n}", "label": ("spam", "work")[n % 2]} for n in range(8)])
        for task, flags, of_base, of_chat in (
            ("asked.jsonl", [], r"(Q: .*\nA: .\n\n){2}Q: 0 \+ 1 =\nA:", r"<user>0 \+ 1 =<assistant>"),
            ("asked.jsonl", ["--apply_chat_template", "false"], r"0 \+ 1 =", r"0 \+ 1 ="),
            ("asked.jsonl", ["--prompt", "Say {question}"], r"Say 0 \+ 1 =", r"<user>Say 0 \+ 1 =<assistant>"),
            ("raw.jsonl", [], r"0 \+ 1 =", r"0 \+ 1 ="),
            ("stopped.jsonl", [], r"0 \+ 1 =", r"0 \+ 1 ="),
            ("labels.jsonl", [], r"(?s)[^0-9<]*Mail 0\nLabel:", r"(?s)<user>[^0-9]*Mail 0.*<assistant>"),
        ):
            shutil.rmtree(self.folder / "out", ignore_errors=True)
            self.run_local(*models, "--tasks", task, *flags, "-o", "out", "-s")
            for model, expected in (("base", of_base), ("chat", of_chat)):
                sent = self.first_prompt(model, "*")
                self.assertTrue(re.fullmatch(expected, sent), (task, flags, sent))
                shown = self.muster("requests", task, "--llm_name", f"./{model}", *flags).stdout
                self.assertEqual(json.loads(shown.splitlines()[0])["context"], sent)

    def test_only_a_chat_model_needs_python(self):
        self.environment |= {"MUSTER_LM_EVAL": ""}
        chat = self.model("chat", TURNS)
        self.run_local(self.model("base"), "--tasks", "sums.jsonl")
        refusal = self.run_local(chat, "--tasks", "sums.jsonl", code=78).stderr
        self.assertRegex(refusal, "(?s)install.*--apply_chat_template false")
        self.run_local(chat, "--tasks", "sums.jsonl", "--apply_chat_template", "false")

    def test_a_prompt_beyond_the_context_fails_its_item(self):
        self.write("own.jsonl", [{"question": "Long? " * count, "answer": "yes"} for count in (1, 2, 900)])
        for model in (self.model("base"), self.model("chat", TURNS)):
            done = self.run_local(model, "--tasks", "own.jsonl", code=1)
            self.assertRegex(done.stdout + done.stderr, "(?s)1 (of 3 )?items? failed.*context")

    def test_tools_reach_the_model_or_stop_the_run(self):
        rows = [asked("Go!", None, tools=[{"name": name}]) for name in ("s", "time")]
        for row in rows:
            row["messages"][-1]["tool_calls"] = [{"function": row["tools"][0]}]
        self.write("own.jsonl", rows)
        self.run_local(self.model("able", TOOLS + TURNS), "--tasks", "own.jsonl", "-o", "out", "-s")
        self.assertEqual(self.first_prompt("_able", "own"), "[s]<system>Be brief.<user>Go!<assistant>")
        words = (self.model("unable", TURNS), "--tasks", "own.jsonl")
        refusal = self.run_local(*words, code=78).stderr
        self.assertRegex(refusal, "leaves out the tools.*--system_column.*--tools_column")
        self.run_local(*words, "--tools_column", "")
        self.run_local(*words, "--system_column", "tools", "-o", "out", "-s")
        self.assertRegex(self.first_prompt("unable", "own"), "(?s)^<system>.*Tools: .*<user>Go!<assistant>$")


if __name__ == "__main__":
    unittest.main()
