"""Drawn charts for the case `images` of command.py, as a CSV file and as an equal task of lm-eval."""

import csv
import json
from pathlib import Path

from examples.charts.draw import draw

IMAGES = 8
QUESTIONS = 3
TOKEN_LIMIT = 16
PROCESSOR_ARGUMENTS = {"do_image_splitting": False}

_OPEN_IMAGE = 'from PIL import Image\n\n\ndef image(doc):\n    return [Image.open({folder!r} + "/" + doc["image"])]\n'


def write_task(folder: Path, questions: int) -> Path:
    """Returns the CSV file, which is named after the folder. lm-eval finds its task with `--include_path FOLDER`."""
    folder.mkdir(exist_ok=True)
    path, table = folder / f"{folder.name}.csv", []
    for number in range(IMAGES):
        asked = draw(folder / f"{number}.png", number)
        table += [(f"{number}.png", *asked[(number + index) % QUESTIONS]) for index in range(questions)]
    with path.open("w", newline="") as file:
        csv.writer(file).writerows([("image", "question", "answer"), *table])
    task = {
        "task": folder.name,
        "dataset_path": "csv",
        "dataset_kwargs": {"data_files": {"test": str(path)}},
        "test_split": "test",
        "output_type": "generate_until",
        "doc_to_text": "<image>{{question}}",
        "doc_to_target": "answer",
        "generation_kwargs": {"until": [], "do_sample": False},
        "metric_list": [{"metric": "exact_match", "regexes_to_ignore": [r"^\s+", r"\s+$"]}],
    }
    lines = [f"{name}: {json.dumps(value)}\n" for name, value in task.items()]
    (folder / f"{folder.name}.yaml").write_text("".join(lines) + "doc_to_image: !function charts.image\n")
    (folder / "charts.py").write_text(_OPEN_IMAGE.format(folder=str(folder)))
    return path


def with_processor_arguments(model: Path, copy: Path) -> Path:
    """lm-eval cannot pass these arguments, so it gets a directory of links with other settings."""
    if not copy.exists():
        copy.mkdir()
        for path in model.iterdir():
            if path.name == "preprocessor_config.json":
                (copy / path.name).write_text(json.dumps(json.loads(path.read_text()) | PROCESSOR_ARGUMENTS))
            else:
                (copy / path.name).symlink_to(path)
    return copy
