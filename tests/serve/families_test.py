"""Thinking, calls and forced replies with the real chat templates of model families. It needs transformers."""

import functools
import json
import select
import socket
import unittest
from typing import Any
from unittest import mock

from tests.serve import formats
from tests.serve.codecs_support import codec_of, prepare, read, real_codec
from tests.serve.support import Json, user

# isort: split
from muster.serve.codec import Codec, Prepared
from muster.serve.formats import schemas
from muster.serve.formats.parsing import Parsed
from muster.serve.inputs.errors import ApiError

QWEN_3, QWEN_35, GEMMA, GPT_OSS = "Qwen-Qwen3-0.6B", "Qwen3.5-4B", "google-gemma-4-31B-it", "openai-gpt-oss-120b"
LLAMA, MINISTRAL = "meta-llama-Llama-3.1-8B-Instruct", "mistralai-Ministral-3-14B-Reasoning-2512"
GLIMMER, SOLAR = "muse-glimmer", "upstage-Solar-Open-100B"
# By template: its format, and the text that follows a reply with calls.
FAMILIES = {
    QWEN_3: ("qwen-json", "<|im_end|>"),
    QWEN_35: ("qwen-xml", "<|im_end|>"),
    "ByteDance-Seed-OSS": ("qwen-xml", "<seed:eos>"),
    GEMMA: ("gemma4", "<|tool_response>"),
    LLAMA: ("llama3", "<|eot_id|>"),
    GPT_OSS: ("gpt-oss", "<|call|>"),
    GLIMMER: ("muse-glimmer", "<|eot|>"),
    SOLAR: ("solar-open", "<|calls|>"),
    MINISTRAL: ("mistral", "<|endoftext|>"),
    "Mistral-Small-3.2-24B-Instruct-2506": ("mistral", "<|endoftext|>"),
    "mistralai-Mistral-Nemo-Instruct-2407": ("mistral", "<|endoftext|>"),
    "GLM-4.6": ("glm", "<|observation|>"),
    "GLM-4.7-Flash": ("glm", "<|observation|>"),
    "moonshotai-Kimi-K2": ("kimi-k2", "<|im_end|>"),
    "Kimi-K3": ("kimi-k3", "<|end_of_msg|>"),
    "deepseek-ai-DeepSeek-V3.2": ("deepseek-dsml", "<｜end▁of▁sentence｜>"),
    "deepseek-ai-DeepSeek-V4": ("deepseek-dsml", "<｜end▁of▁sentence｜>"),
    "MiniMax-M1": ("minimax-m1", "<end_of_sentence>"),
    "MiniMax-M2": ("minimax-m2", "[e~["),
    "MiniMax-M3": ("minimax-m3", "[e~["),
    "LFM2-8B-A1B": ("lfm2", "<|im_end|>"),
    "LFM2.5-8B-A1B": ("lfm2", "<|im_end|>"),
}
ARGUMENTS = {"text": '  if a < b:\n\tprint("é") ', "digits": "7", "count": 3, "force": True, "options": {"a": ["b"]}}
CALL = {"name": formats.NAME, "arguments": ARGUMENTS}
VERDICT = {
    "type": "object",
    "properties": {"why": {"type": "string"}, "ok": {"type": "boolean"}},
    "required": ["why", "ok"],
}


@functools.cache
def model(template: str) -> Codec:
    return real_codec(template, ["<|tool_call_start|>"] if "LFM" in template else [])


def tool_with(**parameters: Any) -> Json:
    return {"type": "function", "function": {"name": formats.NAME, "parameters": {"type": "object", **parameters}}}


def json_format(schema: Json) -> Json:
    return {"type": "json_schema", "json_schema": {"name": "verdict", "schema": schema}}


