"""Finds the earlier item that a request continues. The pool then stores only the rest, and reuses its KV cache."""

_MAX_TEXTS = 2048
_MAX_CHARACTERS = 128 << 20


class Parents:
    """Remembers the latest texts. A text is a prompt or a transcript, to which a later turn only appends."""

    def __init__(self) -> None:
        self._indices: dict[str, int] = {}  # The oldest is first.
        self._characters = 0

    def add(self, text: str, index: int) -> None:
        if not text:
            return
        if self._indices.pop(text, None) is None:
            self._characters += len(text)
        self._indices[text] = index
        while len(self._indices) > _MAX_TEXTS or self._characters > _MAX_CHARACTERS:
            oldest = next(iter(self._indices))
            self._characters -= len(oldest)
            del self._indices[oldest]

    def find(self, text: str) -> int | None:
        """An equal text is no parent, so that the samples of one prompt spread over the machines."""
        earlier = (one for one in self._indices if len(one) < len(text) and text.startswith(one))
        return self._indices.get(max(earlier, key=len, default=""))
