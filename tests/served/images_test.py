"""A file's images reach a served model in their places, or the command stops (docs/reference/images.md)."""
# ctest: LABELS needs.torch

import base64
import csv
import json
import pickle
import sqlite3
import subprocess
import unittest

from tests.served.mock_server import Reply, error, stream
from tests.served.support import ServedTest
from tests.support.chat_pool import LM_EVAL_PYTHON
from tests.support.pictures import JPEG, data_url, marker, png, png_of

A, B, C = png(1), png(2), png(3, side=600)  # The third is stored in three parts.
FILES = {"a.png": A, "b.png": B, "c.png": C, "d.jpg": JPEG}
SEND = ("--apply_chat_template", "--image_column", "image")
WRITE_PARQUET = """
import json, pickle, sys, pyarrow.parquet
label = {"names": ["a", "b"], "_type": "ClassLabel"}
features = {"label": label, "target": {"feature": label, "_type": "List"}, "meta": {"kind": label}}
metadata = {"huggingface": json.dumps({"info": {"features": features}})}
pyarrow.parquet.write_table(pyarrow.Table.from_pylist(pickle.load(sys.stdin.buffer), metadata=metadata), sys.argv[1])
"""


def shown(message):
    """The message's text, with each image's name in its place."""
    if isinstance(message["content"], str):
        return message["content"]
    names = {data_url(file): f"[{name}]" for name, file in FILES.items()}
    return "".join(part.get("text") or names.get(part["image_url"]["url"], "[?]") for part in message["content"])


def names_the_image(chat):
    return stream(shown(chat.body["messages"][-1])[1])


def user(*parts):
    return {"role": "user", "content": [{"type": "text", "text": p} if isinstance(p, str) else p for p in parts]}


class ImageTest(ServedTest):
    def setUp(self):
        super().setUp()
        for name, file in FILES.items():
            (self.folder / name).write_bytes(file)

    def write(self, name, rows):
        path = self.folder / name
        if name.endswith(".parquet"):
            subprocess.run([LM_EVAL_PYTHON, "-c", WRITE_PARQUET, path], input=pickle.dumps(rows), check=True)
        elif name.endswith(".csv"):
            with path.open("w", newline="") as file:
                csv.writer(file).writerows([rows[0].keys(), *(row.values() for row in rows)])
        else:
            path.write_text("".join(json.dumps(row) + "\n" for row in rows))
        return name

    def asked(self, name, rows, *flags):
        server = self.serve(lambda chat: stream("A"))
        self.run_on(server.url, "--tasks", self.write(name, rows), "--apply_chat_template", *flags)
        return sorted("|".join(map(shown, chat.body["messages"])) for chat in server.chats)

    def refusal(self, name, rows, *flags):
        server = self.serve()
        done = self.run_on(server.url, "--tasks", self.write(name, rows), "--apply_chat_template", *flags, code=78)
        self.assertEqual(server.chats, [])
        return done.stderr


