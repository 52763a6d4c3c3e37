"""The images of a DataFrame or of rows reach the program's file, and never as text."""

import base64
import io
import json
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pytest
from PIL import Image

from muster.api.errors import UsageError
from muster.api.options import run_arguments
from muster.api.questions import with_questions


def written(rows: Any, **options: object) -> tuple[list[Any], dict[str, bytes]]:
    """The file's rows, and the other files below its folder."""
    with with_questions(None, rows, options) as tasks:
        assert isinstance(tasks, list)
        path = Path(tasks[0])
        others = [one for one in path.parent.rglob("*") if one.is_file() and not one.is_symlink() and one != path]
        files = {str(one.relative_to(path.parent)): one.read_bytes() for one in others}
        return list(map(json.loads, path.read_text().splitlines())), files


def file_in(cell: dict[str, str]) -> bytes:
    assert "unsupported_type" in cell
    return base64.b64decode(cell["bytes"].partition(",")[2])


def encoded(image: Image.Image, kind: str, **arguments: Any) -> bytes:
    file = io.BytesIO()
    image.save(file, kind, **arguments)
    return file.getvalue()


def test_bytes_stay_as_they_are() -> None:
    files = [encoded(Image.new("RGB", (2, 2), "red"), kind) for kind in ("PNG", "JPEG", "WEBP", "BMP", "GIF")]
    rows, _ = written(pd.DataFrame({"image": files, "hub": [{"bytes": file, "path": None} for file in files]}))
    assert [file_in(row["image"]) for row in rows] == [file_in(row["hub"]["bytes"]) for row in rows] == files


def test_a_pil_image_becomes_an_upright_png() -> None:
    exif = Image.Exif()
    exif[0x0112] = 6
    photo = Image.open(io.BytesIO(encoded(Image.new("CMYK", (4, 2)), "JPEG", exif=exif)))
    (row,), _ = written([[{"role": "user", "content": [{"type": "image", "image": photo}]}]])
    image = Image.open(io.BytesIO(file_in(row["question"][0]["content"][0]["image"])))
    assert (image.format, image.size) == ("PNG", (2, 4))


def test_an_empty_image_column_writes_no_pixels() -> None:
    assert written([{"image": Image.new("L", (1, 1))}], image_column="")[0] == [
        {"image": {"unsupported_type": "Image"}}
    ]
    assert run_arguments("model", "task", {"image_column": ""})[-2:] == ["--image_column", ""]


@pytest.mark.parametrize("cell", [np.zeros((2, 2, 3), dtype="uint8"), io.BytesIO(b"\x89PNG")])
def test_an_image_in_another_form_is_refused(cell: object) -> None:
    with pytest.raises(UsageError, match="the column image of questions needs paths"):
        written([{"image": cell, "question": "a?"}])


def test_paths_are_relative_to_the_working_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "work/charts").mkdir(parents=True)
    for name in ("work/charts/a.png", "work/b.jpg", "work/c.png", "outside.png"):
        (tmp_path / name).write_text(name)
    monkeypatch.chdir(tmp_path / "work")
    asked = [{"role": "user", "content": [{"type": "image", "path": "b.jpg"}, {"type": "text", "text": "c.png"}]}]
    row = {"image": Path("charts/a.png"), "messages": asked, "file_name": "c.png"}
    assert written([row]) == (
        [row | {"image": "charts/a.png"}],
        {"charts/a.png": b"work/charts/a.png", "b.jpg": b"work/b.jpg"},
    )
    outside = [{"image": "../outside.png"}]
    assert written(outside, image_column="image") == ([{"image": str(tmp_path / "outside.png")}], {})
    with pytest.raises(UsageError, match="outside the working directory"):
        written(outside)
