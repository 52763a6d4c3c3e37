"""The endpoint's API with the package `openai`, above a stand-in for `muster ask`. All tests share one endpoint."""

import contextlib
import json
import select
import socket
import unittest
import urllib.parse
from pathlib import Path
from typing import Any

import openai

from tests.serve import formats
from tests.serve.script import say, say_any
from tests.serve.support import CHAT, FORMATS, TEXT, Json, Reply, ServePool, abandon, at_once, reply_of, user
from tests.support.descendants import flags_of, processes_with
from tests.support.waiting import eventually

CODE = "\n    if a < b:\n\t\tprint(\"é😀\\n\", '</b>')  \n\n"
ARGUMENTS = {"text": CODE, "digits": "007", "count": 3, "force": True, "options": {"list": [1.5, "a"]}}
# The fields that the harnesses of clients_test.py sent beside the model and the prompt.
RECORDED_FIELDS = {
    "evalplus": {"max_tokens": 768, "n": 2, "temperature": 0.8, "top_p": 0.95},
    "evalscope": {"temperature": 0.0},
    "crfm-helm": {
        "frequency_penalty": 0,
        "max_tokens": 5,
        "n": 1,
        "presence_penalty": 0,
        "stop": None,
        "temperature": 0.0,
        "top_p": 1,
    },
    "bfcl-eval": {"max_tokens": 4096, "temperature": 0.001},
    "lighteval": {
        "max_completion_tokens": 64,
        "max_tokens": 64,
        "n": 1,
        "response_format": {"type": "text"},
        "stop": ["."],
        "temperature": 0,
    },
    "openbench": {},
}


