"""An answer looks the same in the terminal, the viewer and the report, and a summary's rows open the same answers."""
# ctest: LABELS needs.browser

import collections
import json
import re
import subprocess
import unittest
from pathlib import Path
from urllib.parse import urlencode

from tests.served.mock_server import MockServer, stream
from tests.support.byte_model import write_byte_model
from tests.support.pictures import data_url, png
from tests.support.programs import NEOX, ROOT
from tests.support.system_programs import NODE, require_browser
from tests.support.terminal import on_terminal
from tests.support.test_cases import PoolTest

RULES = "You are the careful assistant of a small bank, and you answer each customer briefly and politely. " * 3
PLACES = ["Lutz", "Oslo", "Rome", "Bern", "Riga", "Kyiv"]
LABELS = ["billing", "fraud", "other"]


def call(name, **arguments):
    return json.dumps({"name": name, "arguments": arguments})


# For each kind: its target, the baseline's answer and the candidate's, by the number of the question.
SCORED = {
    "short": (lambda n: PLACES[n], lambda n: PLACES[n], lambda n: PLACES[n] if n % 2 else "Paris"),
    "labels": (lambda n: LABELS[n % 3], lambda n: LABELS[n % 3], lambda n: "other" if n % 3 == 1 else LABELS[n % 3]),
    "translations": (
        lambda n: f"The old train to {PLACES[n]} leaves from the second platform every morning.",
        lambda n: f"The old train to {PLACES[n]} leaves from the second platform each morning.",
        lambda n: f"A train for {PLACES[n]} departs in the morning.",
    ),
    "fields": (
        lambda n: json.dumps({"name": "Ada", "address": {"city": PLACES[n]}}),
        lambda n: json.dumps({"name": "Ada", "address": {"city": PLACES[n]}}),
        lambda n: json.dumps({"name": "Eve" if n < 3 else "Ada", "address": {"city": PLACES[n] if n < 4 else "?"}}),
    ),
    "tools": (
        lambda n: call(["set_timer", "weather"][n % 2], city=PLACES[n]),
        lambda n: call(["set_timer", "weather"][n % 2], city=PLACES[n]),
        lambda n: call("weather", city=PLACES[n]),
    ),
}


def one_line(text):
    return " ".join(re.sub(r"<image:\w+>", "[image] ", text).split())


def verdict_of(answer):
    return answer.get("credit_text") or ("right" if answer["right"] else "wrong")