def after_calls(template: str, calls: list[Json], **body: Any) -> str:
    """The prompt of the turn that follows the calls and their results."""
    listed = [{"id": f"A{number + 1}b2C3d4E", "function": call} for number, call in enumerate(calls)]
    results = [{"role": "tool", "tool_call_id": call["id"], "content": 'It says "done".'} for call in listed]
    messages = [user("Hello"), {"role": "assistant", "reasoning": "Hm.", "tool_calls": listed}, *results]
    return prepare(model(template), messages=messages, tools=[formats.TOOL], **body).request["context"]


def reply_with(template: str, calls: list[Json]) -> str:
    """What a thinking model generates, according to its template."""
    header = prepare(model(template), tools=[formats.TOOL], reasoning_effort="high").request["context"]
    turn = after_calls(template, calls, reasoning_effort="high").rpartition("Hello")[2]
    assert turn.startswith(header := header.rpartition("Hello")[2]), (header, turn)
    return turn[len(header) :].partition(FAMILIES[template][1])[0]


def reply(template: str, text: str, ending: str = "end_token", **body: Any) -> Parsed:
    return read(model(template), prepare(model(template), **body), text, ending)


class Thinking(unittest.TestCase):
    def test_it_is_separated_and_stop_strings_count_after_it(self) -> None:
        for template, opening, end in [
            (QWEN_3, "<think>\n", "</think>"),
            (QWEN_35, "", "</think>"),
            ("GLM-4.6", "\n<think>", "</think>"),
            ("Kimi-K2-Thinking", "<think>", "</think>"),
            ("Kimi-K3", "", "<|close|>think<|sep|>"),
            ("ibm-granite-granite-3.3-2B-Instruct", "<think>", "</think>"),
            (MINISTRAL, "[THINK]", "[/THINK]"),
            ("ByteDance-Seed-OSS", "<seed:think>", "</seed:think>"),
            ("MiniMax-M3", "<mm:think>", "</mm:think>"),
            (GPT_OSS, "<|channel|>analysis<|message|>", "<|end|><|start|>assistant<|channel|>final<|message|>"),
            (GLIMMER, " to=self<|message|>", "<|eom|><|start|>assistant to=user<|message|>"),
            (SOLAR, "<|think|>", "<|end|><|begin|>assistant<|content|>"),
            ("thinkingmachines-Inkling", "<|content_thinking|>", "<|end_message|><|message_model|><|content_text|>"),
            ("Cohere2MoE", "", "<|END_THINKING|>"),
            ("IFM-K2-Horizon", "", "</ifm|think>"),
            ("Apriel-1.6-15b-Thinker-fixed", "", "[BEGIN FINAL RESPONSE]"),
        ]:
            with self.subTest(template):
                self.assertTrue(end.endswith(prepare(model(template)).request["think_end_token"]))
                parsed = reply(template, f"{opening}Q: sum?{end}\n\n43Q:", "stop_string", stop="Q:")
                self.assertEqual(parsed, Parsed("43", "Q: sum?"))
                parsed = reply(template, f"{opening}Q: sum?", "limit", stop="Q:")
                self.assertEqual(parsed, Parsed("", "Q: sum?", is_cut=True, has_only_thinking=True))

    def test_a_text_does_not_stop_at_the_end_of_its_thinking(self) -> None:
        for template in (SOLAR, GPT_OSS, "Kimi-K3", "thinkingmachines-Inkling"):
            stops = {*prepare(model(template)).request["until"]}
            self.assertFalse(stops & {"<|end|>", "<|close|>", "<|end_message|>"}, template)
        self.assertEqual(reply(SOLAR, "<|content|>Paris<|end|>"), Parsed("Paris"))
        self.assertEqual(reply(GLIMMER, " to=user<|message|>Yes."), Parsed("Yes."))

    def test_a_control_token_that_no_format_explains_is_reported(self) -> None:
        codec = real_codec(LLAMA, ["<|odd|>"])
        for text, content, stray in (("Hm.<|odd|>43", "Hm.43", "<|odd|>"), ("<|odd|>43<|odd|>", "43", "")):
            parsed = read(codec, prepare(codec), text)
            self.assertEqual((parsed.content, parsed.stray_token), (content, stray))

    def test_a_client_may_leave_it_out(self) -> None:
        self.assertEqual(reply(QWEN_3, "<think>A</think>43", include_reasoning=False), Parsed("43"))

    def test_a_doubtful_effort_gets_a_warning(self) -> None:
        self.assertEqual(prepare(model(GPT_OSS), reasoning_effort="low").warnings, [])
        self.assertIn("'hihg' is passed on", prepare(model(GPT_OSS), reasoning_effort="hihg").warnings[0])
        self.assertIn("cannot turn thinking off", prepare(model(GPT_OSS), reasoning_effort="none").warnings[0])

    def test_the_rules_of_muster_run(self) -> None:
        self.assertEqual(reply(QWEN_3, "43Q: and more", "limit", stop="Q:"), Parsed("43"))
        self.assertEqual(reply(QWEN_3, "<think>A</think>B</think> 43"), Parsed("43", "A</think>B"))
        self.assertEqual(reply(QWEN_3, "<think>A</think>43", reasoning_effort="none"), Parsed("43", "A"))
        self.assertEqual(reply(LLAMA, "<thinking>A</thinking>43"), Parsed("<thinking>A</thinking>43"))
        codec = real_codec(LLAMA, think_end_token="</plan>")
        text = "<plan>Q:</plan>43Q:"
        self.assertEqual(read(codec, prepare(codec, stop="Q:"), text), Parsed("43", "Q:"))
        self.assertEqual(read(codec, prepare(codec, prompt="A", stop="Q:"), text), Parsed(text[:-2]))

    def test_the_effort_turns_it_on_or_off(self) -> None:
        for template in (QWEN_3, QWEN_35, "GLM-4.6", GEMMA):
            for effort, thinks in (("none", False), ("high", True)):
                given = prepare(model(template), reasoning_effort=effort)
                self.assertEqual(given, prepare(model(template), chat_template_kwargs={"enable_thinking": thinks}))
                self.assertEqual(("think_end_token" in given.request, given.warnings), (thinks, []), template)
        both = prepare(model(QWEN_3), reasoning_effort="high", chat_template_kwargs={"enable_thinking": False})
        self.assertNotIn("think_end_token", both.request)
        self.assertIn("think_end_token", prepare(model(GPT_OSS), reasoning_effort="none").request)
        self.assertIn("ignores reasoning_effort", prepare(model(LLAMA), reasoning_effort="low").warnings[0])


