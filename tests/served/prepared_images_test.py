"""What a served model and a judge get of an image (docs/reference/images.md). Pillow is the oracle."""
# ctest: LABELS needs.torch

import base64
import json
import pickle
import subprocess
import unittest
import zlib

from tests.served.mock_server import Reply, error, stream
from tests.served.support import ServedTest
from tests.support.chat_pool import LM_EVAL_PYTHON
from tests.support.pictures import JPEG, data_url, marker, png, png_of, with_metadata

SEND = ("--image_column", "image")
SECRET = "59 degrees north"
# Prints the files by name. Each has SECRET in its metadata.
MAKE = """
import io, pickle, sys
from PIL import Image, ImageDraw, PngImagePlugin
secret, files = sys.argv[1], {}
def save(name, image, orientation=1, **options):
    exif = Image.Exif()
    exif[0x0112], exif[0x010E] = orientation, secret
    exif.get_ifd(0x8825)[18] = secret
    texts = PngImagePlugin.PngInfo()
    texts.add_text("Comment", secret)
    kind = {"jpg": "JPEG"}.get(name[-3:], name.rpartition(".")[2])
    image.save(file := io.BytesIO(), kind, exif=exif, pnginfo=texts, comment=secret, xmp=secret.encode(), **options)
    files[name] = file.getvalue()
clear = Image.new("RGBA", (75, 41))
ImageDraw.Draw(clear).text((2, 2), "STOP", fill="black", font_size=24)
ImageDraw.Draw(clear).rectangle((50, 30, 70, 38), fill=(200, 0, 0, 128))
white = Image.alpha_composite(Image.new("RGBA", clear.size, "white"), clear).convert("RGB")
for mode in ("RGB", "L", "P", "1", "RGBA"):
    save(f"same-{mode}.png", white.convert(mode))
for mode in ("RGB", "L", "CMYK"):
    save(f"same-{mode}.jpg", white.convert(mode), progressive=mode == "L")
    save(f"near-{mode}.jpg", white.convert(mode), 6, quality=90)
save("same.mpo", white, save_all=True, append_images=[white])
for orientation in range(2, 9):
    save(f"near-{orientation}.jpg", white, orientation)
    save(f"exact-{orientation}.png", clear, orientation)
save("exact-LA.png", clear.convert("LA"))
save("exact-P.png", clear.quantize())
save("exact-key.png", white, transparency=(0, 0, 0))
save("exact-deep.png", white.convert("L").convert("I").point(lambda value: value * 257).convert("I;16"))
save("exact-lossy.webp", white)
save("exact-clear.webp", clear, 8, lossless=True)
save("exact-moving.webp", white, save_all=True, append_images=[white.rotate(90)])
pickle.dump(files, sys.stdout.buffer)
"""
# For each pair of a file and what was sent: the format, and the mean difference from what a viewer shows.
COMPARE = """
import io, json, pickle, sys
from PIL import Image, ImageChops, ImageOps, ImageStat
found = []
for file, sent in pickle.load(sys.stdin.buffer):
    shown, sent = ImageOps.exif_transpose(Image.open(io.BytesIO(file))), Image.open(io.BytesIO(sent))
    shown = shown.point(lambda value: value / 257) if shown.mode == "I;16" else shown
    shown = Image.alpha_composite(Image.new("RGBA", shown.size, "white"), shown.convert("RGBA")).convert("RGB")
    assert sent.size == shown.size and not sent.getexif()
    found.append([sent.format, max(ImageStat.Stat(ImageChops.difference(shown, sent.convert("RGB"))).mean)])
print(json.dumps(found))
"""


def pillow(program, *words, given=None):
    command = [LM_EVAL_PYTHON, "-c", program, *words]
    return subprocess.run(command, input=pickle.dumps(given), stdout=subprocess.PIPE, check=True).stdout


def images_of(chat):
    content = chat.body["messages"][-1]["content"]
    urls = [part["image_url"]["url"] for part in content if "image_url" in part] if isinstance(content, list) else []
    return [base64.b64decode(url.partition(",")[2]) for url in urls]


class PreparedTest(ServedTest):
    def write(self, rows, name="own.jsonl"):
        (self.folder / name).write_text("".join(json.dumps(row) + "\n" for row in rows))
        return name

    def rows_of(self, files):
        for name, file in files.items():
            (self.folder / name).write_bytes(file)
        return [{"image": name, "question": name, "answer": "a word"} for name in files]


