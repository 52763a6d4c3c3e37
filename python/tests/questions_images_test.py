"""The images of a DataFrame or of rows reach the program's file, and never as text."""

import base64
import io
import json
from pathlib import Path
from typing import Any

import datasets
import numpy as np
import pandas as pd
import pytest
from PIL import Image, ImageOps

from muster.api import image_cells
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


def noise(seed: int = 0, size: int = 24, channels: int = 3) -> Image.Image:
    return Image.fromarray(np.random.default_rng(seed).integers(0, 256, (size, 2 * size, channels), np.uint8))


def turned_photo() -> bytes:
    exif = Image.Exif()
    exif[0x0112] = 6
    return encoded(noise(), "JPEG", exif=exif)


def sent(rows: Any) -> list[bytes]:
    return [file_in(row["image"]) for row in written(rows)[0]]


@pytest.mark.parametrize("file", [turned_photo(), encoded(noise(), "PNG", compress_level=0), encoded(noise(), "WEBP")])
def test_an_opened_image_keeps_its_file_in_every_run(file: bytes, tmp_path: Path) -> None:
    (path := tmp_path / "image").write_bytes(file)
    with Image.open(path) as loaded, Image.open(path) as unread:
        loaded.load()
        rows = [{"image": image} for image in (loaded, unread, Image.open(io.BytesIO(file)))]
        assert sent(rows) == sent(rows) == [file] * 3


def test_a_changed_image_becomes_an_upright_png(tmp_path: Path) -> None:
    (path := tmp_path / "photo.jpg").write_bytes(turned_photo())
    (palette := tmp_path / "palette.png").write_bytes(encoded(noise().convert("P"), "PNG"))
    (other := tmp_path / "other.png").write_bytes(encoded(noise(), "PNG"))
    painted, shrunk, unturned = (Image.open(path) for _ in range(3))
    recoloured, replaced = Image.open(palette), Image.open(other)
    painted.putpixel((0, 0), (1, 2, 3))
    shrunk.draft("RGB", (24, 12))
    unturned.getexif()[0x0112] = 1
    recoloured.putpalette(bytes(range(256)) * 3)
    replaced.load()
    other.write_bytes(encoded(noise(1), "PNG"))
    film = Image.open(io.BytesIO(encoded(noise(), "PNG", save_all=True, append_images=[noise(1)])))
    film.seek(1)
    images = [painted, shrunk, unturned, recoloured, replaced, film, noise().convert("CMYK")]
    (row,), _ = written([[{"role": "user", "content": [{"type": "image", "image": image} for image in images]}]])
    for image, part in zip(images, row["question"][0]["content"], strict=True):
        got = Image.open(io.BytesIO(file_in(part["image"])))
        assert got.format == "PNG"
        assert np.array_equal(got.convert("RGB"), ImageOps.exif_transpose(image).convert("RGB"))


def test_a_dataset_keeps_its_files_unless_it_changes_the_images(tmp_path: Path) -> None:
    files = [turned_photo(), encoded(noise(1), "JPEG")]
    (path := tmp_path / "photo.jpg").write_bytes(files[0])
    cells = [{"bytes": None, "path": str(path)}, {"bytes": files[1], "path": None}]
    features = datasets.Features(image=datasets.Image(), images=[datasets.Image()])
    data = datasets.Dataset.from_dict({"image": cells, "images": [cells, cells]}, features).select([1, 0])
    assert sent(data) == files[::-1]
    assert list(map(file_in, written(data)[0][0]["images"])) == files
    mirrored = data.with_transform(lambda rows: {"image": list(map(ImageOps.mirror, rows["image"]))})
    for file, row in zip(sent(mirrored), mirrored, strict=True):
        assert np.array_equal(Image.open(io.BytesIO(file)), row["image"])


def test_images_without_files_become_jpeg_until_their_row_fits(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(image_cells, "_MAX_ITEM_BYTES", image_cells._TEMPLATE_BYTES + 90_000)
    faint, kept = noise(1, 100, channels=4), encoded(noise(2), "PNG")
    faint.putalpha(0)
    (row,), _ = written([{"images": [noise(0, 100), faint, noise(3), kept]}])
    files = list(map(file_in, row["images"]))
    assert sum(map(len, files)) <= 90_000 and files[3] == kept
    images = [Image.open(io.BytesIO(file)) for file in files]
    assert [image.format for image in images] == ["PNG", "JPEG", "PNG", "PNG"]
    assert images[1].getextrema() == ((255, 255),) * 3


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