class Calls(unittest.TestCase):
    def test_calls_are_read_as_each_template_writes_them(self) -> None:
        body = {"tools": [formats.TOOL], "reasoning_effort": "high"}
        for template, (name, _) in FAMILIES.items():
            with self.subTest(template):
                self.assertIn(f"format of calls: {name}", model(template).describe().notes[0])
                calls = [CALL] if template in (LLAMA, GPT_OSS) else [CALL, {"name": "other", "arguments": {}}]
                text = reply_with(template, calls)
                self.assertEqual(reply(template, text, **body), Parsed("", "Hm." * ("Hm." in text), calls))
                prepared = prepare(model(template), **body)
                for length in range(text.index("text", text.index(formats.NAME)), len(text), 7):
                    cut = read(model(template), prepared, text[:length], "limit")
                    self.assertTrue(cut.calls == calls[: len(cut.calls)] and (cut.calls or cut.is_malformed), cut)

    def test_deepseek_v3_whose_templates_show_no_tools(self) -> None:
        codec = codec_of(response_template="deepseek-v3")
        for template in ("deepseek-ai-DeepSeek-V3.1", "deepseek-ai-DeepSeek-R1-Distill-Qwen-32B"):
            messages = [user("Hello"), {"role": "assistant", "tool_calls": [{"function": CALL}]}, user("More")]
            text = prepare(model(template), messages=messages).request["context"]
            self.assertEqual(read(codec, prepare(codec, tools=[formats.TOOL]), text).calls, [CALL])

    def test_loose_forms(self) -> None:
        bare, plain = "<function=f>\n</function>", '{"name": "f", "arguments": {}}'
        for template, text, reasoning, count in [
            (QWEN_3, f"<think>Hm.<tool_call>{plain}</tool_call>", "Hm.", 1),
            (QWEN_35, f"Hm.\n<tool_call>\n{bare}\n</tool_call>\n</think>", "Hm.", 1),
            (QWEN_35, f"Hm.</think>{bare}\n{bare}</tool_call>", "Hm.", 2),
            (QWEN_35, f"Try {bare}</think>{bare}", f"Try {bare}", 1),
            (LLAMA, f'{plain}; {{"name": "f", "parameters": {{}}}}', "", 2),
            (GPT_OSS, "<|channel|>commentary to=f <|constrain|>json<|message|>{}", "", 1),
        ]:
            self.assertEqual(
                reply(template, text, tools=[formats.TOOL]), Parsed("", reasoning, [json.loads(plain)] * count)
            )

    def test_a_marker_without_a_call_is_counted(self) -> None:
        for template, text, is_malformed in [
            (QWEN_35, "</think><tool_call>f()</tool_call>", True),
            (QWEN_35, "Hm. <tool_call>f()", True),
            (QWEN_35, "No <tool_call> is needed.</think>43", False),
            (LLAMA, "<|python_tag|>print(1)", True),
            (GEMMA, "<|tool_call>f()<tool_call|>", True),
            ("LFM2-8B-A1B", "<|tool_call_start|>[f(a=open('x'))]<|tool_call_end|>", True),
        ]:
            parsed = reply(template, text, tools=[formats.TOOL])
            self.assertEqual((parsed.calls, parsed.is_malformed), ([], is_malformed), text)

    def test_arguments_get_their_declared_types(self) -> None:
        definitions = {"$defs": {"Point": {"type": "object"}, "Loop": {"$ref": "#/$defs/Loop"}}}
        for schema, text, value, is_mistyped in [
            ({"$ref": "#/$defs/Point"}, '{"x": 1}', {"x": 1}, False),
            ({"allOf": [{"$ref": "#/$defs/Point"}]}, "{'x': None}", {"x": None}, False),
            ({"$ref": "#/$defs/Loop"}, "1", "1", False),
            ({"enum": [1, 2]}, "2", 2, False),
            ({"enum": ["1", 2]}, "1", "1", False),
            ({"type": "int"}, "3.0", 3, False),
            ({"type": "array"}, "['a', 'b']", ["a", "b"], False),
            ({"anyOf": [{"type": "string"}, {"type": "null"}]}, "12", "12", False),
            ({"type": "integer"}, "many", "many", True),
            ({"type": "number"}, "NaN", "NaN", True),
        ]:
            tool = tool_with(properties={"a": schema}, **definitions)
            parsed = reply(QWEN_35, "</think>" + formats.call("qwen-xml", {"a": text}), tools=[tool])
            self.assertEqual((repr(parsed.calls[0]["arguments"]["a"]), parsed.is_mistyped), (repr(value), is_mistyped))
        parsed = reply(QWEN_3, formats.call("qwen-json", {"count": "3"}), tools=[formats.TOOL])
        self.assertEqual((parsed.calls[0]["arguments"], parsed.is_mistyped), ({"count": "3"}, True))

    def test_templates_get_what_they_expect(self) -> None:
        tool = tool_with(properties={"size": {"type": "integer", "enum": [1, 2], "default": 2}})
        self.assertIn("// default: 2", prepare(model(GPT_OSS), tools=[tool]).request["context"])
        self.assertIn('<|message|>It says "done".<|end|>', after_calls(GPT_OSS, [CALL]))
        self.assertIn(f"Return of functions.{formats.NAME}:1", after_calls("moonshotai-Kimi-K2", [CALL, CALL]))


