"""SmolVLM reads words in any form of file, the viewer shows what it saw, and `muster rm` erases that."""
# ctest: LABELS needs.torch long

import hashlib
import json
import subprocess
import unittest
import urllib.request
from pathlib import Path

from tests.support.chat_pool import LM_EVAL_PYTHON
from tests.support.processes import Process
from tests.support.programs import WITH_LM_EVAL, WITH_TRANSFORMERS
from tests.support.test_cases import PoolTest

MODEL = "HuggingFaceTB/SmolVLM-256M-Instruct"
WORDS = {"clear.png": "STOP", "turned.jpg": "EXIT", "clear.webp": "OPEN"}
SECRET = "59 degrees north"
DRAW = """
import json, sys
from PIL import Image, ImageDraw
for name, word in json.loads(sys.argv[1]).items():
    is_photo, exif = name.endswith(".jpg"), Image.Exif()
    image = Image.new("RGB", (480, 240), "white") if is_photo else Image.new("RGBA", (480, 240))
    ImageDraw.Draw(image).text((240, 120), word, fill="black", font_size=120, anchor="mm")
    exif[0x010E], exif[0x0112] = sys.argv[2], 6 if is_photo else 1
    (image.rotate(90, expand=True) if is_photo else image).save(name, exif=exif)
"""


class RealImages(PoolTest):
    def test_from_a_run_through_the_viewer_to_its_removal(self):
        subprocess.run([LM_EVAL_PYTHON, "-c", DRAW, json.dumps(WORDS), SECRET], cwd=self.folder, check=True)
        rows = [{"image": name, "question": "Which word is written?", "answer": word} for name, word in WORDS.items()]
        state = Path(self.path("home"))
        self.env = WITH_LM_EVAL | WITH_TRANSFORMERS | {"XDG_STATE_HOME": str(state)}
        settings = ("--model_args", 'processor_args={"do_image_splitting":false}', "--gen_kwargs", "max_gen_toks=12")
        done = self.succeed("run", "--local", MODEL, "--tasks", self.write("words.jsonl", rows), *settings, "--json")
        self.assertIn("3 images, sent to no pool or server", done.stderr)
        lines = [json.loads(line) for line in done.stdout.splitlines()]
        job = lines[0]["job"]
        self.assertEqual(lines[-1]["results"]["results"]["words"]["muster_acc,contains"], 1)

        view = Process([self.program, "view"], env=self.environment | self.env | {"BROWSER": "true"})
        self.daemons.append(view)
        view.wait_until(lambda: view.printed, "no link was printed")
        shown = []
        for name in WORDS:
            digest = hashlib.sha256(Path(self.path(name)).read_bytes()).hexdigest()
            with urllib.request.urlopen(f"{view.printed[0]}api/v1/jobs/{job}/runs/1/images/{digest}") as reply:
                self.assertEqual(reply.headers["Content-Type"], "image/jpeg" if ".jpg" in name else "image/png")
                shown.append(reply.read())
        view.kill()

        def is_stored(text):
            return any(text in file.read_bytes() for file in state.rglob("*") if file.is_file())

        self.assertFalse(is_stored(SECRET.encode()))
        # The end of a database page may split a piece, so each image has two.
        pieces = [image[at : at + 32] for image in shown for at in (len(image) // 2, len(image) // 2 + 32)]
        self.assertGreaterEqual(sum(map(is_stored, pieces)), len(shown))
        self.succeed("rm", "--local", job)
        self.assertFalse(any(map(is_stored, pieces)))


if __name__ == "__main__":
    unittest.main()
