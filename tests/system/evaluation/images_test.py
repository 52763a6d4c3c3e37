"""A tiny checkpoint answers questions with images on a pool (docs/reference/images.md)."""
# ctest: LABELS needs.torch

import contextlib
import hashlib
import json
import os
import sqlite3
import subprocess
import unittest
import urllib.error
import urllib.request
import zlib
from pathlib import Path

from tests.support.chat_pool import LM_EVAL_PYTHON
from tests.support.pictures import data_url, png, png_of, with_metadata
from tests.support.programs import ENGINE, NEOX, ROOT, WITH_LM_EVAL, WITH_TRANSFORMERS
from tests.support.test_cases import PagesTest
from tests.support.waiting import eventually

# The second needs a grant in fragments, and the third exceeds an envelope.
FILES = [with_metadata(png(1), "a secret"), png(2, side=320), with_metadata(png(3, side=700), "a secret"), png(4)]
QUESTIONS = ["Which colour?", "How many?", "Where?"]
TOKENS = 6
# Writes the model, and prints what transformers generates for each image and question.
REFERENCE = """
import json, sys, PIL.Image, transformers, tiny
folder, paths, questions, tokens = json.load(sys.stdin)
transformers.logging.set_verbosity_error()
transformers.logging.disable_progress_bar()
tiny.save_vision_model(folder)
model = transformers.AutoModelForImageTextToText.from_pretrained(folder)
processor = transformers.AutoProcessor.from_pretrained(folder)
processor.image_processor = transformers.AutoImageProcessor.from_pretrained(folder, backend="pil")
texts = []
for path in paths:
    for question in questions:
        chat = [{"role": "user", "content": [{"type": "image"}, {"type": "text", "text": question}]}]
        prompt = processor.apply_chat_template(chat, add_generation_prompt=True)
        given = processor(text=[prompt], images=[PIL.Image.open(path)], return_tensors="pt")
        made = model.generate(**given, max_new_tokens=tokens, do_sample=False)[0, given["input_ids"].shape[1]:]
        texts.append([prompt, processor.decode(made, skip_special_tokens=True)])
print(json.dumps(texts))
"""