class Forcing(unittest.TestCase):
    def test_a_forced_call_begins_as_each_template_writes_it(self) -> None:
        tools = [formats.TOOL, {"type": "function", "function": {"name": "other", "description": "Other"}}]
        for template in FAMILIES:
            for choice in ("required", {"type": "function", "function": {"name": formats.NAME}}):
                with self.subTest(template, choice=choice):
                    codec, text = model(template), reply_with(template, [CALL])
                    step = prepare(codec, tools=tools, tool_choice=choice, reasoning_effort="high")
                    if not step.reading.written:
                        (closing,) = step.request["until"]
                        step = read(codec, step, "".join(text.rpartition(closing)[:2]) or "No.", "stop_string")
                    written = step.reading.written
                    self.assertTrue(step.request["context"].endswith(written))
                    self.assertEqual((text[: len(written)], formats.NAME in written), (written, choice != "required"))
                    self.assertEqual(
                        read(codec, step, text[len(written) :]), Parsed("", "Hm." * ("Hm." in text), [CALL])
                    )

    def test_json_follows_the_thinking_and_is_validated(self) -> None:
        for template, thought, gap in [
            (QWEN_3, "<think>Hm.</think>", "\n\n"),
            (GPT_OSS, formats.thinking("gpt-oss", "Hm."), "<|channel|>final<|message|>"),
        ]:
            codec = model(template)
            first = prepare(codec, response_format=json_format(VERDICT), max_tokens=100)
            self.assertIn(json.dumps(VERDICT), first.request["context"])
            second = read(codec, first, thought, "stop_string")
            self.assertEqual(second.request["context"], f'{first.request["context"]}{thought}{gap}{{"why":')
            self.assertEqual(second.request["max_tokens"], 100 - len(thought))
            fitting = read(codec, second, ' "</think>", "ok": true} And so', "limit")
            self.assertEqual(fitting, Parsed('{"why": "</think>", "ok": true}', "Hm."))
            self.assertIn("$.ok", read(codec, second, ' "", "ok": 1}').misfit)
            cut = read(codec, first, thought.partition("m.")[0], "limit")
            self.assertTrue(cut.is_cut and cut.misfit)

    def test_a_model_with_tools_may_call_one_instead_of_answering(self) -> None:
        body = {"tools": [formats.TOOL], "response_format": {"type": "json_object"}}
        self.assertEqual(reply(LLAMA, formats.call("llama3", ARGUMENTS), **body), Parsed("", "", [CALL]))
        self.assertIsInstance(reply(LLAMA, "It is 43.", **body), Prepared)

    def test_an_endless_schema_is_refused_wherever_the_stack_ends(self) -> None:
        def check(depth: int) -> None:
            return check(depth - 1) if depth else schemas.check_schemas([{"not": {"$ref": "#"}}], "tools")

        for depth in range(10):
            with self.assertRaisesRegex(ApiError, "cannot be used"):
                check(depth)

    def test_schemas_are_bounded_and_nothing_is_fetched(self) -> None:
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        remote = {"$ref": f"http://127.0.0.1:{listener.getsockname()[1]}/a"}
        for schema, words in [
            ({"properties": {"enum": remote}}, "fetches nothing"),
            ({"$ref": "#/default", "default": remote}, "Unresolvable"),
            ({"$ref": "#"}, "without end"),
            ({"enum": list(range(50_000))}, "larger than 128 KiB"),
            ({"properties": 1}, "properties"),
        ]:
            with self.assertRaisesRegex(ApiError, words):
                prepare(model(LLAMA), response_format=json_format(schema))
        self.assertEqual(select.select([listener], [], [], 0)[0], [])
        tree = json_format({"type": "array", "items": {"$ref": "#"}})
        self.assertEqual(reply(LLAMA, "[], [[]]]", response_format=tree), Parsed("[[], [[]]]"))
        slow = prepare(model(LLAMA), response_format=json_format({"type": "string", "pattern": "^(a+)+$"}))
        with mock.patch.object(schemas, "MAX_CPU_SECONDS", 0.1), self.assertRaisesRegex(ApiError, "its patterns"):
            read(model(LLAMA), slow, "a" * 60 + 'b"')


if __name__ == "__main__":
    unittest.main()
