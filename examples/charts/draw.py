"""Draws the bar charts in this folder, and writes their questions to charts.csv. It needs Pillow."""

import csv
import random
from pathlib import Path

_TITLES = ("Sales", "Rainfall", "Visitors", "Exports", "Harvest", "Repairs", "Tickets", "Votes")
_COLOURS = ("red", "green", "blue", "orange", "purple")


def draw(path: Path, number: int) -> list[tuple[str, str]]:
    """Writes a bar chart, and returns its questions with their answers."""
    from PIL import Image, ImageDraw

    choices = random.Random(number)
    colours = choices.sample(_COLOURS, choices.randint(2, len(_COLOURS)))
    values = choices.sample(range(10, 100, 5), len(colours))
    image = Image.new("RGB", (800, 600), "white")
    pen = ImageDraw.Draw(image)
    pen.text((400, 45), _TITLES[number], "black", anchor="mm", font_size=44)
    pen.line([(60, 100), (60, 550), (760, 550)], "black", 3)
    for index, (colour, value) in enumerate(zip(colours, values, strict=True)):
        left, top = 90 + 135 * index, 550 - 4 * value
        pen.rectangle((left, top, left + 100, 548), colour)
        pen.text((left + 50, top - 20), str(value), "black", anchor="mm", font_size=28)
    image.save(path)
    return [
        ("What is the title of the chart?", _TITLES[number]),
        ("How many bars does the chart have?", str(len(colours))),
        ("What colour is the tallest bar?", colours[values.index(max(values))]),
    ]


def main() -> None:
    folder = Path(__file__).parent
    rows = [(f"{number}.png", *asked) for number in range(4) for asked in draw(folder / f"{number}.png", number)]
    with (folder / "charts.csv").open("w", newline="") as file:
        csv.writer(file, lineterminator="\n").writerows([("image", "question", "answer"), *rows])


if __name__ == "__main__":
    main()
