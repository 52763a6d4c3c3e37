"""The share of each card that `gpu_memory_utilization` gives this engine in a local run."""

import os

from muster.engine.base.errors import Code, EngineError
from muster.engine.model import cards

_VARIABLE = "MUSTER_GPU_MEMORY_UTILIZATION"


def list_cards(opens: bool) -> cards.Cards:
    """No card has more free memory than the share of its total, which is how vLLM defines that argument."""
    text = os.environ.get(_VARIABLE) or "1"
    try:
        share = float(text)
    except ValueError:
        share = 0
    if not 0 < share <= 1:
        raise EngineError(Code.INVALID_ARGUMENT, f"{_VARIABLE} must be above 0 and at most 1, not {text!r}")
    found = cards.list_cards(opens=opens)
    for card in found["cards"]:
        card["free_bytes"] = min(card["free_bytes"], int(share * card["total_bytes"]))
    return found