class Layouts(ImageTest):
    def test_each_form_of_a_cell(self):
        cells = ["a.png", data_url(B), base64.b64encode(C).decode(), ["d.jpg", "a.png"], {"path": "b.png"}, None]
        rows = [{"image": cell, "question": str(n), "answer": "A"} for n, cell in enumerate(cells)]
        expected = sorted(["[a.png]0", "[b.png]1", "[c.png]2", "[d.jpg][a.png]3", "[b.png]4", "5"])
        self.assertEqual(self.asked("own.jsonl", rows, *SEND[1:]), expected)
        self.assertEqual(self.asked("own.csv", rows, *SEND[1:]), expected)

    def test_parquet_as_the_hub_stores_it(self):
        rows = [{"images": [{"bytes": file, "path": None}], "problem": "<image>?", "answer": "A"} for file in (A, C)]
        self.assertEqual(self.asked("own.parquet", rows, "--image_column", "images"), ["[a.png]?", "[c.png]?"])
        rows[1]["images"][0]["bytes"] = C[:-9]
        self.assertRegex(self.refusal("own.parquet", rows, "--image_column", "images"), "row 2.*cut off")
        rows[1]["images"][0] = {"bytes": b"", "path": "lost.png"}
        self.assertRegex(self.refusal("own.parquet", rows, "--image_column", "images"), "row 2.*'lost.png'")

    def test_images_take_their_places(self):
        row = {"left": "a.png", "right": "b.png", "question": "Is <image> like <image>?", "answer": "no"}
        self.assertEqual(self.asked("own.csv", [row], "--image_column", "left,right"), ["Is [a.png] like [b.png]?"])
        self.assertRegex(self.refusal("own.csv", [row], "--image_column", "left"), "line 2: the prompt has 2 places")
        rows = [{"image": name, "label": name[0]} for name in ("a.png", "b.png")]
        self.assertEqual(self.asked("own.csv", rows, "--prompt", "Name {image}.", "--gold_column", "label",
                                    "--task_type", "exact_match"), ["Name [a.png].", "Name [b.png]."])

    def test_images_follow_their_numbers_and_may_be_choices(self):
        row = {"image_10": "c.png", "image_2": "b.png", "image_1": "a.png", "question": "?", "answer": "no"}
        self.assertIn("'image_1,image_2,image_10'", self.refusal("own.csv", [row]))
        flag = ("--image_column", "image_2,image_10,image_1")
        self.assertEqual(self.asked("own.csv", [row], *flag), ["[b.png][c.png][a.png]?"])
        row |= {"question": "Like <image 1>?", "options": ["<image 10>", "none"], "answer": "A"}
        asked = "[b.png]Like [a.png]?\nA. [c.png]\nB. none\nAnswer with the letter."
        self.assertEqual(self.asked("own.csv", [row], *flag), [asked])
        self.assertIn("<image 10>", self.refusal("own.csv", [row | {"image_10": ""}], *flag))
        for choices in ({"A": "a.png", "B": "b.png"}, {"choices": ["a.png", "b.png"]}):
            asked = self.asked("own.jsonl", [choices | {"question": "?", "answer": "B"}],
                               "--image_column", ",".join(choices))
            self.assertEqual(asked, ["?\nA. [a.png]\nB. [b.png]\nAnswer with the letter."])

    def test_an_empty_place_shifts_no_image(self):
        row = {"x": "", "y": "b.png", "z": "c.png", "question": "In <image 2>?", "answer": "no"}
        self.assertEqual(self.asked("own.csv", [row], "--image_column", "x,y,z"), ["[c.png]In [b.png]?"])
        row = {"image": ["a.png", "b.png", None], "question": "In <image 2>?", "answer": "no"}
        self.assertEqual(self.asked("own.jsonl", [row], *SEND[1:]), ["[a.png]In [b.png]?"])
        for gap in (None, "", {"bytes": None}):
            refused = self.refusal("own.jsonl", [row | {"image": [gap, "b.png", "c.png"]}], *SEND[1:])
            self.assertRegex(refused, "'b.png'.*empty entry")

    def test_the_classes_of_the_hub_have_names(self):
        nested = ("meta", [{"kind": n} for n in (0, 1, -1)], "--gold_column", "meta.kind")
        for column, cells, *flags in (("label", (0, 1, -1)), ("target", ([0], [0, 1], None)), nested):
            rows = [{"image": {"bytes": file}, column: cell} for file, cell in zip((A, B, C), cells, strict=True)]
            words = ("--tasks", self.write("own.parquet", rows), "--prompt", "Which?", *SEND, *flags)
            result = self.results(self.serve(names_the_image).url, *words)
            self.assertEqual(result["results"]["own"]["exact_match,none"], 1)
            self.assertEqual(result["n-samples"]["own"]["effective"], 2)

    def test_the_image_parts_of_conversations(self):
        reply = {"role": "assistant", "content": "A"}
        chats = [
            [user("1", {"type": "image_url", "image_url": {"url": data_url(A), "detail": "low"}}), reply],
            [user({"type": "image", "source": {"type": "base64", "data": data_url(B).split(",")[1]}}, "2"), reply],
            [{"role": "user", "content": "3", "images": [data_url(JPEG).split(",")[1]]}, reply],
        ]
        rows = [{"messages": chat} for chat in chats]
        self.assertEqual(self.asked("own.jsonl", rows), sorted(["1[a.png]", "[b.png]2", "[d.jpg]3"]))
        self.assertEqual(self.asked("own.jsonl", rows, "--image_column", ""), ["1", "2", "3"])
        trl = {"messages": [user("4", {"type": "image"}), reply, user({"type": "image"}, "5"), reply]}
        asked = self.asked("own.jsonl", [trl | {"images": ["a.png", "b.png"]}], "--image_column", "images")
        self.assertEqual(asked, ["4[a.png]|A|[b.png]5"])
        self.assertIn("2 places", self.refusal("own.jsonl", [trl]))
        parts = [{"type": "image", "index": n} for n in (0, 1)]
        row, flag = {"images": ["a.png", "b.png"], "answer": "A"}, ("--image_column", "images")
        self.assertEqual(self.asked("own.jsonl", [row | {"messages": [user(*parts)]}], *flag), ["[a.png][b.png]"])
        self.assertIn("index 0", self.refusal("own.jsonl", [row | {"messages": [user(*parts[::-1])]}], *flag))

    def test_examples_bring_their_images_and_choices_get_letters(self):
        rows = [{"image": name, "question": "?", "A": "x", "B": "y", "answer": "B"} for name in ("a.png", "b.png")]
        first, second = (f"[{name}]?\nA. x\nB. y\nAnswer with the letter." for name in ("a.png", "b.png"))
        asked = self.asked("own.csv", rows, *SEND[1:], "--num_fewshot", "1")
        self.assertEqual(asked, [f"{first}|B|{second}", f"{second}|B|{first}"])

    def test_the_flag_may_name_the_columns_of_other_files(self):
        row = {"question": "?", "answer": "A"}
        self.write("shots.csv", [row | {"photo": "b.png"}])
        (self.folder / "text.task.json").write_text('{"fewshot_file": "shots.csv", "num_fewshot": 1}')
        self.assertEqual(self.asked("text.csv", [row], "--image_column", "photo"), ["[b.png]?|A|?"])
        self.write("own.csv", [row | {"image": "a.png"}])
        server = self.serve(lambda chat: stream("A"))
        self.run_on(server.url, "--tasks", "own.csv,shots.csv", *SEND[:2], "image,photo")
        self.assertEqual(sorted(shown(chat.body["messages"][0]) for chat in server.chats), ["[a.png]?", "[b.png]?"])
        self.assertIn("'photo'", self.refusal("own.csv", [row | {"image": "a.png"}], "--image_column", "image,photo"))

    def test_ollama_gets_them_beside_the_text_unless_its_model_reads_none(self):
        server = self.serve(lambda chat: Reply([json.dumps({"message": {"content": "A"}, "done": True}) + "\n"]))
        server.pages["/api/version"] = {"version": "0.24.0"}
        server.pages["/api/tags"] = {"models": [{"name": "mock:latest", "digest": "1"}]}
        server.pages["/api/show"] = {"capabilities": ["completion"]}
        words = ("--tasks", self.write("own.csv", [{"image": "a.png", "question": "?", "answer": "A"}]), *SEND)
        self.assertIn("--image_column ''", self.run_on(server.url, *words, code=78).stderr)
        server.pages["/api/show"] = {"capabilities": ["completion", "vision"]}
        self.run_on(server.url, *words)
        (chat,) = server.chats
        message = {"role": "user", "content": "?", "images": [base64.b64encode(A).decode()]}
        self.assertEqual(chat.body["messages"], [message])