class Models(PreparedTest):
    def test_every_image_arrives_upright_on_white_and_without_metadata(self):
        files, server = pickle.loads(pillow(MAKE, SECRET)), self.serve(lambda chat: stream("A"))
        done = self.run_on(server.url, "--tasks", self.write(self.rows_of(files)), *SEND)
        self.assertIn(f"; {len(files)} images, sent without metadata to the server at 127.0.0.1:", done.stderr)
        sent = {chat.body["messages"][0]["content"][1]["text"]: images_of(chat)[0] for chat in server.chats}
        compared = json.loads(pillow(COMPARE, given=[(files[name], sent[name]) for name in files]))
        for (name, file), (kind, difference) in zip(files.items(), compared, strict=True):
            with self.subTest(name):
                self.assertIn(SECRET.encode(), file)
                self.assertEqual(kind, "JPEG" if file.startswith(b"\xff\xd8") else "PNG")
                self.assertLessEqual(difference, 2 if name.startswith("near") else 0)
                if name.startswith("same"):
                    self.assertIn(sent[name][-60:-20], file)
                self.assertNotIn(SECRET.encode(), sent[name])
        for file in (self.folder / "state").rglob("*"):
            self.assertFalse(file.is_file() and SECRET.encode() in file.read_bytes(), file)

    def test_a_run_pairs_and_is_shown_by_the_users_files(self):
        files = {f"{n}.png": with_metadata(png(1), str(n)) for n in range(3)}
        server, words = self.serve(lambda chat: stream("A")), ("--prompt", "Which?", *SEND, "--tasks")
        rows = self.rows_of(files)
        self.run_on(server.url, *words, self.write(rows), "--name", "all", "--log_samples", "--output_path", "out")
        contexts = [sample["doc"]["context"] for sample in self.samples("out")]
        self.assertEqual(contexts, [marker(file) + "Which?" for file in files.values()])
        self.run_on(server.url, *words, self.write(rows[1:]), "--name", "two")
        compared = json.loads(self.muster("compare", "--local", "all", "two", "--json").stdout)
        self.assertEqual(compared["tasks"][0]["common"], 2)

    def test_a_subset_prepares_only_its_rows(self):
        files = {f"{n}.png": png(n) for n in range(20)}
        server, words = self.serve(lambda chat: stream("A")), ("--tasks", self.write(self.rows_of(files)), *SEND)
        self.run_on(server.url, *words, "--subset", "3")
        asked = [images_of(chat)[0] for chat in server.chats]
        self.rows_of({name: file[:-20] for name, file in files.items() if file not in asked})
        self.assertIn("; 3 images,", self.run_on(server.url, *words, "--subset", "3").stderr)

    def test_an_item_has_a_limit_on_its_pixels(self):
        blank = data_url(png_of(6300, 6300, zlib.compress(b"")))
        rows = [{"image": [blank] * 32, "question": "?", "answer": "A"}]
        done = self.run_on(self.serve().url, "--tasks", self.write(rows), *SEND, code=78)
        self.assertIn("line 1: its 32 images have 1271 megapixels, and the limit is 320", done.stderr)