class Api(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.pool = ServePool()
        cls.addClassCleanup(cls.pool.close)
        cls.pool.use_stand_in_for_ask()
        models = [cls.pool.model(form, form) for form in FORMATS]
        Path(models[-1], "generation_config.json").write_text(
            '{"temperature": 0.6, "top_k": 20, "max_new_tokens": 500}'
        )
        flags = ["--gen_kwargs", "top_k=7,top_p=0.9", "--seed=5", "--alias=gpt-4o=qwen-json", "--ignore_fields=a,extra"]
        cls.served = cls.pool.serve(models, *flags, env={"MUSTER_API_KEY": "my-secret"}).ready()
        cls.addClassCleanup(cls.served.stop)
        cls.client = openai.OpenAI(base_url=cls.served.url, api_key="my-secret", max_retries=0)
        cls.addClassCleanup(cls.client.close)

    def tearDown(self) -> None:
        self.pool.gate.unlink(missing_ok=True)

    def create(self, *messages: Any, model: str = "qwen-json", **fields: Any) -> Any:
        listed = [user(one) if isinstance(one, str) else one for one in messages]
        return self.client.chat.completions.create(model=model, messages=listed, **fields)

    def lines(self, words: str = "") -> list[Json]:
        return [line for line in self.pool.recorded("lines") if words in line["requests"][0]["context"]]

    def last_request(self) -> Json:
        return self.lines()[-1]["requests"][0]

    def assert_error(self, reply: Any, status: int, param: str | None, words: str = "") -> None:
        self.assertEqual((reply.status, reply.body["error"]["param"]), (status, param), reply)
        self.assertEqual(list(reply.body["error"]), ["message", "type", "param", "code"])
        self.assertIn(words, reply.body["error"]["message"])

    def test_models(self) -> None:
        listed = [(Path(model.id).name, model.max_model_len) for model in self.client.models.list()]
        self.assertEqual(listed, [(form, 4096) for form in (*FORMATS, "gpt-4o")])
        self.assertEqual(self.create("Hello", model="gpt-4o").model, "gpt-4o")
        self.served.wait_for("gemma4: format of calls: gemma4")
        self.assertEqual(self.client.models.retrieve("llama3").id, self.pool.path("llama3"))
        with self.assertRaisesRegex(openai.NotFoundError, "'gpt-4' is not served; use one of"):
            self.create("Hello", model="gpt-4")
        self.assert_error(self.served.chat("Hello"), 404, "model", "no model was named")

    def test_a_reply_and_its_usage(self) -> None:
        question = say(" Héllo <|im_start|>there.\n")
        reply = self.create(question)
        (choice,) = reply.choices
        self.assertEqual((choice.message.content, choice.finish_reason), (" Héllo there.\n", "stop"))
        prompt_tokens = len(f"?user\n{question}?\n?assistant\n")
        usage = reply.usage
        self.assertEqual((usage.prompt_tokens, usage.completion_tokens), (prompt_tokens, 17))
        self.assertEqual(usage.total_tokens, prompt_tokens + 17)
        for fields, outcome in [({"stop": "c"}, ("ab", "stop")), ({"max_completion_tokens": 1}, ("a", "length"))]:
            (choice,) = self.create(say("abcd"), **fields).choices
            self.assertEqual((choice.message.content, choice.finish_reason), outcome)

    def test_text_completions(self) -> None:
        prompts = [say("a<|im_end|>b."), say("c.d")]
        reply = self.client.completions.create(model="qwen-json", prompt=prompts, n=2, stop=".")
        self.assertEqual([(one.index, one.text) for one in reply.choices], list(enumerate(["ab", "ab", "c", "c"])))
        self.assertEqual(self.last_request()["context"], prompts[1])
        ids = list(say("From ids").encode())
        for prompt in (ids, [ids]):
            self.assertEqual(self.served.post(TEXT, {"model": "llama3", "prompt": prompt}).text, "From ids")
        kept = {"model": "qwen-json", "prompt": prompts[0], "skip_special_tokens": False}
        self.assertEqual(self.served.post(TEXT, kept).text, "a<|im_end|>b.")
        chunks = self.client.completions.create(model="qwen-json", prompt=prompts[1], stream=True)
        self.assertEqual("".join(chunk.choices[0].text for chunk in chunks), "c.d")

    def test_calls_in_five_formats_survive_byte_for_byte_and_return_to_the_prompt(self) -> None:
        for form in FORMATS:
            with self.subTest(form):
                question = say(formats.thinking(form, "Plan 7.") + formats.call(form, ARGUMENTS))
                (choice,) = self.create(question, model=form, tools=[formats.TOOL]).choices
                (call,) = choice.message.tool_calls
                self.assertEqual((call.function.name, json.loads(call.function.arguments)), (formats.NAME, ARGUMENTS))
                self.assertEqual((choice.finish_reason, choice.message.content), ("tool_calls", None))
                thinks = form in formats.THINKS
                self.assertEqual(getattr(choice.message, "reasoning_content", ""), "Plan 7." * thinks)
                self.assertEqual(getattr(choice.message, "reasoning", ""), "Plan 7." * thinks)
                first = self.lines()[-1]

                answer = say(formats.thinking(form, "Good.") + formats.answer(form, "Written."))
                result = {"role": "tool", "tool_call_id": call.id, "content": answer}
                (choice,) = self.create(question, choice.message, result, model=form, tools=[formats.TOOL]).choices
                self.assertEqual((choice.message.content, choice.message.tool_calls), ("Written.", None))
                second = self.lines()[-1]
                self.assertEqual(second["parent"], first["index"])
                self.assertEqual(second["messages"][1]["tool_calls"][0]["function"]["arguments"], ARGUMENTS)
                self.assertEqual("Plan 7." in second["requests"][0]["context"], thinks)

    def test_the_choice_of_tools(self) -> None:
        two = formats.call("qwen-json", {"count": 1}) + formats.call("qwen-json", {"count": 2})

        def message(text: str, **fields: Any) -> Any:
            return self.create(say(text), tools=[formats.TOOL], **fields).choices[0].message

        self.assertEqual(len({call.id for call in message(two).tool_calls}), 2)
        self.assertEqual(len(message(two, parallel_tool_calls=False).tool_calls), 1)
        self.assertEqual(message(two, tool_choice="none").content, two)
        self.assertEqual(message("<tool_call>{").content, "<tool_call>{")

    def test_a_forced_call_follows_the_thinking(self) -> None:
        question = say_any(formats.thinking("qwen-json", "Hm.") + formats.call("qwen-json", {"count": 1}))
        choice = {"type": "function", "function": {"name": formats.NAME}}
        message = self.create(question, tools=[formats.TOOL], tool_choice=choice).choices[0].message
        self.assertEqual((message.reasoning, message.tool_calls[0].function.arguments), ("Hm.", '{"count": 1}'))
        self.assertTrue(self.last_request()["context"].endswith(f'"{formats.NAME}", "arguments":'))

    def test_a_reply_that_does_not_fit_is_retried_with_samples_of_its_own(self) -> None:
        def ask(*texts: str, **fields: Any) -> tuple[list[str], list[tuple[int, int]]]:
            reply = self.create(say_any(*texts), model="llama3", response_format={"type": "json_object"}, **fields)
            sent = (line["requests"][0] for line in self.lines(say_any(*texts)))
            return [one.message.content for one in reply.choices], [(one["seed"], one["repeat"]) for one in sent]

        texts, samples = ask("{never", n=2)
        self.assertEqual((texts, len(set(samples))), (["{never"] * 2, 8))
        self.assertEqual([repeat for seed, repeat in samples if seed == 5], [0, 1])
        self.served.wait_for("warning: .*llama3: a reply does not fit.*not JSON")
        self.assertEqual(len(ask("{greedy", temperature=0)[1]), 1)
        self.assertEqual(len(ask("{too long", max_tokens=2)[1]), 1)
        texts, samples = ask("{no", "{}", "{} Done.", "{}\n", n=16)
        self.assertEqual(set(texts), {"{}"})
        self.assertGreater(len(samples), 16)

    def test_a_stream_waits_with_comments_and_has_the_same_reply(self) -> None:
        text = formats.thinking("qwen-json", "Hm.") + "Now: " + formats.call("qwen-json", ARGUMENTS)
        fields = {
            "model": "qwen-json",
            "messages": [user(say(text))],
            "tools": [formats.TOOL],
            "n": 2,
            "temperature": 0,
        }
        whole = self.client.chat.completions.create(**fields)
        with self.client.chat.completions.stream(**fields, stream_options={"include_usage": True}) as stream:
            joined = stream.get_final_completion()
        self.assertEqual(joined.usage, whole.usage)

        def essence(choice: Any) -> Any:
            message, (call,) = choice.message, choice.message.tool_calls
            return choice.finish_reason, message.content, message.reasoning_content, call.id, call.function.arguments

        self.assertEqual(list(map(essence, joined.choices)), list(map(essence, whole.choices)))

        self.pool.gate.touch()
        prompts = ("HOLD a stream", "HOLD a stream, then FAIL pool now")
        sent = [self.served.send(CHAT, {"model": "llama3", "messages": [user(one)], "stream": True}) for one in prompts]
        responses = [connection.getresponse() for connection in sent]
        self.assertEqual([response.readline() for response in responses], [b": waiting\n"] * 2)
        self.served.wait_for("llama3: . replies are held for a second vote")
        self.pool.gate.unlink()
        self.assertTrue(responses[0].read().endswith(b"data: [DONE]\n\n"))
        self.assertIn(b'data: {"error": {"message": "the pool did not answer', responses[1].read())
        for connection in sent:
            connection.close()

    def test_settings_come_from_the_request_the_flags_the_model_and_then_the_defaults(self) -> None:
        def settings(**fields: Any) -> list[Any]:
            self.create("Hello", **fields)
            return [self.last_request()[key] for key in ("do_sample", "temperature", "top_k", "top_p", "seed")]

        self.assertEqual(settings(), [True, 1, 7, 0.9, 5])
        self.assertEqual(settings(model="gpt-oss"), [True, 0.6, 7, 0.9, 5])
        self.assertEqual(self.last_request()["max_tokens"], 500)
        self.assertEqual(settings(temperature=0, top_p=0.5, seed=9, extra_body={"top_k": 2}), [False, 0, 2, 0.5, 9])
        self.create("Hello", reasoning_effort="high")
        self.assertIn("Effort: high", self.last_request()["context"])
        self.create("Hello", model="qwen-xml", extra_body={"chat_template_kwargs": {"enable_thinking": False}})
        self.assertTrue(self.last_request()["context"].endswith("</think>\n\n"))
        prefilled = {"role": "assistant", "content": "It is"}
        reply = self.create(say(" so."), prefilled, extra_body={"continue_final_message": True})
        self.assertEqual((self.last_request()["context"][-6:], reply.choices[0].message.content), ("\nIt is", " so."))

    def test_a_prompt_is_never_cut(self) -> None:
        self.served.post(TEXT, {"model": "llama3", "prompt": "x" * 4090, "max_tokens": 100})
        self.assertEqual(self.last_request()["max_tokens"], 6)
        reply = self.served.post(TEXT, {"model": "llama3", "prompt": "x" * 4096})
        self.assert_error(reply, 400, "prompt", "maximum context length is 4096 tokens")
        self.assertEqual(reply.body["error"]["code"], "context_length_exceeded")

    def test_no_message_is_dropped(self) -> None:
        late = [user("Hello"), {"role": "system", "content": "Be brief."}, user("Go")]
        self.assert_error(self.served.chat(*late, model="qwen-xml"), 400, "messages", "The system message comes first")
        self.assert_error(self.served.chat(*late, model="gpt-oss"), 400, "messages[1]", "leaves out")
        calls = [{"id": name, "type": "function", "function": {"name": name, "arguments": "{}"}} for name in "ab"]
        reply = self.served.chat("Hello", {"role": "assistant", "tool_calls": calls}, "Go", model="gpt-oss")
        self.assert_error(reply, 400, "messages[1].tool_calls[1]", "leaves out")

    def test_what_would_change_the_answer_is_refused_by_name(self) -> None:
        image = user("") | {"content": [{"type": "image_url", "image_url": {"url": "data:,"}}]}
        for fields, param in [
            ({"logprobs": True}, "logprobs"),
            ({"logit_bias": {"5": 1}}, "logit_bias"),
            ({"response_format": {"type": "structural_tag"}}, "response_format"),
            ({"tool_choice": "required"}, "tool_choice"),
            ({"length_penalty": 2}, "length_penalty"),
            ({"bad_words": ["a"]}, "bad_words"),
            ({"tool_choice": {"type": "function", "function": {"name": "f"}}}, "tool_choice"),
            ({"guided_regex": "a+"}, "guided_regex"),
            ({"chat_template_kwargs": {"chat_template": "x"}}, "chat_template_kwargs.chat_template"),
            ({"messages": [image]}, "messages[0].content[0]"),
            ({"n": 0}, "n"),
            ({"temperature": "hot"}, "temperature"),
        ]:
            self.assert_error(self.served.chat("Hello", model="llama3", **fields), 400, param, param)
        self.assertIn("muster serve --images", self.served.chat(image, model="llama3").body["error"]["message"])
        for fields in ({"prompt": [1, 999]}, {"prompt": [[200]]}, {"echo": True}, {"logprobs": 0}, {"suffix": "x"}):
            (param,) = fields
            self.assert_error(self.served.post(TEXT, {"model": "llama3", "prompt": "a"} | fields), 400, param, param)
        idle = {"logprobs": False, "logit_bias": {}, "response_format": {"type": "text"}, "user": "a", "audio": None}
        idle |= {"length_penalty": 1.0, "bad_words": [], "spaces_between_special_tokens": False, "request_id": "a"}
        idle |= {"prompt_cache_options": {}, "extra": 1, "top_k": -1, "max_new_tokens": 9}
        self.assertEqual(self.served.chat("Hello", model="llama3", tools=[], **idle).status, 200)
        self.assertEqual((self.last_request()["top_k"], self.last_request()["max_tokens"]), (0, 9))
        with self.assertRaisesRegex(openai.NotFoundError, "vllm/NAME"):
            self.client.responses.create(model="llama3", input="Hello")

    def test_the_requests_of_real_harnesses(self) -> None:
        for harness, fields in RECORDED_FIELDS.items():
            path, given = (
                (TEXT, {"prompt": say("B")}) if harness == "bfcl-eval" else (CHAT, {"messages": [user(say("B"))]})
            )
            self.assertEqual(self.served.post(path, {"model": "llama3"} | given | fields).text, "B", harness)

    def test_bad_bodies_and_keys(self) -> None:
        for body in (b"", b"[]", b"\xff{", b'{"n": NaN}', b'{"model": "\\ud800"}', b"[" * 100_000):
            self.assert_error(self.served.post(CHAT, body), 400, None)
        for key in ("", "Bearer ", "Bearer wrong", "Bearer é"):
            self.assert_error(self.served.post(CHAT, {}, Authorization=key), 401, None, "API key")
        for path in ("/health", "/v1/models"):
            for headers, status in (
                ({}, 200),
                ({"Host": "localhost.example"}, 403),
                ({"Origin": "http://a.example"}, 403),
            ):
                with contextlib.closing(self.served.connect()) as connection:
                    connection.request("GET", path, headers=headers)
                    self.assertEqual(connection.getresponse().status, status, (path, headers))
        self.assert_error(self.served.post(CHAT, None), 405, None, "POST")
        # The refusal does not wait for the body.
        self.assert_error(self.served.post(CHAT, b"", **{"Content-Length": str((16 << 20) + 1)}), 413, None, "16 MiB")
        self.assert_error(self.served.post(CHAT, iter([b" " * (1 << 20)] * 17)), 413, None, "16 MiB")

    def test_only_what_can_succeed_has_a_status_that_is_retried(self) -> None:
        def refusal(prompt: str, streams: bool) -> Reply | None:
            """None if the endpoint stalled, so that the stream had begun before the error."""
            body = {"model": "llama3", "messages": [user(prompt)], "stream": streams}
            with contextlib.closing(self.served.send(CHAT, body)) as connection:
                response = connection.getresponse()
                data = response.read()
            return None if data.startswith(b": waiting") else Reply(response.status, json.loads(data))

        for code, status in (("invalid", 400), ("impossible", 400), ("quota", 429), ("pool", 503)):
            for streams in (False, True):
                reply = next(filter(None, (refusal(f"FAIL {code} now", streams) for _ in range(10))))
                self.assert_error(reply, status, None, "told to fail")
        self.assertEqual([line["requests"][0]["repeat"] for line in self.lines("FAIL quota")][-2:], [0, 0])

    def test_a_full_queue_is_refused_at_once(self) -> None:
        self.pool.gate.touch()
        bodies = ({"model": "gemma4", "prompt": f"HOLD queue {number}", "n": 128} for number in range(32))
        connections = [self.served.send(TEXT, body) for body in bodies]
        eventually(lambda: len(self.lines("HOLD queue")) == 4096, "the requests have not arrived")
        self.assert_error(self.served.chat("One more", model="gemma4"), 429, None, "the limit is 4096")
        self.assertEqual(self.served.chat("Another model", model="llama3").status, 200)
        self.pool.gate.unlink()
        self.assertEqual({reply_of(connection).status for connection in connections}, {200})
        Path(self.pool.path("lines")).write_text("")  # The other tests read it often.

    def test_bodies_that_wait_are_limited(self) -> None:
        address = urllib.parse.urlsplit(self.served.url)
        head = f"POST /v1{CHAT} HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {self.served.key}\r\n"
        lines = [socket.create_connection((address.hostname, address.port)) for _ in range(33)]
        for line in lines:
            line.sendall(f"{head}Content-Length: {16 << 20}\r\n\r\n".encode())
        eventually(lambda: select.select(lines, [], [], 0)[0], "nothing is refused")
        self.assertEqual(self.served.chat("Hello", model="llama3").status, 429)
        for line in lines:
            line.close()
        eventually(lambda: self.served.chat("Hello", model="llama3").status == 200, "the room is not freed")

    def test_identical_requests_are_further_samples(self) -> None:
        texts = at_once(lambda _: self.served.chat("Sample me", model="llama3").text, range(4))
        texts += [choice.message.content for choice in self.create("Sample me", model="llama3", n=3).choices]
        self.assertEqual(len(set(texts)), 7)
        self.assertEqual(sorted(line["requests"][0]["repeat"] for line in self.lines("Sample me")), list(range(7)))
        self.assertEqual(len(self.create("Greedy", model="llama3", n=3, temperature=0).choices), 3)
        self.assertEqual(len(self.lines("Greedy")), 1)

    def test_a_client_that_times_out_twice_costs_one_item(self) -> None:
        self.pool.gate.touch()
        body = {"model": "qwen-json", "messages": [user("HOLD for long")]}
        for _ in range(2):
            connection = self.served.send(CHAT, body)
            eventually(lambda: self.lines("HOLD for long"), "the request has not arrived")
            self.create("Hello")  # A model prepares its requests in order.
            abandon(connection)
        self.pool.gate.unlink()
        first = self.create("HOLD for long").choices[0].message.content
        self.assertEqual(len(self.lines("HOLD for long")), 1)
        self.assertNotEqual(self.create("HOLD for long").choices[0].message.content, first)

    def test_the_key_is_in_no_argument(self) -> None:
        words = [word for pid in processes_with(f"MUSTER_STAND_IN={self.pool.folder}") for word in flags_of(pid)]
        self.assertIn("--stream", words)
        self.assertNotIn(self.served.key, " ".join(words))


if __name__ == "__main__":
    unittest.main()