class Refusals(ImageTest):
    def test_a_bad_image_is_named_with_its_line(self):
        bad = {
            "cut.png": (A[:-20], "cut off"),
            "cut.jpg": (JPEG[:-2], "cut off"),
            "flipped.png": (A[:60] + bytes([A[60] ^ 1]) + A[61:], "damaged"),
            "huge.png": (png_of(8000, 5001, b"x"), "40 megapixels"),
            "heavy.png": (A + bytes(8 << 20), "8 MiB"),
            "other.png": (b"GIF89a", "image/gif"),
            "cut.webp": (b"RIFF0000WEBPVP8 ", "cut off"),
            "empty.png": (png_of(16, 16, b"no pixels"), "damaged"),
            "missing.png": (None, "does not exist"),
            "http://127.0.0.1:9/a.png": (None, "address"),
        }
        for name, (file, reason) in bad.items():
            if file:
                (self.folder / name).write_bytes(file)
            rows = [{"image": one, "question": "?", "answer": "A"} for one in ("a.png", name)]
            message = self.refusal("own.csv", rows, *SEND[1:], *(() if file else ("--limit", "1")))
            self.assertRegex(message, f"line 3.*'{name}'.*{reason}.*--image_column ''")
        rows = [{"image": one, "question": "?", "answer": "A"} for one in ("a.png", *(n for n in bad if bad[n][0]))]
        self.assertEqual(self.asked("own.csv", rows, *SEND[1:], "--limit", "1"), ["[a.png]?"])

    def test_only_named_images_leave_the_machine(self):
        row = {"question": "?", "answer": "yes"}
        for column, cell in (("image", "a.png"), ("image_1", data_url(A)), ("photo", "d.jpg")):
            self.assertIn(f"--image_column '{column}'", self.refusal("own.csv", [row | {column: cell}]))
        chat = [user({"type": "image", "image": "a.png"}, "?")]
        self.assertIn("--image_column 'messages'", self.refusal("own.jsonl", [{"messages": chat, "answer": "A"}]))
        self.assertEqual(self.asked("own.csv", [row | {"image": "missing.png"}], "--image_column", ""), ["?"])
        others = {"image": "httpd:2", "photographer": "http://127.0.0.1:9/people/7"}
        self.assertEqual(self.asked("own.csv", [row | others]), ["?"])
        self.assertIn("the cell is empty", self.refusal("own.csv", [row | {"image": "a.png", "question": ""}], *SEND))
        self.assertEqual(self.asked("own.csv", [row | {"file_name": "a.png"}]), ["?"])
        self.assertRegex(self.muster("requests", "own.csv").stderr, "warning.*--image_column 'file_name'")

    def test_images_that_the_model_does_not_get_have_a_warning(self):
        for row in (
            {"question": f"![]({data_url(A)})"},
            {"question": "<image>?"},
            {"question": "<img>a.png</img>?"},
            {"question": "What is ![chart](b.png)?"},
            {"question": 'What is <img width=9 src="d.jpg">?'},
            {"question": "<image_00>?", "image": {"<image_00>": "a.png"}},
            {"question": "?", "image": "a.png", "A": "b.png", "B": "c.png"},
            {"question": "?", "extra": {"attachments": [data_url(A)]}},
        ):
            self.write("own.jsonl", [row | {"target": "A"}])
            self.assertRegex(self.muster("requests", "own.jsonl").stderr, "warning.*--image_column")
        chat = {"messages": [{"role": "user", "content": "?", "img_paths": ["a.png"]}], "target": "A"}
        done = self.run_on(self.serve().url, "--tasks", self.write("own.jsonl", [chat]), "--apply_chat_template")
        self.assertRegex(done.stderr, "warning.*'a.png'.*--image_column")
        self.assertIn("no row has an image", self.refusal("own.csv", [{"image": "", "question": "?"}], *SEND[1:]))

    def test_a_further_column_has_a_warning_unless_it_names_the_same_images(self):
        def warnings(rows, *flags):
            self.write("own.jsonl", [row | {"question": "?", "answer": "yes"} for row in rows])
            return self.muster("requests", "own.jsonl", *flags).stderr

        for column in ("file_name", "right_image"):
            for cell in ("a.png", "elsewhere/7.png", "http://127.0.0.1:9/a.png"):
                self.assertNotIn("warning", warnings([{"image": data_url(A), column: cell}]))
            for rows in ([{"image": data_url(A), column: "b.png"}], [{"image": data_url(A)}, {column: "a.png"}]):
                self.assertIn(f"--image_column 'image,{column}'", warnings(rows))
        row = {"note": "![](missing.png) and ![](a.png)", "image": "a.png"}
        self.assertNotIn("warning", warnings([row], "--prompt", "{note}{question}"))
        self.assertIn("1 of 2 rows has no image", warnings([{"image": "a.png"}, {"image": ""}]))
        self.assertIn("as text", warnings([{"image": "a.png"}], "--prompt", "{image}{question}", "--image_column", ""))

    def test_a_path_stays_below_the_folder_unless_the_flag_names_its_column(self):
        (self.folder / "set").mkdir()
        (self.folder / "set/link.png").symlink_to("../a.png")
        for path in ("../a.png", "link.png", str(self.folder / "a.png")):
            rows = [{"image": path, "question": "?", "answer": "A"}]
            self.assertIn("outside", self.refusal("set/own.csv", rows, "--prompt", "{image}{question}"))
            self.assertEqual(self.asked("set/own.csv", rows, *SEND[1:]), ["[a.png]?"])

    def test_no_likelihood_is_computed_without_the_images(self):
        self.write("own.csv", [{"image": "a.png", "text": "A red bar."}])
        self.assertIn("only generate text", self.muster("requests", "own.csv", code=78).stderr)

    def test_a_server_that_refuses_every_image_stops_the_run(self):
        words = ("--tasks", self.write("own.csv", [{"image": name, "question": "?", "answer": "a"} for name in FILES]))

        def refusing(refused):
            return lambda chat: error(400, "no") if refused in shown(chat.body["messages"][0]) else stream("a")

        done = self.run_on(self.serve(refusing("[")).url, *words, *SEND, code=78)
        self.assertRegex(done.stderr, "cannot read images.*--image_column ''")
        server = self.serve(refusing("[a.png]"))
        self.run_on(server.url, *words, *SEND, code=1)
        self.assertIn("[d.jpg]?", [shown(chat.body["messages"][0]) for chat in server.chats])


