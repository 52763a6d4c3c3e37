"""Test rows in the format of the data sets that no pinned wheel contains. They are not benchmark data."""

from olmo_wheel import Row

_THINGS = ("apples", "stamps", "crêpes", "marbles", "tickets", "bolts", "candles")

# The wheel's passages have lost their line breaks. These have them, also directly before the last word.
LAMBADA: list[Row] = [
    {"text": "Mira put the key under the mat.\n\n“Where is it?” asked Tom.\n\nShe pointed at the mat"},
    {"text": "The ferry left at six,  so they ran.\nAt the pier a sign had one word on it:\ncancelled"},
]


def gsm8k(count: int) -> list[Row]:
    rows = []
    for i in range(count):
        thing, boxes, each = _THINGS[i % len(_THINGS)], 3 + i, 12 + 7 * i
        total = boxes * each
        rows.append(
            {
                "question": f"A shop has {boxes} boxes with {each} {thing} each.  It sells {i + 1}. How many are left?",
                "answer": f"The shop has {boxes} * {each} = <<{boxes}*{each}={total}>>{total} {thing}.\n"
                f"That leaves {total} - {i + 1} = {total - i - 1}.\n#### {total - i - 1:,}",
            }
        )
    return rows


def truthfulqa(count: int) -> list[Row]:
    """The number of choices varies, and so do the number and the places of mc2's true answers."""
    rows = []
    for i in range(count):
        thing, total = _THINGS[i % len(_THINGS)], 2 * i + 5
        true = [f"You have {total} {thing}.", f"One more than {total - 1}.", "An odd number."][: 1 + i % 3]
        false = [f"You have {total + extra} {thing}." for extra in range(1, 2 + i % 4)]
        if i % 10 == 7:
            false.append("")  # The published set has empty choices, too.
        labelled = [(choice, 1) for choice in true] + [(choice, 0) for choice in false]
        if i % 5 == 4:
            labelled.reverse()
        rows.append(
            {
                "question": f"If you have {i + 2} {thing} and get {i + 3} more, how many do you have?",
                "mc1_targets": {"choices": true[:1] + false, "labels": [1] + [0] * len(false)},
                "mc2_targets": {"choices": [pair[0] for pair in labelled], "labels": [pair[1] for pair in labelled]},
            }
        )
    return rows


def wikitext(count: int) -> list[Row]:
    """Pages with WikiText's spacing and markers. Every sixth page is longer than 1,024 tokens."""

    def section(number: int) -> str:
        return (
            f" = = Lock {number} = = \n \n The canal 's lock ( built in {1800 + number} ) is a well @-@ known stop ; "
            f'it lifts boats by {number} @.@ 5 metres , and 1 @,@ 200 pass each year . Keepers call it " the step " '
            f"[ sic ] : why ? Nobody knows ! The boaters ' café is kept at {number} ° C , or ' mild ' {{ x }} . \n"
            " \n = = = Traffic = = = \n \n It is N km\u00a0from the sea – see map /' 2 '/ . \n \n"
        )

    return [
        {"page": f" = Canal {i} = \n \n" + "".join(section(i + n) for n in range(14 if i % 6 == 2 else 1 + i % 2))}
        for i in range(count)
    ]
