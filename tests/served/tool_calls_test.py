"""A file's tools reach the server, and its calls are compared with the server's."""

import json
import unittest

from tests.served.mock_server import Reply, stream
from tests.served.support import ServedTest

TIME = {"name": "time", "arguments": {"offset": 5.5}}
PING = {"name": "ping", "arguments": {}}
FUNCTIONS = [{"name": name, "parameters": {"type": "object", "properties": {}}} for name in ("time", "ping")]
TOOLS = [{"type": "function", "function": function} for function in FUNCTIONS]
TARGETS = {"Time?": [TIME], "Both!": [TIME, PING], "Ping!": [PING], "Hi!": []}


def as_sent(call):
    return {"type": "function", "function": call | {"arguments": json.dumps(call["arguments"])}}


def open_ai_row(question, calls):
    reply = {"role": "assistant", "content": None if calls else "Hello!", "tool_calls": list(map(as_sent, calls))}
    return {"messages": [{"role": "user", "content": question}, reply], "tools": TOOLS}


def share_gpt_row(question, calls):
    reply = {"from": "function_call", "value": json.dumps(calls)} if calls else {"from": "gpt", "value": "Hello!"}
    return {"conversations": [{"from": "human", "value": question}, reply], "tools": json.dumps(FUNCTIONS)}


def streamed(calls):
    pieces = []
    for index, call in enumerate(calls):
        pieces.append({"index": index, "id": f"call{index}", "function": {"name": call["name"], "arguments": ""}})
        pieces += [{"index": index, "function": {"arguments": one}} for one in json.dumps(call["arguments"])]
    return stream(*({"tool_calls": [piece]} for piece in pieces), finish_reason="tool_calls")


def at_once(calls):
    message = {"role": "assistant", "content": "Let me see.", "tool_calls": list(map(as_sent, calls))}
    return Reply([json.dumps({"choices": [{"message": message, "finish_reason": "tool_calls"}]})])


class ToolCalls(ServedTest):
    def write(self, rows):
        (self.folder / "calls.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))

    def scores(self, answers, form=streamed):
        self.sent = []

        def answer(chat):
            self.sent.append(chat.body)
            calls = answers.get(chat.question)
            return form(calls) if calls else stream("Good day.")

        results = self.results(self.serve(answer).url, "--tasks", "calls.jsonl")
        rows = results["muster"]["group_by"]["calls"]["tool"]["values"]
        return results["results"]["calls"]["muster_acc,contains"], {row["value"]: row["score"] for row in rows}

    def test_right_calls_are_right_in_both_layouts_and_any_order(self):
        for layout, form in ((open_ai_row, streamed), (share_gpt_row, at_once)):
            self.write(layout(*row) for row in TARGETS.items())
            scores = self.scores({question: calls[::-1] for question, calls in TARGETS.items()}, form)
            self.assertEqual(scores, (1, {"time": 1, "ping": 1, "(no call)": 1}))
            self.assertEqual([body["tools"] for body in self.sent], [TOOLS] * 4)

    def test_each_tool_has_its_row(self):
        self.write(open_ai_row(*row) for row in TARGETS.items())
        late = TIME | {"arguments": {"offset": 6}}
        scores = self.scores({"Time?": [late], "Both!": [PING, late], "Ping!": [PING], "Hi!": [PING]})
        self.assertEqual(scores, (0.25, {"time": 0, "ping": 1, "(no call)": 0}))

    def test_earlier_calls_and_results_are_sent_as_the_api_has_them(self):
        row = share_gpt_row("Time?", [TIME])
        row["conversations"] += [
            {"from": "observation", "value": "noon"},
            {"from": "function_call", "value": json.dumps(PING)},
        ]
        self.write([row])
        self.assertEqual(self.scores({"noon": [PING]})[0], 1)
        _, call, result = self.sent[0]["messages"]
        self.assertEqual(call["tool_calls"][0]["function"], as_sent(TIME)["function"])
        self.assertEqual((result["role"], result["tool_call_id"]), ("tool", call["tool_calls"][0]["id"]))

    def test_a_servers_calls_count_for_a_target_that_is_text(self):
        self.write([{"question": "Time?", "target": json.dumps(TIME)}])
        self.assertEqual(self.scores({"Time?": [TIME]})[0], 1)

    def test_damaged_tools_name_their_line(self):
        self.write([share_gpt_row("Time?", [TIME]), share_gpt_row("Hi!", []) | {"tools": "[{time"}])
        done = self.run_on(self.serve().url, "--tasks", "calls.jsonl", code=78)
        self.assertIn("line 2, column 'tools'", done.stderr)

    def test_choices_that_the_prompt_lists_are_sent_once(self):
        self.write([{"question": "Capital of Peru?", "A": "Lima", "B": "Quito", "answer": "A"}])
        forms = ((r"A) {A}\nB) {B}", "A", "B"), (r"a. {B} b. {A}", "B", "A"), (r"1. {B}\n2. {A}", "2", "1"))
        for listed, *replies in (*forms, ("{A} or {B}?", "Lima", "Quito")):
            for reply, score in zip(replies, (1, 0), strict=True):
                url = self.serve(lambda chat, text=reply: stream(text * chat.question.count("Lima"))).url
                results = self.results(url, "--tasks", "calls.jsonl", "--prompt", r"{question}\n" + listed)
                scores = [value for key, value in results["results"]["calls"].items() if key.startswith("muster_acc,")]
                self.assertEqual(scores, [score], (listed, reply))


if __name__ == "__main__":
    unittest.main()
