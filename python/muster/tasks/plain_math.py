"""Rewrites a formula in plain text, such as `2*sqrt(3)` or `π/2`, as the LaTeX that math-verify reads."""

import re

_SYMBOLS = str.maketrans(
    {
        "√": " sqrt ",
        "π": r"\pi ",
        "θ": r"\theta ",
        "∞": r"\infty ",
        "±": r"\pm ",
        "≤": r"\le ",
        "≥": r"\ge ",
        "·": "*",
        "²": "^2",
        "³": "^3",
        "\N{MULTIPLICATION SIGN}": "*",
        "\N{UNION}": r"\cup ",
    }
)
_NAMES = "sqrt|pi|alpha|beta|theta|lambda|sigma|phi|omega|arcsin|arccos|arctan|sin|cos|tan|cot|sec|csc|ln|log|exp"
_REWRITES = (
    (r"\*\*", "^"),
    (r"<=", r"\\le "),
    (r">=", r"\\ge "),
    (r",? (or|and) ", ", "),
    (r"(?<![\\A-Za-z])(infinity|inf|oo)\b", r"\\infty "),
    (rf"(?<![\\A-Za-z])({_NAMES})(?![A-Za-z])", r"\\\1"),
    (r"(\\sqrt|\^) *(-?\d+(?:\.\d+)?)", r"\1{\2}"),
    (r"\\sqrt +([A-Za-z]|\\pi)", r"\\sqrt{\1}"),
)


def to_latex(formula: str) -> str:
    """LaTeX keeps its meaning, except that `2^10` is read as people mean it."""
    text = formula.translate(_SYMBOLS)
    for pattern, replacement in _REWRITES:
        text = re.sub(pattern, replacement, text)
    characters = list(text)
    opened: list[int] = []
    for index, character in enumerate(text):
        if character == "(":
            opened.append(index)
        elif character == ")" and opened and text[: (start := opened.pop())].rstrip().endswith((r"\sqrt", "^")):
            characters[start], characters[index] = "{", "}"
    return "".join(characters)
