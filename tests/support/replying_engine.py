#!/usr/bin/env python3
"""A stand-in engine whose models reply as the file replies.json in their folders says.

That file maps a part of a prompt to its text. The part that occurs last in the prompt counts.
"""

import json
from pathlib import Path
from typing import Any

from formula_engine import FormulaEngine, result_of  # A worker starts this file as a script.


class ReplyingEngine(FormulaEngine):
    def __init__(self) -> None:
        super().__init__(self.reply)
        self.replies: dict[str, str] = {}

    def load(self, message: dict[str, Any]) -> None:
        self.replies = json.loads(Path(message["model"], "replies.json").read_text())
        super().load(message)

    def reply(self, request: Any) -> Any:
        text = self.replies[max(self.replies, key=request["context"].rfind)]
        return result_of(request) | {"text": text, "ending": "end_token"}


if __name__ == "__main__":
    ReplyingEngine().serve()