class Judges(PreparedTest):
    def setUp(self):
        super().setUp()
        self.rows = self.rows_of({f"{n}.png": with_metadata(png(n), SECRET) for n in (1, 2)})
        self.judge = self.serve(lambda chat: stream("Yes."))
        self.model = self.serve(lambda chat: stream("A"))

    def flags(self, *more, judge=None):
        return ("--scorer", "judge:mock", "--judge_args", f"base_url={(judge or self.judge).url}", *more)

    def seen(self):
        """The images that the judge has got since the last call."""
        images = sorted(image for chat in self.judge.chats for image in images_of(chat))
        self.judge.chats.clear()
        return images

    def test_a_rubric_gets_the_images_of_a_run_with_consent(self):
        both, rubric = sorted([png(1), png(2)]), self.flags("--rubric", "It fits.")
        words = ("--tasks", self.write(self.rows), "--name", "own", "--log_samples", "--output_path", "out")
        done = self.run_on(self.model.url, *words, *SEND, *rubric)
        self.assertRegex(done.stderr, "2 images, sent without metadata to the server at .*, and the judge at ")
        self.assertEqual(self.seen(), both)
        for flags in ((), SEND):
            self.assertIn("--send_restricted_texts", self.muster("score", "own", *rubric, *flags, code=78).stderr)
        self.assertEqual(self.judge.chats, [])
        agreed, without = (*rubric, "--send_restricted_texts"), (*rubric, "--image_column", "")
        for flags, images in ((agreed, both), (without, []), (self.flags(), [])):
            self.muster("score", "own", *flags)
            self.assertEqual(self.seen(), images)
        (samples,) = (self.folder / "out").rglob("samples_*.jsonl")
        self.assertIn("must see the images", self.muster("score", samples, *rubric, code=78).stderr)

    def test_a_local_model_needs_consent_for_its_judge(self):
        words = ("run", "--local", "no/model", "--tasks", self.write(self.rows), *self.flags("--rubric", "It fits."))
        self.assertRegex(self.muster(*words, code=78).stderr, "would leave this machine for the judge at .*'image'")

    def test_a_rubric_gets_the_images_of_a_table_of_responses(self):
        words = ("score", self.write([row | {"response": "A"} for row in self.rows]), *self.flags("--rubric", "Fits."))
        self.assertIn("--image_column 'image'", self.muster(*words, code=78).stderr)
        self.assertIn("must see the images", self.muster(*words, "--name", "kept", code=78).stderr)
        self.assertNotIn("not used", self.muster(*words, *SEND).stdout)
        self.assertEqual(self.seen(), sorted([png(1), png(2)]))
        part = {"type": "image_url", "image_url": {"url": data_url(with_metadata(png(3), SECRET))}}
        chat = [{"role": "user", "content": [part, {"type": "text", "text": "?"}]}]
        self.write([{"messages": chat, "response": "A"}])
        self.muster(*words)
        self.assertEqual(self.seen(), [png(3)])

    def test_no_photo_leaves_inside_a_text(self):
        photo = data_url(JPEG[:2] + b"\xff\xe1\x00\x0aExif\0\0MM" + JPEG[2:])
        row, rubric = {"question": "?", "answer": "it", "ref": photo}, self.flags("--rubric", "Like {ref}.")
        for changed in ({"question": f"What is ![x]({photo})?"}, {"choices": [photo, "none"], "answer": "A"}):
            done = self.run_on(self.model.url, "--tasks", self.write([row | changed]), code=78)
            self.assertRegex(done.stderr, "line 1: its text has an image in base64")
        for cell in (photo, "1.png"):
            done = self.run_on(self.model.url, "--tasks", self.write([row | {"ref": cell}]), *rubric, code=78)
            self.assertIn("the rubric names the column 'ref'", done.stderr)
        self.assertEqual(self.model.chats, [])
        page = row | {"question": f'Is <img src="{data_url(png(1))}"> valid HTML?'}
        self.run_on(self.model.url, "--tasks", self.write([page]), "--name", "kept")
        self.assertIn("in base64", self.muster("score", "kept", *rubric, code=78).stderr)
        self.assertEqual(self.judge.chats, [])

    def test_a_judge_that_reads_no_images_is_refused(self):
        words = ("--tasks", self.write(self.rows), *SEND, "--rubric", "It fits.")
        blind = self.serve(lambda chat: Reply([json.dumps({"message": {"content": "Yes."}, "done": True}) + "\n"]))
        blind.pages["/api/version"] = {"version": "0.24.0"}
        blind.pages["/api/tags"] = {"models": [{"name": "mock:latest", "digest": "1"}]}
        blind.pages["/api/show"] = {"capabilities": ["completion"]}
        done = self.run_on(self.model.url, *words, *self.flags(judge=blind), code=78)
        self.assertIn("the judge: mock cannot read images", done.stderr)
        self.assertEqual(self.model.chats, [])
        refusing = self.serve(lambda chat: error(400, "no") if images_of(chat) else stream("Yes."))
        done = self.run_on(self.model.url, *words, *self.flags(judge=refusing), code=78)
        self.assertIn("the judge: mock cannot read images", done.stderr)


if __name__ == "__main__":
    unittest.main()