class Images(PagesTest):
    reuse = True

    def run_file(self, *flags, code=0):
        words = ("--llm_name", self.model, "--tasks", self.path("own.jsonl"), "--apply_chat_template", "--json")
        done = self.succeed("run", *words, "--gen_kwargs", f"max_gen_toks={TOKENS}", *flags, code=code)
        lines = [json.loads(line) for line in done.stdout.splitlines()]
        return lines[0] | lines[-1] if code == 0 else done.stderr

    def test_a_pool_gives_the_texts_of_transformers(self):
        self.model, self.env = self.path("model"), WITH_LM_EVAL
        paths = [self.write(f"{n}.png", file) for n, file in enumerate(FILES)]
        with subprocess.Popen([LM_EVAL_PYTHON, "-c", REFERENCE], cwd=ROOT / "python/tests", text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as reference:
            self.start_pool([["--role", "storage"]] * 2 + [["--role", "compute"]])
            self.open_website()
            printed, _ = reference.communicate(json.dumps([self.model, paths, QUESTIONS, TOKENS]))
        prompts, texts = zip(*json.loads(printed), strict=True)
        self.assertGreater(len(set(texts[:: len(QUESTIONS)])), 2)
        # The rows of an image are apart, and each target is the text that transformers gives.
        rows = [{"image": f"{n // 3}.png", "question": QUESTIONS[n % 3], "answer": texts[n]} for n in range(12)]
        self.write("own.jsonl", sorted(rows[:9], key=lambda row: row["question"]))

        self.assertIn("--image_column 'image'", self.run_file(code=78))
        blind = self.succeed("run", "--llm_name", NEOX, "--tasks", self.path("own.jsonl"), "--apply_chat_template",
                             "--image_column", "image", code=78)
        self.assertRegex(blind.stderr, "cannot read images.*--image_column ''")
        self.assertIn("./dev install --extras images", self.run_file("--image_column", "image", code=78))

        workers = [self.start("worker", "--threads", "1", "--role", "compute", env=WITH_TRANSFORMERS) for _ in "ab"]
        self.server.wait_for("worker .* joined", 5)
        done = self.run_file("--image_column", "image")
        job, result = done["job"], done["results"]
        self.assertEqual(result["results"]["own"]["exact_match,none"], 1)
        self.assertNotIn("processor", result["config"]["model_args"])
        self.assertEqual(result["muster"]["votes"]["own"]["least"], 2)
        self.assertNotIn("quarantined", self.out("status"))

        self.replaces_one_image(rows)
        self.streams(prompts, texts)
        self.refuses_printed_requests()
        self.is_judged_with_its_images(job)
        for worker in workers:
            self.assertEqual(worker.count("the engine .*(exited|killed)"), 0)
        with self.assertRaises(urllib.error.HTTPError) as refused:
            name = hashlib.sha256(FILES[0]).hexdigest()
            urllib.request.urlopen(f"http://{self.address_of_pages}/api/v1/jobs/{job}/runs/1/images/{name}")
        self.assertEqual(refused.exception.code, 404)
        eventually(lambda: not self.has_copy_of(FILES[1]), "the coordinator keeps the images of ended jobs")

    def has_copy_of(self, file):
        """Its temporary files have no names."""
        for link in Path(f"/proc/{self.coordinator.process.pid}/fd").iterdir():
            with contextlib.suppress(OSError):
                if os.readlink(link).endswith("(deleted)") and file in link.read_bytes():
                    return True
        return False

    def replaces_one_image(self, rows):
        self.write("own.jsonl", rows[3:])
        # A text task has a job of its own, without the processor, and is still of the same model.
        done = self.run_file("--image_column", "image", "--tasks", "tinyHellaswag", "--limit", "9")
        self.assertEqual(len(done["results"]["muster"]["jobs"]), 2)
        self.assertEqual(done["results"]["results"]["own"]["exact_match,none"], 1)
        self.assertEqual(done["results"]["muster"]["reused"]["own"], 6)

    def is_judged_with_its_images(self, job):
        words = ("score", job, "--rubric", "It fits the picture.", "--judge_args", "max_gen_toks=1", "--scorer")
        self.assertRegex(self.succeed(*words, f"judge:{NEOX}", code=78).stderr, "judge.*cannot read images")
        self.assertIn("can read the prompts, images", self.succeed(*words, f"judge:{self.model}").stderr)
        with sqlite3.connect(next(Path(self.server.state).glob("*.db"))) as database:
            pages = [zlib.decompress(data) for (data,) in database.execute("SELECT data FROM pages")]
        self.assertIn(png(1), pages)
        self.assertEqual([page[:20] for page in pages if b"a secret" in page], [])

    def refuses_printed_requests(self):
        lines = self.out("requests", self.path("own.jsonl"), "--llm_name", self.model, "--apply_chat_template")
        self.assertEqual(json.loads(lines.splitlines()[0])["images"], [hashlib.sha256(FILES[1]).hexdigest()])
        words = [ENGINE, "generate", "--model", NEOX, "--requests", self.write("requests.jsonl", lines)]
        words += ["--output", self.path("texts.jsonl")]
        self.assert_fails(subprocess.run(words, capture_output=True, text=True, check=False), 78, "has images")

    def streams(self, prompts, texts):
        """A bad image fails alone."""
        files = [FILES[2], png_of(16, 16, b"no pixels"), FILES[0], FILES[2], FILES[0][:-9]]
        request = {"kind": "generate_until", "context": prompts[1], "max_tokens": TOKENS - 1}
        lines = [{"task": "t", "doc_id": 0, "requests": [request | {"images": [data_url(file)]}]} for file in files]
        path = self.write("lines.jsonl", lines)
        events = map(json.loads, self.out("ask", "--llm_name", self.model, "--stream", "--images", path, code=1)
                     .splitlines())
        ends = {one["index"]: one.get("code") or one["responses"][0]["text"] for one in events if "index" in one}
        cut = [text[: TOKENS - 1] for text in texts]
        self.assertEqual(ends, {0: cut[7], 1: "invalid", 2: cut[1], 3: cut[7], 4: "invalid"})
        Path(path).write_text(json.dumps(lines[2]))
        self.assertEqual(json.loads(self.out("ask", "--llm_name", self.model, path))["responses"][0]["text"], cut[1])


if __name__ == "__main__":
    unittest.main()
