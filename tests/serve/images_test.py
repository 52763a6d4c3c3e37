"""`muster serve --images`, above a stand-in for `muster ask`. The tests share one endpoint."""

import json
import unittest
from pathlib import Path

from tests.serve.script import say
from tests.serve.support import TEXT, Json, Reply, ServePool, abandon, user
from tests.support.pictures import data_url, marker, png
from tests.support.waiting import eventually

ONE, OTHER = png(1), png(2)
# Like SmolVLM's, it shows nothing of a content that is a string.
TEMPLATE = (
    "{% for m in messages %}<|im_start|>{{ m.role }}:{% for part in m.content %}"
    "{{ '[IMG]' if part.type == 'image' else part.text }}{% endfor %}<|im_end|>{% endfor %}"
    "{{ '<|im_start|>assistant:' if add_generation_prompt }}"
)


def image_part(url: str) -> Json:
    return {"type": "image_url", "image_url": {"url": url, "detail": "auto"}}


def asking(*parts: bytes | str | Json) -> Json:
    listed = (image_part(data_url(one)) if isinstance(one, bytes) else one for one in parts)
    content = [{"type": "text", "text": one} if isinstance(one, str) else one for one in listed]
    return {"role": "user", "content": content}


class Images(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.pool = ServePool()
        cls.addClassCleanup(cls.pool.close)
        cls.pool.use_stand_in_for_ask()
        model = cls.pool.model()
        Path(model, "chat_template.json").write_text(json.dumps({"chat_template": TEMPLATE}))
        cls.served = cls.pool.serve([model], "--images").ready()
        cls.addClassCleanup(cls.served.stop)

    def line_for(self, *messages: Json | str, **fields: object) -> Json:
        reply = self.served.chat(*messages, **fields)
        self.assertEqual(reply.status, 200, reply)
        return self.pool.recorded("lines")[-1]

    def assert_refused(self, reply: Reply, param: str, words: str) -> None:
        self.assertEqual((reply.status, reply.body["error"]["param"]), (400, param), reply)
        self.assertIn(words, reply.body["error"]["message"])

    def test_a_line_has_placeholders_markers_and_files(self) -> None:
        mislabelled = image_part(data_url(OTHER).replace("image/png", "image/jpeg").replace("AAAA", "AA\nAA"))
        earlier = [asking(ONE, "<image>Look."), {"role": "assistant", "content": "Yes, <image>."}]
        line = self.line_for(*earlier, asking("And", "now", mislabelled, ONE))
        (request,) = line["requests"]
        turns = ["user:[IMG]Look.", "assistant:Yes, <image>.", "user:And\nnow[IMG][IMG]", "assistant:"]
        self.assertEqual(request["context"], "<|im_end|>".join(f"<|im_start|>{turn}" for turn in turns))
        self.assertEqual(request["images"], [data_url(file) for file in (ONE, OTHER, ONE)])
        contents = [f"{marker(ONE)}Look.", "Yes, <image>.", f"And\nnow{marker(OTHER)}{marker(ONE)}"]
        self.assertEqual([message["content"] for message in line["messages"]], contents)
        self.assertIn("--images", self.pool.recorded("arguments")[0])

    def test_text_is_still_served(self) -> None:
        (request,) = self.line_for("Hello")["requests"]
        self.assertEqual(("user:Hello" in request["context"], "images" in request), (True, False))
        self.assertEqual(self.served.post(TEXT, {"prompt": say("B")}).text, "B")

    def test_a_typed_marker_stays_text(self) -> None:
        schema = {"type": "json_schema", "json_schema": {"schema": {"type": "object", "description": marker(ONE)}}}
        line = self.line_for(asking(ONE, marker(ONE)), response_format=schema, temperature=0)
        (request,) = line["requests"]
        counts = request["context"].count("[IMG]"), request["context"].count(marker(ONE)), len(request["images"])
        self.assertEqual(counts, (1, 2, 1))
        self.assertEqual(line["messages"][0]["content"].count(marker(ONE)), 1)

    def test_samples_are_numbered_for_each_image(self) -> None:
        lines = [self.line_for(asking(file, "Numbered?")) for file in (ONE, OTHER, ONE)]
        self.assertEqual([line["requests"][0]["repeat"] for line in lines], [0, 0, 1])

    def test_an_abandoned_text_is_not_given_to_another_image(self) -> None:
        self.pool.gate.touch()
        for temperature in (0, 1):
            before = len(self.pool.recorded("lines"))
            body = {"messages": [asking(ONE, "HOLD")], "temperature": temperature}
            connection = self.served.send("/chat/completions", body)
            eventually(lambda before=before: len(self.pool.recorded("lines")) > before, "the item has not arrived")
            abandon(connection)
        self.pool.gate.unlink()
        for temperature in (0, 1):
            line = self.line_for(asking(OTHER, "HOLD"), temperature=temperature)
            self.assertEqual(line["requests"][0]["images"], [data_url(OTHER)])
            self.assertEqual(line["requests"][0]["temperature"], temperature)

    def test_a_conversation_continues_only_with_its_own_image(self) -> None:
        question, later = f"Turns? {say('A')}", [{"role": "assistant", "content": "A"}, user("Why?")]
        first = self.line_for(asking(ONE, question))
        self.assertNotIn("parent", self.line_for(asking(OTHER, question), *later))
        self.assertEqual(self.line_for(asking(ONE, question), *later)["parent"], first["index"])

    def test_what_is_no_image_in_a_data_url_is_refused(self) -> None:
        where = "messages[0].content[0].image_url.url"
        for url, words in [
            (f"{self.served.url}/chart.png", "fetches no address"),
            ("chart.png", "fetches no address"),
            ("data:image/png;base64,é", "not valid base64"),
            (data_url(b"GIF89a"), "not a PNG, JPEG or WebP"),
        ]:
            self.assert_refused(self.served.chat(asking(image_part(url))), where, words)
        self.assert_refused(self.served.chat(asking({"type": "image_url"})), where, "data:image/png;base64")
        self.assert_refused(self.served.chat(asking({"type": "input_audio"})), "messages[0].content[0]", "input_audio")
        beside = user("Which?") | {"images": [data_url(ONE)]}
        self.assert_refused(self.served.chat(beside), "messages[0].images", "not supported")
        self.assert_refused(self.served.chat(asking(ONE), logprobs=True), "logprobs", "not supported")
        self.assertEqual(self.served.chat(asking(ONE, "FAIL invalid ")).status, 400)

    def test_a_template_for_text_ends_the_command(self) -> None:
        model = self.pool.model("text")
        Path(model, "chat_template.jinja").write_text("{% for m in messages %}{{ m.content }}{% endfor %}")
        served = self.pool.serve([model], "--images")
        self.assertEqual((served.wait(60), served.count("cannot take images")), (78, 1), served.lines)


if __name__ == "__main__":
    unittest.main()