class Runs(ImageTest):
    def run_named(self, server, name, images, *flags):
        rows = [{"image": one, "question": "Which?", "answer": "b"} for one in images]
        words = ("--tasks", self.write("own.csv", rows), "--name", name, *SEND, *flags)
        return self.results(server.url, *words, args="revision=1")

    def test_rows_that_differ_only_in_their_image_are_different_questions(self):
        server = self.serve(names_the_image)
        result = self.run_named(server, "first", ["a.png", "b.png", "c.png"], "--log_samples", "--output_path", "out")
        self.assertAlmostEqual(result["results"]["own"]["exact_match,none"], 1 / 3)
        self.assertEqual(self.samples("out")[1]["doc"]["context"], marker(B) + "Which?")
        self.run_named(server, "replaced", ["c.png", "b.png", "d.jpg"])
        self.assertEqual(len(server.chats), 4)
        self.run_named(server, "reworded", ["b.png", "d.jpg"], "--prompt", "Q: {question}")
        for other, common in (("replaced", 2), ("reworded", 1)):
            compared = json.loads(self.muster("compare", "--local", "first", other, "--json").stdout)
            self.assertEqual(compared["tasks"][0]["common"], common)
        self.assertIn("[image] Which?", self.muster("score", "--local", "first", "--show", "misses").stdout)

    def test_two_prompts_pair_by_the_images_and_cells(self):
        server = self.serve(lambda chat: stream("A"))
        labels = [{"image": name, "answer": "A"} for name in ("a.png", "b.png", "c.png")]
        choices = [row | {"question": "?", "A": "x", "B": "y"} for row in labels]
        for n, (rows, prompts) in enumerate((
            (labels, ("Which?", "Name <image>.", "{image} is")),
            (choices, ("Which?", "Name it.")),
            (choices, ("{question}", "Q: {question} <image>A:")),
        )):
            for i, prompt in enumerate(prompts):
                self.write("own.csv", rows[i:])
                self.run_on(server.url, "--tasks", "own.csv", "--name", f"run{n}{i}", "--prompt", prompt, *SEND)
            for i in range(1, len(prompts)):
                compared = json.loads(self.muster("compare", "--local", f"run{n}0", f"run{n}{i}", "--json").stdout)
                self.assertEqual(compared["tasks"][0]["common"], len(rows) - i, prompts[i])

    def test_an_image_is_stored_once_and_is_removed_with_its_last_run(self):
        def stored():
            with sqlite3.connect(next((self.folder / "state").rglob("runs.db"))) as database:
                return database.execute("SELECT COALESCE(SUM(bytes), 0) FROM pages").fetchone()[0] // len(C)

        server = self.serve(names_the_image)
        self.run_named(server, "limited", ["a.png", "c.png"], "--limit", "1")
        self.assertEqual(stored(), 0)
        self.run_named(server, "one", ["c.png", "a.png", "c.png"])
        self.run_named(server, "two", ["c.png"])
        self.assertEqual(stored(), 1)
        self.muster("rm", "--local", "one")
        self.assertEqual(stored(), 1)
        self.muster("rm", "--local", "two")
        for file in (self.folder / "state").rglob("*"):
            self.assertFalse(file.is_file() and C[999:1029] in file.read_bytes(), file)


if __name__ == "__main__":
    unittest.main()