class Answers(PoolTest):
    def setUp(self):
        super().setUp()
        self.get = self.viewer()

    def score(self, kind, *flags, name=""):
        """Scores the two sides from files of different names, and returns the runs' names."""
        target, *sides = SCORED[kind]
        names = [f"{name or kind}-{side}" for side in ("old", "new")]
        for run, answer in zip(names, sides, strict=True):
            rows = [{"question": f"{RULES}What about case {n} of {name or kind}?"} for n in range(6)]
            for n, row in enumerate(rows):
                row |= {"target": target(n), "response": answer(n), "topic": f"t{n // 3}"}
            self.succeed("score", self.write(f"{run}.jsonl", rows), "--name", run, *flags)
        return names

    def ask(self, name, rows, *flags):
        """Runs two served models, of which the second is wrong on the odd questions."""

        def reply(chat):
            number = int(re.search(r"case (\d)", json.dumps(chat.body["messages"][-1]))[1])
            return stream("Paris" if chat.body["model"] == "new" and number % 2 else PLACES[number])

        server = MockServer(reply, None)
        self.addCleanup(server.close)
        task = self.write(f"{name}.jsonl", [row | {"answer": PLACES[n]} for n, row in enumerate(rows)])
        for side in ("old", "new"):
            model = ("--model_args", f"model={side},base_url={server.url}", "--apply_chat_template")
            self.succeed("run", *model, "--tasks", task, "--name", f"{name}-{side}", *flags)
        return [f"{name}-old", f"{name}-new"]

    def browse(self, *arguments):
        require_browser()
        command = [NODE, "test/from_verdict.ts", self.daemons[0].printed[0], self.path("report.html"), *arguments]
        self.assert_fails(subprocess.run(command, cwd=ROOT / "site", capture_output=True, text=True, check=False), 0)

    def run_word(self, name):
        return next(f"{run['job']}.{run['run']}" for run in self.get("jobs")["items"] if run.get("name") == name)

    def report(self, *words):
        self.succeed(*words, "--local", "--html", self.path("report.html"))
        page = Path(self.path("report.html")).read_text()
        return json.loads(re.search(r'id="report">(.*?)</script>', page)[1])

    def compared(self, names, **query):
        return self.get("compare?" + urlencode({"a": self.run_word(names[0]), "b": self.run_word(names[1])} | query))

    def assert_same_everywhere(self, names):
        """Returns the question and the two verdicts of each answer that the terminal lists."""
        show = [self.program, "compare", "--local", *names, "--show", "changed"]
        terminal = one_line(on_terminal(show, self.folder, self.environment).text)
        questions = self.report("compare", *names)["answers"][0]["questions"]
        in_report = [(one_line(one["question"]), *map(verdict_of, one["answers"])) for one in questions]
        items = self.compared(names)["items"]
        in_viewer = [(one_line(one["question"]), verdict_of(one["a"]), verdict_of(one["b"])) for one in items]
        self.assertEqual(sorted(in_report), sorted(in_viewer))
        job, run = self.run_word(names[1]).split(".")
        task = self.get(f"jobs/{job}")["tasks"][0]
        of_run = self.get(f"jobs/{job}/runs/{run}/items/{task}?verdict=leading")["items"]
        on_its_page = [(one_line(one["question"]), verdict_of(one)) for one in of_run]
        self.assertEqual(on_its_page, [one[::2] for one in in_viewer])
        changed = [one for one in in_viewer if one[1] != one[2]]
        self.assertTrue(changed)
        for question, old, new in changed:
            self.assertRegex(terminal, rf"{re.escape(question)} [^?]*\b{re.escape(old)} [^?]*\b{re.escape(new)} ")
            self.assertNotIn("careful assistant", question)
        return changed

    def test_scored_files(self):
        for kind in SCORED:
            with self.subTest(kind):
                question, old, new = self.assert_same_everywhere(self.score(kind))[0]
                self.assertRegex(question, r"^… What about case \d of ")
                self.assertRegex(f"{old} {new}", r"^\d\d\.\d% \d\d\.\d%$" if kind == "translations" else "^right ")
        scorer = self.write("near.py", "def near(response, target):\n    return 0.6 if response == target else 0.25\n")
        changed = self.assert_same_everywhere(self.score("short", "--scorer", f"{scorer}:near", name="function"))
        self.assertEqual(changed[0][1:], ("60.0%", "25.0%"))

    def test_prompts_conversations_and_images(self):
        questions = [f"Where is case {n}?" for n in range(6)]
        names = self.ask("prompted", [{"question": one} for one in questions], "--prompt", RULES + "{question}")
        self.assertEqual(self.assert_same_everywhere(names)[0], ("… Where is case 1?", "right", "wrong"))

        def conversation(number):
            image = {"type": "image_url", "image_url": {"url": data_url(png(number))}}
            photo = [{"type": "text", "text": RULES}, image]
            turns = (("system", RULES), ("user", photo), ("assistant", "I see."), ("user", questions[number]))
            return {"messages": [{"role": role, "content": content} for role, content in turns]}

        names = self.ask("talks", [conversation(n) for n in range(6)])
        self.assertEqual(self.assert_same_everywhere(names)[0], ("[image] Where is case 1?", "right", "wrong"))
        self.browse("images", *map(self.run_word, names))

    def test_one_wrong_sample_of_three_is_a_change(self):
        asked = collections.Counter()

        def reply(chat):
            asked[key := (chat.body["model"], chat.question)] += 1
            return stream("Paris" if key[0] == "new" and "Oslo" in key[1] and asked[key] == 1 else "Yes")

        server = MockServer(reply, None)
        self.addCleanup(server.close)
        task = self.write("repeated.jsonl", [{"question": f"Is {place} a town?", "answer": "Yes"} for place in PLACES])
        flags = ("--apply_chat_template", "--repeats", "3", "--gen_kwargs", "temperature=0.7", "--tasks", task)
        for name in ("old", "new"):
            self.succeed("run", "--model_args", f"model={name},base_url={server.url}", *flags, "--name", name)
        in_report = self.report("compare", "old", "new")["answers"][0]["questions"]
        changed = [one["question"] for one in in_report if one["has_changed"]]
        self.assertEqual(changed, ["Is Oslo a town?"])
        self.assertEqual([one["question"] for one in self.compared(["old", "new"], only="changed")["items"]], changed)

    def test_choices(self):
        rows = "".join(f"{RULES.replace(',', '')}Case {n} is in,{place},Paris,A\n" for n, place in enumerate(PLACES))
        task = self.write("choices.csv", "Question,A,B,Answer\n" + rows)
        other = write_byte_model(Path(self.path("other")), context=8192)
        for name, model in (("old", NEOX), ("new", other)):
            self.succeed("run", "--local", "--llm_name", model, "--tasks", task, "--name", name)
        self.assert_same_everywhere(["old", "new"])

    def test_each_row_of_a_summary_opens_its_answers(self):
        for kind, selection, listed, changed in (
            ("labels", {"part": "label", "group": "fraud"}, [1, 4], [1, 4]),
            ("fields", {"part": "field", "group": "address.city"}, list(range(6)), [4, 5]),
            ("tools", {"part": "tool", "group": "set_timer"}, [0, 2, 4], [0, 2, 4]),
            ("short", {"group_by": "topic", "group": "t1"}, [3, 4, 5], [4]),
        ):
            with self.subTest(kind):
                names = self.score(kind)
                numbers = [
                    [int(one["question"].split()[4]) for one in self.compared(names, **selection, **only)["items"]]
                    for only in ({}, {"only": "changed"})
                ]
                self.assertEqual(numbers, [listed, changed])
                job = self.run_word(names[1]).split(".")[0]
                query = urlencode(selection | {"only": "wrong", "verdict": "leading"})
                wrong = self.get(f"jobs/{job}/runs/1/items/{names[1]}?{query}")["items"]
                self.assertEqual([one["number"] for one in wrong], changed)
                grouping = ("--group_by", "topic") if "group_by" in selection else ()
                task = self.report("compare", *names, *grouping)["answers"][0]
                (group,) = (one for one in task["groups"] if one["key"] == selection["group"])
                self.assertEqual(sorted(task["questions"][place]["id"] for place in group["places"]), listed)

    def test_a_verdict_leads_to_its_answers_in_a_browser(self):
        models = ["base", "same", "tuned", "fourth", "fifth"]

        def reply(chat):
            number = int(re.findall(r"\d+", chat.question)[-1])
            is_ticket = "Ticket" in chat.question
            is_wrong = is_ticket and number % 3 == 1 and chat.body["model"] in ("tuned", "fourth")
            return stream("other" if is_wrong else LABELS[number % 3] if is_ticket else str(number + 100))

        server = MockServer(reply, None)
        self.addCleanup(server.close)
        sums = self.write("sums.jsonl", [{"question": f"100 plus {n}?", "answer": str(n + 100)} for n in range(30)])
        tickets = self.write("tickets.jsonl", [{"text": f"Ticket {n}", "label": LABELS[n % 3]} for n in range(90)])
        served = ("--model_args", f"base_url={server.url}", "--llm_name", *models)
        self.succeed("run", *served, "--apply_chat_template", "--tasks", f"{sums},{tickets}", "--name", "five")
        self.report("results", "five")
        self.browse("labels", self.get("experiments")["items"][0]["id"])

    def test_runs_are_offered_by_their_questions(self):
        old, new = self.score("short")
        rows = [{"question": f"Is {n} even?", "target": "yes", "response": "yes"} for n in range(4)]
        self.succeed("score", self.write(f"elsewhere/{new}.jsonl", rows), "--name", "namesake")
        offered = self.get("jobs?" + urlencode({"shares": self.run_word(new), "task": new}))["items"]
        self.assertEqual([run["name"] for run in offered], [old])


if __name__ == "__main__":
    unittest.main()
