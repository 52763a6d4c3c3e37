"""The tables that a notebook shows."""

import html
from collections.abc import Iterable


def html_table(caption: str, header: Iterable[str], rows: Iterable[Iterable[object]], notes: Iterable[str] = ()) -> str:
    lines = "".join(f"<tr>{_elements('td', row)}</tr>" for row in rows)
    table = f"{_elements('caption', [caption])}<thead><tr>{_elements('th', header)}</tr></thead><tbody>{lines}</tbody>"
    # These classes keep a notebook from reading dollar signs as formulas.
    return f'<div class="tex2jax_ignore mathjax_ignore"><table>{table}</table>{_elements("p", notes)}</div>'


def _elements(tag: str, values: Iterable[object]) -> str:
    texts = ("" if value is None else f"{value:.4f}" if isinstance(value, float) else str(value) for value in values)
    return "".join(f"<{tag}>{html.escape(text)}</{tag}>" for text in texts)
